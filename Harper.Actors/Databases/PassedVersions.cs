using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Records;

namespace Harper.Actors.Borders;

/// <summary>
/// The last writes that this node has passed on to others. Its reads and its session tokens must cover them like its own. Safe for any thread.
/// </summary>
internal sealed class PassedVersions
{
    /// <summary>A write that has not arrived by then has stayed behind on a node that is away, and must not hold up every read.</summary>
    private const long KeptMs = 10_000;

    private ImmutableDictionary<NodeName, (double Version, long At)> _last = ImmutableDictionary<NodeName, (double, long)>.Empty;

    public bool IsEmpty => Volatile.Read(ref _last).IsEmpty;

    public IEnumerable<Stamp> Recent
    {
        get
        {
            var now = Environment.TickCount64;
            ImmutableInterlocked.Update(ref _last, last => last.RemoveRange(last.Where(each => now - each.Value.At > KeptMs).Select(each => each.Key)));
            return _last.Select(each => new Stamp(each.Value.Version, each.Key));
        }
    }

    public ImmutableDictionary<NodeName, double> With(ImmutableDictionary<NodeName, double>? seen) =>
        Recent.Aggregate(seen ?? [], (all, stamp) => all.SetItem(stamp.Origin, Math.Max(stamp.Version, all.GetValueOrDefault(stamp.Origin))));

    public void Note(Stamp stamp) => ImmutableInterlocked.AddOrUpdate(
        ref _last, stamp.Origin, (stamp.Version, Environment.TickCount64), (_, last) => (Math.Max(last.Version, stamp.Version), Environment.TickCount64));
}
