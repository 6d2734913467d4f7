using Harper.Actors.Dispatch;
using Xunit;

namespace Harper.Tests.Actors;

public sealed class AsyncLockSpecs
{
    private readonly Queue<IThreadPoolWorkItem> _wakeups = [];
    private readonly AsyncLock _lock;

    public AsyncLockSpecs()
    {
        _lock = new AsyncLock(_wakeups.Enqueue);
        Assert.True(_lock.TryEnter());
    }

    [Fact]
    public async Task The_lock_should_go_to_the_waiters_in_order()
    {
        var (first, second) = (Enter(CancellationToken.None), Enter(CancellationToken.None));
        await PassToAsync(first);
        Assert.False(second.IsCompleted);
        Assert.False(_lock.TryEnter());

        await PassToAsync(second);
        _lock.Exit();
        Assert.True(_lock.TryEnter());
    }

    [Fact]
    public async Task A_cancelled_waiter_should_lose_its_place()
    {
        using var cancellation = new CancellationTokenSource();
        var (cancelled, next) = (Enter(cancellation.Token), Enter(CancellationToken.None));
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        await PassToAsync(next);
        Assert.Empty(_wakeups);
    }

    [Fact]
    public async Task A_waiter_that_is_cancelled_after_the_grant_should_release_the_lock()
    {
        using var cancellation = new CancellationTokenSource();
        var cancelled = Enter(cancellation.Token);
        _lock.Exit();
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        Assert.True(_lock.TryEnter());
    }

    private Task Enter(CancellationToken cancellation) => _lock.EnterAsync(cancellation).AsTask();

    private Task PassToAsync(Task waiter)
    {
        _lock.Exit();
        _wakeups.Dequeue().Execute();
        return waiter.WaitAsync(TimeSpan.FromSeconds(30));
    }
}
