using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Tests.Histories;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>Concurrent clients send SQL to real PostgreSQL sessions on voters, non-voters and leaves.</summary>
internal sealed class SqlWorkload(SimulatedCluster cluster) : Workload(cluster)
{
    /// <summary>The tables of all workloads that use its sessions.</summary>
    public static readonly string[] AllTables = [.. SqlGenerator.Tables, .. ActiveActiveWorkload.Tables, .. OrderGenerator.Tables, .. MigrationWorkload.Tables];

    private readonly int _mostClients = cluster.Setup.Vary("SQL clients", 6, 6, 12);
    private readonly bool _provokesConflicts = cluster.Setup.Vary("SQL conflicts", false, true, true);
    private readonly int[] _timeoutsMs = cluster.Setup.Pick<int[]>("SQL timeouts", [0], [0, 0, 0, 20, 100, 500, 3000]);
    private readonly Dictionary<SimulatedNode, SimulatedServer> _servers = [];
    private readonly List<SqlTransaction> _history = [], _running = [];
    private readonly Dictionary<SimulatedNode, DatabaseCatalog> _examined = [];
    private readonly SqlGenerator _generator = new(cluster);
    private Task _creating = Task.CompletedTask, _cleaning = Task.CompletedTask;
    private int _events;

    public override IEnumerable<StepSource> Steps =>
    [
        new(StepKind.RunSql, 30, () => Begin(_generator.Transaction, Chance.Next(1, 4))),
        new(StepKind.ChangeSqlSchema, 2, () => Begin(_generator.SchemaChange, 1)),
    ];

    /// <summary>Read leases can only be turned on while all nodes respond.</summary>
    private string[] LeaseErrors => Setup.Has(Feature.ReadLeases) ? ["22000"] : [];

    public override void CreateTables(SimulatedNode first) => Cluster.Calls.Watch(_creating = CreateTablesAsync(first, _generator.Schema));

    public override void Stopped(SimulatedNode node)
    {
        _examined.Remove(node);
        if (_servers.Remove(node, out var server)) server.End();
    }

    /// <summary>Stands for <c>TablesActor</c>, which builds indexes slice by slice.</summary>
    public override void Move()
    {
        foreach (var node in Nodes)
        {
            var catalog = node.Engine.Catalog;
            if (node.RefusesWrites is not null || ReferenceEquals(_examined.GetValueOrDefault(node), catalog)) continue;
            _examined[node] = catalog;
            if (WriteIntents.In(catalog).Any(table => WriteIntents.StateOf(table).IsCommitted && AllTables.Contains(table.Declaration!.Name)))
                Cluster.Reach(Branch.SqlIntentsCommitted);
            if (catalog.HasIndexBuilds) node.Enqueue(new IndexBuilds.Slice(), _ => _examined.Remove(node));
        }
    }

    public override bool Advance()
    {
        Move();
        return false;
    }

    /// <summary>Stands for <c>LeftStages</c>, which drops the staging table of a rewrite that was interrupted.</summary>
    public override void Tick()
    {
        if (!_cleaning.IsCompleted || _running.Exists(transaction => transaction.Plan.Exists(statement => statement is SqlStatement.Ddl))) return;
        var leader = Cluster.Get<SimulatedRaft>().Current!.Leader.Node;
        if (StagesOn(leader).FirstOrDefault(name => !HiddenTables.HoldsIntents(name) && !HiddenTables.IsFence(name.Value)).Value is { } stage)
            Cluster.Calls.Watch(_cleaning = ClientOn(leader).CommitAsync([SchemaRow.EndOf(stage)]));
    }

    public override string? FindDifference()
    {
        Cluster.Threads.Check();
        if (_running.Count > 0 || !_creating.IsCompleted) return $"A SQL session never ends\n{string.Join('\n', _running.Concat<object>(ListLocks()))}";
        return Nodes.Find(node => StagesOn(node).Any()) is { } node ? $"Intents or a staging table outlive their SQL transaction\n{node}" : null;
    }

