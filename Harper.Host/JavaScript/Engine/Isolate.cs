using System.Collections.Concurrent;
using System.Globalization;
using Harper.Core.Operations;
using Microsoft.ClearScript;
using Microsoft.ClearScript.V8.FastProxy;

namespace Harper.Host.JavaScript.Engine;

/// <summary>
/// One copy of an application's code with its thread. Many requests wait in it at once, but it runs one turn at a time: a request's beginning, a timer, or what
/// follows a wait. A turn belongs to one request, so that stopping it harms no other.
/// </summary>
/// <param name="shared">Calls that any isolate of the application may take.</param>
internal sealed class Isolate(int index, ConcurrentQueue<ScriptCall> shared, ScriptSettings settings, ScriptLog log, Func<Isolate, IHostCalls[]> callsOf)
{
    private const int StackBytes = 8 << 20;
    private const long Never = long.MaxValue, ShrinkAfterMs = 10_000;

    private readonly object _gate = new();
    private readonly ConcurrentQueue<Action> _own = new();
    private readonly Dictionary<long, ScriptCall> _open = [];
    private readonly ScriptCall _load = new("load");
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private V8Engine? _engine;
    private long _lastId, _timerAt = Never, _shrinkAt = Never, _turnBegan = Never;
    private bool _sleeps, _interrupted;
    private volatile bool _stopping;

    /// <summary>Raised on the isolate's thread before a call's reply is given, with whether the call's writes are to be kept.</summary>
    public event Action<long, bool>? Ending;

    public int Index => index;

    /// <summary>Completes with the exports when the code has loaded.</summary>
    public Task<ScriptReply> Loaded => _load.Task;

    public Task Ended => _ended.Task;

    public long Started => _load.Made;

    /// <summary>When the running turn began; far in the future if none runs.</summary>
    public long TurnBegan => Volatile.Read(ref _turnBegan);

    public static OperationError Gone => new(503, "The application was stopped or replaced: try again") { RetryAfterSeconds = 1 };

    public void Start() => new Thread(Run, StackBytes) { IsBackground = true, Name = "javascript" }.UnsafeStart();

    /// <summary>A call that waits for its reply. For the isolate's thread only.</summary>
    public ScriptCall? Find(long id) => _open.GetValueOrDefault(id);

    public void Ask(ScriptCall call)
    {
        if (!Post(() => Begin(call))) call.TrySetException(Gone);
    }

    public void Tell(params object?[] arguments) => Post(() => Turn(arguments));

    /// <summary>Forgets a call whose caller waits no longer. Nothing that it wrote is kept.</summary>
    public void Abandon(ScriptCall call, OperationError reason) => Post(() =>
    {
        End(call.Id, keep: false);
        Turn(["abandon", call.Id, V8Engine.Describe(reason)]);
    });

    /// <summary>False: the isolate is busy, and will look for shared calls by itself.</summary>
    public bool Wake()
    {
        lock (_gate)
        {
            if (!_sleeps) return false;
            _sleeps = false;
            Monitor.Pulse(_gate);
            return true;
        }
    }

    /// <summary>Interrupts a turn that has run too long. Loading may take as long as a whole request.</summary>
    public void Watch(long now)
    {
        lock (_gate)
        {
            if (_turnBegan == Never || !_stopping && now - _turnBegan < (Loaded.IsCompleted ? settings.MaxRunTime : settings.Timeout).TotalMilliseconds) return;
            _interrupted = true;
            _engine!.Interrupt();
        }
    }

    public void Stop()
    {
        _stopping = true;
        Wake();
    }

    private bool Post(Action work)
    {
        lock (_gate)
        {
            if (_stopping) return false;
            _own.Enqueue(work);
            Wake();
            return true;
        }
    }

    private void Run()
    {
        var subjects = callsOf(this);
        try
        {
            var host = new Dictionary<string, HostCall> { ["reply"] = Reply, ["refuse"] = Refuse, ["wakeIn"] = WakeIn, ["retire"] = Retire };
            foreach (var subject in subjects) subject.AddTo(host);
            _engine = new V8Engine(settings.MaxMemory, host, Settle);
            Begin(_load);
            while (!_stopping && !Loaded.IsFaulted) Step();
        }
        catch (Exception failure)
        {
            if (!_load.TrySetException(failure)) log.Write(LogLevel.Error, $"Isolate {index} has failed and is replaced: {(failure as ScriptEngineException)?.ErrorDetails ?? failure.ToString()}");
        }
        lock (_gate) _stopping = true;
        while (_own.TryDequeue(out var left)) left();
        foreach (var id in _open.Keys.ToList()) End(id, keep: false)!.TrySetException(Gone);
        foreach (var subject in subjects.OfType<IDisposable>()) subject.Dispose();
        _engine?.Dispose();
        _ended.SetResult();
    }

