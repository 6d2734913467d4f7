using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>Faults in the middle of a SQL transaction.</summary>
[Slow]
public sealed class SqlScenarioSpecs
{
    /// <summary>A new leader drops the intents of a session that reclaims its locks too late.</summary>
    [Theory]
    [InlineData("READ COMMITTED")]
    [InlineData("REPEATABLE READ")]
    public void A_read_should_fail_rather_than_miss_the_rows_of_its_own_transaction(string level) => Scenario.Run(Feature.Sql, 1, (_, cluster) =>
    {
        var (node, term) = (cluster.Nodes[^1], cluster.Get<SimulatedRaft>().Current!);
        using var client = new SimulatedServer(cluster, node).Rent();
        Ask(cluster, client, $"BEGIN ISOLATION LEVEL {level}; INSERT INTO lists SELECT generate_series(1, 10100), ' 1'");
        Assert.Equal("SELECT 1 (1)", Ask(cluster, client, "SELECT items FROM lists WHERE id = 7").ToString());

        var catalog = node.Engine.Catalog;
        var drop = IntentResolution.Drop(catalog, WriteIntents.In(catalog));
        cluster.Calls.Watch(term.Tables.CommitsOf(node.Name).DecideAsync(new Proposal(node.Name, [(drop.Writes[0].Table, [])], drop), default));
        cluster.Until("the intents are dropped", () => node.Engine.Catalog.Schema.IntentTables.IsEmpty);

        Assert.Equal("40001", Ask(cluster, client, "SELECT items FROM lists WHERE id = 7").State);
        Assert.Equal("ROLLBACK", Ask(cluster, client, "COMMIT").Text);
    });

    [Fact]
    public void A_serializable_commit_should_find_a_change_after_the_writer_has_reloaded_its_state() => Scenario.Run(Feature.Sql, 1, (_, cluster) =>
    {
        var node = cluster.Nodes[^1];
        var server = new SimulatedServer(cluster, node);
        using SimulatedConnection client = server.Rent(), other = server.Rent();
        Ask(cluster, client, "BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT items FROM lists WHERE id = 1; INSERT INTO lists VALUES (2, '')");

        node.Disk.IsFull = true;
        var table = new TableSpec(new TableName("other"), "id", [new AttributeDefinition(0, "id", IsPrimaryKey: true)]);
        Assert.IsType<CommitResult.Rejected>(node.Commit(new CommitRequest.Schema([new SchemaEdit.CreateTable(table)])));
        node.Disk.IsFull = false;
        node.Commit(new CommitRequest.Sync());

        Assert.Equal("INSERT 0 1", Ask(cluster, other, "INSERT INTO lists VALUES (1, '')").Text);
        Assert.Equal("40001", Ask(cluster, client, "COMMIT").State);
    });

