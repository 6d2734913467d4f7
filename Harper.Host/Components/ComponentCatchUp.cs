using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Actors.Operations.Cluster;
using Harper.Core.Components;
using Harper.Core.Identity;
using Harper.Core.Sessions;
using Harper.Host.Components.Operations;

namespace Harper.Host.Components;

/// <summary>
/// Gives the deployments for all nodes to those of this system that missed them, because they were away or joined later. A peer is asked what it has whenever
/// it has connected anew or something was deployed here. A node without such deployments asks nobody.
/// </summary>
internal sealed class ComponentCatchUp(ComponentStore store, OtherNodes others, MissedChanges missed, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(10);

    private readonly Dictionary<NodeName, Offer> _offers = [];

    /// <summary>How alarms name the deployments and drops of a component.</summary>
    public static string SubjectOf(string component) => $"the last change of component '{component}'";

    public async Task RunAsync(CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(LookEvery, time);
        while (await timer.WaitForNextTickAsync(stopping).ConfigureAwait(false))
        {
            if (store.States.Count == 0) continue;
            var shared = string.Concat(store.States.Values.Select(state => state.Shared));
            if (shared.Length == 0) continue;
            foreach (var peer in others.All.Where(peer => others.KindOf(peer) == PeerKind.Ours))
                if (others.ConnectionWith(peer) is { } connection) Look(peer, connection + shared, stopping);
        }
    }

    private void Look(NodeName peer, string occasion, CancellationToken stopping)
    {
        var last = _offers.GetValueOrDefault(peer);
        if (last is { Taken.IsCompleted: false }) return;
        var now = time.GetUtcNow();
        // The first look only notes the occasion, which leaves time for the node that deploys to reach the peer itself.
        if (last?.Occasion != occasion) _offers[peer] = new Offer(occasion, Task.FromResult(false), now, 0);
        else if (!last.Taken.Result && now >= last.Again)
            _offers[peer] = new Offer(occasion, OfferAsync(peer, stopping), now.AddSeconds(Math.Min(Math.Pow(4, last.Tries + 1), LongestPause.TotalSeconds)), last.Tries + 1);
    }

    /// <summary>False: the peer still lacks something.</summary>
    private async Task<bool> OfferAsync(NodeName peer, CancellationToken stopping)
    {
        List<ComponentReport> there = [];
        if (await ProblemOfAsync("its components", async () => there = await ComponentStatus.AskAsync(others, peer, stopping).ConfigureAwait(false)).ConfigureAwait(false) is not null)
            return false;
        var hasAll = true;
        foreach (var (name, state) in store.States)
        {
            var report = there.Find(component => component.Name == name);
            var lacks = state.Shared is { } shared && shared.IsOwedTo(report) && !(report?.Shared is { } known && known.Version == shared.Version && report.Version == shared.Version);
            var problem = lacks ? await ProblemOfAsync(name, () => SendAsync(peer, name, state, stopping)).ConfigureAwait(false) : null;
            missed.Note(peer, SubjectOf(name), problem);
            hasAll &= problem is null;
        }
        return hasAll;

        async Task<string?> ProblemOfAsync(string what, Func<Task> step)
        {
            try
            {
                await step().ConfigureAwait(false);
                return null;
            }
            catch (Exception failure)
            {
                if (!stopping.IsCancellationRequested) log.LogWarning("{Peer} could not be brought up to date with {What}, which is tried again: {Reason}", peer, what, failure.Message);
                return failure.Message;
            }
        }
    }

    private async Task<JsonElement> SendAsync(NodeName peer, string name, ComponentState state, CancellationToken stopping)
    {
        var archive = state.Shared!.Version is { } version ? await File.ReadAllBytesAsync(store.ArchiveOf(name, version), stopping).ConfigureAwait(false) : null;
        return await others.CallAsync(peer, ForwardedChange.Of(name, state, archive), DeployOperations.PeerDeadline, stopping).ConfigureAwait(false);
    }

    private sealed record Offer(string Occasion, Task<bool> Taken, DateTimeOffset Again, int Tries);
}
