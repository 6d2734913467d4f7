using System.Collections.Concurrent;
using System.Diagnostics;
using Harper.Actors.Membership;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Actors.Cluster;

internal enum DrainOutcome
{
    /// <summary>The node has handed everything over.</summary>
    Left,
    Unreachable,

    /// <summary>The node is an original, runs an earlier version, or does not know this one.</summary>
    Unable,
}

/// <summary>Asks a node to drain, and waits for the end. The drain is that node's own work, and goes on if this one stops waiting.</summary>
/// <param name="knowsDraining">What a peer has announced; null: nothing yet.</param>
internal sealed class DrainWatch(NodeLife life, Func<NodeName, bool?> knowsDraining)
{
    private static readonly TimeSpan CallDeadline = TimeSpan.FromSeconds(8), Pause = TimeSpan.FromMilliseconds(200);

    private readonly ConcurrentDictionary<NodeName, bool> _overdue = new();

    public NodeLife Life => life;

    private LifeParts Parts => life.Parts;

    /// <exception cref="OperationError">409: the node cannot leave, or has not left in time.</exception>
    public async Task<DrainOutcome> RunAsync(NodeName name, TimeSpan wait, CancellationToken cancellation)
    {
        var (started, step) = (Stopwatch.GetTimestamp(), DrainRequest.Begin);
        while (true)
        {
            var (progress, failure) = await AskAsync(name, step, cancellation).ConfigureAwait(false);
            var records = Parts.View.Current.Records;
            if (progress is { HasLeft: true } || (progress is null && records.IsRemoved(name))) return DrainOutcome.Left;
            if (progress is { IsLeaving: false }) throw Refusal(name, progress);
            if (progress is not null) step = DrainRequest.Watch;
            var isDraining = step == DrainRequest.Watch || records.Find(name) is { IsLeaving: true };
            if (!isDraining && OutcomeWithoutDrain(name, failure) is { } outcome) return outcome;
            if (Stopwatch.GetElapsedTime(started) >= wait)
            {
                _overdue[name] = true;
                throw Overdue(name, progress, failure, isDraining);
            }

            if (progress is null) await Task.Delay(Pause, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Whether a caller was told to ask again, and the node has left since. That caller must not hear that there is no such node.</summary>
    public bool HasLeftMeanwhile(NodeName name) => Parts.View.Current.Records.IsRemoved(name) && _overdue.TryRemove(name, out _);

    public async Task<string> CancelAsync(NodeName name, CancellationToken cancellation)
    {
        if (Parts.View.Current.Records.Find(name) is null) throw OperationError.Bad($"{name} does not exist");
        return await AskAsync(name, DrainRequest.Cancel, cancellation).ConfigureAwait(false) switch
        {
            (null, { } failure) => throw new OperationError(502, $"{name} could not be told to stay: {failure.Message}"),
            ({ HasLeft: true } or { IsLeaving: true }, _) => throw new OperationError(409, $"{name} has left already: rejoin it with add_node"),
            _ => $"'{name}' stays in the cluster",
        };
    }

    private static OperationError Refusal(NodeName name, DrainProgress progress) => new(409, progress.Reasons.Count == 0
        ? $"The removal of {name} was cancelled"
        : $"{name} stays, because {string.Join("; ", progress.Reasons)}. 'force': true removes it all the same, and gives up what only it has");

    private static OperationError Overdue(NodeName name, DrainProgress? progress, PeerCallException? failure, bool isDraining) => new(409,
        (progress is not null ? $"{name} is draining, and is removed when that ends: {string.Join("; ", progress.Reasons)}. "
            + "Send remove_node again to wait longer, or with 'cancel': true to keep the node"
        : isDraining ? $"{name} was draining, and does not answer ({failure?.Message}). It goes on when it is back"
        : $"{name} stays, because not all its writes may be here: {failure?.Message ?? "its link is paused or behind"}. "
            + "Try again when it is in step, or on that node itself if it cannot be dialled from here")
        + ". 'force': true removes it now, and gives up what only it has");

    /// <summary>Null: the node is there, and may yet drain or send what it has.</summary>
    private DrainOutcome? OutcomeWithoutDrain(NodeName name, PeerCallException? failure)
    {
        if (failure is { AsksForAnotherTry: true }) return null;
        if (Parts.Board.Find(name) is not { IsReachable: true } peer) return failure is { Answered: false } ? DrainOutcome.Unreachable : DrainOutcome.Unable;
        var isBehind = peer.Presence.IsPaused || peer.Databases.Values.Any(link => link.Connected && OtherNodes.IsBehind(link.Receiving));
        return knowsDraining(name) == true || isBehind ? null : DrainOutcome.Unable;
    }

    /// <returns>Neither progress nor a failure: the node is known not to drain.</returns>
    private async Task<(DrainProgress? Progress, PeerCallException? Failure)> AskAsync(NodeName name, string step, CancellationToken cancellation)
    {
        var request = new DrainRequest(name.Value, step);
        if (name == Parts.Self) return (await request.RunAsync(life, cancellation).ConfigureAwait(false), null);
        if (knowsDraining(name) == false) return default;
        try
        {
            return (DrainProgress.Read(await Parts.Others.CallAsync(name, request, CallDeadline, cancellation).ConfigureAwait(false)), null);
        }
        catch (PeerCallException failure)
        {
            return (null, failure);
        }
    }
}
