using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;
using Harper.Actors.Node;

namespace Harper.Actors.SignIn;

/// <summary>The keys with which a provider signs its tokens.</summary>
internal interface IProviderKeys
{
    /// <summary>Why the last fetch failed; null: it did not.</summary>
    string? Problem { get; }

    IReadOnlyList<string> Ids { get; }

    /// <summary>Ends with a fetch that begins after this call. It never fails.</summary>
    Task FetchAsync();
}

/// <summary>Fetches the keys of the provider at intervals, because nothing else tells of a withdrawn key. Child of NodeActor, if there is a provider.</summary>
internal sealed class SignInActor : DescribedActor, IWithTimers
{
    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(5);

    private readonly IProviderKeys _keys;

    public SignInActor(IProviderKeys keys, TimeSpan interval)
    {
        _keys = keys;
        Receive<Fetch>(_ => keys.FetchAsync().PipeTo(Self, success: () => new Fetched(), failure: _ => new Fetched()));
        Receive<Fetched>(_ => Timers.StartSingleTimer(nameof(Fetch), new Fetch(), keys.Problem is null || interval < Retry ? interval : Retry));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(IProviderKeys keys, TimeSpan interval) => ActorProps.Of(() => new SignInActor(keys, interval)).WithDeploy(Deploy.Local);

    protected override void PreStart() => Self.Tell(new Fetch());

    protected override string DescribeState() => _keys.Problem is null ? "following" : "cut off";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() => [Figure("keys", _keys.Ids.Count)];

    private sealed record Fetch : IDeadLetterSuppression;

    private sealed record Fetched : IDeadLetterSuppression;
}
