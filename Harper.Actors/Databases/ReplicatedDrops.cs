using Harper.Core.Identity;

namespace Harper.Actors.Databases;

/// <summary>
/// The recent replicated drops of databases. Nodes run such a drop at different moments, so a peer may announce a database that this node has already deleted.
/// Each announcement therefore says which drops its sender has run, and this node ignores it while the sender may still run one. Safe for any thread.
/// </summary>
internal sealed class ReplicatedDrops
{
    private readonly Lock _gate = new();
    private readonly Dictionary<DatabaseName, RecentDrop> _recent = [];

    /// <summary>This node has run or missed the drops up to this time, in all databases.</summary>
    private double _floor;

    /// <summary>Raised after a drop has ended on this node, whether it succeeded or not.</summary>
    public event Action<DatabaseName>? Ended;

    /// <summary>After this long, a peer that has not run a drop counts as having missed it.</summary>
    public TimeSpan MaxDelay { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>Drops are not sent again, so a node has missed those from before its start.</summary>
    public void Start(double now)
    {
        lock (_gate) _floor = now;
    }

    /// <summary>The time up to which this node has run or missed all replicated drops of the database.</summary>
    public double DoneUpTo(DatabaseName name)
    {
        lock (_gate) return Math.Max(_floor, _recent.GetValueOrDefault(name).DoneUpTo);
    }

    /// <summary>Returns the time for a new drop, which is later than the previous one even if that came from a faster clock.</summary>
    public double NextTime(DatabaseName name, double now) => Math.Max(now, Math.BitIncrement(DoneUpTo(name)));

    /// <summary>How long the announcement of a peer that has reached <paramref name="peerDoneUpTo"/> must wait, or null if it need not.</summary>
    public TimeSpan? DelayFor(DatabaseName name, double peerDoneUpTo)
    {
        lock (_gate)
        {
            if (!_recent.TryGetValue(name, out var drop) || peerDoneUpTo >= drop.Time) return null;
            var remainingMs = drop.ExpiresAt - Environment.TickCount64;
            return remainingMs > 0 ? TimeSpan.FromMilliseconds(remainingMs) : null;
        }
    }

    /// <param name="time">The time that the first node has given the drop.</param>
    public async Task<T> RunAsync<T>(DatabaseName name, double time, Func<Task<T>> drop)
    {
        Record(name, time, isDone: false);
        try
        {
            return await drop().ConfigureAwait(false);
        }
        finally
        {
            Record(name, time, isDone: true);
            Ended?.Invoke(name);
        }
    }

    private void Record(DatabaseName name, double time, bool isDone)
    {
        var now = Environment.TickCount64;
        lock (_gate)
        {
            foreach (var (expired, drop) in _recent.Where(recent => recent.Value.ExpiresAt <= now).ToList())
            {
                _floor = Math.Max(_floor, drop.DoneUpTo);
                _recent.Remove(expired);
            }

            var before = _recent.GetValueOrDefault(name);
            var doneUpTo = isDone ? Math.Max(time, before.DoneUpTo) : before.DoneUpTo;
            _recent[name] = new RecentDrop(Math.Max(time, before.Time), doneUpTo, now + (long)MaxDelay.TotalMilliseconds);
        }
    }

    /// <param name="ExpiresAt">By <see cref="Environment.TickCount64"/>.</param>
    private readonly record struct RecentDrop(double Time, double DoneUpTo, long ExpiresAt);
}
