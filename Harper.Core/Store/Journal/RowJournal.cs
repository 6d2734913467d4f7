using Harper.Core.Commit;
using Harper.Core.Positions;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;

namespace Harper.Core.Journal;

/// <summary>How far a bucket has a database. While the run stays the same, log and journal hold every change after that.</summary>
/// <param name="Position">The bucket has the log up to here.</param>
/// <param name="Confirmed">The number of the last entry of the journal that the bucket has.</param>
/// <param name="Last">The number of the newest entry.</param>
/// <param name="Bytes">The size of the entries between the two.</param>
internal sealed record JournalMark(Guid Run, Guid Incarnation, double Position, long Confirmed, long Last, long Bytes);

/// <summary>
/// Keeps the rows that change without the log, such as moved, healed and copied ones, until a bucket has them (ADR 25). It is written in the batch of those
/// rows. Where it cannot go on it ends, and the bucket takes a new base.
/// </summary>
internal static class RowJournal
{
    /// <summary>No table has this id.</summary>
    public const int Owner = int.MaxValue - 80;

    private const long MaxBytes = 256 << 20;

    /// <summary>Null: no journal is kept. If an earlier version has written since, the next commit ends the journal.</summary>
    public static JournalMark? ReadMark(IOrderedStore store, double head)
    {
        var value = new ByteBuilder(64);
        if (!store.TryGet(Family.Index, KeyOf(0), value)) return null;
        var from = new ByteParser(value.Written);
        var mark = new JournalMark(from.Guid(), from.Guid(), from.Double(), from.Number(), from.Number(), from.Number());
        var wasKept = head == mark.Position || !PositionsStore.IsOfEarlierVersion(store);
        return wasKept ? mark : mark with { Incarnation = Guid.Empty };
    }

    /// <summary>Null: there is no such entry.</summary>
    public static JournalEntry? Read(IOrderedStore store, long number)
    {
        var value = new ByteBuilder();
        return store.TryGet(Family.Index, KeyOf(number), value) ? JournalEntry.Read(value.WrittenMemory) : null;
    }

    public static CommitResult Resolve(CommitGroup group, CommitRequest.KeepJournal request)
    {
        End(group);
        if (request.Run is { } run) Store(group, new JournalMark(run, group.Positions.Incarnation, group.Head, 0, 0, 0));
        group.MustSync = true;
        return new CommitResult.Applied(true);
    }

    public static CommitResult Resolve(CommitGroup group, CommitRequest.ConfirmJournal request)
    {
        if (group.State.Journal is not { } mark || mark.Run != request.Run || request.Number > mark.Last) return new CommitResult.Applied(false);
        var (bytes, value) = (mark.Bytes, new ByteBuilder());
        for (var number = mark.Confirmed + 1; number <= request.Number; number++)
        {
            if (group.State.Store.TryGet(Family.Index, KeyOf(number), value.Clear())) bytes -= value.Length;
            group.Batch.Delete(Family.Index, KeyOf(number));
        }

        Store(group, mark with { Position = request.Position, Confirmed = request.Number, Bytes = bytes });
        return new CommitResult.Applied(true);
    }

    /// <summary>The log shows such a change like one that was applied, so the journal says what the row really is.</summary>
    public static void OnUnapplied(CommitGroup group, in Change change)
    {
        if (group.State.Journal is not null && group.State.Tables.TryGetValue(change.Table, out var table))
            (group.Unapplied ??= []).Add(group.Find(table, change.Key));
    }

    public static void OnTrimmed(CommitGroup group, double lastPosition)
    {
        if (lastPosition > group.State.Journal?.Position) End(group);
    }

    /// <summary>Called when a request has succeeded, and before the group keeps it.</summary>
    public static void Note(CommitGroup group, CommitRequest request)
    {
        if (group.State.Journal is { } mark) Note(group, request, mark);
    }

    private static void Note(CommitGroup group, CommitRequest request, JournalMark mark)
    {
        if (mark.Bytes > MaxBytes || group.Positions.IsFirstCopyRunning || mark.Incarnation != group.Positions.Incarnation
            || request is CommitRequest.Positions { Updates: [PositionUpdate.Restored] })
        {
            End(group);
            return;
        }

        var (unlogged, endsCopy) = (Unlogged(group, request), request is CommitRequest.CopyComplete);
        if (unlogged is null && group.Unapplied is null) return;
        var rows = (unlogged ?? []).Union(group.Unapplied ?? []).Where(row => !row.Table.IsDropped)
            .Select(row => new RowImage(row.Table.Name, row.Key, row.Current)).ToList();
        group.Unapplied = null;
        if (rows.Count == 0 && !endsCopy) return;
        var entry = JournalEntry.Write(mark.Last + 1, group.Head, Math.Max(group.Now, group.Head), rows, endsCopy ? group.Positions.Through : []);
        group.Batch.Put(Family.Index, KeyOf(mark.Last + 1), entry.Span);
        Store(group, mark with { Last = mark.Last + 1, Bytes = mark.Bytes + entry.Length });
    }

    /// <summary>A table that is whole on this node reads the same whether or not it was settled. Shares must be exact, because they are united later.</summary>
    private static IEnumerable<PendingRow>? Unlogged(CommitGroup group, CommitRequest request) => request switch
    {
        CommitRequest.Remote { Lent: not null } => group.ChangedRows().Concat(group.ChangedRows(takenBack: true)),
        CommitRequest.Remote when group.State.HasBorders => group.ChangedRows(takenBack: true),
        CommitRequest.Remote or CommitRequest.Draft => null,
        CommitRequest.Local { Lent: null } local when local.Loans.IsDefault || !local.Loans.Any(loan => loan.Rows.Count > 0) => null,
        CommitRequest.Local or CommitRequest.Settle or CommitRequest.Evict =>
            group.ChangedRows().Where(row => !row.Table.Definition.Allows(TableFeature.WholeBackup)),
        _ => group.ChangedRows(),
    };

    private static void End(CommitGroup group)
    {
        if (group.State.Journal is null) return;
        group.Batch.DeleteRange(Family.Index, StoreKeys.Table(Owner), StoreKeys.Table(Owner + 1));
        group.State.Journal = null;
    }

    private static void Store(CommitGroup group, JournalMark mark)
    {
        var value = new ByteBuilder(64).Guid(mark.Run).Guid(mark.Incarnation).Double(mark.Position).Number(mark.Confirmed).Number(mark.Last);
        group.Batch.Put(Family.Index, KeyOf(0), value.Number(mark.Bytes).Written);
        group.State.Journal = mark;
    }

    private static ReadOnlySpan<byte> KeyOf(long number) => new ByteBuilder(12).UInt32(Owner).Double(number).Written;
}
