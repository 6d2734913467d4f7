using System.Text.RegularExpressions;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

/// <summary>Transactions on three nodes, which wait for each other as those of one PostgreSQL do.</summary>
[Slow]
public sealed partial class PostgresLockSpecs(Voters voters) : IClassFixture<Voters>
{
    private const string Refill = "DELETE FROM job; INSERT INTO job VALUES (1, 10), (2, 20), (3, 30)";

    private static readonly Dictionary<string, string[]> Scripts =
        File.ReadAllText(Path.Combine(Repository.Root, "Modules", "Harper.Postgres.Tests", "locks.txt"))
            .Split("\n\n").Skip(1).Select(block => block.TrimEnd().Split('\n')).ToDictionary(lines => lines[0], lines => lines[1..]);

    public static TheoryData<string> Titles => [.. Scripts.Keys];

    [Theory]
    [MemberData(nameof(Titles))]
    public async Task Connections_to_three_nodes_should_get_what_the_script_says(string title)
    {
        using PgProbe a = await OpenAsync(0), b = await OpenAsync(1), c = await OpenAsync(2);
        await PlayAsync(title, [a, b, c], () => Task.FromResult(voters.LockWaiters));
    }

    [Fact]
    public async Task Connections_to_one_node_should_get_the_same_with_local_constraints()
    {
        var host = voters.Nodes[1].Address;
        await Sites.RunAsync(voters.Nodes[1], "CREATE DATABASE local", Sites.Settings("local"), "CREATE TABLE local.job (id int PRIMARY KEY, n int)");
        foreach (var title in Scripts.Keys)
        {
            using PgProbe a = await LogInToAsync(host, "local"), b = await LogInToAsync(host, "local"), c = await LogInToAsync(host, "local");
            await PlayAsync(title, [a, b, c], () => Task.FromResult(voters.LockWaiters));
        }
    }

    [Fact]
    [StartsProcesses]
    public async Task PostgreSQL_should_give_what_the_scripts_say()
    {
        await using var postgres = await PostgresServer.StartAsync(voters.Spare);
        await postgres.AskAsync(
        [
            $"SET password_encryption = md5; CREATE USER admin SUPERUSER PASSWORD '{SecuredNode.Password}'", "CREATE DATABASE data", "\\connect data admin",
            "CREATE TABLE job (id int PRIMARY KEY, n int)",
        ]);
        using var observer = await LogInAsync(voters.Spare);
        foreach (var title in Scripts.Keys)
        {
            using PgProbe a = await LogInAsync(voters.Spare), b = await LogInAsync(voters.Spare), c = await LogInAsync(voters.Spare);
            await PlayAsync(title, [a, b, c], () => GeneratedLockSpecs.CountWaitersAsync(observer));
        }
    }

    [Theory]
    [InlineData("SELECT g FROM LOCKED WHERE EXISTS (SELECT 1 FROM job WHERE n = g) LIMIT 1", "101")]
    [InlineData("SELECT g, id FROM LOCKED LEFT JOIN job ON n = g LIMIT 1", "101|101")]
    [InlineData("SELECT a.id FROM job a JOIN generate_series(101, 130) g ON g = a.id WHERE pg_try_advisory_lock(a.id) LIMIT 1", "101")]
    [InlineData("SELECT a.id FROM job a JOIN job b ON b.n = a.id WHERE b.id BETWEEN 101 AND 130 AND pg_try_advisory_lock(a.id) ORDER BY a.id LIMIT 1", "101")]
    [InlineData("SELECT g FROM generate_series(101, 130) g JOIN job ON id = 231 - g WHERE pg_try_advisory_lock(g) ORDER BY n DESC, g LIMIT 1", "101")]
    [InlineData("SELECT a.id FROM job a JOIN job b ON b.id = a.n WHERE a.id > 100 AND pg_try_advisory_lock(a.id) ORDER BY a.id, b.n LIMIT 1", "101")]
    [InlineData("SELECT id FROM job WHERE id BETWEEN 101 AND 130 AND pg_try_advisory_lock(id) ORDER BY n::text LIMIT 1", "101")]
    [InlineData("SELECT g FROM LOCKED JOIN job a ON a.n = g JOIN job b ON b.n = a.id WHERE b.id BETWEEN 101 AND 103 LIMIT 1", "101")]
    public async Task A_join_should_take_no_advisory_lock_for_rows_that_a_limit_spares(string sql, string row)
    {
        using var probe = await OpenAsync(0);
        await probe.AskAsync($"{Refill}; INSERT INTO job SELECT g, g FROM generate_series(101, 9000) g");
        const string Locked = "(SELECT g FROM generate_series(101, 130) g WHERE pg_try_advisory_lock(g)) t";
        Assert.Equal(row, await probe.RowsAsync(sql.Replace("LOCKED", Locked, StringComparison.Ordinal)));
        var held = await probe.RowsAsync("SELECT g FROM generate_series(101, 130) g WHERE pg_advisory_unlock(g)");
        await probe.AskAsync(Refill);
        Assert.Equal("101", held);
    }

