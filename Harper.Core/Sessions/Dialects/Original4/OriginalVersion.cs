using System.Text.Json;
using Harper.Core.Wire.Control;
using static Harper.Core.Json.JsonMembers;

namespace Harper.Core.Sessions;

/// <summary>
/// Tells 4.7 from the releases of v5 before 5.2.1, whose NODE_NAME looks the same. Asked as 4.7 is, these would copy their databases unasked, and drop changes
/// at each further request. So an original without capabilities is asked for its version before it is asked for data.
/// </summary>
internal static class OriginalVersion
{
    /// <summary>From this release on v5 marks the start and the end of a copy.</summary>
    private static readonly Version MarksCopies = new(5, 1);

    public static void Ask(ReceivingSteps step)
    {
        step.State = step.State with { VersionAskedAt = step.Moment.Now };
        OriginalQuestion.Registration.Ask(step);
    }

    public static void OnAnswer(ReceivingSteps step, ControlFrame.OperationResponse answer)
    {
        if (!OriginalQuestion.Registration.IsAnsweredBy(answer) || step.State.Kind != PeerKind.Original4) return;
        var version = OriginalQuestion.Read(answer, VersionIn);
        if (version >= MarksCopies) step.State = step.State with { Kind = PeerKind.Original5 };
        else if (version?.Major == 5) step.Alarm($"{step.Context.Peer} runs Harper {version}, which may leave changes out when it is asked anew: upgrade it to {MarksCopies} or later");

        if (step.State.AwaitsVersion) GoOn(step);
        else if (step.State.Kind == PeerKind.Original5) step.Close(SessionClose.Resume("its version came late"));
    }

    /// <summary>An original that does not answer is taken for 4.7.</summary>
    public static void OnTick(ReceivingSteps step)
    {
        if (step.Moment.Now - step.State.VersionAskedAt > step.Context.Deadlines.Name) GoOn(step);
    }

    private static void GoOn(ReceivingSteps step)
    {
        step.State = step.State with { VersionAskedAt = null, ProgressAt = step.Moment.Now };
        ReceivingTurns.AskTurn(step);
    }

    private static Version? VersionIn(JsonElement answer) => Version.TryParse(Text(answer, "version")?.Split('-')[0], out var version) ? version : null;
}
