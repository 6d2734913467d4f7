using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;

namespace Harper.Core.Sessions;

/// <summary>Copies the rows that an original's readers would see, and deleted ones, as <see cref="RowForOriginal"/> says.</summary>
/// <param name="isMerged">Each row goes as one change. Node records always do.</param>
internal sealed class RowsForOriginal(IReadView view, bool isMerged) : ICopiedRows
{
    private readonly VisibleRecords _visible = new(view.Now);

    public long Add(TableDefinition table, RecordKey key, Row row, ImmutableArray<CopiedChange>.Builder changes)
    {
        if (row.HasValues && !row.IsSeen(view.Now)) return 0;
        VisibleRecord? seen = _visible.TrySee(table, key, row, out var visible) ? visible : null;
        return CopyWalk.Add(RowForOriginal.Of(table, CopyWalk.Owned(key), row, seen, isMerged || view.Catalog.Database.IsSystem), changes);
    }
}
