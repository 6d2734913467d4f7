using System.Text.Json.Nodes;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Tests.V5;

namespace Harper.Tests.Core.Replication;

/// <summary>Every change that was written in a <see cref="RoutedWorld"/>, and the rows that follow from them without any holder or keeper.</summary>
internal sealed class RoutedLedger
{
    private readonly List<(Stamp Stamp, Change Change)> _written = [];
    private readonly HashSet<(Stamp, RecordKey)> _arrived = [];

    public IEnumerable<RecordKey> Keys => _written.Select(each => each.Change.Key).Distinct();

    public IEnumerable<Stamp> Stamps => _written.Select(each => each.Stamp);

    public static string TextOf(Row? row)
    {
        if (row is not { HasValues: true }) return "none";
        if (!PartialRow.IsWhole(row.Value)) return "partial";
        return TextOf(V5Receiving.JsonOf(Counter.Visible(row)));
    }

    public static string TextOf(JsonObject? record) =>
        record is null ? "none" : string.Join(' ', record.Where(member => member.Key != "id").Select(member => $"{member.Key}={member.Value}").Order());

    public void Note(NodeName node, LoggedTransaction transaction)
    {
        foreach (var logged in transaction.Changes)
        {
            if (transaction.Stamp.Origin == node && !double.IsNaN(transaction.Previous)) _written.Add((transaction.Stamp, logged.Change));
            else if (logged.IsApplied) _arrived.Add((transaction.Stamp, logged.Change.Key));
        }
    }

    public void Note(Stamp stamp, Change change) => _written.Add((stamp, change));

    /// <summary>The last put or delete that a node has written itself; default: none.</summary>
    public Stamp LastBaseBy(NodeName node, RecordKey key) =>
        _written.LastOrDefault(each => each.Stamp.Origin == node && each.Change.Key == key && each.Change.Kind != ChangeKind.Patch).Stamp;

    /// <summary>The row that all changes give. Of a node that is gone or judged, those count that another node has logged, or that the row shows.</summary>
    public Row? Expected(RecordKey key, Row? found, NodeName? gone)
    {
        Row? row = null;
        foreach (var (stamp, change) in _written.Where(each => each.Change.Key == key))
            if (stamp.Origin != gone || _arrived.Contains((stamp, key)) || found?.Has(stamp) == true) row = RowMerge.Apply(row, change, stamp, null).Row;
        return row;
    }

    public string StoryOf(RecordKey key) => string.Join(", ", _written.Where(each => each.Change.Key == key)
        .Select(each => $"{ReplicationTrace.Text(each.Change)} {ReplicationTrace.Text(each.Stamp)}"));
}
