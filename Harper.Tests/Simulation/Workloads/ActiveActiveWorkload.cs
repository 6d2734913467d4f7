using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Verification;
using Harper.Tests.Histories;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>Real SQL sessions on all nodes sell the same products from tables with local constraints, while migrations run (ADR 68).</summary>
internal sealed class ActiveActiveWorkload(SimulatedCluster cluster) : Workload(cluster)
{
    public static readonly string[] Tables = ["goods", "buyer", "receipt", "till"];

    private const int MostClients = 6;
    private const string Local = "(consistency = eventual, constraints = local)";

    private const string Schema = $"""
        CREATE TABLE IF NOT EXISTS goods (id int PRIMARY KEY, sold int NOT NULL) WITH {Local};
        CREATE TABLE IF NOT EXISTS buyer (id serial PRIMARY KEY, email int UNIQUE, site int) WITH {Local};
        CREATE TABLE IF NOT EXISTS receipt (id int, goods int REFERENCES goods, buyer int REFERENCES buyer ON DELETE SET NULL, site int,
            amount int CHECK (amount > 0), PRIMARY KEY (id, goods)) WITH {Local};
        CREATE TABLE IF NOT EXISTS till (site int PRIMARY KEY, receipts int) WITH {Local};
        INSERT INTO goods VALUES (0, 0), (1, 0) ON CONFLICT DO NOTHING
        """;

    private const string GoodsOfSites = $"""
        CREATE TABLE IF NOT EXISTS goods (id int PRIMARY KEY, sold int NOT NULL, sales int DEFAULT 0, twice int GENERATED ALWAYS AS (2 * sales) STORED)
            WITH {Local};
        """;

    /// <summary>A merge can violate a constraint at any time, and a migration can rename a column.</summary>
    private static readonly string[] Errors = ["23503", "23505", "42703"];

    private readonly SalesOracle _oracle = new();
    private readonly List<SimulatedNode> _sites = [];
    private Task _creating = Task.CompletedTask;
    private int _lastId, _clients;

    public override IEnumerable<StepSource> Steps =>
    [
        new(StepKind.RunLocalSql, 45, () => Begin(node => Chance.Next(4) == 0 ? ChangeBuyer(node) : Sell(node), Chance.Next(1, 4), Sells)),
        new(StepKind.MigrateLocalSql, 5, () => Begin(Migrate, 1, SqlWorkload.Serves)),
    ];

    private SqlWorkload Sessions => Cluster.Get<SqlWorkload>();

    public override void CreateTables(SimulatedNode first) =>
        Cluster.Calls.Watch(_creating = Sessions.CreateTablesAsync(first, Setup.Has(Feature.Sites) ? GoodsOfSites + Schema : Schema));

    public override void Recovered()
    {
        _oracle.MarkReplicated();

        // A key may be generated again if a rollback has destroyed its only row.
        if (Setup.Has(Feature.DiskRollback)) _oracle.ForgetKeys(key => RowText.Stored(Nodes[0], SiteWorkload.Buyers, KeyCodec.FromNumber(key)) is null);
    }

    public override void MayHaveLost(Func<TableName, Stamp, bool> isAtRisk) => _oracle.Doubt();

    public override string? FindDifference() => !_creating.IsCompleted ? "The tables with local constraints are never created" : Tables
        .Select(table => RowText.FindUnequal(Nodes.FindAll(SqlWorkload.Serves), new TableName(table), DigestForm.Values))
        .FirstOrDefault(text => text is not null);

