using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Messages;
using Harper.Core.Positions;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>What a receiving session asked for last.</summary>
[WrittenBy(typeof(ReceivingRequests))]
internal sealed record RequestState
{
    /// <summary>A request was sent on this socket. Before that nothing is taken.</summary>
    public bool WasSent { get; init; }

    /// <summary>The nodes that the request named. Empty before the first, and after the session has given way to another.</summary>
    public ImmutableArray<NodeName> Origins { get; init; } = [];

    /// <summary>The nodes whose changes the peer was told not to send. Never the peer itself.</summary>
    public ImmutableHashSet<NodeName> Excluded { get; init; } = [];

    /// <summary>When the running stream was last told to leave out more nodes; 0: never. It does not say from where on it has obeyed.</summary>
    public double NarrowedAt { get; init; }

    /// <summary>Up to which version this node had the peer's own transactions when it asked for a stream; null: it asked for a copy.</summary>
    public double? PeerVersion { get; init; }

    /// <summary>The tables that the request excluded because they are local to this node.</summary>
    public TableFilter OwnTables { get; init; } = TableFilter.None;

    /// <summary>How often in a row the request was repeated because of an unknown name (rule 19). Data that can be read sets it back to 0.</summary>
    public int Repeats { get; init; }

    /// <summary>The run of messages that the request asks for.</summary>
    public MessageRun? NextRun { get; init; }

    /// <summary>The run that is coming. A map of origins stands between two runs.</summary>
    public MessageRun? Run { get => field ?? NextRun; init; }
}

/// <summary>Sends the requests of a receiving session, and recognizes their answers.</summary>
internal static class ReceivingRequests
{
    private const int MaxRepeats = 5;

    /// <summary>Asks for what is not durable here. Positions may be behind what is being committed: a change that comes twice is a duplicate.</summary>
    /// <param name="from">See <see cref="ReceivingDialect.PlanRequest"/>.</param>
    public static void Send(ReceivingSteps step, bool copy, double? from = null)
    {
        if (step.Dialect.Leaves(step, "the request has changed")) return;
        if (!copy) Narrow(step);
        var request = step.Dialect.PlanRequest(step, copy, from);
        step.Send(request.Frame);
        step.Requested(request, copy);
        step.Asked = step.Asked with { PeerVersion = copy ? null : step.Moment.Positions.Through.GetValueOrDefault(step.Context.Peer) };
        CopyCatchUp.Follow(step);
        step.Dialect.OnRequested(step, copy);
    }

    /// <summary>A schema (145) or a map of origins (141) answers a request: the source streams now. A copy begins with its own marker instead.</summary>
    public static void OnAnswer(ReceivingSteps step)
    {
        if (step.State.Phase != ReceivingPhase.Requested || step.Copying.HasTurn || !step.Dialect.TakesAnswer(step)) return;
        step.StreamBegins();
        var excluded = step.Asked.Excluded;
        step.Dialect.OnDirect(step);

        // The rest of this answer will pass for the answer to the new request, and may bring what only that one excludes.
        ReceivingRelay.Excuse(step, step.Asked.Excluded.Except(excluded));
    }

    public static void OnMap(ReceivingSteps step)
    {
        step.Asked = step.Asked with { Run = step.Asked.NextRun?.Again() };
        OnAnswer(step);
    }

    /// <summary>Asks again when other nodes than before send directly.</summary>
    public static void FollowExcluded(ReceivingSteps step)
    {
        if (!Excluded(step.Context.Self, step.Context.Peer, step.Dialect.Unwanted(step)).SetEquals(step.Asked.Excluded)) Send(step, copy: false);
    }

    /// <summary>
    /// Tells the running stream to leave out the nodes that send directly now. A new request would cost a new stream, on each socket for each node that comes.
    /// </summary>
    /// <returns>False: a node is wanted again, which takes a new request.</returns>
    public static bool ExcludesMore(ReceivingSteps step)
    {
        var (told, wanted) = (step.Asked.Excluded, Excluded(step.Context.Self, step.Context.Peer, step.Dialect.Unwanted(step)));
        ImmutableArray<NodeName> come = [.. wanted.Where(node => !told.Contains(node)).Order()];
        if (told.Count + come.Length != wanted.Count) return false;
        if (come.IsEmpty) return true;
        step.Send(new ControlFrame.SubscriptionUpdate(come, []));
        step.Asked = step.Asked with { Excluded = wanted, Origins = step.Asked.Origins.RemoveRange(come), NarrowedAt = step.Moment.Now };
        return true;
    }