    [Fact]
    public async Task Skip_locked_should_pass_and_unlock_a_row_that_was_taken_during_its_statement()
    {
        using PgProbe fast = await OpenAsync(1), slow = await OpenAsync(2);
        await slow.AskAsync(Refill);
        await fast.AskAsync("BEGIN; SELECT pg_advisory_xact_lock(41)");
        await slow.AskAsync("BEGIN");

        // The advisory lock stops the statement after it has read the first row, and before it locks it.
        var fetching = slow.RowsAsync(
            "SELECT id FROM job WHERE n > 0 AND pg_advisory_xact_lock(40 + id)::text = '' ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED");
        await Wait.UntilAsync(() => fetching.IsCompleted || voters.LockWaiters > 0, "the statement waits");
        await fast.AskAsync("UPDATE job SET n = 0 WHERE id = 1; COMMIT");

        Assert.Equal("2", await fetching);
        Assert.Equal("1; 3", await fast.RowsAsync("SELECT id FROM job ORDER BY id FOR UPDATE SKIP LOCKED"));
        await slow.AskAsync("COMMIT");
    }

    [Fact]
    public async Task For_key_share_should_not_skip_a_row_that_was_updated_during_its_statement()
    {
        using PgProbe fast = await OpenAsync(1), slow = await OpenAsync(2);
        await slow.AskAsync(Refill);
        await fast.AskAsync("BEGIN; SELECT pg_advisory_xact_lock(41)");
        await slow.AskAsync("BEGIN");
        var fetching = slow.RowsAsync(
            "SELECT id FROM job WHERE pg_advisory_xact_lock(40 + id)::text = '' ORDER BY id LIMIT 1 FOR KEY SHARE SKIP LOCKED");
        await Wait.UntilAsync(() => fetching.IsCompleted || voters.LockWaiters > 0, "the statement waits");
        await fast.AskAsync("UPDATE job SET n = 0 WHERE id = 1; COMMIT");

        Assert.Equal("1", await fetching);
        await slow.AskAsync("COMMIT");
    }

