using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Core.Components;
using Harper.Core.Identity;

namespace Harper.Actors.Components;

/// <summary>What a node that claims the lead of a rolling restart needs to know of the others.</summary>
/// <param name="AskPeers">Asks all peers at once, each under a deadline.</param>
/// <param name="OldestFirst">The members of the control plane by Akka.Cluster's order of age, or by name while it is unused.</param>
internal sealed record RollParts(NodeName Self, Func<CancellationToken, Task<RollStance[]>> AskPeers, Func<IReadOnlyList<NodeName>> OldestFirst);

/// <summary>
/// Holds this node's role in rolling restarts, and claims the lead by <see cref="RollLeadership"/>. The roll itself is a job. Child of NodeActor.
/// <code>idle ──Claim──► claiming ──all peers idle──► leading ──Release──► idle</code>
/// </summary>
internal sealed class RestartsActor : DescribedActor, IWithTimers
{
    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromMilliseconds(100);

    /// <summary>How long a claim waits for those of younger members to be withdrawn.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly RollParts _parts;
    private RollRole _role;
    private (IActorRef Asker, CancellationToken Cancellation) _claim;
    private string? _objection;

    public RestartsActor(RollParts parts)
    {
        _parts = parts;
        Receive<Claim>(OnClaim);
        Receive<AskAgain>(_ => AskPeers());
        Receive<Heard>(OnHeard);
        Receive<Resume>(_ => _role = RollRole.Leading);
        Receive<Release>(_ => _role = _role == RollRole.Leading ? RollRole.Idle : _role);
        Receive<ShowRole>(_ => Sender.Tell(_role));
        Receive<Impatient>(_ => { });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(RollParts parts) => ActorProps.Of(() => new RestartsActor(parts)).WithDeploy(Deploy.Local);

    protected override string DescribeState() => _role switch { RollRole.Claiming => "claiming", RollRole.Leading => "leading", _ => "idle" };

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() =>
        [Figure("oldestFirst", string.Join(", ", _parts.OldestFirst())), Figure("lastObjection", _objection)];

    private void OnClaim(Claim message)
    {
        if (_role != RollRole.Idle)
        {
            Sender.Tell(new RollVerdict(RollRole.Idle, RollLeadership.LeadsAlready(_parts.Self)));
            return;
        }
        (_role, _claim) = (RollRole.Claiming, (Sender, message.Cancellation));
        Timers.StartSingleTimer(nameof(Impatient), new Impatient(), Patience);
        AskPeers();
    }

    private void AskPeers() => _parts.AskPeers(_claim.Cancellation).PipeTo(
        Self, success: peers => new Heard(peers, null), failure: failure => new Heard([], $"the other nodes were not asked: {failure.Message}"));

    private void OnHeard(Heard message)
    {
        var verdict = message.Failure is null ? RollLeadership.Decide(_parts.Self, message.Peers, _parts.OldestFirst()) : new(RollRole.Idle, message.Failure);
        if (verdict.Next == RollRole.Claiming && Timers.IsTimerActive(nameof(Impatient)))
        {
            Timers.StartSingleTimer(nameof(AskAgain), new AskAgain(), AskAgainAfter);
            return;
        }
        Timers.CancelAll();
        (_role, _objection) = (verdict.Objection is null ? RollRole.Leading : RollRole.Idle, verdict.Objection);
        _claim.Asker.Tell(verdict with { Next = _role });
    }

    /// <summary>Answered with a <see cref="RollVerdict"/>, also after a cancellation, so that no lead is given to an asker that has left.</summary>
    public sealed record Claim(CancellationToken Cancellation);

    /// <summary>The node has restarted as the last step of a roll that it leads.</summary>
    public sealed record Resume;

    public sealed record Release : IDeadLetterSuppression;

    /// <summary>Answered with a <see cref="RollRole"/>.</summary>
    public sealed record ShowRole : IDeadLetterSuppression;

    private sealed record AskAgain;

    /// <summary>Ends the timer during which a claim may ask again.</summary>
    private sealed record Impatient;

    private sealed record Heard(RollStance[] Peers, string? Failure) : IDeadLetterSuppression;
}
