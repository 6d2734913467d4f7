using System.Collections;
using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Routing;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>
/// What a client's transaction needs beside <see cref="LocalResolution"/> when it writes routed tables: it is judged against the rows that their holders have
/// lent, and what this node does not hold is stored as passing rows.
/// </summary>
internal sealed class RoutedResolution(CommitGroup group, CommitRequest.Local request)
{
    /// <summary>The rows that a loan has changed, as they were before.</summary>
    private readonly Dictionary<PendingRow, (Row? Current, bool Changed)> _lent = [];
    private BitArray? _mayPass;

    /// <summary>The passing rows of scattered tables as they were before, by the index of their change.</summary>
    private Dictionary<int, Row>? _passed;

    /// <summary>The version of the latest change in the loans. The transaction must be later (rule 8).</summary>
    public double Latest { get; private set; }

    /// <summary>Null: the loans are good for the writes to this table, if it needs any.</summary>
    public static CommitResult.Rejected? Refuse(CommitGroup group, CommitRequest.Local request, TableState table, in LocalWrite write)
    {
        if (!table.Definition.IsRouted || write.Mode == WriteMode.Publish) return null;
        var dropped = group.State.DroppedKeys;
        var isGood = LoanOf(request, table.Name) is { } loan && loan.LayoutId == table.Definition.Routing!.Layout.Id && group.Now - loan.At <= TableLoan.LifeMs
            && !(dropped.HasAnyAfter(loan.Commits) && dropped.MayHaveGone(table.Id, write.Key, loan.Commits));
        return isGood ? null : Stale(table.Name);
    }

    public static CommitResult.Rejected Stale(TableName table) =>
        new(CommitRejection.StaleLoan, $"Records of '{table}' were moving between nodes, so the write could not be judged and nothing was written: try again");

    /// <summary>Merges the loans into the rows of the group.</summary>
    public CommitResult.Rejected? Begin()
    {
        foreach (var loan in request.Loans)
        {
            if (!group.State.Tables.TryGetValue(loan.Table, out var table) || !table.Definition.IsRouted) return Stale(loan.Table);
            foreach (var (key, lent) in loan.Rows)
            {
                var row = group.Find(table, key);
                var united = RowUnion.Of(row.Current, lent, table.Expiry);
                if (lent.Latest.Version <= group.Now + group.State.Settings.MaxClockAheadMs) Latest = Math.Max(Latest, lent.Latest.Version);
                if (ReferenceEquals(united, row.Current)) continue;
                group.State.ConflictWatch.OnLent(table.Id, lent);
                _lent.TryAdd(row, (row.Current, row.Changed));
                group.Replace(row, united);
            }
        }

        return null;
    }

    /// <summary>Whether the record may lie on holders that have not answered. An upsert must then be a patch, and a delete be sent.</summary>
    public bool IsBlind(in LocalWrite write) =>
        write.Mode is WriteMode.Upsert or WriteMode.Delete && LoanOf(request, write.Table)?.Blind?.Contains(write.Key) == true;

    /// <summary>Called before the changes are applied. A row that was here for another reason stays an ordinary one, for which the keeper answers.</summary>
    public void NoteOwnRows(TransactionChanges changes)
    {
        _mayPass = new BitArray(changes.Count);
        for (var i = 0; i < changes.Count; i++)
        {
            if (changes.Row(i) is not { Table.Definition.Routing: { Filters: true } routing } row) continue;
            var own = _lent.Count > 0 && _lent.TryGetValue(row, out var before) ? before.Current : row.Current;
            _mayPass[i] = own is null || (own.IsPassing && own.Latest.Version > routing.Since);
            if (own is { IsPassing: true } && routing.Layout.IsScattered) (_passed ??= [])[i] = own;
        }
    }

    /// <summary>Gives back the lent rows that the transaction does not change.</summary>
    public void GiveBack(TransactionChanges changes)
    {
        foreach (var (row, before) in _lent)
            if (changes.Of(row) is null) (row.Current, row.Changed) = before;
    }

    /// <summary>Called when nothing can refuse the transaction any more.</summary>
    public CommitResult.Written Finish(CommitResult.Written written, TransactionChanges changes, ImmutableArray<LoggedChange> logged)
    {
        GiveBack(changes);
        var self = group.State.Self;
        var holders = request.Loans[0].TellsHolders ? new Dictionary<string, ImmutableArray<NodeName>>(StringComparer.Ordinal) : null;
        var areAllRouted = true;
        for (var i = 0; i < changes.Count; i++)
        {
            if (changes.Row(i) is not { Table.Definition: { IsRouted: true, Routing.Layout: var layout }, Current: { } current } row)
            {
                areAllRouted = false;
                continue;
            }

            var nodes = layout.IsScattered && current.HasValues ? layout.HoldersOf(row.Key, current) : logged[i].Recipients;
            holders?.TryAdd(string.Join(',', nodes), nodes.Remove(self));

            // A passing row goes when its last holders have its last write, so one with an earlier write for other nodes is left to the keeper.
            if (_passed?.GetValueOrDefault(i) is { } earlier && !layout.HoldersOf(row.Key, earlier).SequenceEqual(layout.HoldersOf(row.Key, current))) continue;
            if (_mayPass![i] && !nodes.IsEmpty && !nodes.Contains(self) && current.Latest == written.Stamp) row.Current = current with { IsPassing = true };
        }

        if (request.Loans.Any(static loan => loan.Blind is not null)) written = written with { Unchecked = BlindIndexes() };
        return holders is null ? written : written with { Holders = [.. holders.Values], GoesToHoldersOnly = areAllRouted };
    }

    private HashSet<int> BlindIndexes() => [.. Enumerable.Range(0, request.Writes.Length).Where(index =>
        request.Writes[index] is { Mode: not WriteMode.Publish } write && LoanOf(request, write.Table)?.Blind?.Contains(write.Key) == true)];

    private static TableLoan? LoanOf(CommitRequest.Local request, TableName table)
    {
        foreach (var loan in request.Loans.AsSpan())
            if (loan.Table == table) return loan;
        return null;
    }
}
