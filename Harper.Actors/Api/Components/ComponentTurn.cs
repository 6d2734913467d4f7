using Akka.Actor;

namespace Harper.Actors.Components;

/// <summary>Work on components that waits for its turn at <see cref="ComponentsActor"/>. It either begins or is withdrawn, whichever comes first.</summary>
/// <param name="doing">What the work does, in words from a small set.</param>
/// <param name="component">Null: the work concerns all.</param>
internal sealed class ComponentTurn(string doing, string? component, Func<Task> work)
{
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isTaken;

    public string Doing => doing;

    public string? Component => component;

    public bool IsWaiting => !_isTaken;

    /// <summary>Work that has begun is awaited also after a cancellation, because the caller owns the files that it uses.</summary>
    /// <exception cref="Core.Operations.OperationError">503: too many turns wait, or the node is stopping.</exception>
    public async Task RunAsync(IActorRef components, CancellationToken cancellation)
    {
        using var withdrawal = cancellation.Register(() => Refuse(new OperationCanceledException(cancellation)));
        components.Tell(this);
        await _ended.Task.ConfigureAwait(false);
    }

    /// <returns>Completes with the work, and never fails. Null: the turn was withdrawn.</returns>
    public Task? Begin() => Take() ? Task.Run(work).ContinueWith(_ended.SetFromTask, TaskScheduler.Default) : null;

    public void Refuse(Exception reason)
    {
        if (Take()) _ended.SetException(reason);
    }

    private bool Take() => !Interlocked.Exchange(ref _isTaken, true);
}
