using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Harper.Core.Records;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>
/// The changes of one transaction as they will be applied and logged: one per key (rule 5). Their memory is used again by the next transaction of the group, so
/// one transaction must end before another begins.
/// </summary>
internal sealed class TransactionChanges
{
    private readonly CommitGroup _group;
    private readonly long _transaction;
    private readonly List<Change> _changes;
    private readonly List<PendingRow?> _rows;

    public TransactionChanges(CommitGroup group, long transaction)
    {
        (_group, _transaction) = (group, transaction);
        (_changes, _rows) = (group.Scratch.Changes, group.Scratch.ChangedRows);
        _changes.Clear();
        _rows.Clear();
    }

    public int Count => _changes.Count;

    /// <summary>The transaction as another node sent it; null: it is made here, so it is later than all that its rows have.</summary>
    public Transaction? Received { get; init; }

    public bool HasMessages { get; private set; }

    public ref readonly Change this[int index] => ref CollectionsMarshal.AsSpan(_changes)[index];

    public PendingRow? Row(int index) => _rows[index];

    /// <summary>The change of this transaction to a row; null when it has none.</summary>
    public Change? Of(PendingRow row) => row.Transaction == _transaction ? _changes[row.ChangeIndex] : null;

    /// <summary>Whether the row exists after the changes of this transaction; null when the transaction does not change it.</summary>
    public bool? Exists(PendingRow row) => row.Transaction == _transaction ? _changes[row.ChangeIndex].Kind != ChangeKind.Delete : null;

    public void Add(PendingRow row, in Change change)
    {
        if (row.Transaction == _transaction)
        {
            var earlier = _changes[row.ChangeIndex];
            if (row.Table.Expiry.MovesToField(change)) earlier = earlier with { ExpiresAt = null };
            _changes[row.ChangeIndex] = ChangeFolding.Fold(earlier, change, _group.Shapes);

            // Peers would take an insert over their row for a repeated key.
            if (this[row.ChangeIndex].Operation == OriginatingOperation.Insert && row is { Current.Alive: true, Table.Definition.HasLocalConstraints: true })
                _changes[row.ChangeIndex] = this[row.ChangeIndex] with { Operation = OriginatingOperation.Upsert };
            return;
        }

        row.Transaction = _transaction;
        row.ChangeIndex = _changes.Count;
        _changes.Add(change);
        _rows.Add(row);
    }

    /// <summary>
    /// Adds a change that is logged but not applied, because its table was dropped here or its row has taken it before. It is logged whole, because a peer
    /// that reads this log may still need it.
    /// </summary>
    public void AddUnapplied(in Change change)
    {
        if (change.Kind != ChangeKind.Message) Journal.RowJournal.OnUnapplied(_group, change);
        _changes.Add(change);
        _rows.Add(null);
    }

    public void SetValue(int index, in Values.EncodedRecord value) => _changes[index] = _changes[index] with { Value = value };

    /// <summary>Adds a message. It has no row, so it is never folded.</summary>
    public void AddMessage(in Change message)
    {
        HasMessages = true;
        AddUnapplied(message);
    }

    /// <summary>Notes the messages of a transaction that is logged.</summary>
    public void KeepMessages(Stamp stamp)
    {
        if (!HasMessages) return;
        _group.HasMessages = true;
        for (var i = 0; i < _changes.Count; i++)
            if (this[i].Kind == ChangeKind.Message) _group.Properties.Add(this[i], stamp);
    }

    /// <summary>Gives the changes of a local write their times of expiry, which then travel with them (rule 10).</summary>
    public void FixExpiry(double version)
    {
        for (var i = 0; i < _changes.Count; i++)
            if (_rows[i] is { } row) _changes[i] = row.Table.Expiry.Fix(this[i], row.Current, version);
    }

    /// <summary>Merges the changes of a draft, which are not logged. Their expiry must be fixed.</summary>
    public void Evaluate(Stamp stamp)
    {
        for (var i = 0; i < _changes.Count; i++)
        {
            if (_rows[i] is not { } row) continue;
            row.Previous = row.Current;
            _group.Apply(row, this[i], stamp);
        }
    }

