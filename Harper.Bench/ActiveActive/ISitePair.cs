using Harper.Bench.Transfers;

namespace Harper.Bench.ActiveActive;

/// <summary>Two servers that both take writes, and replicate them asynchronously.</summary>
internal interface ISitePair : IBank
{
    /// <summary>Runs a statement on server 0 or 1, and returns its first value.</summary>
    object? Ask(int site, string statement);
}
