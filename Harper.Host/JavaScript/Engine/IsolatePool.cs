using System.Collections.Concurrent;
using System.Globalization;
using Harper.Core.Operations;

namespace Harper.Host.JavaScript.Engine;

/// <summary>The isolates of one application. It begins with one, adds another when calls have to wait, and replaces those that have ended.</summary>
internal sealed class IsolatePool : IAsyncDisposable
{
    private const int MaxCalls = 10_000, WatchEveryMs = 100, GrowAfterMs = 200, RetryAfterMs = 5000;
    private static readonly TimeSpan Farewell = TimeSpan.FromSeconds(5);

    private readonly ConcurrentQueue<ScriptCall> _waiting = new();
    private readonly ScriptSettings _settings;
    private readonly ScriptLog _log;
    private readonly Func<Isolate, IHostCalls[]> _callsOf;
    private readonly Isolate?[] _isolates;
    private readonly Lock _lock = new();
    private readonly Timer _watch;
    private long _nextStart;
    private int _calls;
    private volatile bool _serves;

    public IsolatePool(ScriptSettings settings, ScriptLog log, Func<Isolate, IHostCalls[]> callsOf)
    {
        (_settings, _log, _callsOf, _isolates) = (settings, log, callsOf, new Isolate?[settings.MaxIsolates]);
        _watch = new Timer(_ => Watch(), null, WatchEveryMs, WatchEveryMs);
    }

    /// <summary>Loads the code into the first isolate, and returns its exports.</summary>
    public async Task<string> StartAsync(CancellationToken cancellation)
    {
        try
        {
            var exports = await Start(0)!.Loaded.WaitAsync(_settings.Timeout, cancellation).ConfigureAwait(false);
            _serves = true;
            return (string)exports.Body!;
        }
        catch (TimeoutException)
        {
            throw OperationError.Bad(TooLate("finish loading"));
        }
    }

    /// <summary>Runs a call to its end even if its client has gone, so that the code is never cut off at a place of the client's choice.</summary>
    public async Task<ScriptReply> RunAsync(ScriptCall call)
    {
        try
        {
            if (Interlocked.Increment(ref _calls) > MaxCalls) throw new OperationError(503, $"{MaxCalls} requests wait for this application already") { RetryAfterSeconds = 1 };
            Submit(call);
            return await call.Task.WaitAsync(_settings.Timeout).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            var late = new OperationError(504, TooLate("answer"));
            if (call.TrySetException(late)) call.Isolate?.Abandon(call, late);
            return await call.Task.ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _calls);
        }
    }

    /// <summary>Runs a call that may take as long as its client stays, such as the wait for an event.</summary>
    public Task<ScriptReply> WaitForAsync(ScriptCall call, CancellationToken cancellation)
    {
        Submit(call);
        return call.Task.WaitAsync(cancellation);
    }

    public async ValueTask DisposeAsync()
    {
        for (var until = Environment.TickCount64 + Farewell.TotalMilliseconds; Volatile.Read(ref _calls) > 0 && Environment.TickCount64 < until;)
            await Task.Delay(10).ConfigureAwait(false);
        lock (_lock) _serves = false;
        var isolates = _isolates.OfType<Isolate>().ToList();
        foreach (var isolate in isolates) isolate.Stop();
        await Task.WhenAll(isolates.Select(isolate => isolate.Ended)).WaitAsync(Farewell).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _watch.DisposeAsync().ConfigureAwait(false);
        RefuseWaiting();
    }

    private void Submit(ScriptCall call)
    {
        if (call.Isolate is { } chosen)
        {
            chosen.Ask(call);
            return;
        }
        _waiting.Enqueue(call);
        if (!_serves) RefuseWaiting();
        foreach (var isolate in _isolates)
            if (isolate is { Loaded.IsCompletedSuccessfully: true } && isolate.Wake()) return;
    }

    private void Watch()
    {
        var now = Environment.TickCount64;
        lock (_lock)
        {
            foreach (var isolate in _isolates) isolate?.Watch(now);
            if (!_serves) return;
            foreach (var isolate in _isolates)
            {
                if (isolate is { Ended.IsCompleted: true }) Remove(isolate, now);
                else if (isolate is { Loaded.IsCompleted: false } && now - isolate.Started > _settings.Timeout.TotalMilliseconds) isolate.Stop();
            }
            var free = Array.IndexOf(_isolates, null);
            if (free < 0 || Array.Exists(_isolates, isolate => isolate is { Loaded.IsCompleted: false })) return;
            // Applications run their periodic work in isolate 0, so that one is replaced even if no call waits.
            if (now >= _nextStart && (free == 0 || NeedsAnother(now))) Start(free);
            else if (Array.TrueForAll(_isolates, isolate => isolate is null)) RefuseWaiting();
        }
    }

    /// <summary>One core is left to the rest of the node: beyond that, another isolate would only cost memory. Those that are stuck in a long turn do not count.</summary>
    private bool NeedsAnother(long now) => _waiting.TryPeek(out var oldest) && now - oldest.Made > GrowAfterMs
        && _isolates.Count(isolate => isolate?.TurnBegan > now - GrowAfterMs) < Math.Max(1, Environment.ProcessorCount - 1);

    private void Remove(Isolate isolate, long now)
    {
        _isolates[isolate.Index] = null;
        if (isolate.Loaded.Exception?.InnerException is not { } failure) return;
        _log.Write(LogLevel.Error, $"Isolate {isolate.Index} could not load the code: {failure.Message}");
        _nextStart = now + RetryAfterMs;
    }

    /// <summary>Null: the node has no memory for a further isolate, so calls wait for those that run.</summary>
    private Isolate? Start(int index)
    {
        if (!_settings.Room.TryTake(isFirst: index == 0)) return null;
        var isolate = _isolates[index] = new Isolate(index, _waiting, _settings, _log, _callsOf);
        isolate.Ended.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(_settings.Room.GiveBack);
        isolate.Start();
        return isolate;
    }

    private void RefuseWaiting()
    {
        while (_waiting.TryDequeue(out var call)) call.TrySetException(Isolate.Gone);
    }

    private string TooLate(string what) =>
        string.Create(CultureInfo.InvariantCulture, $"The code did not {what} within {_settings.Timeout.TotalSeconds:0.###} s (javascript.timeout)");
}
