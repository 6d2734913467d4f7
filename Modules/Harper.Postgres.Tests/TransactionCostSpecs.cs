using Harper.Core;
using Harper.Tests.Support;
using Npgsql;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>
/// The work of one uncontended pgbench transaction on one node. The counters cover the process, so the class runs alone.
/// The client blocks its thread, which keeps its own work out of the counts.
/// </summary>
[Collection(typeof(Alone))]
public sealed class TransactionCostSpecs
{
    private const int UpdatedRows = 3, Samples = 51, MaxWarmUp = 2_000;

    /// <summary>A quarter of the 133,000 bytes that version 0.4.0 allocates.</summary>
    private const long MaxBytes = 33_250;

    private const string Schema = """
        CREATE TABLE branches (bid int PRIMARY KEY, bbalance int, filler char(88));
        CREATE TABLE tellers (tid int PRIMARY KEY, bid int, tbalance int, filler char(84));
        CREATE TABLE accounts (aid int PRIMARY KEY, bid int, abalance int, filler char(84));
        CREATE TABLE history (tid int, bid int, aid int, delta int, mtime timestamp, filler char(22));
        INSERT INTO branches VALUES (1, 0);
        INSERT INTO tellers VALUES (1, 1, 0);
        INSERT INTO accounts SELECT n, 1, 0, '' FROM generate_series(1, 2500) n
        """;

    [Fact]
    public async Task A_pgbench_transaction_should_stay_within_its_budget()
    {
        await using var node = await new LocalNode(Loopback.TakePrefix() + ".1", ("POSTGRES_PORT", "5432")).StartAndWaitAsync();
        using var probe = await PgProbe.LogInAsync(node.Address);
        Assert.EndsWith("INSERT 0 2500; ready I", await probe.AskAsync(Schema));
        await using var connection = await Kennel.OpenAsync(node.Address, "SSL Mode=Disable;Max Auto Prepare=20;Auto Prepare Min Usages=1");
        var account = 0;

        // Unoptimized code allocates more, and how much of it the JIT has replaced depends on the specs that ran before.
        var bytes = long.MaxValue;
        while (bytes > MaxBytes && account < MaxWarmUp) bytes = Median(() => AllocatedByOtherThreads(Transfer));
        using var work = new WorkListener();
        var reads = Median(() => work.Count(WorkCounters.RowReads, Transfer));
        var snapshots = Median(() => work.Count(WorkCounters.Snapshots, Transfer));
        var hashes = Median(() => work.Count(WorkCounters.RowHashes, Transfer));
        var handOvers = Median(CountHandOversOfCommit);

        Assert.Equal($"{account}|{account}", await probe.RowsAsync("SELECT bbalance, (SELECT count(*) FROM history) FROM branches"));
        var costs = $"{reads} row reads, {snapshots} snapshots, {hashes} hashes, {handOvers} hand-overs, {bytes} bytes";
        TestContext.Current.TestOutputHelper!.WriteLine(costs);
        Assert.True(reads is > 0 and <= 2 * UpdatedRows, costs);
        Assert.True(snapshots <= 1 && hashes == 0, costs);
        Assert.True(handOvers is > 0 and <= 2, costs);
        Assert.True(bytes <= MaxBytes, costs);

        void Transfer()
        {
            RunStatements();
            Run("END");
        }

        long CountHandOversOfCommit()
        {
            RunStatements();
            return work.Count(WorkCounters.HandOvers, () => Run("END"));
        }

        void RunStatements()
        {
            account++;
            Run("BEGIN");
            Run("UPDATE accounts SET abalance = abalance + $1 WHERE aid = $2", 1, account);
            Run("SELECT abalance FROM accounts WHERE aid = $1", account);
            Run("UPDATE tellers SET tbalance = tbalance + $1 WHERE tid = $2", 1, 1);
            Run("UPDATE branches SET bbalance = bbalance + $1 WHERE bid = $2", 1, 1);
            Run("INSERT INTO history (tid, bid, aid, delta, mtime) VALUES ($1, $2, $3, $4, CURRENT_TIMESTAMP)", 1, 1, account, 1);
        }

        void Run(string sql, params int[] values)
        {
            using var command = new NpgsqlCommand(sql, connection);
            foreach (var value in values) command.Parameters.AddWithValue(value);
            command.ExecuteNonQuery();
        }
    }

    /// <summary>The median leaves out the first executions and the node's background work.</summary>
    private static long Median(Func<long> measure) => Enumerable.Range(0, Samples).Select(_ => measure()).Order().ElementAt(Samples / 2);

    private static long AllocatedByOtherThreads(Action work)
    {
        var before = Read();
        work();
        return Read() - before;

        static long Read() => GC.GetTotalAllocatedBytes(precise: true) - GC.GetAllocatedBytesForCurrentThread();
    }
}
