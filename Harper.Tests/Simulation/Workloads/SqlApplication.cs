using Harper.Core.Identity;
using Harper.Tests.Histories;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>A workload with tables and an oracle of its own, which runs on the sessions of <see cref="SqlWorkload"/>.</summary>
internal abstract class SqlApplication(SimulatedCluster cluster, string[] tables) : Workload(cluster)
{
    private const int MostClients = 6;

    private Task _creating = Task.CompletedTask;
    private int _clients;

    protected abstract string Schema { get; }

    /// <summary>Reads all rows.</summary>
    protected abstract SqlStatement Audit { get; }

    private SqlWorkload Sessions => Cluster.Get<SqlWorkload>();

    private List<SqlTransaction> History { get; } = [];

    public override void CreateTables(SimulatedNode first) => Cluster.Calls.Watch(_creating = Sessions.CreateTablesAsync(first, Schema));

    public override string? FindDifference() => _creating.IsCompleted ? null : $"The table {tables[0]} is never created";

    public override void CheckHistory()
    {
        foreach (var node in Nodes.FindAll(SqlWorkload.Serves))
        {
            var reader = new SqlTransaction(SqlMode.ReadCommitted, [new SqlStatement($"LOCK TABLE {string.Join(", ", tables)}"), Audit]);
            var reading = RunAsync(node, reader);
            Cluster.Calls.Watch(reading);
            Cluster.Until("all SQL locks are free", () => reading.IsCompleted);
            if (reader.Outcome != TransactionOutcome.Committed) Assert.Fail($"SQL fails after all faults have ended\n{node}\n{Cluster.LastNotes}");
            foreach (var table in tables) RowText.Scan(node, new TableName(table));
        }

        Check(History);
    }

    protected abstract void Check(List<SqlTransaction> history);

    protected string? Begin(Func<SqlTransaction> generate, int count)
    {
        List<string> texts = [];
        for (; count > 0 && _clients < MostClients && _creating.IsCompleted; count--)
        {
            if (AnyNode(each => SqlWorkload.Serves(each) && each.Engine.Catalog.Find(new TableName(tables[0])) is not null) is not { } node) break;
            var transaction = Sessions.WithTimeout(generate());
            texts.Add($"on {node}: {transaction}");
            Cluster.Calls.Watch(RunAsync(node, transaction));
        }

        return texts is [] ? null : string.Join("\n  ", texts);
    }

    private async Task RunAsync(SimulatedNode node, SqlTransaction transaction)
    {
        _clients++;
        await Sessions.SendAsync(node, transaction);
        _clients--;
        History.Add(transaction);
    }
}
