using System.Text.Json;
using Harper.Actors.Peers;
using Harper.Core.Links;
using Harper.Core.Membership;
using Harper.Core.Metrics;

namespace Harper.Actors.Operations.Cluster;

/// <summary>Shows pauses, limits and compression of links in <c>cluster_status</c>, its alarms and the metrics.</summary>
internal static class LinkReport
{
    public static void Write(Utf8JsonWriter writer, PeerPlan peer, PeerStatus? status)
    {
        if (IsPaused(peer, status))
        {
            writer.WriteBoolean("paused", true);
            writer.WriteString("pausedBy", peer.Options.IsPaused ? "this node" : "the peer");
        }

        if (peer.Options.Rate > 0) writer.WriteNumber("rateLimit", peer.Options.Rate);
        if (SentRate(status) is > 0 and var rate && rate != peer.Options.Rate) writer.WriteNumber("rateLimitOfPeer", rate);
        if (peer.Options.Compression is { } compression) writer.WriteString("compression", LinkOptions.NameOf(compression));
    }

    public static void Write(Utf8JsonWriter writer, DatabaseConnectionStatus? status)
    {
        if (status is { Connected: true, Receiving.Link.WindowBytes: > 0 and var window }) writer.WriteNumber("windowBytes", window);
        if (status?.Sending is { Connected: true, Link.Packs: true }) writer.WriteBoolean("compressing", true);
        if (Saved(status) is > 0 and var saved) writer.WriteNumber("bytesSaved", saved);
    }

    /// <summary>Data stands still, so a pause is an alarm although somebody wanted it.</summary>
    public static IEnumerable<string> Alarms(DialPlan plan, PeerBoard board) =>
        from peer in plan.Peers.Values
        where IsPaused(peer, board.Find(peer.Peer))
        select $"The link between {plan.Self} and {peer.Peer} is paused: no changes cross it, and logs and tombstones grow meanwhile. "
            + $"resume_link on {(peer.Options.IsPaused ? plan.Self : peer.Peer)} ends that";

    public static void AddTo(MetricReading reading, PeerPlan peer, PeerStatus? status)
    {
        var name = peer.Peer.Value;
        reading.Add(MetricCatalogue.LinkPaused, IsPaused(peer, status), name);
        if (new LinkWish(default, peer.Options.Rate, false).And(new LinkWish(default, SentRate(status), false)).Rate is > 0 and var rate)
            reading.Add(MetricCatalogue.LinkRateLimit, rate, name);
        if (status is null) return;
        if (status.Throttled > TimeSpan.Zero) reading.Add(MetricCatalogue.LinkThrottled, status.Throttled.TotalSeconds, name);
        foreach (var (database, sockets) in status.Databases)
            if (Saved(sockets) is > 0 and var saved) reading.Add(MetricCatalogue.BytesSaved, saved, name, database);
    }

    private static bool IsPaused(PeerPlan peer, PeerStatus? status) => peer.Options.IsPaused || status is { IsPausedByPeer: true };

    private static long SentRate(PeerStatus? status) =>
        status?.Databases.Values.Max(database => database.Sending is { Connected: true } sending ? sending.Link.Rate : (long?)null) ?? 0;

    private static long Saved(DatabaseConnectionStatus? status) => (status?.Receiving?.Link.SavedBytes ?? 0) + (status?.Sending?.Link.SavedBytes ?? 0);
}
