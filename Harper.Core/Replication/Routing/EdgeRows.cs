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
/// edge's now, and otherwise its key goes if the change may have taken it away.
/// </summary>
internal sealed class EdgeRows(RowFilter filter, IReadOnlySet<TableName> tables)
{
    private readonly Dictionary<(TableName Table, RecordKey Key), (Stamp Stamp, bool IsChanged, bool MayLeave)> _named = [];
    private readonly Dictionary<(TableName, RecordKey), RowNote> _own = [];
    private readonly List<(LoggedChange Logged, Stamp Stamp)> _sent = [];

    /// <summary>The versions that the rows must have.</summary>
    public ImmutableDictionary<NodeName, double> AtLeast { get; private set; } = [];

    public IEnumerable<RecordKey> KeysOf(TableName table) => _named.Keys.Where(each => each.Table == table).Select(each => each.Key);

    /// <summary>Takes an entry of which the edge has not heard from this hub.</summary>
    public void Note(LoggedTransaction entry)
    {
        foreach (var logged in entry.Changes.Where(logged => tables.Contains(logged.Change.Table) && (logged.IsTaken || logged.IsStub)))
        {
            var change = logged.Change;
            var (before, isChange) = (_named.GetValueOrDefault((change.Table, change.Key)), change.Kind != ChangeKind.Message);
            var mayLeave = isChange && (change.Kind != ChangeKind.Patch || logged.IsStub || entry.Stamp.Origin == filter.Edge
                || change.Value.Shape.IndexOf(filter.Down[change.Table].Attribute) >= 0);
            _named[(change.Table, change.Key)] =
                (entry.Stamp > before.Stamp ? entry.Stamp : before.Stamp, before.IsChanged || isChange, before.MayLeave || mayLeave);
            if (!double.IsNaN(entry.Previous)) AtLeast = AtLeast.SetItem(entry.Stamp.Origin, entry.Stamp.Version);
        }
    }

    /// <param name="row">As its replicas have it.</param>
    public void Found(TableName table, RecordKey key, Row? row)
    {
        var (condition, (stamp, isChanged, mayLeave)) = (filter.Down[table], _named[(table, key)]);
        var isOwn = condition.Matches(row);
        if (isOwn) _own[(table, key)] = RowNote.Of([condition.Attribute], row, row, stamp);
        if (!isChanged || !(isOwn || mayLeave)) return;
        if (!isOwn && row is not { HasValues: false, IsGoneHere: false })
        {
            _sent.Add((RowSifting.StubOf(table, key), row is null ? stamp : condition.DecidedBy(row)));
            return;
        }

        foreach (var (change, at) in SummedRows.Changes(table, key, row!))
            _sent.Add((new LoggedChange(change, IsStub: false, BlobValue.Files(change.Value) is null ? HeldKind.None : HeldKind.WithBlobs), at));
    }

    /// <summary>The rows go first. A change without a note stays here, so only the messages of the edge's records get one.</summary>
    public LogStretch In(LogStretch stretch)
    {
        var entries = stretch.Transactions.Select(entry => entry with { Changes = [.. entry.Changes.Select(Noted)] });
        if (_sent.Count == 0) return stretch with { Transactions = [.. entries] };
        var rows = stretch.Transactions[0] with { Changes = [.. _sent.Select(each => each.Logged)], RowStamps = [.. _sent.Select(each => each.Stamp)] };
        return stretch with { Transactions = [rows, .. entries] };
    }

    private LoggedChange Noted(LoggedChange logged) => !tables.Contains(logged.Change.Table) ? logged
        : logged with { Note = logged.IsMessage ? _own.GetValueOrDefault((logged.Change.Table, logged.Change.Key)) : null };
}
