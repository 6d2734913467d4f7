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
        step.Original = step.Original with { ClockAskedAt = step.Moment.Now, ClockAtCopy = null };
        OriginalQuestion.Time.Ask(step);
    }

    /// <summary>The time at which the question was asked, by the earlier of the two clocks; null when this answer does not say it.</summary>
    public static double? OnAnswer(ReceivingSteps step, ControlFrame.OperationResponse answer)
    {
        if (!OriginalQuestion.Time.IsAnsweredBy(answer) || step.Original.ClockAskedAt is not { } asked) return null;
        step.Original = step.Original with { ClockAskedAt = null };
        return step.Moment.Now - asked > AnswerWithinMs || OriginalQuestion.Read(answer, TimeIn) is not { } time ? null : Math.Min(time, asked);
    }

    public static void KeepForCopy(ReceivingSteps step, double time) => step.Original = step.Original with { ClockAtCopy = time };

    /// <summary>
    /// From where to ask for the original's log after a copy that it ended without a position. Null when the original did not say its time, or when the copy
    /// may be incomplete: it brought no row (perhaps it is slow, and repeating it costs nothing).
    /// </summary>
    public static double? PositionAfterCopy(ReceivingSteps step) =>
        !step.Original.WasEmpty && step.Copying.Cursor is { Rows: > 0 } && step.Original.ClockAtCopy - MarginMs is { } position and > 0 ? position : null;

    /// <summary>
    /// From where the log is asked for as soon as a copy has ended. By itself 4.7 goes on from the newest row that it has copied, so it never sends what was
    /// written before that to rows which its walk had passed.
    /// </summary>
    public static double RereadFrom(ReceivingSteps step) => Math.Max(
        step.Copying.Since ?? OriginalRequests.AllRetained,
        step.Original.ClockAtCopy - MarginMs ?? step.Moment.Positions.Cursors.GetValueOrDefault(step.Context.Peer));

    /// <summary>
    /// Gives a copy the start that 4.7 does not state: the place from which its log follows. The floor rises up to there, so that nodes which follow this
    /// node's log get the copied rows too (rule 13). Copied node records are logged, and need no floor.
    /// </summary>
    public static CopyCursor WithStart(ReceivingSteps step, CopyCursor cursor, double? position) =>
        cursor.Rows == 0 || position is not { } stated || step.Context.Database.IsSystem ? cursor
            : cursor with { StartPosition = stated > 0 ? stated : Math.Max(OriginalRequests.AllRetained, RereadFrom(step)) };

    private static double? TimeIn(JsonElement answer) =>
        answer.TryGetProperty("time", out var time) && time.ValueKind == JsonValueKind.Object && time.TryGetProperty("current", out var current)
        && current.ValueKind == JsonValueKind.Number && current.TryGetDouble(out var milliseconds) && double.IsFinite(milliseconds) ? milliseconds : null;
}