    public override void CheckHistory()
    {
        foreach (var node in Nodes.FindAll(SqlWorkload.Serves))
        {
            var audit = new SqlTransaction(SqlMode.RepeatableRead, [.. Tables.Select(table => new SqlStatement($"SELECT * FROM {table} FOR UPDATE"))]);
            var reading = Sessions.SendAsync(node, audit);
            Cluster.Calls.Watch(reading);
            Cluster.Until("all local locks are free", () => reading.IsCompleted);
            if (audit.Outcome != TransactionOutcome.Committed) Assert.Fail($"Local SQL fails after all faults have ended\n{node}\n{Cluster.LastNotes}");
            var rows = audit.Done.ConvertAll(done => done.Answer.Rows.ConvertAll(row => Array.ConvertAll(row, value => value.SingleOrDefault(-1))));
            _oracle.Check(node, goods: rows[0], buyers: rows[1], receipts: rows[2], tills: rows[3]);
            foreach (var table in Tables) RowText.Scan(node, new TableName(table));
        }
    }

    /// <summary>The current name of the second column of <c>goods</c>.</summary>
    private static string SoldOn(SimulatedNode node) => node.Engine.Catalog.Schema.Table("goods")!.Columns[1].Name;

    private static SqlStatement Statement(string text) => new(text) { Errors = Errors };

    private static SqlStatement.Ddl Ddl(string text) => new(text) { Errors = [.. Errors, "55000"] };

    /// <summary>The model lacks the hub's part in an edge's writes to strongly consistent tables.</summary>
    private bool Sells(SimulatedNode node) =>
        SqlWorkload.Serves(node) || (Setup.Has(Feature.Sites) && node is { Role: NodeRole.Edge, Engine.Catalog.HasLocalLocks: true });

    private int SiteOf(SimulatedNode node)
    {
        if (Setup.Has(Feature.Sites)) return node.Index;
        if (!_sites.Contains(node)) _sites.Add(node);
        return _sites.IndexOf(node);
    }

    private string? Begin(Func<SimulatedNode, SqlTransaction> generate, int count, Func<SimulatedNode, bool> qualifies)
    {
        var node = AnyNode(each => qualifies(each) && Array.TrueForAll(Tables, table => each.Engine.Catalog.Schema.Table(table) is not null));
        if (node is null || !_creating.IsCompleted || _clients >= MostClients) return null;
        Sessions.ServerOn(node).Process.RefreshMembers();
        var transactions = Enumerable.Range(0, count).Select(_ => Sessions.WithTimeout(generate(node))).ToList();
        foreach (var transaction in transactions) Cluster.Calls.Watch(RunAsync(node, transaction));
        return $"on {node}: {string.Join("\n  ", transactions)}";
    }

    private async Task RunAsync(SimulatedNode node, SqlTransaction transaction)
    {
        _clients++;
        await Sessions.SendAsync(node, transaction);
        _clients--;
        if (transaction.Outcome != TransactionOutcome.Committed) return;
        if (transaction.Done is [{ Answer.Rows: [[[var key]]] }])
        {
            _oracle.AddGeneratedKey(key);
            if (Cluster.Get<SimulatedRaft>().IsCutOff(node)) Cluster.Reach(Branch.KeyWithoutQuorum);
        }

        if (node.Role == NodeRole.Edge) Cluster.Reach(Branch.SaleOnEdge);
        if (Cluster.Get<SimulatedRaft>().IsCutOff(node)) Cluster.Reach(Branch.LocalCommitWithoutQuorum);
        if (transaction.Plan is [SqlStatement.Ddl, not SqlStatement.Ddl, ..]) Cluster.Reach(Branch.LocalRowsWithDdl);
        if (transaction.Plan.Exists(statement => statement.Text.Contains(" USING ", StringComparison.Ordinal))) Cluster.Reach(Branch.FencedRewrite);
    }

