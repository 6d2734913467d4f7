using System.Globalization;
using Harper.Core.Commit;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Core.Verification;

namespace Harper.Tests.Simulation;

/// <summary>
/// Edges receive the orders of their stores, but send only the open ones (rule 49). Each write sets an attribute of its own, or adds a bit of its own
/// to a counter, so a row shows which writes it has.
/// </summary>
internal sealed class WithheldWriteWorkload(SimulatedCluster cluster) : Workload(cluster)
{
    public static readonly TableName Table = new("orders");
    public static readonly RowCondition Sent = new(Open, ["1"]);

    private const string Open = "open", Addition = "+c";
    private const int KeysInUse = 3, MostBits = 30;

    private readonly List<Entry> _acknowledged = [];

    /// <summary>For each key, the number of writes so far.</summary>
    private readonly List<int> _writes = [];

    /// <summary>The next node that stops comes back with older files.</summary>
    private bool _isLosingFiles;

    public override IEnumerable<StepSource> Steps => [new(StepKind.WriteWithheld, 60, Write)];

    public override void CreateTables(SimulatedNode first) => first.Commit(Creation(Table));

    public override void MayHaveLost(Func<TableName, Stamp, bool> isAtRisk)
    {
        _isLosingFiles = true;
        foreach (var entry in _acknowledged.Where(entry => entry.Node.Role != NodeRole.Edge))
            entry.IsInDoubt |= !entry.IsReplicated && isAtRisk(Table, entry.Stamp);

        // A node has reported the edges' writes in its quarantine, and loses that with its files.
        var reported = QuarantineOf(Nodes.FindAll(node => node.HasLostFiles));
        foreach (var entry in _acknowledged.Where(entry => entry.Node.Role == NodeRole.Edge))
            entry.IsInDoubt |= reported.Exists(transaction => Contains(transaction, entry));
    }

    /// <summary>A vector also passes over withheld writes, so only the rows and quarantines tell whether a copy of an edge's write is left.</summary>
    public override void Stopped(SimulatedNode node)
    {
        if (!_isLosingFiles) return;
        _isLosingFiles = false;
        var intact = Nodes.FindAll(each => each is { HasLostFiles: false, Role: not NodeRole.Edge });
        var quarantined = QuarantineOf(intact);
        foreach (var entry in _acknowledged.Where(entry => entry.Node.Role == NodeRole.Edge))
        {
            var isInRow = intact.Append(entry.Node).Any(each => Shows(RowOf(each, entry), entry));
            entry.IsInDoubt |= !isInRow && !quarantined.Exists(transaction => Contains(transaction, entry));
        }
    }

    public override void Recovered() => _acknowledged.ForEach(entry => entry.IsReplicated = true);

    public override string? FindDifference()
    {
        var whole = Nodes.FindAll(node => node.Role != NodeRole.Edge);
        if (RowText.FindUnequal(whole, Table, DigestForm.Values) is { } unequal) return unequal;
        var quarantined = QuarantineOf(Nodes);
        foreach (var entry in _acknowledged.Where(entry => !IsReplaced(entry)))
        {
            var onHubs = RowOf(whole[0], entry);
            if (Shows(onHubs, entry))
            {
                if (entry.WasWithheld) Cluster.Reach(Branch.WithheldWriteSent);
                if (Nodes.Except(whole).FirstOrDefault(edge => Receives(edge, onHubs) && !Shows(RowOf(edge, entry), entry)) is { } behind)
                    return $"An edge lacks a write that its hubs have\n{behind} has ({RowOf(behind, entry)}) for ({onHubs}), without {entry}";
            }
            else if (entry.Node.Role == NodeRole.Edge && Shows(RowOf(entry.Node, entry), entry))
            {
                Cluster.Reach(Branch.WriteStayedOnEdge);
            }
            else if (!entry.IsInDoubt && (entry.Node.Role != NodeRole.Edge || !quarantined.Exists(transaction => Contains(transaction, entry))))
            {
                return $"An acknowledged write to {Table} is lost\n{entry} is neither in ({onHubs}) nor in ({RowOf(entry.Node, entry)})";
            }
        }

        return null;
    }

    private static List<Transaction> QuarantineOf(List<SimulatedNode> nodes) =>
        [.. nodes.SelectMany(node => node.Engine.ReadQuarantine(int.MaxValue)).Select(entry => entry.Transaction)];

