using Harper.Actors.Cluster;
using Harper.Actors.Operations;
using Harper.Core.Components;
using Harper.Core.Operations;
using Harper.Host.Components.Operations;

namespace Harper.Host.Restarts;

/// <summary><c>restart</c> and <c>restart_service</c> (R-SYS-01): of this node, of all at once, or of one after the other.</summary>
internal sealed class RestartOperations(OwnRestart own, RollingRestart rolls, PeerRestarts peers, OtherNodes others) : IOperationFamily
{
    public IEnumerable<OperationEntry> Entries =>
    [
        ComponentCalls.Entry("restart", OperationAccess.Node, (call, cancellation) => RestartAsync(call, null, cancellation)),
        ComponentCalls.Entry("restart_service", OperationAccess.Node, (call, cancellation) => RestartAsync(call, call.Fields.Text("service") ?? "", cancellation))
            with { Deadline = peers.LongestRestart },
        ComponentCalls.Entry("restart_status", OperationAccess.Node, (_, cancellation) => StatusAsync(cancellation)),
    ];

    private async Task<object> StatusAsync(CancellationToken cancellation)
    {
        var role = await rolls.RoleAsync(cancellation).ConfigureAwait(false);
        return new RestartStatus(own.Life, role != RollRole.Idle, WaitingFor()) { Claiming = role == RollRole.Claiming ? true : null };
    }

    private string? WaitingFor() => own.Asked.IsCompleted ? $"{others.Self} is stopping" : own.HasStarted ? others.WhyNotInStep() : $"{others.Self} is starting";

    /// <param name="service">Null for <c>restart</c>.</param>
    private async Task<object> RestartAsync(OperationCall call, string? service, CancellationToken cancellation)
    {
        var kind = service switch
        {
            null or "harperdb" or "harper" => RestartKind.Process,
            "http" or "http_workers" or "custom_functions" => RestartKind.Components,
            _ => throw OperationError.Bad("Invalid service"),
        };
        var check = new FieldCheck(call.Fields);
        var (isForAll, rolling) = (check.Flag("replicated") == true, check.Flag("rolling"));
        check.Throw();
        if (kind == RestartKind.Process) own.CheckConfiguration();
        // The original takes a replicated restart_service for a rolling one.
        if (call.Origin != CallOrigin.Socket && (rolling ?? (isForAll && service is not null)))
            return new { message = $"Restarting {service ?? "one node after the other"}", jobId = await rolls.StartAsync(kind, call.Caller.User, cancellation).ConfigureAwait(false) };

        // Components load beside those of the peers. A process waits for the peers' answers before it stops.
        var job = kind == RestartKind.Components ? await rolls.StartAloneAsync(kind, call.Caller.User).ConfigureAwait(false) : null;
        var replicated = call.IsForAll() ? await peers.RestartAllAsync(kind, cancellation).ConfigureAwait(false) : null;
        var incomplete = ComponentCalls.IncompleteOf(replicated);
        if (service is not null)
            return new { message = $"Restarting {service}", jobId = job ?? await rolls.StartAloneAsync(kind, call.Caller.User).ConfigureAwait(false), incomplete, replicated };
        await own.RunAsync(kind, cancellation).ConfigureAwait(false);
        return new { message = "Restarting HarperDB. This may take up to 60 seconds.", incomplete, replicated };
    }
}
