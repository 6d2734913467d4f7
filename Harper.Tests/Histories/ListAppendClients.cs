using System.Collections.Concurrent;
using System.Globalization;
using System.Net.Sockets;
using Harper.Tests.Postgres;
using Harper.Tests.Support;

namespace Harper.Tests.Histories;

/// <summary>Runs serializable transactions on lists in two databases, through the PostgreSQL port of every member.</summary>
internal sealed class ListAppendClients : IAsyncDisposable
{
    public static readonly string[] Tables = ["lists", "other.lists"];

    private const int Connections = 6, KeysInUse = 6, AppendsPerKey = 30;

    private readonly RecordedCluster _cluster;
    private readonly Task _running;
    private volatile bool _isStopping;
    private int _lastValue, _commits;

    public ListAppendClients(RecordedCluster cluster)
    {
        _cluster = cluster;
        _running = Task.WhenAll(Enumerable.Range(0, Connections).Select(client => Task.Run(() => RunAsync(client))));
    }

    public ConcurrentQueue<ListTransaction> History { get; } = [];

    /// <summary>The errors that neither a conflict nor a fault explains.</summary>
    public ConcurrentQueue<string> FalseErrors { get; } = [];

    public Task UntilCommittedAsync(int writers)
    {
        var goal = Volatile.Read(ref _commits) + writers;
        return Wait.UntilAsync(() => _running.IsFaulted || !FalseErrors.IsEmpty || Volatile.Read(ref _commits) >= goal, "transactions commit");
    }

    /// <summary>Reads all lists at the end, so that a lost append shows.</summary>
    public async ValueTask DisposeAsync()
    {
        _isStopping = true;
        await _running;
        using var probe = await PgProbe.LogInAsync(_cluster.Members[0].Address);
        List<ListStep> reads = [.. Enumerable.Range(0, (_lastValue / AppendsPerKey) + KeysInUse).Select(key => new ListStep(key, null))];
        await Wait.UntilAsync(async () => await RunAsync(probe, reads, "") == "COMMIT; ready I", "all lists are read");
    }

    private static string SqlOf(ListStep step) => step.Appended is { } value
        ? $"INSERT INTO {Tables[step.Key % 2]} AS l VALUES ({step.Key}, '{value}') ON CONFLICT (id) DO UPDATE SET items = l.items || ' {value}'"
        : $"SELECT items FROM {Tables[step.Key % 2]} WHERE id = {step.Key}";

    private static int[] ValuesOf(string answer) => answer.Split("; ") is [_, var items, _, _]
        ? [.. items.Split(' ').Select(item => int.Parse(item, CultureInfo.InvariantCulture))] : [];

    private async Task RunAsync(int client)
    {
        for (var random = new Random(client); !_isStopping; await Wait.PassAsync(TimeSpan.FromMilliseconds(100)))
        {
            try
            {
                var members = _cluster.Members;
                using var probe = await PgProbe.ConnectAsync(members[client % members.Count].Address);
                var answer = await probe.SendAsync(PgProbe.Greeting("admin"), PgProbe.Message('p', SecuredNode.Password));

                // Half of the clients only read, so that no wait for the leader keeps them from reading on a partitioned node.
                while (!_isStopping && !answer.EndsWith("closed", StringComparison.Ordinal) && !answer.Contains("57P03", StringComparison.Ordinal))
                    answer = await RunAsync(probe, Generate(random, mayWrite: client < Connections / 2), random.Next(4) == 0 ? "" : "SELECT 1");
            }
            catch (Exception failure) when (failure is SocketException or TimeoutException)
            {
                // The node is down or paused.
            }
        }
    }

    /// <summary>A transaction writes to only one database.</summary>
    private List<ListStep> Generate(Random random, bool mayWrite)
    {
        var written = random.Next(2);
        var keys = Enumerable.Range(0, random.Next(1, 5)).Select(_ => (Volatile.Read(ref _lastValue) / AppendsPerKey) + random.Next(KeysInUse));
        return [.. keys.Order().Select(key => new ListStep(key, Appends(key) ? Interlocked.Increment(ref _lastValue) : null))];

        bool Appends(int key) => mayWrite && key % 2 == written && random.Next(3) > 0;
    }

    /// <param name="first">A statement that takes the snapshot without naming a table.</param>
    /// <returns>The answer that has ended the transaction.</returns>
    private async Task<string> RunAsync(PgProbe probe, List<ListStep> planned, string first)
    {
        var (began, outcome, steps) = (Exchange.Now, TransactionOutcome.Aborted, new List<ListStep>());
        try
        {
            var answer = await probe.AskAsync($"ROLLBACK; BEGIN ISOLATION LEVEL SERIALIZABLE; {first}");
            foreach (var step in planned.TakeWhile(_ => answer.EndsWith('T')))
            {
                answer = await probe.AskAsync(SqlOf(step));
                steps.Add(step.Appended is null ? step with { Read = ValuesOf(answer) } : step);
            }

            if (answer.EndsWith('T'))
            {
                outcome = TransactionOutcome.Unknown;
                answer = await probe.AskAsync("COMMIT");
            }

            var state = answer.Contains("error ", StringComparison.Ordinal) ? probe.Fields['C'] : null;
            if (answer == "COMMIT; ready I") outcome = TransactionOutcome.Committed;
            else if (state is "40001" or "40P01" or "57P03") outcome = TransactionOutcome.Aborted;
            else if (state is ['2', ..] or ['4', '2', ..] or "0A000" or "XX000") FalseErrors.Enqueue(probe.Complaint);
            return answer;
        }
        finally
        {
            History.Enqueue(new ListTransaction(began, Exchange.Now, outcome, steps));
            if (outcome == TransactionOutcome.Committed && steps.Exists(step => step.Read is null)) Interlocked.Increment(ref _commits);
        }
    }
}