    private static string RowOf(SimulatedNode node, Entry entry) => RowText.Of(RowText.Stored(node, Table, entry.Write.Key));

    private static bool Shows(string row, Entry entry)
    {
        var (name, value) = entry.Write.Values[0];
        if (RowText.ValueOf(row, name.TrimStart('+')) is not { } found) return false;
        return (long.Parse(found, CultureInfo.InvariantCulture) & value) != 0;
    }

    private static bool Contains(Transaction transaction, Entry entry)
    {
        var (stamp, ofRow) = (transaction.Stamp, transaction.Changes.Where(change => change.Table == Table && change.Key == entry.Write.Key));
        if (stamp == entry.Stamp) return ofRow.Any();

        // The running total of a later increment includes the earlier ones of its run (rule 4).
        var isLaterOfOrigin = stamp.Origin == entry.Stamp.Origin && stamp > entry.Stamp;
        return isLaterOfOrigin && entry.Write.Values[0].Name == Addition && ofRow.Any(change => StartOfRun(change) <= entry.Stamp.Version);
    }

    private static double? StartOfRun(Change change) =>
        RecordReader.TryFind(change.Value, "c", out var value) && Increment.TryRead(value, out var increment) ? increment.Total?.Start : null;

    private bool IsReplaced(Entry entry) =>
        _acknowledged.Exists(later => later.Write.Replaces && later.Write.Key == entry.Write.Key && later.Stamp > entry.Stamp);

    private int[] StoresOf(SimulatedNode edge) => Cluster.Get<EdgeWorkload>().FiltersOf(edge)[^1];

    private bool Receives(SimulatedNode edge, string row) => EdgeWorkload.Matches(row, StoresOf(edge));

    private string? Write()
    {
        var wantsEdge = Chance.Next(2) == 0;
        var node = AnyNode(each => each.AcceptsWrites && (each.Role == NodeRole.Edge) == wantsEdge && each.Engine.Catalog.Find(Table) is not null);
        if (node is null) return null;
        node.CommitAll();
        var write = Draw(node);
        var before = RowText.Stored(node, Table, write.Key);
        var isWithheld = wantsEdge && !Sent.Matches(before) && !write.Values.Contains((Open, 1));
        node.Enqueue(new CommitRequest.Local([write.To(Table)], "client"), result =>
        {
            if (result is CommitResult.Written written && written.Done[0]) _acknowledged.Add(new Entry(node, write, written.Stamp, isWithheld));
        });
        node.CommitAll();
        return $"{node} writes {Table}: {write}";
    }

    /// <summary>Edges put only new keys, so that no write counts as replaced by one that stays on an edge.</summary>
    private ClientWrite Draw(SimulatedNode node)
    {
        var isNew = _writes.Count == 0 || Chance.Next(12) == 0;
        if (isNew) _writes.Add(0);
        var key = _writes.Count - 1 - (isNew ? 0 : Chance.Next(Math.Min(KeysInUse, _writes.Count)));
        var number = _writes[key]++;
        var store = Any(StoresOf(node.Role == NodeRole.Edge ? node : Any(Nodes.FindAll(each => each.Role == NodeRole.Edge))));
        if (isNew || (node.Role != NodeRole.Edge && Chance.Next(12) == 0))
            return ClientWrite.Of(key, WriteMode.Put, ($"w{number}", 1), (EdgeWorkload.Column, store), (Open, Chance.Next(2)));

        var write = ClientWrite.Of(key, WriteMode.Update, number < MostBits && Chance.Next(2) == 0 ? (Addition, 1 << number) : ($"w{number}", 1));
        if (Chance.Next(3) == 0) write = write.With(Open, Chance.Next(2));
        var moves = Chance.Next(node.Role == NodeRole.Edge ? 12 : 3) == 0;
        return moves ? write.With(EdgeWorkload.Column, Chance.Next(2) == 0 ? store : EdgeWorkload.Stores) : write;
    }

    private sealed record Entry(SimulatedNode Node, ClientWrite Write, Stamp Stamp, bool WasWithheld)
    {
        public bool IsInDoubt { get; set; }

        public bool IsReplicated { get; set; }

        public override string ToString() => $"{Write} {ReplicationTrace.Text(Stamp)}";
    }
}
