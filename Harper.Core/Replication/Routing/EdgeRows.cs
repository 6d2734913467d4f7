using System.Collections.Immutable;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Routing;

/// <summary>
/// Decides what an edge hears of one stretch of the log about spread tables. No log says whose their rows were. So a changed row goes whole if it is the
/// edge's now, and otherwise its key goes if the edge may have it.
/// </summary>
internal sealed class EdgeRows(RowFilter filter, IReadOnlyDictionary<TableName, EdgeKeys> tables)
{
    private readonly Dictionary<(TableName Table, RecordKey Key), (Stamp Stamp, bool IsChanged, bool MayLeave)> _named = [];
    private readonly Dictionary<(TableName, RecordKey), RowNote> _own = [];
    private readonly List<(TableName Table, RecordKey Key, Stamp Stamp)> _refused = [];
    private readonly List<(LoggedChange Logged, Stamp Stamp)> _sent = [];

    /// <summary>The versions that the rows must have.</summary>
    public ImmutableDictionary<NodeName, double> AtLeast { get; private set; } = [];

    /// <summary>The edge must lose a row that has a refused write, also if it gets the row of the replicas in its place.</summary>
    private ILookup<(TableName, RecordKey), Stamp> Refused => field ??= _refused.ToLookup(each => (each.Table, each.Key), each => each.Stamp);

    /// <summary>The keys whose rows must be looked up.</summary>
    public IEnumerable<RecordKey> KeysOf(TableName table) => _named.Keys.Where(each => each.Table == table).Select(each => each.Key);

    /// <summary>Takes an entry of which the edge has not heard from this hub.</summary>
    public void Note(LoggedTransaction entry)
    {
        foreach (var logged in entry.Changes.Where(logged => tables.ContainsKey(logged.Change.Table) && (logged.IsTaken || logged.IsStub)))
        {
            var change = logged.Change;
            var (before, isChange) = (_named.GetValueOrDefault((change.Table, change.Key)), change.Kind != ChangeKind.Message);
            var mayLeave = isChange && (change.Kind != ChangeKind.Patch || logged.IsStub || entry.Stamp.Origin == filter.Edge
                || change.Value.Shape.IndexOf(filter.Down[change.Table].Attribute) >= 0);
            _named[(change.Table, change.Key)] =
                (entry.Stamp > before.Stamp ? entry.Stamp : before.Stamp, before.IsChanged || isChange, before.MayLeave || mayLeave);
            if (!double.IsNaN(entry.Previous)) AtLeast = AtLeast.SetItem(entry.Stamp.Origin, entry.Stamp.Version);
            else if (logged is { IsStub: true, Note: { Before.IsEmpty: true, After.IsEmpty: true } } && entry.Stamp.Origin == filter.Edge)
                _refused.Add((change.Table, change.Key, entry.Stamp));

            // Another hub may have sent the row while this change made it the edge's.
            if (mayLeave && (entry.Stamp.Origin == filter.Edge || filter.Down[change.Table].Matches(new Row(entry.Stamp, true, change.Value, [], [], null))))
                tables[change.Table].Add(change.Key);
        }
    }

    /// <param name="row">As its replicas have it.</param>
    public void Found(TableName table, RecordKey key, Row? row)
    {
        var (condition, (stamp, isChanged, mayLeave)) = (filter.Down[table], _named[(table, key)]);
        var isOwn = condition.Matches(row);
        if (isOwn) _own[(table, key)] = RowNote.Of([condition.Attribute], row, row, stamp);
        if (!isChanged || !(isOwn || (mayLeave && tables[table].Has(key)))) return;
        tables[table].Add(key);
        foreach (var refused in Refused[(table, key)])
            if (row?.Has(refused) != true) _sent.Add((RowSifting.StubOf(table, key), refused));
        if (!isOwn && row is not { HasValues: false, IsGoneHere: false })
        {
            _sent.Add((RowSifting.StubOf(table, key), row is null ? stamp : condition.DecidedBy(row)));
            return;
        }

        foreach (var (change, at) in SummedRows.Changes(table, key, row!))
            _sent.Add((new LoggedChange(change, IsStub: false, BlobValue.Files(change.Value) is null ? HeldKind.None : HeldKind.WithBlobs), at));
    }

    /// <summary>Whether a row may have entered the filter with a base that a write up to this version could have changed.</summary>
    public bool MayHaveEntered(TableName table, RecordKey key, Row? row, double version) =>
        _named[(table, key)].MayLeave && filter.Down[table].Matches(row) && row!.Base.Version < version;

    /// <summary>The rows go first. A change without a note stays here, so only the messages of the edge's records get one.</summary>
    public LogStretch In(LogStretch stretch)
    {
        var entries = stretch.Transactions.Select(entry => entry with { Changes = [.. entry.Changes.Select(Noted)] });
        if (_sent.Count == 0) return stretch with { Transactions = [.. entries] };
        var rows = stretch.Transactions[0] with { Changes = [.. _sent.Select(each => each.Logged)], RowStamps = [.. _sent.Select(each => each.Stamp)] };
        return stretch with { Transactions = [rows, .. entries] };
    }

    private LoggedChange Noted(LoggedChange logged) => !tables.ContainsKey(logged.Change.Table) ? logged
        : logged with { Note = logged.IsMessage ? _own.GetValueOrDefault((logged.Change.Table, logged.Change.Key)) : null };
}
