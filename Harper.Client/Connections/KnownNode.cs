using System.Net;
using System.Net.Sockets;

namespace Harper.Client;

/// <summary>A node that a client can turn to, and what the client has found out about it.</summary>
/// <param name="probes">Has connections of its own, so that a probe never waits behind requests.</param>
internal sealed class KnownNode(Uri url, Lazy<HttpClient> probes, TimeSpan silence)
{
    private const int FirstPauseMs = 2000, LongestPauseMs = 300_000, SettledMs = 60_000;

    private readonly object _lock = new();
    private Task<HttpStatusCode?>? _probe;
    private long _pauseMs = FirstPauseMs, _nextLook, _returnedAt = -SettledMs, _clockAheadMs;

    public Uri Url => url;

    public Uri RepeatUrl { get; } = Below(url, "repeat");

    /// <summary>The last request got no answer from it.</summary>
    public bool IsDown { get; set; }

    /// <summary>The time by the node's clock, in milliseconds since 1970.</summary>
    public long Now
    {
        get => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() + Volatile.Read(ref _clockAheadMs);
        set => Volatile.Write(ref _clockAheadMs, value - DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
    }

    /// <summary>Tells a node that hangs from one that works on a long request. All requests that wait for the node share one probe.</summary>
    public async Task<bool> IsSilentAsync()
    {
        Task<HttpStatusCode?> probe;
        lock (_lock) probe = _probe is { IsCompleted: false } ? _probe : _probe = AskAsync("health");
        return await probe.ConfigureAwait(false) == HttpStatusCode.RequestTimeout;
    }

    /// <summary>A node that fails again soon after the client has come back to it is left alone for twice as long.</summary>
    public void Leave()
    {
        lock (_lock)
        {
            var now = Environment.TickCount64;
            _pauseMs = now - _returnedAt < SettledMs ? Math.Min(2 * _pauseMs, LongestPauseMs) : FirstPauseMs;
            (_nextLook, _returnedAt) = (now + _pauseMs, -SettledMs);
        }
    }

    public bool TryBeginLook()
    {
        lock (_lock)
        {
            if (Environment.TickCount64 < _nextLook) return false;
            _nextLook = Environment.TickCount64 + FirstPauseMs;
            return true;
        }
    }

    /// <summary>Whether the node has caught up since its start. An original does not know the question.</summary>
    public async Task<bool> IsBackAsync()
    {
        if (await AskAsync("ready").ConfigureAwait(false) is not (HttpStatusCode.OK or HttpStatusCode.NotFound)) return false;
        lock (_lock) (_returnedAt, IsDown) = (Environment.TickCount64, false);
        return true;
    }

    private static Uri Below(Uri node, string path) => new UriBuilder(node) { Path = $"{node.AbsolutePath.TrimEnd('/')}/{path}" }.Uri;

    /// <returns>Null: the connection failed. A time-out: nothing came.</returns>
    private async Task<HttpStatusCode?> AskAsync(string path)
    {
        using var deadline = new CancellationTokenSource(silence);
        try
        {
            using var answer = await probes.Value.GetAsync(Below(url, path), HttpCompletionOption.ResponseHeadersRead, deadline.Token).ConfigureAwait(false);
            return answer.StatusCode;
        }
        catch (Exception failure) when (failure is HttpRequestException or SocketException or OperationCanceledException or ObjectDisposedException)
        {
            return failure is OperationCanceledException ? HttpStatusCode.RequestTimeout : null;
        }
    }
}
