using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;
using Harper.Actors.Node;

namespace Harper.Actors.Residency;

/// <summary>Long work for a spread table, such as its cleaning or its feed.</summary>
/// <param name="Progress">Says what it does now. Safe for any thread.</param>
internal sealed record TableWork(string Name, Func<string> Progress, Func<CancellationToken, Task> RunAsync)
{
    /// <summary>Tells those who wait for the work that it will not go on, or not begin.</summary>
    public Action? End { get; init; }
}

/// <summary>Runs one <see cref="TableWork"/>, and ends with it. Parent: PlacementActor. A failure of the work is its own, and stops it.</summary>
internal sealed class TableWorkActor : DescribedActor
{
    private readonly TableWork _work;
    private readonly CancellationTokenSource _stopping = new();

    public TableWorkActor(TableWork work)
    {
        _work = work;
        Receive<Ended>(ended =>
        {
            if (ended.Failure is { } failure) throw new InvalidOperationException($"The {work.Name} of a table failed: {failure.Message}", failure);
            Context.Stop(Self);
        });
    }

    public static Props Props(TableWork work) => ActorProps.Of(() => new TableWorkActor(work)).WithDeploy(Deploy.Local);

    protected override string DescribeState() => "running";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() => [Figure("progress", _work.Progress())];

    /// <summary>The work outlives the request that called for it, so it takes over nothing of its context.</summary>
    protected override void PreStart()
    {
        using (ExecutionContext.SuppressFlow())
            Task.Run(() => _work.RunAsync(_stopping.Token)).PipeTo(Self, success: () => new Ended(null), failure: error => new Ended(error));
    }

    protected override void PostStop()
    {
        _work.End?.Invoke();
        _stopping.Cancel();
    }

    private sealed record Ended(Exception? Failure) : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}
