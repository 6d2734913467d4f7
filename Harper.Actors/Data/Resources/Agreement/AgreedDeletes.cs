using Harper.Actors.Data;
using Harper.Core.Keys;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Resources;

/// <summary>A write that is decided between a search and the delete of what it has found may take a record out of the query.</summary>
internal static class AgreedDeletes
{
    /// <summary>The condition that the record is still as it was found; null: the table is not agreed, and the last write wins.</summary>
    public static async ValueTask<WriteCondition?> ConditionAsync(DataSession reading, TableAccess table, RecordKey key, CancellationToken cancellation)
    {
        if (!table.Definition.IsAgreed) return null;
        var found = await reading.FindAsync(table, key, cancellation).ConfigureAwait(false);
        return WriteCondition.AsRead(found is { } record ? RecordTag.Of(record.Record, table.Readable) : null, table.Readable);
    }
}
