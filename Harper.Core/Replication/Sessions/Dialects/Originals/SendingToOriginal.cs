using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>What serving 4.7 and v5 have in common: both ask by a position of this node's log, and take a copy at any time.</summary>
internal class SendingToOriginal : SendingDialect
{
    /// <summary>How far before its confirmed position an original is served, in milliseconds, because it asks by its own clock (rule 15).</summary>
    public const double ConfirmedOverlapMs = 60_000;

    public override bool KnowsOptions => false;

    public override bool AsksForItsCopies => false;

    public override bool ConfirmsAll => false;

    /// <summary>How far before its confirmed position the peer gets this node's own changes, when it asks by its clock.</summary>
    protected virtual double OwnOverlapMs => ConfirmedOverlapMs;

    /// <summary>Originals do so before 5.2.1, from which on they announce capabilities.</summary>
    public override bool MayNotListen(ControlFrame.PeerName name) => name.V5 is null;

    /// <summary>An original that cannot reach a third node dials one more socket, beside the one for this node's changes, and gets that node's on it.</summary>
    public override bool IsRelay(SendingState state) => state.Asked.Request is not null && !state.Asked.Origins.Contains(state.Context.Self);

    public override bool AsksForCopy(SubscriptionEntry first) => base.AsksForCopy(first) || first.StartTime <= 0;

    /// <summary>An original does not remember which tables it did not ask for, so it would lack data when it asks for them later.</summary>
    public override TableFilter Offered(SendingContext context, ControlFrame.SubscriptionRequest request) => SendingRequests.Agreed(context, request);

    public override SendAnswer Plan(
        SendingContext context, NodeName peer, ControlFrame.SubscriptionRequest request, ReplicationPositions positions, string? copy, TableFilter? added)
    {
        var plan = PlanOf(context, peer, request, positions, byExclusion: false, ref copy);
        return Answer(plan, context.Self, peer, request, positions, copy);
    }

    protected static SendAnswer Answer(
        SendPlan plan, NodeName self, NodeName peer, ControlFrame.SubscriptionRequest request, ReplicationPositions positions, string? copy)
    {
        var after = plan.Starts.IsEmpty ? positions.Head : plan.Starts.Values.Min();
        if (copy is null) return new SendAnswer.Stream(plan with { After = after, HeardTo = SentMessages.HeardTo(self, peer, request, positions) });

        // The stream must not repeat what the copy brings: an add to a counter that comes twice may be added twice.
        var then = From(plan, positions.Head);
        return new SendAnswer.Copy(new CopyPlan(CopyPlace.Beginning, CopyPlan.VectorOfAll(positions, self), positions.Head, then, then.After), copy);
    }

    /// <summary>The plan for a stream that follows a copy which began at this position.</summary>
    protected static SendPlan From(SendPlan plan, double start) =>
        plan with { Starts = plan.Starts.ToImmutableDictionary(origin => origin.Key, _ => start), Ends = [], After = start };

    /// <param name="byExclusion">The peer wants every origin that it does not exclude, and not only those that it names.</param>
    /// <param name="copy">Is set to why the peer needs a copy, unless it says so already.</param>
    protected SendPlan PlanOf(
        SendingContext context, NodeName peer, ControlFrame.SubscriptionRequest request, ReplicationPositions positions, bool byExclusion, ref string? copy)
    {
        var (self, overlap) = (context.Self, OwnOverlapMs);
        var carries = byExclusion || context.Database.IsSystem ? null : context.IsFirstHubOf;
        var starts = ImmutableDictionary.CreateBuilder<NodeName, double>();
        var ends = ImmutableDictionary.CreateBuilder<NodeName, double>();
        foreach (var entry in request.Entries)
        {
            var (start, floor) = (entry.StartTime, positions.Floor.GetValueOrDefault(entry.Name));
            if (start <= 0) copy ??= "the peer asked for it";
            else if (entry.Name == self && entry.EndTime is null)
            {
                var confirmed = ConfirmedBy(peer, start, positions);
                floor = positions.Floor.Where(other => AgreedOrigin.Is(other.Key) || carries?.Invoke(other.Key) == true)
                    .Aggregate(floor, (highest, other) => Math.Max(highest, other.Value));
                if (confirmed == 0) copy ??= "it never confirmed anything";

                // Only its clock gives whole milliseconds. A position is what it has stored, and 4.7 may count an addition twice that it gets again.
                if (!double.IsInteger(start) && !context.Database.IsSystem) overlap = 0;
                start = Math.Max(1, Math.Min(start, confirmed) - overlap);
                if (start + overlap < floor) copy ??= "the log does not reach back to what it confirmed";
            }
            else if (entry.Name != self && entry.EndTime is null)
            {
                // This is a position in the log of a node that the peer cannot reach, or a time of the peer's own clock.
                start = Math.Max(1, start - ConfirmedOverlapMs);
                if (start + ConfirmedOverlapMs < floor) copy ??= $"the log of {entry.Name} does not reach back to what it has";
            }

            starts[entry.Name] = starts.TryGetValue(entry.Name, out var other) ? Math.Min(start, other) : start;
            if (entry.EndTime is { } end) ends[entry.Name] = end;
        }

        // 4.7 asks for this node's own changes alone. But it gets the node records of all nodes, or it would never hear of members that only this node knows
        // (R-GOS-01).
        var excluded = byExclusion ? SendingRequests.Excluded(request) : context.Database.IsSystem ? [peer] : [];
        var onlyStarts = !byExclusion && !context.Database.IsSystem;
        return new SendPlan(0, starts.ToImmutable(), ByVersion: false, onlyStarts, excluded, ends.ToImmutable(), SendingRequests.Agreed(context, request))
        {
            OwnOverlapMs = overlap,
            Carrier = self,
            Carries = carries,
        };
    }

    /// <summary>How far the peer has this node's changes. An original asks by its clock, not by what it has. What it has is what it confirmed.</summary>
    protected virtual double ConfirmedBy(NodeName peer, double asked, ReplicationPositions positions) => positions.Confirmed.GetValueOrDefault(peer);
}
