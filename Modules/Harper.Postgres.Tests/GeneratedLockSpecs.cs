using System.Globalization;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

/// <summary>
/// Records seeded interleavings of three sessions on PostgreSQL, and replays them with each session on its own node. After every
/// step the same sessions must wait, and the others must have the same rows or error codes.
/// </summary>
[Sampled]
[StartsProcesses]
public sealed class GeneratedLockSpecs(Voters voters) : IClassFixture<Voters>
{
    private const int Sessions = 3, Steps = 24;

    /// <summary>Its upsert restarts after a wait and succeeds, where PostgreSQL reports a duplicate. The reference lists that difference.</summary>
    private const int DifferingSeed = 223;

    private const string Blocked = "FROM pg_stat_activity WHERE cardinality(pg_blocking_pids(pid)) > 0";

    private static readonly string[] Levels = ["READ COMMITTED", "REPEATABLE READ", "READ COMMITTED", "SERIALIZABLE"];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Interleaved_sessions_should_wait_fail_and_write_as_on_PostgreSQL(bool hasLocalLocks)
    {
        await using var postgres = await PostgresServer.StartAsync(voters.Spare);
        await postgres.AskAsync(
        [
            $"SET password_encryption = md5; CREATE USER admin SUPERUSER PASSWORD '{SecuredNode.Password}'", "CREATE DATABASE data",
            "ALTER ROLE admin SET deadlock_timeout = '1h'", "ALTER ROLE admin SET enable_seqscan = off",
            "ALTER ROLE admin SET enable_bitmapscan = off",
        ]);
        using var observer = await LogInAsync(voters.Spare);
        using var real = new InterleavedSessions(
            await Task.WhenAll(voters.Nodes.Select(_ => LogInAsync(voters.Spare))),
            () => CountWaitersAsync(observer));
        if (hasLocalLocks) await Sites.RunAsync(voters.Nodes[1], "CREATE DATABASE local", Sites.Settings("local"));
        var sessions = voters.Nodes.Select(node => hasLocalLocks ? LogInToAsync(voters.Nodes[1].Address, "local") : LogInAsync(node.Address));
        using var ours = new InterleavedSessions(await Task.WhenAll(sessions), () => Task.FromResult(voters.LockWaiters));
        await RunAsync(real, LockWorkload.Schema);
        await RunAsync(ours, LockWorkload.Schema);

        var (differences, waits) = (new List<string>(), 0);
        for (var seed = 1; seed <= SampledAttribute.Share(LongRun.Amount(80, 240)) && differences.Count < 8; seed++)
        {
            if (seed == DifferingSeed) continue;
            HashSet<int> skipped = [];
            List<Step>? history;
            while ((history = await RecordAsync(real, seed, skipped)) is null)
                await observer.AskAsync($"SELECT pg_cancel_backend(pid) {Blocked}");
            waits += history.Count(step => step.States.Contains("waits", StringComparison.Ordinal));
            if (await ReplayAsync(ours, history) is { } difference) differences.Add($"Seed {seed}:\n{difference}");
        }

        Assert.True(differences is [], string.Join("\n\n", differences));
        Assert.NotEqual(0, waits);
    }

    internal static async Task<int> CountWaitersAsync(PgProbe postgres) =>
        int.Parse(await postgres.RowsAsync($"SELECT count(*) {Blocked}"), CultureInfo.InvariantCulture);

    private static async Task RunAsync(InterleavedSessions sessions, string sql)
    {
        await sessions.RollBackAsync();
        Assert.DoesNotContain("error", await sessions.Probes[0].AskAsync(sql), StringComparison.Ordinal);
    }

    /// <summary>Two waiters race when they wake up, so a step that makes a second session wait is left out.</summary>
    /// <returns>Null if such a step was added to <paramref name="skipped"/>, and the history must be recorded again.</returns>
    private static async Task<List<Step>?> RecordAsync(InterleavedSessions real, int seed, HashSet<int> skipped)
    {
        await RunAsync(real, LockWorkload.Reset);
        var workloads = real.Probes.Select(_ => new LockWorkload(Levels[seed % Levels.Length])).ToArray();
        var (history, seeds) = (new List<Step>(), new Random(seed));
        for (var number = 0; number < Steps; number++)
        {
            var random = new Random(seeds.Next());
            var session = random.Next(Sessions);
            if (skipped.Contains(number) || real.StateOf(session) == "waits") continue;
            await AddAsync(session, workloads[session].Next(random, real.StateOf(session)[^1], unusedKey: 10 + number));
            if (real.Waiters < 2) continue;
            skipped.Add(number);
            return null;
        }

        for (var turn = 0; turn < 2 * Sessions; turn++)
            if (real.StateOf(turn % Sessions)[^1] is 'T' or 'E') await AddAsync(turn % Sessions, "COMMIT");
        await AddAsync(0, LockWorkload.AllRows);
        return history;

        async Task AddAsync(int session, string sql) =>
            history.Add(new Step(session, sql, await real.StepAsync(session, sql), HasDependencyFailure(real)));
    }

    /// <returns>The steps up to the first difference, or null if there is none.</returns>
    private async Task<string?> ReplayAsync(InterleavedSessions ours, List<Step> history)
    {
        await RunAsync(ours, LockWorkload.Reset);
        foreach (var (number, step) in history.Index())
        {
            await voters.UntilReplicatedAsync();
            var states = await ours.StepAsync(step.Session, step.Sql);
            if (states == step.States) continue;

            // SERIALIZABLE may choose another victim than PostgreSQL does, and the histories differ from there on.
            if (step.HasDependencyFailure || HasDependencyFailure(ours)) return null;

            // A node answers a ROLLBACK even if the leader is slow to release its locks.
            if (ours.Waiters > 0 && await Wait.TryUntilAsync(() => Task.FromResult(ours.States == step.States), seconds: 10)) continue;
            var steps = history.Take(number + 1).Select(one => $"{one.Session}: {one.Sql} => {one.States.Split(" / ")[one.Session]}");
            return $"{string.Join('\n', steps)}\nPostgreSQL: {step.States}\nThe nodes:  {states}";
        }

        return null;
    }

    private static bool HasDependencyFailure(InterleavedSessions sessions) => Enumerable.Range(0, Sessions).Any(session =>
        sessions.StateOf(session).StartsWith("error 40001", StringComparison.Ordinal)
        && sessions.Probes[session].Complaint.Contains("read/write dependencies", StringComparison.Ordinal));

    private sealed record Step(int Session, string Sql, string States, bool HasDependencyFailure);
}