    private SqlTransaction Sell(SimulatedNode node, params SqlStatement[] first)
    {
        var (id, goods, amount, site, sold) = (++_lastId, Chance.Next(2), Chance.Next(1, 9), SiteOf(node), SoldOn(node));
        var sales = Setup.Has(Feature.Sites) ? ", sales = sales + 1" : "";
        SqlStatement[] steps =
        [
            Statement($"UPDATE goods SET {sold} = {sold} + {amount}{sales} WHERE id = {goods}"),
            Statement($"INSERT INTO receipt VALUES ({id}, {goods}, (SELECT min(id) FROM buyer WHERE email = {Chance.Next(4)}), {site}, {amount})"),
            // This is no increment, so only the node's row lock keeps the count right.
            Statement($"INSERT INTO till VALUES ({site}, 1) ON CONFLICT (site) DO UPDATE SET receipts = abs(till.receipts) + 1"),
        ];
        if (Chance.Next(4) == 0) Chance.Shuffle(steps);
        var mode = Any<SqlMode>([SqlMode.ReadCommitted, SqlMode.ReadCommitted, SqlMode.RepeatableRead, SqlMode.Serializable]);
        var ending = Chance.Next(8) == 0 ? Any<SqlEnding>([SqlEnding.Rollback, SqlEnding.Disconnect]) : SqlEnding.Commit;
        var transaction = new SqlTransaction(mode, [.. first, .. steps]) { Ending = ending, CommitErrors = Errors };
        _oracle.Add(id, site, transaction);
        return transaction;
    }

    private SqlTransaction ChangeBuyer(SimulatedNode node)
    {
        var email = Chance.Next(4);
        // Only sites know that they have restarted, and then use their spare keys.
        var id = Setup.Has(Feature.DiskRollback) && !Setup.Has(Feature.Sites) ? $"{-++_lastId}" : "DEFAULT";
        var text = Chance.Next(3) == 0 ? $"DELETE FROM buyer WHERE email = {email}" : $"INSERT INTO buyer VALUES ({id}, {email}, {SiteOf(node)}) RETURNING id";
        return new(Any<SqlMode>([SqlMode.Autocommit, SqlMode.ReadCommitted]), [Statement(text)]) { CommitErrors = Errors };
    }

    private SqlTransaction Migrate(SimulatedNode node)
    {
        var (name, sold) = ($"c{++_lastId}", SoldOn(node));
        var added = node.Engine.Catalog.Schema.Table("receipt")!.Columns.Skip(SalesOracle.ReceiptColumns).Select(column => column.Name).LastOrDefault();
        var isStrong = node.Engine.Catalog.Schema.Table("goods")!.Placement.IsByCluster;
        // A node that is set back to before a rewrite writes to the old table until it has caught up.
        return Chance.Next(Setup.Has(Combinations.OlderFiles) ? 4 : 8) switch
        {
            _ when isStrong => Convert(Local),
            0 => Alone($"ALTER TABLE goods RENAME {sold} TO {name}"),
            1 when added is not null => Sell(node, Ddl($"ALTER TABLE receipt DROP {added}")),
            2 when added is not null => Alone($"CREATE INDEX {name} ON receipt ({added})"),
            < 4 => Sell(node, Ddl($"ALTER TABLE receipt ADD {name} int NOT NULL DEFAULT {SalesOracle.Default}")),
            4 => Convert("(consistency = cluster)"),
            5 => Sell(node, Ddl("ALTER TABLE receipt ALTER amount TYPE int USING amount + 0")),
            _ => Alone($"ALTER TABLE goods ALTER {sold} TYPE int USING {sold} + 0"),
        };

        static SqlTransaction Alone(params string[] texts) => new(SqlMode.ReadCommitted, [.. texts.Select(Ddl)]) { CommitErrors = Errors };

        // A statement that changes nothing takes no lock, so the opposite conversion can commit in between. In this order, the foreign key
        // between the first table and the last makes the commit fail then.
        static SqlTransaction Convert(string options)
        {
            string[] tables = ["goods", "till", "buyer", "receipt"];
            return new(SqlMode.ReadCommitted, [.. tables.Select(table => Ddl($"ALTER TABLE {table} SET {options}"))]) { CommitErrors = [.. Errors, "0A000"] };
        }
    }
}