    /// <summary>
    /// Merges every change into its row. A change that lost against a newer one is logged as a stub, which keeps its value if a peer may need it (rules 9, 38).
    /// A change that a copy had brought already, beyond the copy's vector, changes nothing but is logged whole, because the log does not have it yet.
    /// </summary>
    /// <param name="inOrder">It came in the order of its origin, so it is no merged row of a copy.</param>
    /// <param name="earlier">The schema before the transaction's own declarations.</param>
    public ImmutableArray<LoggedChange> ApplyAll(Stamp stamp, out bool anyChanged, bool inOrder = false, Schema.DatabaseSchema? earlier = null)
    {
        var logged = ImmutableArray.CreateBuilder<LoggedChange>(_changes.Count);
        anyChanged = false;
        var capture = RowImageCapture.For(_group, stamp, earlier);

        // A peer that reads this entry accepts its session token, even while it lacks or defers a newer change. Tokens do not cover the system database.
        var meetsTokens = inOrder && !_group.State.Name.IsSystem;

        // The indexes differ if changes were left out, or if this is a piece of the transaction.
        var evaluated = Received?.Evaluated is { } kept && kept.Length == _changes.Count ? kept : null;
        for (var i = 0; i < _changes.Count; i++)
        {
            ref readonly var change = ref this[i];
            var row = _rows[i];
            if (row is not null && !change.IsExpiryFixed) _changes[i] = row.Table.Expiry.Assume(change, stamp.Version);
            var was = row?.Current;
            var before = Received is null || CounterRuns.IsPin(change) ? null : was;
            if (before is not null) Conflicts.UnsentWrites.BeforeMerge(_group, row!, [new CopiedChange(change, stamp)], copy: null);
            var changed = row is not null && (_group.TryReuse(row, evaluated, i) || (inOrder && was is not null
                ? row.Table.Rules.MergeInOrder(_group, row, row.Table.Present(change), stamp)
                : _group.Apply(row, change, stamp)));
            var isWanted = before is not null && before.Latest > stamp
                && _group.State.ConflictWatch.OnLate(_group, row!, before, change, stamp, Received!.User);
            if (changed && before is not null && row!.Current is { IsEvicted: true })
                Conflicts.ConflictWatch.OnEvicted(_group, row, change, stamp, Received!.User);
            anyChanged |= changed;

            // A reader of this log needs an outdated declaration for the rows that follow it (rule 54).
            var isWhole = changed || row is null || row.Table.IsSchema || Shows(row.Current, stamp) || CounterRuns.Counts(row.Current, change.Value, stamp);
            logged.Add(isWhole ? new LoggedChange(change, false, HeldOf(_group, change)) : Superseded(row!, change, stamp, isWanted || meetsTokens));
            if (_group.Watched(change.Table) is { IsDefault: false } watched) logged[i] = logged[i] with { Note = NoteOf(watched, i, was, stamp) };
            if (capture is not null && row is not null) logged[i] = logged[i] with { Images = capture.Of(row, was) };
            row?.Table.Rules.Log(_group, row, was, stamp, changed, logged);
        }

        return logged.MoveToImmutable();
    }

    /// <summary>A peer that follows this log serves strongly consistent reads at every version, so it needs each change that Raft has committed.</summary>
    private LoggedChange Superseded(PendingRow row, in Change change, Stamp stamp, bool isWanted)
    {
        var isDecided = Agreement.AgreedOrigin.Is(stamp.Origin);
        foreach (var guard in row.Table.Guards) isWanted = isWanted && guard.MayForwardSuperseded(row, change);
        if (!isWanted && !isDecided) return Stub(change);
        var held = HeldOf(_group, change);
        return isDecided && held != HeldKind.None ? new LoggedChange(change, false, held) : new LoggedChange(change, true, held) { IsPassedOn = true };
    }

    /// <summary>A sum may come before its additions, which a node that follows this log still needs (rule 53).</summary>
    private static bool Shows(Row? row, Stamp stamp) => row is not null && (row.Has(stamp) || row.Adds.Any(add => add.IsSum && add.Counts(stamp)));

    /// <summary>A message belongs to whom the record of its key belongs.</summary>
    private Edges.RowNote? NoteOf(ImmutableArray<string> watched, int index, Row? before, Stamp stamp)
    {
        if (_rows[index] is { } row)
        {
            var note = Edges.RowNote.Of(watched, before, row.Current, stamp);
            if (Received is not null) return note;
            if (Edges.GivenMarks.AwaitsRemoval(_group, row, before)) return note with { Kind = note.Kind | Edges.RowNoteKind.Given };
            if (Edges.GivenMarks.FollowsUnsentWrite(_group, row, before, stamp)) note = note with { Kind = note.Kind | Edges.RowNoteKind.FollowsUnsent };
            return note.GivenUnder(_group.Positions.RowFilters, stamp.Origin, row.Table.Name);
        }

        if (this[index].Kind != ChangeKind.Message || !_group.State.Tables.TryGetValue(this[index].Table, out var table)) return null;
        var record = _group.Find(table, this[index].Key).Current;
        return Edges.RowNote.Of(watched, record, record, stamp);
    }

    public static HeldKind HeldOf(CommitGroup group, in Change change) => group.State.Blobs.Any && Values.BlobValue.Files(change.Value) is not null ? HeldKind.WithBlobs : HeldKind.None;

    public static LoggedChange Stub(in Change change) => new(change with { Value = Values.EncodedRecord.Empty }, true);
}
