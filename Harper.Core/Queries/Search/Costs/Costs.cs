namespace Harper.Core.Search;

/// <summary>What the steps of a plan cost, in about microseconds of CPU. Only their proportions matter.</summary>
internal static class Costs
{
    public const double Seek = 4, Entry = 0.15, Cover = 0.2, Gather = 0.15, Row = 0.4, Fetch = 3, Sort = 0.7, Compare = 0.15;

    /// <summary>Testing one record. A few comparisons are in the cost of reading it, but a long choice and a search for words are not.</summary>
    public static double Testing(SearchCondition? filter) => Choosing(filter) + Folding(filter);

    /// <summary>Finding the words of one record or computing an indexed expression, for each condition on them.</summary>
    public static double Folding(SearchCondition? filter) => filter switch
    {
        SearchCondition.And all => all.Parts.Sum(Folding),
        SearchCondition.Or any => any.Parts.Sum(Folding),
        SearchCondition.Words => 2,
        SearchCondition.InIndex { IsCostly: true } => 2,
        _ => 0,
    };

    /// <summary>Fetching one of so many records in the order of their keys. The nearer they lie, the more it is like a scan.</summary>
    public static double FetchInOrder(double records, double rows) => Math.Min(Fetch, Row + (0.2 * rows / Math.Max(records, 1)));

    /// <param name="kept">How many of the first records are wanted.</param>
    public static double Sorting(double records, double kept) => (records * Compare) + (Math.Min(records, kept * 4) * Sort);

    /// <summary>So many entries cost as much as fetching the records that they might rule out.</summary>
    public static long EntriesWorthFetching(long records) => (long)(records * Fetch / (Entry + Gather));

    private static double Choosing(SearchCondition? filter) => filter switch
    {
        SearchCondition.And all => all.Parts.Sum(Choosing),
        SearchCondition.Or { Parts.Length: > 4 } any => any.Parts.Length * 0.05,
        _ => 0,
    };
}
