using System.Collections.Concurrent;
using System.Runtime.InteropServices;

namespace Harper.Host.JavaScript.Engine;

/// <summary>
/// The bound on one isolate's heap. V8 asks before it lets the heap pass it, and ends the process unless the bound gives way. So it gives way while the code is
/// being stopped, and is set again afterwards. Only calls from a script may create and restore it, because they hold the isolate's lock.
/// </summary>
internal sealed unsafe class HeapLimit : IDisposable
{
    /// <summary>More than the largest object, since V8 asks only once for each allocation.</summary>
    private const uint Leeway = 3u << 30;

    private static readonly ConcurrentDictionary<nint, HeapLimit> OfIsolate = new();
    private static readonly nint Callback = (nint)(delegate* unmanaged<nint, nuint, nuint, nuint>)&GiveWay;

    private readonly V8Library _v8;
    private readonly nint _isolate;
    private readonly Action _stop;
    private volatile bool _isReached;

    public HeapLimit(V8Library v8, Action stop)
    {
        (_v8, _isolate, _stop) = (v8, v8.CurrentIsolate, stop);
        OfIsolate[_isolate] = this;
        v8.WatchHeap(Callback);
    }

    public bool IsReached => _isReached;

    public void Restore(long bytes)
    {
        _v8.UnwatchHeap(Callback, bytes);
        _v8.WatchHeap(Callback);
        _isReached = false;
    }

    public void Dispose() => OfIsolate.TryRemove(_isolate, out _);

    [UnmanagedCallersOnly]
    private static nuint GiveWay(nint isolate, nuint current, nuint initial)
    {
        try
        {
            if (OfIsolate.TryGetValue(isolate, out var limit))
            {
                limit._isReached = true;
                limit._stop();
            }
        }
        catch (ObjectDisposedException)
        {
            // V8 collects garbage on other threads too, so the isolate may have ended meanwhile.
        }
        return current + Leeway;
    }
}