    public override void CheckHistory()
    {
        foreach (var node in Nodes.FindAll(Serves))
        {
            var reader = _generator.ReadAll();
            var reading = RunAsync(node, reader);
            Cluster.Calls.Watch(reading);
            Cluster.Until("all SQL locks are free", () => reading.IsCompleted);
            if (reader.Outcome != TransactionOutcome.Committed) Assert.Fail($"SQL fails after all faults have ended\n{node}\n{Cluster.LastNotes}");
            foreach (var table in SqlGenerator.Tables) RowText.Scan(node, new TableName(table));
        }

        Cluster.Threads.Check();
        IsolationOracle.Check(_history);
        ConstraintOracle.Check(_history);
    }

    public override void Close()
    {
        foreach (var server in _servers.Values) server.End();
    }

    public static bool Serves(SimulatedNode node) => node is { Role: NodeRole.Core or NodeRole.Leaf, AcceptsWrites: true };

    private IEnumerable<string> ListLocks()
    {
        var ofLeader = (Cluster.Get<SimulatedRaft>().Current?.Tables.Locks.List() ?? []).Select(status => Describe("the leader", status));
        return ofLeader.Concat(_servers.Values.SelectMany(server => server.Tables.LocalLocks.List().Select(status => Describe(server.Node, status))));

        static string Describe(object place, LockStatus status) => $"on {place}: {status.Owner} {(status.Blockers is null ? "holds" : "awaits")} "
            + $"{status.Mode} on {status.Kind} {status.Table} {status.High} {status.Low}";
    }

    private static IEnumerable<TableName> StagesOn(SimulatedNode node) =>
        from table in node.Engine.Catalog.Hidden.Values
        where HiddenTables.IsStage(table.Name.Value) && AllTables.Contains(table.Declaration?.Name)
        orderby table.Id
        select table.Name;

    private string? Begin(Func<SqlTransaction> generate, int count)
    {
        List<string> texts = [];
        for (; count > 0 && _running.Count < _mostClients && _creating.IsCompleted; count--)
        {
            if (AnyNode(each => Serves(each) && each.Engine.Catalog.Find(new TableName("lists")) is not null) is not { } node) break;
            var transaction = WithTimeout(generate());
            texts.Add($"on {node}: {transaction}");
            Cluster.Calls.Watch(RunAsync(node, transaction, () => ProvokeConflict(transaction)));
        }

        return texts is [] ? null : string.Join("\n  ", texts);
    }

    public async Task CreateTablesAsync(SimulatedNode node, string schema)
    {
        while (true)
        {
            var creation = new SqlTransaction(SqlMode.Autocommit, [new SqlStatement(schema) { Errors = LeaseErrors }]);
            await RunAsync(node, creation);
            if (creation.Outcome == TransactionOutcome.Committed) return;
            await Cluster.Calls.WaitAsync(() => false, SimulatedCluster.Second);
        }
    }

    public SqlTransaction WithTimeout(SqlTransaction transaction)
    {
        transaction.TimeoutMs = Any(_timeoutsMs);
        return transaction;
    }

    public SimulatedServer ServerOn(SimulatedNode node) => _servers.GetValueOrDefault(node) ?? (_servers[node] = new SimulatedServer(Cluster, node));

    /// <summary>Runs a transaction that the oracles of this workload do not see.</summary>
    public async Task SendAsync(SimulatedNode node, SqlTransaction transaction, Action? onPause = null)
    {
        Cluster.Threads.Enter();
        _running.Add(transaction);
        await new SqlClient(Cluster, ServerOn(node), transaction, () => ++_events) { OnPause = onPause }.RunAsync();
        _running.Remove(transaction);
    }

    private async Task RunAsync(SimulatedNode node, SqlTransaction transaction, Action? onPause = null)
    {
        await SendAsync(node, transaction, onPause);
        _history.Add(transaction);
        if (transaction.Outcome == TransactionOutcome.Unknown) Cluster.Reach(Branch.SqlOutcomeUnknown);
        if (transaction.Kept.Any(done => done.Statement is SqlStatement.Ddl) && transaction.Mode != SqlMode.Autocommit) Cluster.Reach(Branch.SqlDdlInBlock);
    }

    /// <summary>By chance alone, a write seldom commits between another transaction's last statement and its commit, and on the same row.</summary>
    private void ProvokeConflict(SqlTransaction open)
    {
        if (_provokesConflicts && _generator.ConflictWith(open) is { } write) Begin(() => write, 1);
    }
}
