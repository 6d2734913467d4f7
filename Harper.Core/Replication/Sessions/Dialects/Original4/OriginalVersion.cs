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

    /// <summary>Whether the answer names a release that speaks the dialect of v5.</summary>
    public static bool SaysV5(ReceivingSteps step, ControlFrame.OperationResponse answer)
    {
        var version = OriginalQuestion.Read(answer, VersionIn);
        if (version >= MarksCopies) return true;
        if (version?.Major == 5)
            step.Alarm($"{step.Context.Peer} runs Harper {version}, which may leave changes out when it is asked anew: upgrade it to {MarksCopies} or later");
        return false;
    }

    private static Version? VersionIn(JsonElement answer) => Version.TryParse(Text(answer, "version")?.Split('-')[0], out var version) ? version : null;
}
