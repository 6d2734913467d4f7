using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Records;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>Decides when a sending session serves, waits, serves anew and gives up.</summary>
internal static class SendingTurns
{
    private const double ConfirmWithinMs = 10_000;

    /// <summary>Answers the request with the log or with a copy, or lets it wait. No stream runs when this is called.</summary>
    public static void Serve(SendingSteps step)
    {
        var (context, dialect, peer) = (step.Context, step.Dialect, step.State.Named);
        if (step.Moment is not { } moment || step.Asked.Request is not { } request) return;
        if (context.Filter.IsNone)
        {
            dialect.Refuse(step, request);
            return;
        }

        var offered = dialect.Offered(context, request);
        var before = GivenTables.Before(step, request, offered);
        var more = !before.Includes(offered);
        var answer = more ? null : dialect.AnswerAtOnce(step, request);
        if (answer is null && OwnSupply.HoldsBack(step))
        {
            Wait(step, request);
            return;
        }

        var why = step.Asked.IsCopyAsked ? "somebody asked for it here" : dialect.ReasonToCopy(step.State, request);
        answer ??= dialect.Plan(
            context, peer, request, SendingConfirmations.Within(step.State, moment.Positions), why ?? (more ? "it may have more tables than before" : null),
            more && why is null ? offered.Without(before) : null);
        if (answer is SendAnswer.OwnWritesAhead ahead)
        {
            step.Note($"{peer} has writes of this node up to {ahead.Seen:R}, which are not here", isAlarm: true);
            LostWriteClaims.Claim(step, ahead.Seen, "position ahead of the log");
        }
        else if (answer is SendAnswer.Copy { IsForDecided: true } && step.State.Phase == SendingPhase.Waiting && !OwnSupply.IsIncomplete(step))
        {
            // The peer has got those changes from the voters while its request waited. A needless copy would leave a gap in its log, and end its MQTT sessions.
            // While this node is incomplete, the next request would only wait again.
            step.Close(SessionClose.Resume(OwnSupply.Copied));
        }
        else if ((answer is SendAnswer.Copy { Plan.Only: null } && dialect.DefersCopy(step)) || (answer is SendAnswer.Copy && IsBehindEdge(step, request)))
        {
            Wait(step, request);
        }
        else
        {
            Answer(step, request, answer, before, offered);
        }
    }

    /// <summary>The stream follows the copy by itself. It begins anew only when the peer wants other origins by now, or this node has got more.</summary>
    public static void OnCopySent(SendingSteps step)
    {
        if (step.State.Phase != SendingPhase.Copying) return;
        if (step.State.Serving is { } plan && step.Moment?.Positions.HasCopiedFromEdge(step.State.Named, plan.RowsAfter) == true)
        {
            step.Close(SessionClose.Resume(OwnSupply.Copied));
            return;
        }

        var anew = step.Supply.GotMore;
        step.CopySent();
        SendingRequests.FollowExclusions(step, anew);
    }

    public static void OnBroken(SendingSteps step, SendingEvent.StreamBroken broken)
    {
        if (broken.OwnSeen is { } seen)
        {
            step.Note($"{step.State.Named}: {broken.Reason}; they are fetched back", isAlarm: true);
            LostWriteClaims.Claim(step, seen, broken.Reason);
            return;
        }

        if (broken.IsGap) step.Dialect.OnGap(step, broken.Reason);
        else step.Close(SessionClose.Resume(broken.Reason));
    }

    public static void OnSchema(SendingSteps step, DatabaseName database)
    {
        var context = step.Context;
        if (step.State.Phase == SendingPhase.Naming) return;
        if (database != context.Database) OnOpened(step, database);
        else if (!context.Exists) step.Dialect.OnCreated(step);
        else if (step.Asked.Request is not null) Announce(step, default);
    }

    /// <summary>Announces a database of which more may go to the peer. A peer that has not named itself yet hears of all of them then anyway.</summary>
    public static void OnOpened(SendingSteps step, DatabaseName database)
    {
        if (step.State.Phase != SendingPhase.Naming && step.Context.Database.IsSystem) step.Add(new SendingEffect.AnnounceDatabases(database));
    }

