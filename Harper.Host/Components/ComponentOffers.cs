using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Actors.Components;
using Harper.Actors.Operations.Cluster;
using Harper.Core.Components;
using Harper.Core.Identity;
using Harper.Host.Components.Operations;

namespace Harper.Host.Components;

/// <summary>Sends a peer the deployments and drops that it has missed, when <see cref="CatchUpActor"/> says so.</summary>
internal sealed class ComponentOffers(ComponentStore store, OtherNodes others, MissedChanges missed, ILogger log) : IComponentOffers
{
    public string Mark => store.States.Count == 0 ? "" : string.Concat(store.States.Values.Select(state => state.Shared));

    /// <summary>How alarms name the deployments and drops of a component.</summary>
    public static string SubjectOf(string component) => $"the last change of component '{component}'";

    public async Task<OfferResult> OfferAsync(NodeName peer, CancellationToken cancellation)
    {
        List<ComponentReport> there = [];
        if (await ProblemOfAsync("its components", AskAsync).ConfigureAwait(false) is not null) return OfferResult.Failed;
        var (hasFailed, isDeferred) = (false, false);
        foreach (var (name, state) in store.States)
        {
            var report = there.Find(component => component.Name == name);
            var lacks = state.Shared is { } shared && CatchUp.Lacks(report, shared);

            // A drop frees space, so it is sent to a full disk too.
            if (lacks && state.Shared?.Version is not null && report is { AwaitsDisk: true, Problem: { } reason })
            {
                missed.Note(peer, SubjectOf(name), reason);
                isDeferred = true;
                continue;
            }

            var problem = lacks ? await ProblemOfAsync(name, () => SendAsync(peer, name, state, cancellation)).ConfigureAwait(false) : null;
            missed.Note(peer, SubjectOf(name), problem);
            hasFailed |= problem is not null;
        }
        return hasFailed ? OfferResult.Failed : isDeferred ? OfferResult.Deferred : OfferResult.Taken;

        async Task AskAsync() => there = await ComponentStatus.AskAsync(others, peer, cancellation).ConfigureAwait(false);

        async Task<string?> ProblemOfAsync(string what, Func<Task> step)
        {
            try
            {
                await step().ConfigureAwait(false);
                return null;
            }
            catch (Exception failure) when (!cancellation.IsCancellationRequested)
            {
                log.LogWarning("{Peer} could not be brought up to date with {What}, which is tried again: {Reason}", peer, what, failure.Message);
                return failure.Message;
            }
        }
    }

    private async Task<JsonElement> SendAsync(NodeName peer, string name, ComponentState state, CancellationToken cancellation)
    {
        var archive = state.Shared!.Version is { } version
            ? await File.ReadAllBytesAsync(store.ArchiveOf(name, version), cancellation).ConfigureAwait(false)
            : null;
        return await others.CallAsync(peer, ForwardedChange.Of(name, state, archive), DeployOperations.PeerDeadline, cancellation).ConfigureAwait(false);
    }
}
