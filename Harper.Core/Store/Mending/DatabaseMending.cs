using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Mending;

/// <summary>
/// Makes a consistent database from the readable part of a damaged one. Rows from lost files are restored from the log, indexes are built anew, rows are
/// counted, and positions claim only what this node wrote itself. Peers bring the rest.
/// </summary>
public static class DatabaseMending
{
    private const long BatchBytes = 4 << 20;

    internal static MendingReport Mend(
        IOrderedStore store, DatabaseName name, NodeName self, Func<Guid> newGuid, IReadOnlyCollection<StoreDamage> damage, IReadOnlyCollection<byte[]> doubtful,
        IReadOnlyCollection<LostStretch> lost, Constraints.IExpressionDialect? dialect = null)
    {
        DefinitionCopies.Restore(store);
        var state = new DatabaseState(name, self, store, EngineSettings.Default with { Dialect = dialect }, newGuid);
        DatabaseLoading.Load(state);
        var gone = new HashSet<RowAddress>(RowsFromLog.Restore(state, lost));
        foreach (var key in doubtful.Where(key => key.Length > StoreKeys.TablePrefix)) gone.Add(AddressOf(key));
        var (nameless, newest, blobs) = (0L, 0d, new BlobMending());
        var tables = ImmutableArray.CreateBuilder<MendedTable>();
        foreach (var table in state.ById.Values.OrderBy(table => table.Id))
        {
            var before = table.Rows;
            newest = Math.Max(newest, Build(state, table, gone, blobs));
            if (table.IsDropped) continue;
            tables.Add(new MendedTable(table.Name, table.Rows, Math.Max(0, before - table.Rows), [.. gone.Where(row => row.Table == table.Id).Select(row => Text(row.Key)).Order(StringComparer.Ordinal)]));
        }

        nameless += DropNameless(state);
        blobs.Write(state);
        if (state.Format >= MetaKeys.CounterFormat) IncrementHistory.Restore(state, ReadableLog.Transactions(state));
        var mayLack = damage.Any(each => each.MayLose) || HidesLoss(lost);
        var report = new MendingReport(name, [.. damage], tables.DrainToImmutable()) { Nameless = nameless, MayLack = mayLack };
        report = report with { NeedsRows = !name.IsSystem && (!report.LosesNothing || lost.Any(stretch => stretch.Family == Family.Rows)) };
        var mayLackPositions = damage.Any(each => each.MayLose) || lost.Any(stretch => stretch.Family == Family.Meta);
        Finish(state, report.NeedsRows, mayLackPositions, newest);
        return report;
    }

    /// <summary>
    /// Whether rows may be lost without a sign. Lost rows are restored from the log, and the stored count of rows shows how many are still missing. So a loss
    /// can go unnoticed only when part of the log or of the counts is lost too.
    /// </summary>
    private static bool HidesLoss(IReadOnlyCollection<LostStretch> lost) =>
        lost.Any(stretch => stretch.Family == Family.Rows) && lost.Any(stretch => stretch.Family is Family.Log or Family.Meta);

    private static RowAddress AddressOf(ReadOnlySpan<byte> key) =>
        new((int)System.Buffers.Binary.BinaryPrimitives.ReadUInt32BigEndian(key), new RecordKey(key[StoreKeys.TablePrefix..].ToArray()));

