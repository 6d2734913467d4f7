using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>
/// Keeps the sockets that nodes of v5 dialled. After six closes, such a node waits 30 s before each further dial, for as long as it runs. So where a session
/// with another peer would end, this node only stops the stream and serves the request anew on the same socket: v5 takes a copy, tables and origins at any
/// time.
/// </summary>
internal static class SendingToV5
{
    /// <summary>How many gaps in the log may follow each other without a confirmation. After that, something else must be wrong.</summary>
    private const int MaxGaps = 3;

    /// <summary>This node began to copy the database, or the copy ended. What the peer takes may have come with the copied rows, which are in no log.</summary>
    public static void OnOwnCopy(SendingSteps step, bool copying)
    {
        if (copying && TakesOnlyOwn(step)) return;
        Pause(step);
        if (!copying) SendingTurns.Serve(step);
    }

    /// <summary>v5 asks from below its confirmations when it has lost data. What it confirmed before then counts no more on this socket.</summary>
    public static void OnRequest(SendingSteps step, ControlFrame.SubscriptionRequest request)
    {
        foreach (var entry in request.Entries)
            if (entry.Name == step.Context.Self && entry.EndTime is null && entry.StartTime > 0 && entry.StartTime < step.State.Confirmed)
                step.State = step.State with { Confirmed = entry.StartTime };
    }

    /// <summary>Whether the peer relies on this node for changes that only a copy can bring.</summary>
    public static bool LacksRows(SendingSteps step, ImmutableHashSet<NodeName> excluded) =>
        SendPlanner.CameWithRows(step.Context, step.State.Named, FromConfirmed(step.State)!, excluded, step.Moment!.Value.Positions) is not null;

    /// <summary>The plan without the changes of this node that the peer has confirmed, which the log may not have any more.</summary>
    public static SendPlan WithoutConfirmed(SendingState state, SendPlan plan) =>
        plan.Starts.TryGetValue(state.Context.Self, out var start) && state.Confirmed is { } confirmed && confirmed > start
            ? plan with { Starts = plan.Starts.SetItem(state.Context.Self, confirmed) }
            : plan;

    /// <summary>Stops what runs. From now on, the request asks for what follows the last confirmation.</summary>
    public static void Pause(SendingSteps step)
    {
        var state = step.State;
        if (state.Phase is SendingPhase.Streaming or SendingPhase.Copying) step.Add(SendingEffect.StopStream.Instance);
        step.State = state with { Phase = SendingPhase.Waiting, WaitingSince = state.WaitingSince ?? step.Now, Giving = null, Request = FromConfirmed(state) };
    }

    public static void OnGap(SendingSteps step, string reason)
    {
        if (step.State.Gaps >= MaxGaps)
        {
            step.Close(SessionClose.Resume(reason));
            return;
        }

        step.Note($"{step.State.Named} is served anew: {reason}");
        step.State = step.State with { Gaps = step.State.Gaps + 1 };
        Pause(step);
        SendingTurns.Serve(step);
    }

    /// <summary>The database that the peer dialled for was not here, and is now.</summary>
    public static void OnCreated(SendingSteps step)
    {
        step.State = step.State with { Context = step.Context with { Exists = true }, Incarnation = step.Moment!.Value.Positions.Incarnation };
        if (step.State.Request is { } request) SendingTurns.OnRequest(step, request);
    }

    /// <summary>Whether the peer takes only what this node wrote. The log has all of that, whatever this node copies meanwhile.</summary>
    private static bool TakesOnlyOwn(SendingSteps step)
    {
        if (step.State.Serving is not { } serving || step.Moment is not { } moment || step.Context.Database.IsSystem) return false;
        var positions = moment.Positions;
        return positions.Through.Keys.Concat(positions.Cursors.Keys).Concat(positions.Floor.Keys).Concat(positions.Copy is { } copy ? copy.Vector.Keys.Append(copy.Source) : [])
            .All(origin => origin == step.Context.Self || !serving.Wants(origin));
    }

    private static ControlFrame.SubscriptionRequest? FromConfirmed(SendingState state)
    {
        if (state.Request is not { } request || state.Confirmed is not { } confirmed || state.IsRelay) return state.Request;
        return request with
        {
            Entries = [.. request.Entries.Select(entry => entry.Name == state.Context.Self && entry.StartTime > 0 && entry.StartTime < confirmed ? entry with { StartTime = confirmed } : entry)],
        };
    }
}
