using Harper.Core.Reading;
using Harper.Core.Search;

namespace Harper.Core.Sql.Running;

/// <summary>What the enumerator of <see cref="ISqlHost.SearchAsync"/> may offer beyond its records.</summary>
internal interface ISqlSearch
{
    SearchReport Report { get; }

    /// <summary>All records so far came in the order of <see cref="SearchQuery.Preferred"/>.</summary>
    bool IsInPreferredOrder { get; }

    /// <summary>Some attributes of the records that the search would give, and of others, in its order; null: searching is quicker.</summary>
    IBlockCursor? InBlocks(string[] attributes);
}
