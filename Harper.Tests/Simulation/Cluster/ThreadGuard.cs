using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>Notices asynchronous code that continues on another thread, after which no seed would replay.</summary>
internal sealed class ThreadGuard
{
    private static readonly AsyncLocal<ThreadGuard?> Current = new(change => change.CurrentValue?.OnResumed());

    private readonly int _thread = Environment.CurrentManagedThreadId;
    private volatile string? _escape;

    /// <summary>Covers the calling asynchronous method, and all that it starts.</summary>
    public void Enter() => Current.Value = this;

    public void Check()
    {
        if (_escape is { } stack) Assert.Fail($"Simulated code has left the simulator's thread\n{stack}");
    }

    private void OnResumed()
    {
        if (Environment.CurrentManagedThreadId != _thread) _escape ??= Environment.StackTrace;
    }
}
