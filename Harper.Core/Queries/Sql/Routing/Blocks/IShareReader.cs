namespace Harper.Core.Sql.Sharing;

/// <summary>Asks some holders that together have every record of a routed table, for one scan in blocks.</summary>
internal interface IShareReader
{
    int Holders { get; }

    /// <summary>Null: one of them does not answer so, or the table is no longer calm. The pages before hold all the same.</summary>
    /// <param name="questions">One for each holder; null: it is not asked, and has no page.</param>
    Task<SharePage?[]?> AskAsync(ShareQuestion?[] questions);
}
