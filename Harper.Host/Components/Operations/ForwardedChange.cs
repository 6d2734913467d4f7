using Harper.Core.Components;

namespace Harper.Host.Components.Operations;

/// <summary>A deployment or a drop as other nodes get it. A package travels as its files, so that all nodes run the same, whatever its source holds by then.</summary>
internal sealed record ForwardedChange(string Operation, string Project)
{
    public byte[]? Payload { get; init; }

    public string? File { get; init; }

    public SharedVersion? Shared { get; init; }

    public string? InstallCommand { get; init; }

    public int? InstallTimeout { get; init; }

    /// <summary>The id of the deployment. Under its own name for that, v5 would take it for one of its rows.</summary>
    public Guid? RecordedAs { get; init; }

    public bool Restart { get; init; }

    /// <summary>Always false, because v5 would otherwise forward the operation once more.</summary>
    public bool Replicated { get; }

    /// <param name="archive">Null: the component was dropped.</param>
    public static ForwardedChange Of(string name, ComponentState state, byte[]? archive) => archive is null
        ? new("drop_component", name) { Shared = state.Shared }
        : new("deploy_component", name) { Shared = state.Shared, Payload = archive, InstallCommand = state.InstallCommand };
}
