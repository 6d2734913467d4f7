using Harper.Actors.Peers;
using Harper.Actors.Peers.Links;

namespace Harper.Actors.Operations.Cluster;

/// <summary>Reports links that look connected most of the time, but keep breaking or make no progress.</summary>
internal static class InterruptionReport
{
    public static IEnumerable<string> Alarms(PeerBoard board)
    {
        var now = PeerLink.NowMs;
        foreach (var peer in board.All)
        {
            var links = peer.Databases.Values.Select(database => (database.Database, database.Receiving?.Link.Interruptions)).ToList();
            if (links.Find(link => link.Interruptions?.HasStalled(now) == true) is (var stalled, not null))
                yield return $"Replication from {peer.Peer} made no progress in '{stalled}', and was restarted. Check the network and both disks";
            else if (links.Find(link => link.Interruptions?.KeepsBreaking(now) == true) is (_, { } broken))
                yield return $"Replication from {peer.Peer} keeps losing its connection ({broken.Reason}). Check that node, the network and any proxy";
        }
    }
}
