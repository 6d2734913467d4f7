using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Actors.Peers;
using Harper.Core.Identity;
using Harper.Core.Membership;

namespace Harper.Actors.Membership;

/// <summary>
/// Finds out that this node was removed while it was away, from the members that refuse it. A member that has not heard of a rejoining refuses in the same
/// words, so a refusal counts only while no member in good standing lets this node in.
/// </summary>
internal sealed class RemovalNews(LifeParts parts)
{
    /// <summary>The field of <c>node_state</c> by which nodes that were removed together keep from vouching for each other.</summary>
    public const string Field = "refused_as_removed";

    /// <summary>How long the first connection after an introduction may take.</summary>
    private const double ConnectingMs = 5000;

    private static readonly TimeSpan AskDeadline = TimeSpan.FromSeconds(3);

    private double _countsFrom;

    public bool IsTold => parts.Board.All.Any(IsToldBy);

    public void OnIntroduced() => Volatile.Write(ref _countsFrom, parts.Clock.NowMs + ConnectingMs);

    /// <summary>A peer with explicit subscriptions ends only its own link when it removes this node.</summary>
    public bool IsToldBy(PeerStatus peer) => !peer.IsReachable
        && peer.Databases.Values.Select(link => link.LastError).MaxBy(error => error?.TimeMs) is { IsRefusal: true } last
        && last.TimeMs >= Volatile.Read(ref _countsFrom) && Admission.SaysRemoved(last.Reason, parts.Self)
        && parts.View.Current.Records.Find(parts.Self)?.TermsWith(peer.Peer)?.Subscriptions is null;

    /// <returns>Whether this node was removed; null: no member says either.</returns>
    public async Task<bool?> JudgeAsync(bool wasRemoved, CancellationToken cancellation)
    {
        if (!wasRemoved && !IsTold) return null;

        // Leaves know only what their hubs tell them.
        var admitting = parts.Board.All.Where(peer => peer is { IsReachable: true, Plan: { IsLeaf: false, Url: not null } });
        var vouches = await Task.WhenAll(admitting.Select(peer => VouchesAsync(peer.Peer, cancellation))).ConfigureAwait(false);
        return vouches.Contains(true) ? false : IsTold && !vouches.Contains(null) ? true : null;
    }

    private async Task<bool?> VouchesAsync(NodeName peer, CancellationToken cancellation)
    {
        if (parts.Others.IsOriginal(peer)) return true;
        try
        {
            var state = await parts.Others.CallAsync(peer, new { Operation = "node_state" }, AskDeadline, cancellation).ConfigureAwait(false);
            if (state.TryGetProperty(Field, out var isTold) && isTold.ValueKind == JsonValueKind.True) return false;

            // A node that has just joined again may not have heard of this removal yet.
            return state.GetProperty("state").GetString() is "joining" or "copying" ? null : true;
        }
        catch (PeerCallException failure)
        {
            // An earlier version does not know the question, and vouches by staying connected.
            return failure is { Answered: true, AsksForAnotherTry: false } && parts.Board.Find(peer) is { IsReachable: true } ? true : null;
        }
    }
}