    /// <summary>Takes one piece of each kind of work, so that no kind starves another.</summary>
    private void Step()
    {
        var (now, serves) = (Environment.TickCount64, Loaded.IsCompletedSuccessfully);
        if (_own.TryDequeue(out var work)) work();
        if (serves && !_stopping && shared.TryDequeue(out var call)) Begin(call);
        if (now >= _timerAt)
        {
            _timerAt = Never;
            Turn(["timer"]);
        }
        if (now >= _shrinkAt)
        {
            _shrinkAt = Never;
            _engine!.Shrink();
        }
        lock (_gate)
        {
            var pause = Math.Min(_timerAt, _shrinkAt) - Environment.TickCount64;
            if (_stopping || Loaded.IsFaulted || pause <= 0 || !_own.IsEmpty || Loaded.IsCompleted && !shared.IsEmpty) return;
            _sleeps = true;
            Monitor.Wait(_gate, (int)Math.Min(pause, int.MaxValue));
            _sleeps = false;
        }
    }

    private void Begin(ScriptCall call)
    {
        (call.Isolate, call.Id) = (this, ++_lastId);
        if (call.Task.IsCompleted) return;
        _open[call.Id] = call;
        _shrinkAt = Environment.TickCount64 + ShrinkAfterMs;
        Turn(call.Arguments);
    }

    private void Turn(object?[] arguments)
    {
        // The code may catch the failure of a stopped turn, and run too long again.
        while (!_stopping && Attempt(arguments) is { } reason) arguments = ["stopped", V8Engine.Describe(new OperationError(503, reason))];
    }

    /// <summary>Returns why the turn was stopped; null: it ran to its end.</summary>
    private string? Attempt(object?[] arguments)
    {
        bool interrupted;
        lock (_gate) _turnBegan = Environment.TickCount64;
        try
        {
            _engine!.Turn(arguments);
        }
        catch (ScriptInterruptedException)
        {
            // The watch or the heap's limit has stopped the turn, and each has left its mark.
        }
        finally
        {
            lock (_gate) (interrupted, _interrupted, _turnBegan) = (_interrupted, false, Never);
        }
        if (!_engine!.IsExhausted && !interrupted) return null;
        _engine.CancelInterrupt();
        if (!_engine.IsExhausted)
            return string.Create(CultureInfo.InvariantCulture, $"The code ran for more than {settings.MaxRunTime.TotalSeconds:0.###} s without waiting, and was stopped (javascript.maxRunTime)");
        var reason = $"The code needed more than {settings.MaxMemory >> 20} MiB, and was stopped (javascript.maxMemory)";
        if (_engine.Recover()) return reason;
        if (!_load.TrySetException(OperationError.Bad(reason))) log.Write(LogLevel.Error, $"{reason}. Its variables keep that memory, so isolate {index} is replaced");
        _stopping = true;
        return null;
    }

    private void Settle(long ticket, Task<object?> task)
    {
        if (task.IsCompletedSuccessfully) Tell("settle", ticket, true, task.Result);
        else Tell("settle", ticket, false, V8Engine.Describe(task.Exception?.InnerException ?? new OperationCanceledException()));
    }

    private ScriptCall? End(long id, bool keep)
    {
        if (!_open.Remove(id, out var call)) return null;
        Ending?.Invoke(id, keep && !call.Task.IsCompleted);
        return call;
    }

    private object? Reply(in V8FastArgs a)
    {
        var reply = new ScriptReply(a.GetInt32(1), (ReplyForm)a.GetInt32(2), a.IsAbsent(3) ? null : a.TryGet(3, out string text) ? text : a.Bytes(3), a.TextOrNull(4));
        End(a.GetInt64(0), keep: true)?.TrySetResult(reply);
        return null;
    }

    private object? Refuse(in V8FastArgs a)
    {
        var error = new OperationError(a.GetInt32(1), a.GetString(3)) { Kind = a.GetString(2) };
        End(a.GetInt64(0), keep: false)?.TrySetException(error);
        return null;
    }

    private object? Retire(in V8FastArgs a)
    {
        log.Write(LogLevel.Error, $"{a.GetString(0)}, so isolate {index} is replaced");
        _stopping = true;
        return null;
    }

    private object? WakeIn(in V8FastArgs a)
    {
        _timerAt = Environment.TickCount64 + a.GetInt64(0);
        return null;
    }
}
