using System.Text.Json;
using Harper.Core.Commit;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;
using static Harper.Core.Json.JsonMembers;

namespace Harper.Core.Sessions;

/// <summary>
/// Finds out whether a node of v5 has changes of this node that are lost here (rule 16). v5 sends its log of them from the beginning or not at all. So this
/// node asks how far v5 has them: the <c>cluster_status</c> of v5 says that for each of its peers, until v5 is restarted. After that, v5's own request says it,
/// because the request names the position that v5 has of this log.
/// </summary>
internal static class V5OwnWrites
{
    /// <summary>Asks in front of the first request of a connection. A request for a copy needs no question, because the copy would bring the changes.</summary>
    public static void Ask(ReceivingSteps step)
    {
        OriginalQuestion.Status.Ask(step);
        ReceivingFromOriginal.AwaitOwnWrites(step, step.Moment.Now);
    }

    public static void OnAnswer(ReceivingSteps step, ControlFrame.OperationResponse answer)
    {
        if (!OriginalQuestion.Status.IsAnsweredBy(answer)) return;
        ReceivingFromOriginal.AwaitOwnWrites(step, null);
        var (context, positions) = (step.Context, step.Moment.Positions);
        if (OriginalQuestion.Read(answer, status => ReceivedOf(context, status)) is not { } received || !PeerMarks.IsOfLostLog(positions, context.Self, received)) return;
        step.Alarm($"{context.Peer} has writes of this node up to {received:R}, which are not in the log here: they are fetched back");
        step.Apply(new CommitRequest.OwnWritesAhead(received, context.Peer), null);
        step.HandshakeEndsHere();
    }

    private static double? ReceivedOf(ReceivingContext context, JsonElement status)
    {
        foreach (var connection in Members(status, "connections"))
        {
            if (Text(connection, "name") != context.Self.Value) continue;
            foreach (var socket in Members(connection, "database_sockets"))
                if (Text(socket, "database") == context.Database.Value && Number(socket, "lastReceivedVersion") is { } version) return version;
        }

        return null;
    }

    private static IEnumerable<JsonElement> Members(JsonElement holder, string name) =>
        holder.TryGetProperty(name, out var list) && list.ValueKind == JsonValueKind.Array
            ? list.EnumerateArray().Where(item => item.ValueKind == JsonValueKind.Object) : [];
}
