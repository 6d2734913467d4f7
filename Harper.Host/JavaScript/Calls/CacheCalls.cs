using System.Collections.Concurrent;
using Harper.Host.JavaScript.Engine;

namespace Harper.Host.JavaScript.Calls;

/// <summary>
/// Since when the events of each cache's source have been followed without a gap (<c>cache.js</c>). The isolates of an application share it, because one
/// follows and all serve the copies.
/// </summary>
internal sealed class CacheCalls : IHostCalls
{
    /// <summary>For each cache, the time of each isolate that follows its source. It is infinite during a gap.</summary>
    private readonly ConcurrentDictionary<string, ConcurrentDictionary<int, double>> _since = new(StringComparer.Ordinal);

    public void AddTo(Dictionary<string, HostCall> host)
    {
        host["followsSince"] = (in a) => _since.GetOrAdd(a.GetString(0), _ => new())[a.GetInt32(1)] = a.GetDouble(2);
        host["followedSince"] = (in a) =>
            _since.TryGetValue(a.GetString(0), out var times) ? times.Aggregate(0d, (last, one) => Math.Max(last, one.Value)) : 0d;
    }
}
