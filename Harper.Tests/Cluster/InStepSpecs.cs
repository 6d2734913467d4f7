using Harper.Core.Identity;
using Harper.Core.Wire.Control;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Cluster;

/// <summary>Proves rule 25: a peer whose older changes are still on their way is not in step, so no tombstone goes before they are here.</summary>
public sealed class InStepSpecs : ClusterSpecBase
{
    private const string Here = "127.0.0.2", There = "127.0.0.3";

    [Fact]
    public async Task A_peer_that_is_connected_again_should_be_in_step_only_once_its_backlog_is_here()
    {
        var faults = new TransportFaults();
        var options = new ClusterNodeOptions(There) { IsBrisk = true, Network = Network, Databases = ["data"] };
        var peer = await StartAsync(options.With(Here));
        var node = await StartAsync((options with { Name = Here, Faults = faults, Stores = new(), NodeId = Guid.NewGuid() }).With(There));
        await Wait.UntilAsync(IsInStep, "a peer that has never written is in step", 20);
        await peer.InsertAsync("dog", 1, "before");
        await Wait.UntilAsync(() => node.Has("dog", 1) && IsInStep(), "both are in step");

        await node.Faulty!.CutAsync(There);
        await Wait.UntilAsync(() => !node.Connected.Contains(There), "the link is cut");
        await peer.InsertAsync("dog", 2, "during the cut");
        var held = faults.Hold = new HeldReading("data", frame => frame is ControlFrame.NodeNameToIdMap);
        node.Faulty.Mend(There);
        await Wait.UntilAsync(() => held.IsReached && node.Connected.Contains(There), "the peer has answered");
        Assert.Equal((false, false), (node.Has("dog", 2), IsInStep()));

        held.Release();
        await Wait.UntilAsync(IsInStep, "the peer is in step", 20);
        Assert.True(node.Has("dog", 2));

        bool IsInStep() => node.Board.Find(new NodeName(There)) is { IsInStep: true } status && status.Plan.Dialled.Any();
    }
}
