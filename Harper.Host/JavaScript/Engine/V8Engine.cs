using System.Numerics;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Storage;
using Microsoft.ClearScript;
using Microsoft.ClearScript.JavaScript;
using Microsoft.ClearScript.V8;
using Microsoft.ClearScript.V8.FastProxy;

namespace Harper.Host.JavaScript.Engine;

/// <summary>One instance of V8 with the scripts of this folder in it, and the border between it and the host. Only <see cref="Interrupt"/> is for other threads.</summary>
internal sealed class V8Engine : IDisposable
{
    private const V8ScriptEngineFlags Flags = V8ScriptEngineFlags.DisableGlobalMembers | V8ScriptEngineFlags.EnableDynamicModuleImports | V8ScriptEngineFlags.HideHostExceptions;

    /// <summary>Few objects outlive their request, so a small young generation is collected as cheaply as a large one.</summary>
    private const int YoungMiB = 3;

    private readonly V8ScriptEngine _v8;
    private readonly long _maxMemory;
    private readonly Action<long, Task<object?>> _settled;
    private readonly ScriptObject _enter;
    private readonly ScriptObject _allocate;
    private readonly Dictionary<object, object> _unhandled = [];
    private HeapLimit? _limit;
    private long _lastTicket;

    /// <param name="settled">Called on any thread when a task has ended that the code holds a promise for, with the promise's number.</param>
    public V8Engine(long maxMemory, Dictionary<string, HostCall> host, Action<long, Task<object?>> settled)
    {
        (_maxMemory, _settled) = (maxMemory, settled);
        var library = V8Library.Find();
        var constraints = new V8RuntimeConstraints { MaxNewSpaceSize = YoungMiB, MaxOldSpaceSize = (int)(maxMemory >> 20), MaxArrayBufferAllocation = (ulong)maxMemory };
        _v8 = new V8ScriptEngine(constraints, Flags) { EnableRuntimeInterruptPropagation = true };
        IcuData.ReleaseSource();
        FromScript(() => _limit = new HeapLimit(library, Interrupt));
        FromScript(library.ExposeContinuation);
        _v8.DocumentSettings.Loader = new ModuleDocuments(Call);
        _v8.PromiseRejectionCallback = (kind, promise, reason) =>
        {
            if (kind == V8PromiseRejectionEventKind.RejectedWithoutHandler) _unhandled[promise] = reason;
            else if (kind == V8PromiseRejectionEventKind.HandlerAddedAfterRejection) _unhandled.Remove(promise);
        };
        host["script"] = (in a) => Embedded(a.GetString(0));
        host["evaluate"] = (in a) => Evaluate(a.GetString(0), a.GetString(1), a.IsTruthy(2));
        _allocate = (ScriptObject)_v8.Evaluate("(length) => new Uint8Array(length)");
        var functions = (ScriptObject)_v8.Evaluate("({})");
        foreach (var (name, call) in host) functions[name] = Wrap(call);
        _enter = (ScriptObject)((ScriptObject)Evaluate("/runtime/boot.js", Embedded("boot.js")!, isModule: false)).InvokeAsFunction(functions);
    }

    public bool IsExhausted => _limit!.IsReached;

    /// <summary>Runs a function of <c>entries.js</c>, and then all that it has made ready to continue.</summary>
    public void Turn(object?[] arguments)
    {
        Call(arguments);
        if (_unhandled.Count == 0) return;
        var reasons = _unhandled.Values.ToList();
        _unhandled.Clear();
        foreach (var reason in reasons) Call(["unhandled", reason]);
    }

    public void Interrupt() => _v8.Interrupt();

    public void CancelInterrupt() => _v8.CancelInterrupt();

    /// <summary>Lets V8 run again after it has exceeded its memory. False: the memory stays taken, so that it was not only one request's.</summary>
    public bool Recover() => ShrinkBelow(_maxMemory / 4 * 3);

    public void Shrink() => ShrinkBelow(_maxMemory);

    public void Dispose()
    {
        _limit!.Dispose();
        _v8.Dispose();
    }

    /// <summary>A failure as <c>errors.js</c> reads it: status, kind and message.</summary>
    public static string Describe(Exception failure) => failure switch
    {
        OperationError error => $"{error.Status} {error.Kind ?? "-"} {error.Message}",
        StoreException unreadable => Describe(ReplicaErrors.Unreadable(unreadable)),
        _ => $"500 Error {failure.Message}",
    };

    private object Call(object?[] arguments)
    {
        var at = Array.FindIndex(arguments, static argument => argument is byte[]);
        if (at < 0 || arguments[at] is not byte[] bytes) return _enter.InvokeAsFunction(arguments);
        using var view = ToScript(bytes);
        arguments[at] = view;
        return _enter.InvokeAsFunction(arguments);
    }

    /// <summary>V8 takes an exhaustive collection for the last resort, and lets the limit give way for it however small the heap is.</summary>
    private bool ShrinkBelow(long bytes)
    {
        _v8.CollectGarbage(exhaustive: true);
        _v8.CancelInterrupt();
        if (_v8.GetRuntimeHeapInfo().UsedHeapSize > (ulong)bytes) return false;
        FromScript(() => _limit!.Restore(_maxMemory));
        return true;
    }

    private void FromScript(Action action)
    {
        using var caller = (ScriptObject)_v8.Evaluate("(call) => { call(); }");
        caller.InvokeAsFunction(new V8FastHostFunction((bool _, in V8FastArgs _, in V8FastResult _) => action()));
    }

    private V8FastHostFunction Wrap(HostCall call) => new((bool _, in V8FastArgs arguments, in V8FastResult result) =>
    {
        object? value;
        try
        {
            value = call(arguments);
            if (value is Task<object?> task) value = task.IsCompleted ? task.GetAwaiter().GetResult() : Promise(task);
        }
        catch (Exception failure) when (failure is not ScriptInterruptedException)
        {
            throw new InvalidOperationException(Describe(failure));
        }
        switch (value)
        {
            case null: result.SetUndefined(); break;
            case string text: result.Set(text); break;
            case byte[] bytes:
                // V8 cannot free the bytes while the host refers to them.
                using (var view = ToScript(bytes)) result.Set<object>(view);
                break;
            default: result.Set(value); break;
        }
    });

    /// <summary>The number of a promise crosses as a big integer, which no function returns otherwise.</summary>
    private BigInteger Promise(Task<object?> task)
    {
        var ticket = ++_lastTicket;
        task.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(() => _settled(ticket, task));
        return ticket;
    }

    private IArrayBufferView ToScript(byte[] bytes)
    {
        var view = (IArrayBufferView)_allocate.InvokeAsFunction(bytes.Length);
        if (bytes.Length > 0) view.WriteBytes(bytes, 0, (ulong)bytes.Length, 0);
        return view;
    }

    private object Evaluate(string path, string code, bool isModule)
    {
        try
        {
            return _v8.Evaluate(new DocumentInfo(ModuleDocuments.UriOf(path)) { Category = isModule ? ModuleCategory.Standard : DocumentCategory.Script }, code);
        }
        catch (ScriptEngineException failure) when (!failure.IsFatal)
        {
            // Only the details name the place of a syntax error, and only the innermost ones that of a failed import.
            var cause = failure;
            for (Exception? inner = failure; inner is not null; inner = inner.InnerException) cause = inner as ScriptEngineException ?? cause;
            throw new OperationError(500, cause.ErrorDetails) { Kind = "LoadError" };
        }
    }

    private static string? Embedded(string name)
    {
        if (typeof(V8Engine).Assembly.GetManifestResourceStream("scripts/" + name) is not { } stream) return null;
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}
