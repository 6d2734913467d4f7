using System.Buffers.Binary;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// The running totals of the unsettled increments of hot counters, as one group sees them. Only a late assignment reads them (rule 4). They are stored
/// behind the receipts, by period, row, origin and version, so that settlement removes one range and a lookup skips other rows.
/// </summary>
internal sealed class IncrementHistory(CommitGroup group)
{
    /// <summary>No origin has an id that begins with this byte.</summary>
    public static readonly byte[] Prefix = [.. StoreKeys.Table(Receipts.Owner), 0xFF];

    private const double PeriodMs = 600_000;
    private const int RestoreBatchBytes = 4 << 20;

    private readonly List<(PendingRow Row, Stamp Stamp, byte[] Totals)> _added = [];
    private readonly ByteBuilder _key = new(64);

    /// <summary>Adds the entries that a damaged store has lost, as far as its log has the increments.</summary>
    public static void Restore(DatabaseState state, IEnumerable<LoggedTransaction> log)
    {
        var (key, stored) = (new ByteBuilder(64), new ByteBuilder(64));
        using var batch = state.Store.CreateBatch();
        foreach (var transaction in log)
        {
            var stamp = transaction.Stamp;
            foreach (var change in transaction.Changes.Select(logged => logged.Change))
            {
                if (change.Kind != ChangeKind.Patch || TotalsIn(change.Value) is not { } totals) continue;
                if (state.FindRows(change.Table, stamp.Version) is not { } table) continue;
                WriteStart(key, PeriodOf(stamp.Version), new RowAddress(table.Id, change.Key), state.Origins.Id(stamp.Origin)).Double(stamp.Version);
                if (!state.Store.TryGet(Family.Index, key.Written, stored.Clear())) batch.Put(Family.Index, key.Written, totals.Written);
            }

            if (batch.Bytes < RestoreBatchBytes) continue;
            state.Store.Write(batch, sync: false);
            batch.Clear();
        }

        if (batch.Bytes > 0) state.Store.Write(batch, sync: false);
    }

    /// <summary>Stores the running totals of a patch, if it has any.</summary>
    public void Add(PendingRow row, in EncodedRecord patch, Stamp stamp)
    {
        if (TotalsIn(patch) is not { } totals) return;

        // A copied row may repeat a patch with fewer counters.
        var mayRepeat = stamp.Version <= group.Positions.Through.GetValueOrDefault(stamp.Origin);
        if (mayRepeat && (IsAdded(row, stamp) || group.State.Store.TryGet(Family.Index, KeyOf(row, stamp), group.Scratch.Value.Clear()))) return;
        _added.Add((row, stamp, totals.Written.ToArray()));
        group.OnUndo(() => _added.RemoveAt(_added.Count - 1));
    }

    /// <summary>The first increment of a run after a stamp. If it is not the listed one, its amount is 0, because the listed one implies the amount.</summary>
    /// <param name="listed">An increment of the run that is after the stamp.</param>
    public CounterAdd FirstAfter(PendingRow row, CounterAdd listed, Stamp after)
    {
        var (first, origin) = (listed, listed.Stamp.Origin);
        foreach (var added in _added)
            if (added.Row == row && added.Stamp.Origin == origin) Consider(added.Stamp, added.Totals);

        using var cursor = group.State.Store.Cursor(Family.Index);
        for (var period = PeriodOf(after.Version); period <= PeriodOf(first.Stamp.Version); period++)
        {
            var start = StartOf(period, row, origin).Written.ToArray();
            for (cursor.Seek(_key.Double(after.Version).Written); cursor.Valid && cursor.Key.StartsWith(start); cursor.Next())
            {
                var stamp = new Stamp(BinaryPrimitives.ReadDoubleBigEndian(cursor.Key[start.Length..]), origin);
                if (stamp >= first.Stamp) return first;
                Consider(stamp, cursor.Value);
            }
        }

        return first;

        void Consider(Stamp stamp, ReadOnlySpan<byte> totals)
        {
            for (var parser = new ByteParser(totals); parser.Left > 0 && stamp > after && stamp < first.Stamp;)
            {
                var (name, total) = (parser.Name(), RunningTotal.Read(parser.Bytes(parser.Count())));
                var candidate = new CounterAdd(row.Table.Renaming?.Present(name) ?? name, stamp, 0) { Total = total };
                if (CounterRuns.AreSame(candidate, listed)) first = candidate;
            }
        }
    }

    /// <summary>Removes the periods that have ended by a settled version.</summary>
    public void RemoveSettled(double upTo)
    {
        var end = _key.Clear().Bytes(Prefix).UInt32(PeriodOf(upTo)).Written;
        using var cursor = group.State.Store.Cursor(Family.Index);
        cursor.Seek(Prefix);
        if (cursor.Valid && cursor.Key.SequenceCompareTo(end) < 0) group.Batch.DeleteRange(Family.Index, Prefix, end);
    }

    public void Seal()
    {
        foreach (var (row, stamp, totals) in _added) group.Batch.Put(Family.Index, KeyOf(row, stamp), totals);
    }

    private static ByteBuilder? TotalsIn(in EncodedRecord patch)
    {
        ByteBuilder? totals = null;
        for (var reader = new RecordReader(patch); reader.MoveNext();)
        {
            if (RunningTotal.IncrementIn(reader.Value) is not { Total: { PinnedAt: null } total }) continue;
            var encoded = total.Encode();
            (totals ??= new ByteBuilder(48)).Text(reader.Name).Number(encoded.Length).Bytes(encoded);
        }

        return totals;
    }

    private static ByteBuilder WriteStart(ByteBuilder key, uint period, RowAddress row, int origin) =>
        key.Clear().Bytes(Prefix).UInt32(period).Number(row.Table).Number(row.Key.Length).Bytes(row.Key.Span).Number(origin);

    private static uint PeriodOf(double version) => (uint)(version / PeriodMs);

    private bool IsAdded(PendingRow row, Stamp stamp) => _added.Exists(added => added.Row == row && added.Stamp == stamp);

    private ByteBuilder StartOf(uint period, PendingRow row, NodeName origin) =>
        WriteStart(_key, period, new RowAddress(row.Table.Id, row.Key), group.State.Origins.Id(origin));

    private ReadOnlySpan<byte> KeyOf(PendingRow row, Stamp stamp) => StartOf(PeriodOf(stamp.Version), row, stamp.Origin).Double(stamp.Version).Written;
}