    /// <summary>Builds the indexes of a table and counts its rows. Deletes rows that cannot be read.</summary>
    /// <returns>The newest version of its rows.</returns>
    private static double Build(DatabaseState state, TableState table, HashSet<RowAddress> gone, BlobMending blobs)
    {
        var prefix = StoreKeys.Table(table.Id);
        using var batch = state.Store.CreateBatch();
        batch.DeleteRange(Family.Index, prefix, StoreKeys.After(prefix));
        batch.Delete(Family.Index, Constraints.ViolationStore.ScanOf(table.Id));
        var index = new IndexWriting();
        table.Rows = 0;
        using var cursor = state.Store.Cursor(Family.Rows);
        var (indexed, newest) = (0L, 0d);
        for (cursor.Seek(prefix); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
        {
            var key = new RecordKey(cursor.Key[StoreKeys.TablePrefix..].ToArray());
            if (RowCodec.ReadIfWhole(cursor.Value.ToArray(), table.Shapes) is not { } row)
            {
                batch.Delete(Family.Rows, cursor.Key);
                gone.Add(new RowAddress(table.Id, key));
                continue;
            }

            if (row.IsListed) table.Rows++;
            newest = Math.Max(newest, row.Latest.Version);
            blobs.Count(table.Id, row.Value);
            var pending = new PendingRow().Become(table, key, null);
            pending.Current = row;
            index.Add(pending);
            if ((indexed += cursor.Value.Length) < BatchBytes) continue;
            Write(state, batch, index);
            indexed = 0;
        }

        var count = new ByteBuilder(16);
        MetaKeys.Write(count, MetaKind.RowCount, table.Id);
        var value = new ByteBuilder(16).Number(table.Rows);
        table.KeyMarks.Write(value);
        MetaKeys.Put(batch, count.Written, value);
        Write(state, batch, index);
        return newest;
    }

    private static void Write(DatabaseState state, IStoreBatch batch, IndexWriting index)
    {
        index.WriteTo(batch);
        state.Store.Write(batch, sync: false);
        batch.Clear();
    }

    /// <summary>
    /// Deletes rows whose table has no definition any more. Otherwise the next table that is created could get the same id, and these rows with it.
    /// </summary>
    private static long DropNameless(DatabaseState state)
    {
        var dropped = 0L;
        using var batch = state.Store.CreateBatch();
        using var cursor = state.Store.Cursor(Family.Rows);
        for (cursor.Seek([]); cursor.Valid;)
        {
            var table = AddressOf(cursor.Key).Table;
            var end = StoreKeys.After(StoreKeys.Table(table));
            if (!state.ById.ContainsKey(table))
            {
                for (; cursor.Valid && cursor.Key.SequenceCompareTo(end) < 0; cursor.Next()) dropped++;
                batch.DeleteRange(Family.Rows, StoreKeys.Table(table), end);
                batch.DeleteRange(Family.Index, StoreKeys.Table(table), end);
            }
            else cursor.Seek(end);
        }

        if (batch.Bytes > 0) state.Store.Write(batch, sync: false);
        return dropped;
    }

    private static void Finish(DatabaseState state, bool needsRows, bool mayLackPositions, double newest)
    {
        // The clock tells which rows are older than the repair, and damaged metadata may have lost it.
        var head = mayLackPositions ? Math.Max(state.Positions.Head, newest) : state.Positions.Head;
        var after = SetBack.AfterDamage(state.Positions with { Head = head }, state.Self, state.NewGuid());
        if (!mayLackPositions) after = SetBack.WithEdgeFilters(after, state.Positions, state.Self);

        // The end of an earlier repair leaves no incarnations until the peers have connected again.
        var hasOtherOrigins = after.Seen.Keys.Any(origin => origin != state.Self && !Agreement.AgreedOrigin.Is(origin));
        var hasPeers = !state.Positions.PeerIncarnations.IsEmpty || !state.Positions.Cursors.IsEmpty || hasOtherOrigins || after.Missing is not null;
        if (needsRows && hasPeers) after = ReplicaTransitions.Mark(after, MissingCause.Repair);
        using var batch = state.Store.CreateBatch();
        Receipts.RemoveAll(batch);
        PositionsStore.Write(batch, state.Positions, after, state.Origins);
        state.Store.Write(batch, sync: true);
    }

    private static string Text(RecordKey key)
    {
        using var buffer = new MemoryStream();
        try
        {
            using (var json = new Utf8JsonWriter(buffer)) KeyCodec.WriteJson(key.Span, json);
            return Encoding.UTF8.GetString(buffer.ToArray());
        }
        catch (KeyFormatException)
        {
            return key.ToString();
        }
    }
}
