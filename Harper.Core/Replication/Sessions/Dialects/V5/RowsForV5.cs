using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;

namespace Harper.Core.Sessions;

/// <summary>Copies each row as one change, raised where v5 would drop it otherwise.</summary>
internal sealed class RowsForV5(IReadView view, V5Raise raise) : ICopiedRows
{
    private readonly RowsForOriginal _merged = new(view, isMerged: true);

    public long Add(TableDefinition table, RecordKey key, Row row, ImmutableArray<CopiedChange>.Builder changes)
    {
        var first = changes.Count;
        var bytes = _merged.Add(table, key, row, changes);
        if (changes.Count > first) changes[first] = raise.Of(changes[first], row);
        return bytes;
    }
}
