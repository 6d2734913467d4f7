using Harper.Core.Commit;
using Harper.Core.Edges;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Core.Mending;

/// <summary>Restores rows from unreadable parts of the store, by applying again the changes that the log still has.</summary>
internal static class RowsFromLog
{
    private const int StretchBytes = 4 << 20;

    /// <returns>Rows that stay lost: the log has patches of them, but not the put or delete that these build on.</returns>
    public static IEnumerable<RowAddress> Restore(DatabaseState state, IReadOnlyCollection<LostStretch> lost)
    {
        var stretches = lost.Where(stretch => stretch.Family == Family.Rows).ToList();
        if (stretches.Count == 0) return [];
        var rows = new Dictionary<RowAddress, Row>();
        var (lastGiven, moved) = (new Dictionary<RowAddress, double>(), new HashSet<RowAddress>());
        var key = new ByteBuilder(64);
        foreach (var transaction in Transactions(state))
        {
            foreach (var logged in transaction.Changes)
            {
                if (!logged.IsApplied || state.FindRows(logged.Change.Table, transaction.Stamp.Version) is not { } table) continue;
                StoreKeys.Row(key.Clear(), table.Id, logged.Change.Key.Span);
                if (!stretches.Any(stretch => stretch.Holds(key.Written))) continue;
                var address = new RowAddress(table.Id, logged.Change.Key);
                rows[address] = RowMerge.Apply(rows.GetValueOrDefault(address), logged.Change, transaction.Stamp, table.Expiry).Row;
                if (logged.Note is not { } note || !note.Kind.HasFlag(RowNoteKind.Given)) continue;
                lastGiven[address] = transaction.Stamp.Version;
                if (!note.Before.IsEmpty && !note.Before.SequenceEqual(note.After)) moved.Add(address);
            }
        }

        using var batch = state.Store.CreateBatch();
        foreach (var (address, row) in rows.Where(row => row.Value.Base != default))
        {
            var value = new ByteBuilder();
            StoreKeys.Row(key.Clear(), address.Table, address.Key.Span);
            RowCodec.Write(row, value, state.ById[address.Table].Shapes);
            batch.Put(Family.Rows, key.Written, value.Written);

            // With a mark, the edge's copy would send a row that it has moved out of its filter, although the hubs may have deleted that row since.
            if (row.HasValues && !moved.Contains(address)) RestoreGivenMark(state, batch, address, lastGiven.GetValueOrDefault(address));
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

    /// <summary>The readable transactions of the log.</summary>
    private static IEnumerable<LoggedTransaction> Transactions(DatabaseState state)
    {
        var log = new LogScan(state);
        var (after, bytes) = (0d, StretchBytes);
        while (true)
        {
            LogStretch stretch;
            try
            {
                stretch = log.Read(after, double.MaxValue, bytes);
            }
            catch (Exception unreadable) when (unreadable is StoreException or InvalidDataException)
            {
                // Reads entry by entry up to the unreadable one, and then skips that one.
                if (bytes == 1)
                {
                    after = FirstAfter(state, after);
                    bytes = StretchBytes;
                }
                else bytes = 1;
                continue;
            }

            if (stretch.ReadThrough <= after) yield break;
            foreach (var transaction in stretch.Transactions) yield return transaction;
            after = stretch.ReadThrough;
        }
    }

    private static double FirstAfter(DatabaseState state, double after)
    {
        using var cursor = state.Store.Cursor(Family.Log);
        var start = new ByteBuilder(8).Double(Math.BitIncrement(after));
        for (cursor.Seek(start.Written); cursor.Valid && !StoreKeys.IsFirstPart(cursor.Key); cursor.Next())
        {
        }

        return cursor.Valid ? StoreKeys.PositionOf(cursor.Key) : double.MaxValue;
    }
}
