using System.Collections.Immutable;

namespace Harper.Host.Components.History;

/// <summary>One call of <c>deploy_component</c> on this node, under the names that v5 gives its fields. Times are milliseconds since 1970.</summary>
/// <param name="OriginNode">This node, or the one that forwarded the call.</param>
internal sealed record DeploymentRecord(Guid DeploymentId, string Project, string OriginNode)
{
    public const string Pending = "pending", Success = "success", Failed = "failed";

    public string? PackageIdentifier { get; init; }

    public string? User { get; init; }

    public string? RestartMode { get; init; }

    public string Status { get; init; } = Pending;

    public string Phase { get; init; } = Pending;

    public long StartedAt { get; init; }

    public long? CompletedAt { get; init; }

    public string? Version { get; init; }

    public string? PayloadHash { get; init; }

    public long? PayloadSize { get; init; }

    public bool PayloadBlobPresent { get; init; }

    public ImmutableArray<Step> EventLog { get; init; } = [];

    public ImmutableArray<PeerResult> PeerResults { get; init; } = [];

    public Failure? Error { get; init; }

    public DeploymentRecord In(string phase, long now) => this with { Phase = phase, EventLog = EventLog.Add(new Step(now, "phase", new StepData(phase))) };

    public DeploymentRecord FailedBy(string message) => this with { Status = Failed, Error = new Failure(message) };

    public sealed record Step(long T, string Event, StepData Data);

    public sealed record StepData(string Phase);

    public sealed record PeerResult(string Node, string Status, Failure? Error);

    public sealed record Failure(string Message);
}
