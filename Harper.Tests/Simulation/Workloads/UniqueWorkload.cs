using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Verification;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>
/// Clients write a strongly consistent table with a unique attribute. They use no locks and no conditions, so their writes meet in the leader's
/// batches, and many are refused there.
/// </summary>
internal sealed class UniqueWorkload(SimulatedCluster cluster) : Workload(cluster)
{
    private const int MostClients = 12;
    private const string Unique = "code";

    private static readonly TableName Table = new("badge");

    private readonly int _keys = cluster.Setup.Pick("unique keys", 3, 5);
    private readonly Dictionary<int, (Stamp Stamp, string Row)> _acknowledged = [];
    private readonly HashSet<(int Key, string Row)> _inDoubt = [];
    private int _clients, _writes;

    public override IEnumerable<StepSource> Steps => [new(StepKind.WriteUnique, 40, Begin)];

    public override void CreateTables(SimulatedNode first)
    {
        var table = new TableSpec(Table, "id", [new(0, "id", IsPrimaryKey: true), new(0, Unique, Indexed: true) { IsUnique = true }]) { IsAgreed = true };
        Assert.IsNotType<CommitResult.Rejected>(first.Commit(new CommitRequest.Schema([new SchemaEdit.CreateTable(table)])));
    }

    public override string? FindDifference()
    {
        if (_clients > 0) return "A write of a unique value never ends";
        var rows = RowText.Scan(Nodes[0], Table);
        for (var key = 0; key < _keys; key++)
        {
            var (found, wanted) = (rows.GetValueOrDefault($"{key}", ""), _acknowledged.GetValueOrDefault(key).Row ?? "");
            if (found != wanted && !_inDoubt.Contains((key, found))) return $"A row with a unique value is wrong\n{key} has ({found}) for ({wanted})";
        }

        return RowText.FindUnequal(Nodes, Table, DigestForm.Values);
    }

    private static void CheckRead(SimulatedNode node)
    {
        if (node.Engine.Catalog.Find(Table) is not { } table || !node.Replica.Allows(ReplicaUse.ReadCurrent, table)) return;
        var rows = RowText.Scan(node, Table);
        if (rows.Values.DistinctBy(row => RowText.ValueOf(row, Unique)).Count() < rows.Count)
            Assert.Fail($"Two rows have the same unique value\n{node} has {RowText.Join(rows)}");
    }

    private string? Begin()
    {
        List<string> texts = [];
        for (var count = Chance.Next(1, 7); count > 0 && _clients < MostClients; count--)
        {
            if (AnyWriter(Table) is not { Filter: null } node) break;
            var key = Chance.Next(_keys);
            var write = Chance.Next(8) == 0
                ? ClientWrite.Of(key, WriteMode.Delete)
                : ClientWrite.Of(key, WriteMode.Put, (Unique, Chance.Next(_keys + 1)), ("n", ++_writes));
            texts.Add($"{node} {write}");
            Cluster.Calls.Watch(WriteAsync(node, key, write));
        }

        return texts is [] ? null : $"{Table}: {string.Join("; ", texts)}";
    }

    private async Task WriteAsync(SimulatedNode node, int key, ClientWrite write)
    {
        _clients++;
        var result = await ClientOn(node).CommitAsync([write.To(Table)]);
        _clients--;

        var row = string.Join(' ', write.Values.Select(each => $"{each.Name}={each.Value}"));
        if (result is null) _inDoubt.Add((key, row));
        if (result is CommitResult.Rejected { Reason: CommitRejection.RecordExists }) Cluster.Reach(Branch.DuplicateRefused);
        if (result is not CommitResult.Written { Done: [true] } written) return;
        if (written.Stamp.Version > _acknowledged.GetValueOrDefault(key).Stamp.Version) _acknowledged[key] = (written.Stamp, row);
        if (Nodes.Contains(node)) CheckRead(node);
    }
}
