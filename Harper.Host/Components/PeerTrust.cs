using Harper.Actors.Operations;
using Harper.Core.Configuration;
using Harper.Core.Operations;

namespace Harper.Host.Components;

/// <summary>What this node takes from other nodes. Nothing proves that an operator sent it, and code outside the sandbox would own the node.</summary>
internal sealed class PeerTrust(string setting)
{
    /// <summary>Files from peers may hold nothing that reaches beyond the data.</summary>
    public bool Confines => setting != "all";

    public static OperationError Refusal(string what) => new(403,
        $"{what} is not taken from another node: deploy the component on this node itself, or set {ConfigCatalogue.DeploymentFromPeers.Path}: all here");

    /// <summary>Whether a change of components comes from another node.</summary>
    /// <exception cref="OperationError">403: it does, and this node takes none.</exception>
    public bool Admit(Caller caller) => caller.Node is not null && (setting == "none" ? throw Refusal("A change of components") : true);
}