    public static void OnTick(SendingSteps step)
    {
        SendingConfirmations.Store(step);
        if (step.Dialect.ClosesOutdated(step) || OwnSupply.ClosesOnceComplete(step)) return;
        step.Dialect.OnTick(step);
        if (step.State.Phase == SendingPhase.Confirming && step.Now - step.State.WaitingSince > ConfirmWithinMs) step.Dialect.EndConfirming(step);
        if (step.State.Phase == SendingPhase.Waiting && !OwnSupply.HoldsBack(step)) Serve(step);
    }

    /// <summary>Answers without data and keeps the socket. A peer dials for every database that it has, so after a close it would dial for ever.</summary>
    public static void AnswerWithNothing(SendingSteps step, ControlFrame.SubscriptionRequest request)
    {
        step.Send(new ControlFrame.DbSchema([], step.Context.Database, request.SetupRequestId));
        step.Send(new ControlFrame.NodeNameToIdMap(ImmutableDictionary<NodeName, int>.Empty.Add(step.Context.Self, 0), step.Asked.Origins));
    }

    public static void Announce(SendingSteps step, ReadOnlyMemory<byte> echo)
    {
        if (step.Moment is not { } moment) return;
        var tables = SchemaAnnouncement.Of(moment.Catalog, step.Context.Filter, step.Dialect.KnowsOptions);
        step.Send(new ControlFrame.DbSchema(tables, step.Context.Database, echo));
    }

    /// <param name="before">The tables that the peer has in full.</param>
    private static void Answer(SendingSteps step, ControlFrame.SubscriptionRequest request, SendAnswer answer, TableFilter before, TableFilter offered)
    {
        step.Dialect.OnServing(step);
        OwnSupply.OnPlanned(step, (answer as SendAnswer.Copy)?.Plan);
        if (!offered.Includes(before)) GivenTables.Narrow(step, offered);
        GivenTables.Give(step, null);
        Announce(step, request.SetupRequestId);
        step.Add(new SendingEffect.SendOriginMap(step.Asked.Origins, SendingRequests.Agreed(step.Context, request)));
        switch (answer)
        {
            case SendAnswer.Stream stream:
                step.Serves(stream.Plan, copies: false);
                step.Add(new SendingEffect.Stream(stream.Plan));
                break;
            case SendAnswer.Copy copy:
                step.Note($"copies {step.Context.Database} to {step.State.Named}: {copy.Reason}");
                step.Serves(copy.Plan.Then, copies: true);
                var answers = request.Entries[0].CopyResume?.Number;
                var isTaken = answers is not null || !step.Dialect.AsksForItsCopies;

                // With row filters, a copy is repeated until it is confirmed, so the session must not end before that (rules 49, 51).
                var awaitsConfirmation = !before.Includes(offered) || HasRowFilters(step);
                if (isTaken && awaitsConfirmation) GivenTables.Give(step, (copy.Plan.StartPosition, offered));
                step.Dialect.OnCopy(step, request, copy.Plan, offered);
                LostWriteClaims.OnCopy(step, request, copy.Plan);
                step.Add(new SendingEffect.Copy(copy.Plan with { Answers = answers, Lacks = step.Supply.Lacked }));
                break;
        }
    }

    public static bool HasRowFilters(SendingSteps step) => step.Dialect.AsksForItsCopies && step.Moment is { Positions.RowFilters.IsEmpty: false };

    private static bool IsBehindEdge(SendingSteps step, ControlFrame.SubscriptionRequest request) =>
        step.Context.Rows is { } rows && rows.Edge != step.Context.Self && step.Moment is { } moment
        && Commit.AgreedGuard.IsBehindEdge(moment.Positions, moment.Catalog, rows, request.Entries.Select(entry => new Stamp(entry.StartTime, entry.Name)));

    private static void Wait(SendingSteps step, ControlFrame.SubscriptionRequest request)
    {
        if (step.State.WaitingSince is null && ReplacedTables.FindMissed(step) is { } table)
            step.Note($"{step.State.Named} waits until this node has received the rewrite of '{table}'");
        step.BeginWaiting();
        SendingRequests.Acknowledge(step, request);
    }
}
