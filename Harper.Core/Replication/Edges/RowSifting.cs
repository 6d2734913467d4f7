using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Edges;

/// <summary>
/// Decides what one stream carries of filtered tables (rule 49). A hub tells its edge of every change of the edge's rows, whichever origins were asked for:
/// whose a row is depends on the order of this log, which no vector describes. Not safe for two threads at once.
/// </summary>
/// <param name="read">Reads a row as it is now, with bytes of its own.</param>
internal sealed class RowSifting(RowFilter filter, SendPlan plan, NodeName self, Func<TableDefinition, RecordKey, Row?> read)
{
    /// <summary>Whole rows can be far longer than the patches that call for them, so a stretch of the log ends early beyond this.</summary>
    private const long StretchBytes = 4 << 20;

    private readonly bool _toEdge = filter.Edge != self;

    /// <summary>Rows that became the peer's and are no longer. The peer did not get them, so it gets none of the changes in between.</summary>
    private readonly HashSet<(TableName, RecordKey)> _missed = [];
    private readonly List<(LoggedChange Logged, Stamp Stamp)> _beside = [];
    private long _bytes;

    /// <summary>The Raft commit that has altered the table of the current change after that change; null: none has.</summary>
    private Stamp? _laterDdl;

    /// <summary>Returns the version of the newest Raft commit that this node's rows may show.</summary>
    public Func<double> LatestCommit { get; init; } = static () => 0;

    /// <summary>Asked before each entry of a stretch of the log.</summary>
    public bool EndsStretch(bool isFirst)
    {
        var ends = !isFirst && _bytes > StretchBytes;
        if (isFirst) _bytes = 0;
        return ends;
    }

    /// <summary>Names a row to an edge that does not get it.</summary>
    public static LoggedChange StubOf(TableName table, RecordKey key) => new(new Change(table, key, ChangeKind.Delete, EncodedRecord.Empty), IsStub: true);

    /// <summary>For an entry that the peer does not want or has already.</summary>
    public void Pass(LoggedTransaction entry, DatabaseCatalog catalog, ImmutableArray<LoggedTransaction>.Builder send)
    {
        if (!_toEdge) return;
        foreach (var logged in entry.Changes)
        {
            if (!filter.Limits(logged.Change.Table, _toEdge) || !Passes(entry, logged, catalog) || logged.Change.Kind == ChangeKind.Message) continue;

            // The edge has a row that it has created, unless its write came late from another hub.
            var isCreatedByEdge = entry.Stamp.Origin == filter.Edge && !double.IsNaN(entry.Previous) && logged.Note!.Kind.HasFlag(RowNoteKind.New);

            // While this hub deferred the creation, it may have rejected a patch that left the sending filter, and so removed the row from the edge.
            // It may also have rejected the creation itself before a rollback.
            var mayBeRemoved = filter.SendsLess(logged.Change.Table) || MayBeLoggedAgain(entry);
            if (!isCreatedByEdge || mayBeRemoved) Add(logged, entry.Stamp);
        }

        Flush(entry, send);
    }

    /// <summary>Returns the changes that stay in their transaction, and adds to <paramref name="send"/> what must go before it.</summary>
    public ImmutableArray<LoggedChange> Keep(
        LoggedTransaction entry, ImmutableArray<LoggedChange> changes, DatabaseCatalog catalog, ImmutableArray<LoggedTransaction>.Builder send)
    {
        var kept = ImmutableArray.CreateBuilder<LoggedChange>(changes.Length);
        foreach (var logged in changes)
        {
            // The payload of a NOTIFY often contains rows, and no filter can tell whose they are (ADR 56).
            if (_toEdge && !filter.Down.IsEmpty && logged.Change.Kind == ChangeKind.Message && logged.Change.Table == HiddenTables.Sequences) continue;
            if (!filter.Limits(logged.Change.Table, _toEdge) || Passes(entry, logged, catalog)) kept.Add(logged);
        }

        Flush(entry, send);
        return kept.Count == changes.Length ? changes : kept.DrainToImmutable();
    }