    [Theory]
    [InlineData("INSERT INTO p SELECT generate_series(1, 10100)")]
    [InlineData("ALTER TABLE p ADD n int")]
    public void A_transaction_whose_cascade_has_missed_a_new_child_should_be_retryable(string next) => Scenario.Run(Feature.Sql, 1, (_, cluster) =>
    {
        var server = new SimulatedServer(cluster, cluster.Nodes[0]);
        using SimulatedConnection client = server.Rent(), other = server.Rent();
        Ask(cluster, client, "CREATE TABLE p (id int PRIMARY KEY); CREATE TABLE c (id int PRIMARY KEY, p int REFERENCES p ON DELETE CASCADE)");
        Ask(cluster, client, "INSERT INTO p VALUES (0)");
        Ask(cluster, client, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT id FROM p");
        Assert.Equal("INSERT 0 1", Ask(cluster, other, "INSERT INTO c VALUES (1, 0)").Text);

        Assert.Equal("DELETE 1", Ask(cluster, client, "CREATE INDEX ON c (p); DELETE FROM p WHERE id = 0").Text);
        Assert.Equal("40001", Ask(cluster, client, $"{next}; COMMIT").State);
        Ask(cluster, client, "ROLLBACK");
    });

    [Fact]
    public void After_DDL_a_duplicate_beyond_the_snapshot_should_fail_the_write_that_spills_it() => Scenario.Run(Feature.Sql, 1, (_, cluster) =>
    {
        var server = new SimulatedServer(cluster, cluster.Nodes[0]);
        using SimulatedConnection client = server.Rent(), other = server.Rent();
        Ask(cluster, client, "CREATE TABLE p (id int PRIMARY KEY, n int); CREATE TABLE c (id int PRIMARY KEY)");
        Ask(cluster, client, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT id FROM p");
        Assert.Equal("INSERT 0 1", Ask(cluster, other, "INSERT INTO p VALUES (0, 1)").Text);

        Assert.Equal("INSERT 0 1", Ask(cluster, client, "CREATE INDEX ON p (n); INSERT INTO p VALUES (0, 2)").Text);
        Assert.Equal("23505", Ask(cluster, client, "INSERT INTO c SELECT generate_series(1, 10100)").State);
        Assert.Equal("ROLLBACK", Ask(cluster, client, "COMMIT").Text);
        Assert.Equal("SELECT 1 (1)", Ask(cluster, other, "SELECT n FROM p").ToString());
    });

    [Theory]
    [InlineData("REPEATABLE READ", 3, "40001")]
    [InlineData("SERIALIZABLE", 3, "40001")]
    [InlineData("REPEATABLE READ", 4, null)]
    public void A_rewrite_should_fail_only_if_a_written_row_has_changed_since_the_snapshot(string level, int otherId, string? state) =>
        Scenario.Run(Feature.Sql, 1, (_, cluster) =>
        {
            var server = new SimulatedServer(cluster, cluster.Nodes[0]);
            using SimulatedConnection client = server.Rent(), other = server.Rent();
            Ask(cluster, client, "CREATE TABLE p (id int PRIMARY KEY, n int); INSERT INTO p VALUES (1, 0), (2, 0)");
            Ask(cluster, client, $"BEGIN ISOLATION LEVEL {level}; SELECT 1");
            Assert.Equal("INSERT 0 1", Ask(cluster, other, $"INSERT INTO p VALUES ({otherId}, 1)").Text);

            Ask(cluster, client, "ALTER TABLE p ADD COLUMN a int");
            Assert.Equal("INSERT 0 1", Ask(cluster, client, "INSERT INTO p VALUES (3, 10)").Text);
            Assert.Equal(state, Ask(cluster, client, "ALTER TABLE p ADD COLUMN b int").State);
            Ask(cluster, client, "COMMIT");
            Assert.Equal(state is null ? "SELECT 1 (11)" : "SELECT 1 (1)", Ask(cluster, other, "SELECT sum(n) FROM p").ToString());
        });

    [Theory]
    [InlineData("ALTER TABLE p ALTER COLUMN n TYPE text", "ADD COLUMN a int", "40001")]
    [InlineData("TRUNCATE p", "ADD COLUMN a int", "40001")]
    [InlineData("DELETE FROM p", "ALTER COLUMN n TYPE text", "40001")]
    [InlineData("INSERT INTO p VALUES (3, 0)", "ADD COLUMN a int", null)]
    public void An_altered_table_should_not_be_read_unless_the_snapshot_has_its_rows(string concurrent, string action, string? state) =>
        Scenario.Run(Feature.Sql, 1, (_, cluster) =>
        {
            var server = new SimulatedServer(cluster, cluster.Nodes[0]);
            using SimulatedConnection client = server.Rent(), other = server.Rent();
            Ask(cluster, client, "CREATE TABLE p (id int PRIMARY KEY, n int); INSERT INTO p VALUES (1, 0), (2, 0)");
            Ask(cluster, client, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1");
            Assert.Null(Ask(cluster, other, concurrent).State);

            Assert.Null(Ask(cluster, client, $"ALTER TABLE p {action}").State);
            var count = Ask(cluster, client, "SELECT count(*) FROM p");
            Assert.Equal(state ?? "SELECT 1 (2)", count.State ?? count.ToString());
        });

    [Theory]
    [InlineData("RENAME n TO m", "42703")]
    [InlineData("ADD CHECK (n < 1)", "23514")]
    [InlineData("ADD COLUMN a int NOT NULL DEFAULT 7", null)]
    public void An_update_after_DDL_should_see_the_schema_change_that_it_has_waited_for(string action, string? state) =>
        Scenario.Run(Feature.Sql, 1, (_, cluster) =>
        {
            var server = new SimulatedServer(cluster, cluster.Nodes[0]);
            using SimulatedConnection client = server.Rent(), other = server.Rent();
            Ask(cluster, client, "CREATE TABLE p (id int PRIMARY KEY, n int); INSERT INTO p VALUES (1, 0)");
            Ask(cluster, client, "BEGIN; CREATE TABLE q (id int PRIMARY KEY)");
            Assert.Null(Ask(cluster, other, $"BEGIN; ALTER TABLE p {action}").State);

            var updating = client.AskAsync(new SqlStatement("UPDATE p SET n = n + 1 WHERE id = 1"));
            cluster.Pass(SimulatedCluster.Second);
            Assert.False(updating.IsCompleted);
            Assert.Null(Ask(cluster, other, "COMMIT").State);
            Assert.Equal(state, AnswerOf(cluster, updating).State);
            Assert.Null(Ask(cluster, client, "COMMIT").State);
        });

    [Fact]
    public void An_update_that_has_waited_for_a_conversion_should_keep_no_lock_of_the_leader() => Scenario.Run(Feature.Sql, 1, (_, cluster) =>
    {
        var server = cluster.Get<SqlWorkload>().ServerOn(cluster.Nodes[0]);
        using SimulatedConnection client = server.Rent(), other = server.Rent();
        Ask(cluster, client, "CREATE TABLE p (id int PRIMARY KEY, n int); INSERT INTO p VALUES (1, 0)");
        Assert.Null(Ask(cluster, other, "BEGIN; ALTER TABLE p SET (consistency = eventual, constraints = local)").State);
        Ask(cluster, client, "BEGIN");
        var updating = client.AskAsync(new SqlStatement("UPDATE p SET n = n + 1 WHERE id = 1"));
        cluster.Pass(SimulatedCluster.Second);
        Assert.Null(Ask(cluster, other, "COMMIT").State);

        Assert.Equal("UPDATE 1", AnswerOf(cluster, updating).ToString());
        cluster.Pass(SimulatedCluster.Second);
        Assert.DoesNotContain(cluster.Get<SimulatedRaft>().Current!.Tables.Locks.List(), held => held.Table == "p");
        Assert.Null(Ask(cluster, client, "COMMIT").State);
    });

    private static SqlAnswer Ask(SimulatedCluster cluster, SimulatedConnection connection, string sql) =>
        AnswerOf(cluster, connection.AskAsync(new SqlStatement(sql)));

    private static SqlAnswer AnswerOf(SimulatedCluster cluster, Task<SqlAnswer> asking)
    {
        cluster.Until("the session answers", () => asking.IsCompleted);
        return asking.Result;
    }
}
