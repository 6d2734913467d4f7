using System.Text.Json;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>
/// Finds out from where to read an original's log after a copy. 4.7 ends a copy without a position, and states none until something is written there. If this
/// node restarted before that, it would copy everything again. Positions of an original's log are times of its clock when it stored a change, whichever node
/// wrote the change and when. So this node asks the original for its time together with the copy. What the original stored before that time is in the copy.
/// What it stores later has a later position, even a relayed change with an old version. The margin covers changes that were being committed, and the way of
/// the answer. When the two clocks differ, the earlier time counts: a change that comes twice is a duplicate, and nothing is skipped when a clock that was
/// ahead is set right.
/// </summary>
internal static class OriginalClock
{
    /// <summary>
    /// How far before the original's time its log is read from, in milliseconds. More than <see cref="AnswerWithinMs"/> and the longest commit together.
    /// </summary>
    public const double MarginMs = 60_000;

    /// <summary>An answer that takes longer says nothing about when the copy began.</summary>
    public const double AnswerWithinMs = 10_000;

    /// <summary>Asks the peer for its time. For a copy this is sent right before the request.</summary>
    public static void Ask(ReceivingSteps step)
    {
        step.State = step.State with { ClockAskedAt = step.Moment.Now, ClockAtCopy = null };
        OriginalQuestion.Time.Ask(step);
    }

    public static void OnAnswer(ReceivingSteps step, ControlFrame.OperationResponse answer)
    {
        if (!OriginalQuestion.Time.IsAnsweredBy(answer) || step.State.ClockAskedAt is not { } asked) return;
        step.State = step.State with { ClockAskedAt = null };
        if (step.Moment.Now - asked > AnswerWithinMs || OriginalQuestion.Read(answer, TimeIn) is not { } time) return;
        if (step.State.Kind == PeerKind.Original5)
        {
            V5Positions.OnTime(step, Math.Min(time, asked) - MarginMs);
            return;
        }

        step.State = step.State with { ClockAtCopy = Math.Min(time, asked) };
    }

    /// <summary>
    /// From where to ask for the original's log after a copy that it ended without a position. Null when the original did not say its time, or when the copy
    /// may be incomplete: it brought no row (perhaps it is slow, and repeating it costs nothing).
    /// </summary>
    public static double? PositionAfterCopy(ReceivingState state) =>
        state is { Kind: PeerKind.Original4, WasEmpty: false, Copy.Rows: > 0 } && state.ClockAtCopy - MarginMs is { } position and > 0 ? position : null;

    /// <summary>
    /// From where the log is asked for as soon as a copy has ended. By itself 4.7 goes on from the newest row that it has copied, so it never sends what was
    /// written before that to rows which its walk had passed.
    /// </summary>
    public static double RereadFrom(ReceivingSteps step) => Math.Max(
        step.State.Since ?? RequestPlanner.AllRetained, step.State.ClockAtCopy - MarginMs ?? step.Moment.Positions.Cursors.GetValueOrDefault(step.Context.Peer));

    /// <summary>
    /// Gives a copy the start that 4.7 does not state: the place from which its log follows. The floor rises up to there, so that nodes which follow this
    /// node's log get the copied rows too (rule 13). Copied node records are logged, and need no floor.
    /// </summary>
    public static CopyCursor WithStart(ReceivingSteps step, CopyCursor cursor, double? position) =>
        cursor.Rows == 0 || position is not { } stated || step.Context.Database.IsSystem ? cursor
            : cursor with { StartPosition = stated > 0 ? stated : Math.Max(RequestPlanner.AllRetained, RereadFrom(step)) };

    private static double? TimeIn(JsonElement answer) =>
        answer.TryGetProperty("time", out var time) && time.ValueKind == JsonValueKind.Object && time.TryGetProperty("current", out var current)
        && current.ValueKind == JsonValueKind.Number && current.TryGetDouble(out var milliseconds) && double.IsFinite(milliseconds) ? milliseconds : null;
}
