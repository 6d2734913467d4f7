using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Verification;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>A transaction with DDL commits through Raft, and changes rows whose versions come from a clock that is ahead (ADR 68).</summary>
[Slow]
public sealed class FastClockMigrationSpecs
{
    private const string Local = "WITH (consistency = eventual, constraints = local)";
    private const string Sum = "SELECT (SELECT sum(n) FROM p) + (SELECT count(*) FROM c)";

    [Theory]
    [InlineData("UPDATE p SET n = 5 WHERE id = 1", "UPDATE p SET n = 7 WHERE id = 1", 6, 8)]
    [InlineData("INSERT INTO p VALUES (3, 5)", "UPDATE p SET n = n + 2 WHERE id = 3", 7, 9)]
    [InlineData("INSERT INTO p VALUES (3, 5)", "DELETE FROM p WHERE id = 3", 7, 2)]
    [InlineData("DELETE FROM p WHERE id = 1", "INSERT INTO p VALUES (1, 7)", 1, 8)]
    [InlineData("INSERT INTO c VALUES (1, 1)", "DELETE FROM p WHERE id = 1", 3, 1)]
    public void A_change_should_be_refused_until_it_can_win(string earlier, string change, int before, int after) => Run(90, site =>
    {
        site.Run(earlier);

        site.ExpectRefusal($"CREATE INDEX ON p (n); {change}");

        site.WaitForOtherClocks();
        site.ExpectEverywhere(before);
        site.Run($"CREATE INDEX ON p (n); {change}");
        site.ExpectEverywhere(after);
    });

    [Fact]
    public void An_insert_over_a_purged_tombstone_should_be_refused() => Run(90, site =>
    {
        site.Run("INSERT INTO p VALUES (3, 5)");
        site.Run("DELETE FROM p WHERE id = 3");
        var (engine, peers) = (site.Node.Engine, site.Cluster.Nodes.FindAll(node => node != site.Node));
        var head = engine.Positions.Head;
        site.Cluster.Until("all peers have acknowledged", () => peers.TrueForAll(peer => engine.Positions.Confirmed.GetValueOrDefault(peer.Self) >= head));
        site.Node.Commit(new CommitRequest.Settle(head));

        site.ExpectRefusal("CREATE INDEX ON p (n); INSERT INTO p VALUES (3, 7)");
    });

    /// <summary>The commit might come late enough to pass, but the copied rows would keep their older versions.</summary>
    [Fact]
    public void A_rewrite_should_be_refused_before_it_copies_rows() => Run(90, site =>
    {
        site.Run("UPDATE p SET n = 5 WHERE id = 1");

        site.ExpectRefusal("BEGIN; ALTER TABLE p ALTER n TYPE int USING n + 1");
        site.Run("ROLLBACK");
    });

    [Fact]
    public void An_insert_should_be_retryable_while_the_leader_lacks_the_delete_of_its_key() => Run(30, site =>
    {
        const string Migration = "CREATE INDEX ON p (n); INSERT INTO p VALUES (1, 7)";
        site.StallWrites();
        site.Run("DELETE FROM p WHERE id = 1");

        site.ExpectRefusal(Migration, "when replication has caught up");

        site.Cluster.EndStalls();
        site.ExpectEverywhere(1);
        site.Run(Migration);
        site.ExpectEverywhere(8);
    });

    [Theory]
    [InlineData(30, 1, 8)]
    [InlineData(90, 2, 12)]
    public void A_change_that_can_win_should_commit_although_the_leader_lags(int aheadSeconds, int id, int sum) => Run(aheadSeconds, site =>
    {
        site.StallWrites();
        site.Run("UPDATE p SET n = 5 WHERE id = 1");

        site.Run($"CREATE INDEX ON p (n); UPDATE p SET n = 7 WHERE id = {id}");

        site.Cluster.EndStalls();
        site.WaitForOtherClocks();
        site.ExpectEverywhere(sum);
    });

    private static void Run(int aheadSeconds, Action<Site> script) => Scenario.Run(Feature.Sql, 1, (_, cluster) =>
    {
        var leader = cluster.Get<SimulatedRaft>().Current!.Leader.Node;
        var node = cluster.Nodes.First(each => each != leader);
        var server = cluster.Get<SqlWorkload>().ServerOn(node);
        server.Process.RefreshMembers();
        var site = new Site(cluster, node, server.Rent());
        site.Run($"CREATE TABLE p (id int PRIMARY KEY, n int) {Local}; CREATE TABLE c (id int PRIMARY KEY, p int REFERENCES p ON DELETE CASCADE) {Local}");
        site.Run("INSERT INTO p VALUES (1, 1), (2, 1)");
        site.ExpectEverywhere(2);
        node.Skew = leader.Skew + (aheadSeconds * SimulatedCluster.Second);
        script(site);
        site.WaitForOtherClocks();
    });

    private sealed record Site(SimulatedCluster Cluster, SimulatedNode Node, SimulatedConnection Connection)
    {
        public SqlAnswer Ask(string sql)
        {
            var asking = Connection.AskAsync(new SqlStatement(sql));
            Cluster.Until("the session answers", () => asking.IsCompleted);
            return asking.Result;
        }

        public void Run(string sql)
        {
            var answer = Ask(sql);
            Assert.True(answer.State is null, $"{sql}\n{answer}");
        }

        public void ExpectRefusal(string sql, string remedy = "correct the clock")
        {
            var answer = Ask(sql);
            Assert.Equal("57P03", answer.State);
            Assert.Contains(remedy, answer.Text);
        }

        public void ExpectEverywhere(int sum)
        {
            string[] tables = ["p", "c"];
            Cluster.Until("all nodes have the same rows",
                () => tables.All(table => RowText.FindUnequal(Cluster.Nodes, new TableName(table), DigestForm.Values) is null));
            Assert.Equal($"SELECT 1 ({sum})", Ask(Sum).ToString());
        }

        public void StallWrites()
        {
            foreach (var session in Cluster.Sessions.Where(each => each.Sender == Node)) session.StalledUntil = double.MaxValue;
        }

        public void WaitForOtherClocks()
        {
            var head = Node.Engine.Positions.Head;
            Cluster.Until("all clocks have passed the node's writes", () => Cluster.Nodes.TrueForAll(node => node.Now > head));
            foreach (var node in Cluster.Nodes) node.Commit(new CommitRequest.ReleaseQuarantine());
        }
    }
}
