using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;

namespace Harper.Core.Routing;

/// <summary>What other nodes have under the keys that a transaction writes in one routed table. The writer judges no write there without it.</summary>
/// <param name="Commits">How many commits the database had when the borrowing began.</param>
/// <param name="At">When it began, in milliseconds since 1970.</param>
internal sealed record TableLoan(TableName Table, ulong LayoutId, long Commits, double At)
{
    public const double LifeMs = 30_000;

    public IReadOnlyList<(RecordKey Key, Row Row)> Rows { get; init; } = [];

    /// <summary>The keys for which no holder has answered; null: there are none.</summary>
    public IReadOnlySet<RecordKey>? Blind { get; init; }

    /// <summary>The caller waits for the holders, so the result must name them.</summary>
    public bool TellsHolders { get; init; }
}