    /// <summary>Whether the change itself goes. Rows that enter or leave are added beside it.</summary>
    private bool Passes(LoggedTransaction entry, in LoggedChange logged, DatabaseCatalog catalog)
    {
        var change = logged.Change;
        var present = TableOf(catalog, change.Table);
        if ((present ?? DroppedTableOf(entry, catalog, change.Table)) is not { } table || !table.Allows(TableFeature.RowFilter)) return false;
        if (!LocalTables.MayPass(catalog, table.Name, plan.Filter)) return false;

        // An old change must not go to an edge again, because the word that its row has left might not follow. What an edge logs out of order is a hub's.
        if (_toEdge ? entry.Position <= plan.RowsAfter : double.IsNaN(entry.Previous)) return false;
        if (filter.ConditionOf(table.Name, _toEdge) is not { } condition) return logged.IsTaken;
        if (logged.Note is not { } note) return false;
        var (was, stays) = (condition.IsAmong(note.Before), condition.IsAmong(note.After));
        if (present is null)
        {
            var mayBeOwn = note.Kind.HasFlag(RowNoteKind.Superseded) && condition.IsSetBy(change.Value);
            if (was || stays || mayBeOwn) LeaveAsOfNow(table, change.Key, entry.Stamp);
            return false;
        }

        _laterDdl = _toEdge ? LaterDdl(catalog, table, entry.Stamp) : null;

        // A write of the edge was refused, or has met a row or a delete of which the edge knows nothing.
        var mayBeAstray = _toEdge && !was && !stays && entry.Stamp.Origin == filter.Edge;
        if (mayBeAstray && IsAstray(logged, entry.Stamp, read(table, change.Key), condition)) Replace(table, change.Key, condition, entry.Stamp);

        // An edge that does not get the row as of a Raft commit gets its present state. It then knows that it is ahead, and delays its reads.
        var isDecided = _toEdge && AgreedOrigin.Is(entry.Stamp.Origin);

        // Before a rollback, this hub may have received the same changes in another order, and sent the row.
        var mayHaveSent = _toEdge && !was && entry.Stamp.Origin != filter.Edge && MayBeLoggedAgain(entry);
        if ((isDecided || mayHaveSent) && !stays && note.Kind.HasFlag(RowNoteKind.Superseded) && condition.IsSetBy(change.Value))
            SendPresent(table, change.Key, condition, entry.Stamp);
        if (!logged.IsTaken) return false;
        if (!was && !stays) return !_toEdge && note.Kind.HasFlag(RowNoteKind.Given);

        // The key may have been missed in a table that was dropped or truncated since.
        if (!was && _missed.Count > 0) _missed.Remove((table.Name, change.Key));
        if (!was) return note.Kind.HasFlag(RowNoteKind.Whole) || Enter(table, logged, condition, entry.Stamp);
        var isMissed = _missed.Count > 0 && (stays ? _missed.Contains((table.Name, change.Key)) : _missed.Remove((table.Name, change.Key)));
        if (!isMissed && note.Kind.HasFlag(RowNoteKind.FollowsUnsent) && read(table, change.Key) is { IsGoneHere: false } whole)
            AddRow(table, change.Key, whole, upTo: entry.Stamp with { Version = Math.BitDecrement(entry.Stamp.Version) });
        if (stays || !_toEdge) return !isMissed;

        // A row that is the edge's again stays there, and is completed when the stream comes to that change.
        var now = read(table, change.Key);
        var isDelete = change.Kind == ChangeKind.Delete;

        // A delete alone leaves the edge the patches that are newer, and a later delete of such a rest is not the edge's to hear.
        // Before a rollback, this hub may have sent such patches, which its row now lacks.
        var mayHaveLostPatches = !isDecided && MayBeLoggedAgain(entry);
        var isEnough = isDelete && !mayHaveLostPatches && (now is null || (!now.HasValues && now.Base == entry.Stamp));
        if (!condition.Matches(now) && !isEnough) Leave(table, change.Key, condition, now, entry.Stamp);
        else if (isDecided && !isDelete) AddRow(table, change.Key, now!);
        return isDelete;
    }

    /// <summary>Whether this hub may have logged the entry before a rollback too, so that the edge has seen another outcome of it.</summary>
    private bool MayBeLoggedAgain(LoggedTransaction entry) => entry.Stamp.Version <= plan.AppliedByEdge;

    /// <summary>A row that is the edge's by now, with this change, must not be replaced: the edge would lose the writes that it has not sent yet.</summary>
    private static bool IsAstray(in LoggedChange logged, Stamp stamp, Row? row, RowCondition condition) =>
        condition.Matches(row) ? logged.IsStub && !row!.Has(stamp) && stamp > row.Base : logged.IsStub || (row is not null && row.Base != default);

    /// <summary>Adds a row that has started to match. Returns true if the change must be sent too, because the row lacks it.</summary>
    private bool Enter(TableDefinition table, in LoggedChange logged, RowCondition condition, Stamp stamp)
    {
        var key = logged.Change.Key;
        var row = read(table, key);
        if (logged.Note!.Kind.HasFlag(RowNoteKind.Given)) return EnterFromEdge(table, logged.Change, row, condition, stamp);
        if (condition.Matches(row)) AddRow(table, key, row!);
        else _missed.Add((table.Name, CopyWalk.Owned(key)));
        if (!_toEdge || !AgreedOrigin.Is(stamp.Origin) || condition.Matches(row)) return false;
        if (row is null) LeaveAsOfNow(table, key, stamp);
        else Leave(table, key, condition, row, row.Latest);
        return false;
    }

    /// <summary>
    /// The hub gets a row that this edge has made match, even if the edge has moved it out since. If a hub has removed or replaced the row meanwhile,
    /// only the log still has the change.
    /// </summary>
    private bool EnterFromEdge(TableDefinition table, in Change change, Row? row, RowCondition condition, Stamp stamp)
    {
        if (row is null or { IsGoneHere: true }) return true;
        AddRow(table, change.Key, row, upTo: condition.Matches(row) ? null : condition.DecidedBy(row));
        return Lacks(table, row, change, stamp);
    }

