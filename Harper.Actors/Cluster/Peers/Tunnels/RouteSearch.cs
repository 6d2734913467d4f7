using System.Diagnostics;
using Harper.Core.Identity;
using Harper.Core.Links;
using Harper.Core.Membership;

namespace Harper.Actors.Peers.Tunnels;

/// <summary>
/// Tells a failed route from a slow or stopped peer. A route has failed only if it does not answer both before and after the peer has
/// answered on another route.
/// </summary>
internal static class RouteSearch
{
    private static readonly TimeSpan FirstTimeout = TimeSpan.FromSeconds(1), AlternativeTimeout = TimeSpan.FromSeconds(5);

    /// <param name="alternatives">Relays, or null for the direct route.</param>
    public static async Task<Outcome> RunAsync(
        TunnelTransport transport, PeerPlan peer, IReadOnlyList<NodeName?> alternatives, CancellationToken stopping)
    {
        var route = transport.RouteTo(peer.Peer);
        var (current, since) = (route.State.Relay, Environment.TickCount64);
        route.PingAll();
        if (await transport.ProbeAsync(peer, current, FirstTimeout, stopping).ConfigureAwait(false) is null) return new Outcome.Works();

        var began = Stopwatch.GetTimestamp();
        var probes = alternatives.Select(async relay =>
            (Relay: relay, Failure: await transport.ProbeAsync(peer, relay, AlternativeTimeout, stopping).ConfigureAwait(false)));
        await foreach (var probe in Task.WhenEach(probes).ConfigureAwait(false))
        {
            if (await probe.ConfigureAwait(false) is not (var relay, null)) continue;
            var timeout = LinkState.ConfirmationTimeout(Stopwatch.GetElapsedTime(began), route.RoundTrip);
            var confirming = Task.Delay(FirstTimeout, stopping);
            if (await transport.ProbeAsync(peer, current, timeout, stopping).ConfigureAwait(false) is not { } reason)
                return new Outcome.Works();

            // A refusal comes at once, and the open sockets need time to show whether they still work.
            await confirming.ConfigureAwait(false);
            return route.HasAnsweredSince(since) && !route.DialsFail ? new Outcome.Works() : new Outcome.Failed(relay, reason, since);
        }

        return new Outcome.NoRoute();
    }

    internal abstract record Outcome
    {
        public sealed record Works : Outcome;

        public sealed record NoRoute : Outcome;

        /// <param name="Alternative">The relay that reaches the peer. Null: the direct route does.</param>
        /// <param name="Since">When all sockets of the failed route were pinged.</param>
        public sealed record Failed(NodeName? Alternative, string Reason, long Since) : Outcome;
    }
}
