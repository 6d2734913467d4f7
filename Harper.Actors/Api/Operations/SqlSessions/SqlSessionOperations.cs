using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Core.Operations;
using Harper.Core.Permissions;

namespace Harper.Actors.Operations;

/// <summary>Lists and ends the SQL sessions of the cluster: a super_user those of all users, any other user only its own.</summary>
internal sealed class SqlSessionOperations(ClusterSessions cluster) : IOperationFamily
{
    public IEnumerable<OperationEntry> Entries =>
    [
        new("list_sessions", OperationAccess.User, ListAsync) { Demand = _ => AccessDemand.Nothing },
        new("end_session", OperationAccess.User, EndAsync) { Demand = _ => AccessDemand.Nothing },
        new(ClusterSessions.PeerOperation, OperationAccess.Node, (call, _) => ValueTask.FromResult(Answer(cluster.AnswerPeer(call)))),
    ];

    private static OperationAnswer Answer(object body) => OperationAnswer.Json(JsonSerializer.SerializeToElement(body, OtherNodes.Json));

    private async ValueTask<OperationAnswer> ListAsync(OperationCall call, CancellationToken cancellation)
    {
        var activity = await cluster.ReadAsync(call.Caller, cancellation).ConfigureAwait(false);
        var sessions = activity.Sessions.Select(session => session with { Identity = null, LockOwner = null, BlockedBy = activity.BlockersOf(session.Pid) });
        var locks = activity.Locks.Select(status => new
        {
            Pid = activity.PidOf(status.Owner),
            status.Database,
            status.Table,
            Type = status.TypeName,
            Mode = status.ModeName,
            Granted = status.IsGranted,
        });
        return Answer(new { sessions, locks, activity.Warnings });
    }

    private async ValueTask<OperationAnswer> EndAsync(OperationCall call, CancellationToken cancellation)
    {
        if (call.Fields.Number("pid") is not (> 0 and <= int.MaxValue and var pid) || !double.IsInteger(pid))
            throw OperationError.Bad("'pid' must be the process ID of a session from list_sessions");
        var check = new FieldCheck(call.Fields);
        var signal = new SessionSignal((int)pid, Terminates: check.Flag("cancel_only") != true);
        check.Throw();
        var activity = await cluster.ReadAsync(call.Caller, cancellation).ConfigureAwait(false);
        if (!await cluster.SignalAsync(activity, signal, cancellation).ConfigureAwait(false))
            throw OperationError.NotFound(string.Join("; ", activity.Warnings.Prepend($"No session with the process ID {signal.Pid} was found")));
        return OperationAnswer.Message(
            signal.Terminates ? $"Session {signal.Pid} is being ended" : $"The statement of session {signal.Pid} is being cancelled");
    }
}
