using Harper.Actors.Residency;
using Harper.Core.Queries;
using Harper.Core.Reading;
using Harper.Core.Search;

namespace Harper.Actors.Data;

/// <summary>
/// Makes sure of the records that a query reaches through relationships, before it tests or writes a record. This class has nothing to do, because they all
/// lie here. <see cref="SpreadRelations"/> fetches them.
/// </summary>
internal class RelatedRecords
{
    private static readonly RelatedRecords Local = new();

    /// <summary>Whether some of them may lie on other nodes.</summary>
    public virtual bool AreRemote => false;

    public static RelatedRecords Of(DataSession session, TableAccess table, SearchQuery? search, SelectionWriter? writer) =>
        search is null && writer is null ? Local : SpreadRelations.Reached(session, table, search, writer) ?? Local;

    /// <summary>Fetches all that the writer, and a condition, need for a record.</summary>
    public virtual ValueTask PrepareAsync(VisibleRecord record, SearchCondition? condition, CancellationToken cancellation) => default;

    /// <summary>The same records, each when the writer has all that it needs for it.</summary>
    public virtual IAsyncEnumerable<VisibleRecord> PreparedAsync(IAsyncEnumerable<VisibleRecord> records, CancellationToken cancellation) => records;
}