    /// <summary>Whether a row neither contains a change nor has overwritten it.</summary>
    public static bool Lacks(TableDefinition table, Row row, in Change change, Stamp stamp) =>
        !row.Has(stamp) && !CounterWatermarks.Covers(row, stamp) && RowMerge.Apply(row, change, stamp, ExpiryRule.Of(table)).Changed;

    private void SendPresent(TableDefinition table, RecordKey key, RowCondition condition, Stamp stamp)
    {
        var row = read(table, key);
        if (condition.Matches(row)) AddRow(table, key, row!);
        else if (row is null) LeaveAsOfNow(table, key, stamp);
        else Leave(table, key, condition, row, stamp);
    }

    /// <summary>A drop or truncation leaves no tombstone that says which commit removed the row, so the edge's reads wait for the newest.</summary>
    private void LeaveAsOfNow(TableDefinition table, RecordKey key, Stamp stamp) =>
        Add(StubOf(table.Name, key), new Stamp(Math.Max(stamp.Version, LatestCommit()), stamp.Origin));

    /// <summary>An edge that lags still serves reads of a strongly consistent table that its hub has dropped.</summary>
    private TableDefinition? DroppedTableOf(LoggedTransaction entry, DatabaseCatalog catalog, TableName name) =>
        _toEdge && AgreedOrigin.Is(entry.Stamp.Origin) ? catalog.FindInLog(name) : null;

    /// <summary>An edge that lags passes through each rewrite, so it also needs the rows of one that a later one has replaced.</summary>
    private static TableDefinition? TableOf(DatabaseCatalog catalog, TableName name)
    {
        if (catalog.FindRows(name) is { } table) return table;
        var isRewrite = HiddenTables.IsStage(name.Value) && !HiddenTables.HoldsIntents(name);
        return isRewrite && catalog.Find(HiddenTables.TargetOf(name)) is { } target ? target with { Name = name } : null;
    }

    /// <summary>The edge has a change that this node has not taken, so it must lose its row, and get this node's if that is its own.</summary>
    private void Replace(TableDefinition table, RecordKey key, RowCondition condition, Stamp stamp)
    {
        var row = read(table, key);
        Leave(table, key, condition, row, stamp);
        if (row?.Has(stamp) == false) Add(StubOf(table.Name, key), stamp);
        if (condition.Matches(row)) AddRow(table, key, row!);
    }

    private void Leave(TableDefinition table, RecordKey key, RowCondition condition, Row? now, Stamp stamp)
    {
        var decided = now is null ? stamp : condition.DecidedBy(now);

        // Without this receipt, an edge whose writes are not confirmed yet would keep the row, and ask for a copy.
        var written = filter.SendsLess(table.Name) && decided.Origin != filter.Edge ? now?.LastWriteOf(filter.Edge) : null;
        if (written is { Version: > 0 } receipt) Add(EmptyPatchOf(table.Name, key), receipt);
        Add(StubOf(table.Name, key), decided);
    }

    private static LoggedChange EmptyPatchOf(TableName table, RecordKey key) =>
        new(new Change(table, key, ChangeKind.Patch, EncodedRecord.Empty), IsStub: false);

    private void AddRow(TableDefinition table, RecordKey key, Row row, Stamp? upTo = null)
    {
        // The put lacks the values that later writes have overwritten, and the hub may never take those writes. It would then ignore the complete put.
        var omitsPut = row.Base.Origin != self && upTo is not null && row.Patched.Any(patched => patched.Stamp.Origin == self && patched.Stamp > upTo);
        foreach (var (change, stamp) in CounterWatermarks.ChangesOf(table.Name, key, row))
        {
            if (stamp > upTo || (omitsPut && change.Kind == ChangeKind.Put)) continue;
            Add(new LoggedChange(change, IsStub: false, BlobValue.Files(change.Value) is null ? HeldKind.None : HeldKind.WithBlobs), stamp);
        }

        // The row was read with its present columns. An empty patch changes nothing, but makes the edge's reads wait for that schema.
        if (_laterDdl is { } altered && altered > row.Latest) Add(EmptyPatchOf(table.Name, key), altered);
    }

    private static Stamp? LaterDdl(DatabaseCatalog catalog, TableDefinition table, Stamp stamp)
    {
        if (table.Declaration is not { } declared || !AgreedOrigin.Is(stamp.Origin)) return null;
        var version = catalog.Schema.Versions.GetValueOrDefault(declared.RowKey);
        return version > stamp.Version ? stamp with { Version = version } : null;
    }

    private void Add(in LoggedChange logged, Stamp stamp)
    {
        _beside.Add((logged, stamp));
        _bytes += logged.Change.Value.Values.Length;
    }

    private void Flush(LoggedTransaction entry, ImmutableArray<LoggedTransaction>.Builder send)
    {
        if (_beside.Count == 0) return;
        send.Add(entry with { Changes = [.. _beside.Select(each => each.Logged)], RowStamps = [.. _beside.Select(each => each.Stamp)] });
        _beside.Clear();
    }
}
