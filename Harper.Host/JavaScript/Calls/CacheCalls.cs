using System.Collections.Concurrent;
using Harper.Host.JavaScript.Engine;

namespace Harper.Host.JavaScript.Calls;

/// <summary>
/// Which copies and answers of a cache's source may be outdated (<c>cache.js</c>). The isolates of an application share this, because one follows the
/// source or writes to it, and all serve the copies.
/// </summary>
internal sealed class CacheCalls : IHostCalls
{
    /// <summary>For each cache, since when each isolate has followed the events of its source without a gap. It is infinite during a gap.</summary>
    private readonly ConcurrentDictionary<string, ConcurrentDictionary<int, double>> _since = new(StringComparer.Ordinal);

    /// <summary>How often something has happened to a record. Names that share a count only cost a copy.</summary>
    private readonly Lazy<int[]> _counts = new(() => new int[1 << 16]);

    public void AddTo(Dictionary<string, HostCall> host)
    {
        host["note"] = (in a) => Interlocked.Increment(ref CountOf(a.GetString(0)));
        host["timesNoted"] = (in a) => Volatile.Read(ref CountOf(a.GetString(0)));
        host["followsSince"] = (in a) => _since.GetOrAdd(a.GetString(0), _ => new())[a.GetInt32(1)] = a.GetDouble(2);
        host["followedSince"] = (in a) =>
            _since.TryGetValue(a.GetString(0), out var times) ? times.Aggregate(0d, (last, one) => Math.Max(last, one.Value)) : 0d;
    }

    private ref int CountOf(string name) => ref _counts.Value[(ushort)name.GetHashCode(StringComparison.Ordinal)];
}
