using System.Collections.Concurrent;
using System.Collections.Immutable;
using Harper.Tests.Support;

namespace Harper.Tests.Histories;

/// <summary>
/// Clients that use a few subjects until they are stopped. Each keeps to one member, so that a silent node holds up only its own clients, and each member has
/// one that reads what was just written anywhere.
/// </summary>
internal sealed class Clients : IAsyncDisposable
{
    private const int Places = 4, PerPlace = 3;

    private readonly RecordedCluster _cluster;
    private readonly Func<string, Subject>[] _kinds;
    private readonly List<Subject> _all = [];
    private readonly ConcurrentDictionary<string, ConcurrentQueue<double>> _writesDone = new();
    private readonly Task _running;
    private volatile ImmutableList<Subject> _used = [];
    private volatile TaskCompletionSource<Subject> _nextWritten = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isStopping;
    private double _lastFailedStart, _countsFrom;

    /// <param name="kinds">Each makes a subject with a given name.</param>
    public Clients(RecordedCluster cluster, int seed, params Func<string, Subject>[] kinds)
    {
        (_cluster, _kinds) = (cluster, kinds);
        Renew();
        _running = Task.WhenAll(Enumerable.Range(0, Places * PerPlace).Select(client => Task.Run(() => RunAsync(client, new Random(seed + client)))));
    }

    public IReadOnlyList<Subject> All => _all;

    /// <summary>Replaces the older half of the subjects. So each lives through two faults, and none gathers more open calls than can be checked.</summary>
    public void Renew()
    {
        _all.AddRange(_kinds.Select(make => make($"s{Guid.NewGuid():N}"[..12])));
        _used = [.. _all.TakeLast(2 * _kinds.Length)];
    }

    /// <summary>Waits until each of these nodes has taken some writes that began from now on.</summary>
    /// <returns>The milliseconds until the last of them had taken one.</returns>
    public async Task<double> UntilWrittenAsync(IEnumerable<TestNode> nodes, string when, int writes = 3)
    {
        var (since, longest) = (Exchange.Now, 0.0);
        Volatile.Write(ref _countsFrom, since);
        _writesDone.Clear();
        foreach (var node in nodes)
        {
            await Wait.UntilAsync(() => _running.IsFaulted
                || _writesDone.GetValueOrDefault(node.Address)?.Count >= writes, $"{node.Address} takes writes {when}");
            if (_running.IsFaulted) await _running;
            longest = Math.Max(longest, _writesDone[node.Address].Min() - since);
        }

        return longest;
    }

    /// <summary>Reads every subject that is in use, all at once.</summary>
    public Task ReadAllAsync(TestNode node) => Task.WhenAll(_used.Select(subject => subject.ReadAsync(node)));

    public Task UntilOneFailsAsync()
    {
        var since = Exchange.Now;
        return Wait.UntilAsync(() => Volatile.Read(ref _lastFailedStart) > since, "a request fails");
    }

    public async ValueTask DisposeAsync()
    {
        _isStopping = true;
        await _running;
    }

    private async Task RunAsync(int client, Random random)
    {
        var (place, onlyReads) = (client / PerPlace, client % PerPlace == 0);
        while (!_isStopping)
        {
            var written = _nextWritten.Task;
            await (onlyReads ? Wait.PassAsync(TimeSpan.FromMilliseconds(300), written) : Wait.PassAsync(TimeSpan.FromMilliseconds(random.Next(150))));
            if (_cluster.Members.ElementAtOrDefault(place) is not { } node) continue;
            var used = _used;
            var subject = onlyReads && written.IsCompleted ? await written : used[random.Next(used.Count)];
            var exchange = await (onlyReads ? subject.ReadAsync(node) : subject.WriteAsync(node, random));
            if (exchange.IsOpen || exchange.IsVoid) Volatile.Write(ref _lastFailedStart, exchange.Start);
            if (onlyReads || !exchange.IsDone) continue;
            Interlocked.Exchange(ref _nextWritten, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult(subject);
            if (exchange.Start > Volatile.Read(ref _countsFrom)) _writesDone.GetOrAdd(node.Address, _ => new()).Enqueue(exchange.End);
        }
    }
}
