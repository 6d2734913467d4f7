using Harper.Core.Commit;
using Harper.Core.Edges;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Mending;

/// <summary>Restores rows from unreadable parts of the store, by applying again the changes that the log still has.</summary>
internal static class RowsFromLog
{
    /// <returns>Rows that stay lost: the log has patches of them, but not the put or delete that these build on.</returns>
    public static IEnumerable<RowAddress> Restore(DatabaseState state, IReadOnlyCollection<LostStretch> lost)
    {
        var stretches = lost.Where(stretch => stretch.Family == Family.Rows).ToList();
        if (stretches.Count == 0) return [];
        var rows = new Dictionary<RowAddress, Row>();
        var lastGiven = new Dictionary<RowAddress, double>();
        var lastLogged = new Dictionary<RowAddress, double>();
        var key = new ByteBuilder(64);
        foreach (var transaction in ReadableLog.Transactions(state))
        {
            foreach (var logged in transaction.Changes)
            {
                if (!logged.IsApplied || state.FindRows(logged.Change.Table, transaction.Stamp.Version) is not { } table) continue;
                StoreKeys.Row(key.Clear(), table.Id, logged.Change.Key.Span);
                if (!stretches.Any(stretch => stretch.Holds(key.Written))) continue;
                var address = new RowAddress(table.Id, logged.Change.Key);
                rows[address] = RowMerge.Apply(rows.GetValueOrDefault(address), table.Present(logged.Change), transaction.Stamp, table.Expiry).Row;
                lastLogged[address] = transaction.Position;
                if (transaction.Stamp.Origin != state.Self || !GivenMarks.IsGiven(transaction, logged)) continue;
                lastGiven[address] = Math.Max(lastGiven.GetValueOrDefault(address), transaction.Stamp.Version);
            }
        }

        foreach (var table in state.Tables.Values) table.Rules.OnRebuilt(state, table, rows, lastLogged);
        using var batch = state.Store.CreateBatch();
        var generated = new MergedGeneratedColumns(state, new ShapeCache(), state.Positions.Head);
        foreach (var (address, merged) in rows.Where(row => row.Value.Base != default))
        {
            var definition = state.ById[address.Table].Definition;
            var isGenerated = state.Settings.Dialect is not null && MergedGeneratedColumns.Concerns(definition, merged);
            var (row, value) = (isGenerated ? generated.Recompute(definition.Declaration!, merged) : merged, new ByteBuilder());
            StoreKeys.Row(key.Clear(), address.Table, address.Key.Span);
            RowCodec.Write(row, value, state.ById[address.Table].Shapes);
            batch.Put(Family.Rows, key.Written, value.Written);
            if (row.HasValues) RestoreGivenMark(state, batch, address, lastGiven.GetValueOrDefault(address));
        }

        // Merging the log's changes can give a row a shape that no stored row has had.
        var sealing = new GroupSealing();
        foreach (var table in state.ById.Values) sealing.WriteShapes(batch, table);
        if (batch.Bytes > 0) state.Store.Write(batch, sync: false);
        return rows.Where(row => row.Value.Base == default).Select(row => row.Key);
    }

    /// <summary>
    /// The log of an edge also restores rows that a hub had removed, and their marks went with them. The mark lets the next copy remove such a row again,
    /// even if the edge has lost its record of what it has sent (rule 50).
    /// </summary>
    private static void RestoreGivenMark(DatabaseState state, IStoreBatch batch, RowAddress address, double version)
    {
        if (version == 0 || version <= GivenMarks.Of(state.Store, address.Table, address.Key)) return;
        GivenMarks.Put(batch, address.Table, address.Key, version);
    }
}
