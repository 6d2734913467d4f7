using System.Diagnostics;
using Harper.Actors.Metrics;
using Harper.Core.Metrics;

namespace Harper.Host.Monitoring;

/// <summary>Counts the requests of one API: those under way, and the answered ones with their durations.</summary>
/// <param name="api">One of <see cref="RequestApi"/>.</param>
internal sealed class RequestCounts(string api, NodeMeters meters)
{
    private static readonly string?[] Statuses = new string?[1000];

    /// <summary>Counts a request as under way until the scope ends.</summary>
    public Scope Begin()
    {
        if (!meters.IsOn) return default;
        meters.RequestBegan();
        return new Scope(meters);
    }

    public void Add(string route, string method, int status, long started)
    {
        if (meters.IsOn) meters.Requests.Add(Stopwatch.GetElapsedTime(started).TotalMilliseconds, new Labels(api, route, method, Statuses[status] ??= status.ToString()));
    }

    internal readonly struct Scope(NodeMeters? counted) : IDisposable
    {
        public void Dispose() => counted?.RequestEnded();
    }
}