    /// <summary>
    /// Handles a message that could not be read. When it only had a name that no message 141 or 132 explained, this node asks again from what is durable
    /// (rule 19). Nothing of the message was taken.
    /// </summary>
    public static void OnUndecodable(ReceivingSteps step, ReceivingEvent.Undecodable undecodable)
    {
        var phase = step.State.Phase;
        var isName = step.Dialect.TakesSecondRequest && undecodable.Code is FrameErrorCode.UnknownOrigin or FrameErrorCode.UnknownTable;

        // Data that was under way before the last request may need the same name.
        if (isName && phase is ReceivingPhase.Waiting or ReceivingPhase.Requested) return;
        if (!isName || step.Asked.Repeats >= MaxRepeats || phase is ReceivingPhase.Naming)
        {
            step.Alarm($"cannot read what {step.Context.Peer} sends: {undecodable.Message}");
            step.Close(SessionClose.Resume($"{undecodable.Code}: {undecodable.Message}"));
            return;
        }

        step.Asked = step.Asked with { Repeats = step.Asked.Repeats + 1 };
        Send(step, step.Copying.HasTurn && phase != ReceivingPhase.Streaming);
    }

    public static void OnData(ReceivingSteps step)
    {
        if (step.Asked.Repeats > 0) step.Asked = step.Asked with { Repeats = 0 };
    }

    public static void OnSent(ReceivingSteps step, ControlFrame.SubscriptionRequest request) => step.Asked = step.Asked with
    {
        WasSent = true,
        Run = step.Asked.Run,
        NextRun = new MessageRun(!step.Dialect.VersionsMessages, [.. request.Entries.Select(entry => (entry.Name, entry.StartTime))]),
        Origins = [.. request.Entries.Select(entry => entry.Name)],
        Excluded = [.. request.ExcludedNodes],
        NarrowedAt = 0,
        OwnTables = LocalTables.Declared(step.Moment.Catalog),
    };

    public static void OnWithdrawn(ReceivingSteps step) => step.Asked = step.Asked with { Origins = [] };

    /// <summary>The peer was told, without a new request, to leave out these nodes too.</summary>
    public static void OnExcluded(ReceivingSteps step, ImmutableHashSet<NodeName> nodes) =>
        step.Asked = step.Asked with { Excluded = step.Asked.Excluded.Union(nodes) };

    /// <summary>
    /// Stores that fewer tables are taken from now on, before anything comes under the new filter. The other tables then lack data, and must be copied when
    /// they are wanted again (rule 20).
    /// </summary>
    public static void Narrow(ReceivingSteps step)
    {
        var (context, taken) = (step.Context, step.Moment.Positions.Taken.GetValueOrDefault(step.Context.Peer, TableFilter.All));

        // The end of a copy that is being stored may add tables to those that count as taken.
        if (context.Filter.Includes(taken) && step.Copying.Stage != CopyStage.Ending) return;
        step.Remember(new PositionUpdate.TakesLess(context.Peer, context.Filter));
    }

    /// <summary>The nodes whose changes are not wanted from the peer: those that send directly, and this node. The peer's own are always wanted.</summary>
    public static ImmutableHashSet<NodeName> Excluded(NodeName self, NodeName peer, ImmutableHashSet<NodeName> direct) => direct.Remove(peer).Add(self);

    /// <summary>Whether the database needs a copy from any peer: it is empty, a copy was cut, or more tables are taken than before.</summary>
    public static bool LacksBase(NodeName peer, ReplicationPositions positions, TableFilter filter) =>
        positions.TakesMore(peer, filter) || positions.Copy is not null || !positions.HasHistory;

    /// <summary>
    /// Only rows that changed after this time are copied; null: all. The time was given for the first copy from this peer, or for the first copy of an empty
    /// database, or the first copy already went by it (R-SYN-05).
    /// </summary>
    /// <param name="isFirst">No copy from this peer has ended yet.</param>
    public static double? CopySince(ReceivingContext context, ReplicationPositions positions, bool isFirst) =>
        (isFirst ? context.StartTime : null) ?? (positions.HasHistory ? null : context.FirstStartTime) ?? positions.Since;

    public static SubscriptionEntry Entry(NodeName name, double start, TableFilter filter) =>
        new(name, start, filter.ByDefault, [.. filter.Tables.OrderBy(table => table.Value, StringComparer.Ordinal)]);
}
