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

    /// <summary>For each record that is being fetched, the ticket of the fetches that no write has outdated.</summary>
    private readonly ConcurrentDictionary<string, double> _fetches = new(StringComparer.Ordinal);
    private long _lastTicket;

    public void AddTo(Dictionary<string, HostCall> host)
    {
        host["beginFetch"] = (in a) => _fetches.GetOrAdd(a.GetString(0), Interlocked.Increment(ref _lastTicket));
        host["isFetchCurrent"] = (in a) => _fetches.TryGetValue(a.GetString(0), out var ticket) && ticket == a.GetDouble(1);
        host["endFetch"] = (in a) => _fetches.TryRemove(KeyValuePair.Create(a.GetString(0), a.GetDouble(1)));
        host["outdateFetch"] = (in a) => _fetches.TryRemove(a.GetString(0), out _);
        host["followsSince"] = (in a) => _since.GetOrAdd(a.GetString(0), _ => new())[a.GetInt32(1)] = a.GetDouble(2);
        host["followedSince"] = (in a) =>
            _since.TryGetValue(a.GetString(0), out var times) ? times.Aggregate(0d, (last, one) => Math.Max(last, one.Value)) : 0d;
    }
}
