using Harper.Core.Search;

namespace Harper.Core.Sql.Planning;

/// <summary>What the parts of a join cost, in about a tenth of a microsecond.</summary>
internal static class JoinCosts
{
    public const double Scan = 2, Fetch = 25, Hold = 2, Probe = 1, Sort = 4;

    /// <summary>Below this cost no other order of the tables is looked for.</summary>
    public const double Slight = 500;

    /// <summary>Beginning one search. In a spread table it asks other nodes.</summary>
    public static double Search(BoundTable table) => ReadRules.Of(table.Definition).SearchCost;
}