    [Fact]
    public async Task One_of_two_who_wait_for_each_other_should_be_told_of_the_deadlock()
    {
        using PgProbe a = await OpenAsync(1), b = await OpenAsync(2);
        await a.AskAsync(Refill);
        await a.AskAsync("BEGIN; UPDATE job SET n = 1 WHERE id = 1");
        await b.AskAsync("BEGIN; SELECT pg_advisory_xact_lock(1)");
        var answers = await Task.WhenAll(a.AskAsync("SELECT 1 FROM pg_advisory_xact_lock(1)"), b.AskAsync("DELETE FROM job WHERE id = 1"));
        Assert.Single(answers, "error 40P01; ready E");
        Assert.Single(answers, answer => answer.EndsWith(" 1; ready T", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_write_of_another_road_should_wait_for_a_lock_which_ends_with_its_connection()
    {
        using PgProbe holder = await OpenAsync(1), other = await OpenAsync(0);
        await holder.AskAsync(Refill);
        await holder.AskAsync("SELECT pg_advisory_lock(2); BEGIN; SELECT n FROM job WHERE id = 1 FOR UPDATE");
        var writing = voters.Nodes[2].CallAsync(new { operation = "update", table = "job", records = new[] { new { id = 1, n = 77 } } });
        await Wait.PassAsync(TimeSpan.FromMilliseconds(100), writing);
        Assert.False(writing.IsCompleted);
        holder.Dispose();
        await writing;
        Assert.Equal("|77", await other.RowsAsync("SELECT pg_advisory_xact_lock(2), n FROM job WHERE id = 1 FOR SHARE"));
    }

    [Fact]
    public async Task Transfers_on_all_nodes_should_never_fail_and_keep_their_sum()
    {
        using var reader = await OpenAsync(0);
        await reader.AskAsync(Refill);
        await Task.WhenAll(Enumerable.Range(0, 6).Select(async client =>
        {
            using var probe = await OpenAsync(client % 3);
            for (var turn = 0; turn < 10; turn++)
            {
                await probe.AskAsync($"BEGIN; UPDATE job SET n = n - 1 WHERE id = {1 + (client % 2)}; SELECT n FROM job");
                await probe.AskAsync("UPDATE job SET n = n + 1 WHERE id = 3");
                Assert.True(await probe.AskAsync("COMMIT") == "COMMIT; ready I", probe.Complaint);
                Assert.True(await probe.AskInStepsAsync("UPDATE job SET n = n + 1 WHERE id = 3") == "UPDATE 1; ready I", probe.Complaint);
            }
        }));
        Assert.Equal("-20; -10; 150", await reader.RowsAsync("SELECT n FROM job ORDER BY id FOR SHARE"));
    }

    [Theory]
    [Sampled]
    [InlineData(false)]
    [SlowData(true)]
    public async Task Locks_should_outlast_their_leader_and_end_with_their_connection_or_node(bool stopsLeader)
    {
        await using var own = new Voters();
        if (stopsLeader) await own.InitializeAsync();
        var nodes = stopsLeader ? own.Nodes : voters.Nodes;
        var leader = await Voters.LeaderAsync(nodes);
        var others = nodes.FindAll(node => node != leader);
        using PgProbe holder = await LogInAsync(others[0].Address), waiter = await LogInAsync(others[1].Address), lost = await LogInAsync(leader.Address);
        await holder.AskAsync(Refill);
        await holder.AskAsync("SELECT pg_advisory_lock(3); BEGIN; UPDATE job SET n = n + 1 WHERE id = 1; SELECT n FROM job");
        await lost.AskAsync("BEGIN; UPDATE job SET n = 0 WHERE id = 2");
        var waiting = waiter.RowsAsync("UPDATE job SET n = n * 2 WHERE id < 3 RETURNING n");
        if (stopsLeader) await leader.StopAsync();
        else lost.Dispose();
        using var third = await LogInAsync(others[1].Address);
        await Wait.UntilAsync(async () => await third.AskAsync("SELECT 1 WHERE pg_try_advisory_lock(3)") is var answer && !answer.Contains("error")
            && (answer.Contains("SELECT 0") ? true : throw new InvalidOperationException(answer)), "another node leads");
        Assert.True(await holder.AskAsync("COMMIT") == "COMMIT; ready I", holder.Complaint);
        Assert.Equal("22; 40", await waiting);
    }

    [LongRunFact]
    [StartsProcesses]
    public async Task A_node_that_was_silent_should_lose_its_locks_and_commit_nothing_under_them()
    {
        var prefix = Loopback.TakePrefix();
        await using HostProcess a = NodeOf(1), b = NodeOf(2), c = NodeOf(3);
        HostProcess[] nodes = [a, b, c];
        await Task.WhenAll(nodes.Select(node => node.StartAndWaitAsync()));
        await Voters.JoinAsync(nodes);
        var leader = await Voters.LeaderAsync(nodes);
        var silent = nodes.First(node => node != leader);
        using PgProbe writer = await LogInAsync(silent.Address), advised = await LogInAsync(silent.Address), other = await LogInAsync(leader.Address);
        await writer.AskAsync(Refill);
        await writer.AskAsync("BEGIN; SELECT n FROM job WHERE id = 1 FOR UPDATE; UPDATE job SET n = 0 WHERE id = 2");
        await advised.AskAsync("SELECT pg_advisory_lock(1)");
        silent.Signal("STOP");
        var answer = await other.AskAsync("SELECT 1 FROM pg_advisory_xact_lock(1); UPDATE job SET n = 11 WHERE id = 1");
        silent.Signal("CONT");
        Assert.EndsWith("UPDATE 1; ready I", answer, StringComparison.Ordinal);
        Assert.Equal("error 40001; ready I", await writer.AskAsync("COMMIT"));
        await Wait.UntilAsync(async () => await advised.AskAsync("SELECT 1") == "error 08006; closed", "the holder of the advisory lock is sent away");
        Assert.Equal("11; 20; 30", await other.RowsAsync("SELECT n FROM job ORDER BY id"));

        HostProcess NodeOf(int number) => new($"{prefix}.{number}", ("POSTGRES_PORT", "5432"));
    }

    private static async Task PlayAsync(string title, PgProbe[] probes, Func<Task<int>> countWaiters)
    {
        // Each connection writes once, so that its node has the rows.
        foreach (var probe in probes) Assert.True(await probe.AskAsync(Refill) is var filled && !filled.Contains("error"), probe.Complaint);
        foreach (var probe in probes) await probe.AskAsync("SELECT 1 FROM job FOR SHARE");
        var waiting = new Task<string>?[probes.Length];
        foreach (var line in Scripts[title])
        {
            var (who, step) = (line[0] - 'A', Step().Match(line).Groups);
            if (step["sql"].Success) waiting[who] = probes[who].AskAsync(step["sql"].Value);
            if (step["answer"].Success)
            {
                var answer = Noise().Replace(await waiting[who]!, "");
                Assert.True(answer == step["answer"].Value, $"{title}\n{line}\nbut got: {answer}\n{probes[who].Complaint}");
                continue;
            }

            await Wait.UntilAsync(
                async () => waiting[who]!.IsCompleted || await countWaiters() >= waiting.Count(answer => answer is { IsCompleted: false }), line);
            Assert.False(waiting[who]!.IsCompleted, $"{title}\n{line}\nbut it does not wait");
        }
    }

    [GeneratedRegex(@"^.(: (?<sql>.*?))?( => (?<answer>.*)| \.\.\.)$")]
    private static partial Regex Step();

    /// <summary>The descriptions of columns, and the last message.</summary>
    [GeneratedRegex(@"([\w?]+:\d+,?)+; |; ready .$")]
    private static partial Regex Noise();

    private Task<PgProbe> OpenAsync(int node) => LogInAsync(voters.Nodes[node].Address);
}
