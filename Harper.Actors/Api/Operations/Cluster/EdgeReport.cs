using System.Text.Json;
using Harper.Actors.Peers;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Membership;

namespace Harper.Actors.Operations.Cluster;

/// <summary>Shows filters on rows in <c>cluster_status</c>, and raises an alarm where one keeps a database or a table from flowing.</summary>
internal static class EdgeReport
{
    public static void Write(Utf8JsonWriter writer, PeerPlan peer)
    {
        var filtered = peer.Links.Values.Where(link => link.Rows is not null).OrderBy(link => link.Database.Value, StringComparer.Ordinal).ToList();
        if (filtered.Count == 0) return;
        writer.WriteStartArray("rowFilters");
        foreach (var link in filtered)
        {
            writer.WriteStartObject();
            writer.WriteString("database", link.Database.Value);
            link.Rows!.Filter.WriteMembers(writer);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
    }

    public static IEnumerable<string> Alarms(DialPlan plan, PeerBoard board)
    {
        foreach (var peer in plan.Peers.Values)
        {
            foreach (var link in peer.Links.Values.Where(link => link.Problem is not null))
                yield return $"The filter on rows of '{link.Database}' between {plan.Self} and {peer.Peer} cannot be kept, {link.Problem}";
            foreach (var link in peer.Links.Values.Where(link => link.Rows?.Filter.Edge == peer.Peer))
            {
                foreach (var hub in HubsApart(plan, peer, link))
                    yield return $"{plan.Self} and {hub} are hubs of {peer.Peer}, but do not exchange its tables of '{link.Database}' directly, so they may "
                        + "differ on its writes: let these tables flow both ways between them";
            }

            foreach (var database in board.Find(peer.Peer)?.Databases.Values ?? [])
            {
                if (peer.Links.GetValueOrDefault(database.Database) is not { IsApart: false } || Refusal(database) is not { } reason) continue;
                yield return $"Database '{database.Database}' does not flow between {plan.Self} and {peer.Peer}, because {reason}";
            }
        }
    }

    /// <summary>Only the hub that took a write of the edge ends the refusal of it on another.</summary>
    private static IEnumerable<NodeName> HubsApart(DialPlan plan, PeerPlan edge, DatabaseLink filtered) =>
        EdgeLinks.HubsOf(edge.Record, filtered.Database).OfType<NodeName>().Distinct().Where(hub => plan.Find(hub) is { } other
            && !(other.Links.TryGetValue(filtered.Database, out var link) && filtered.Rows!.Filter.Tables.All(link.Sends.And(link.Receives).Allows)));

    /// <summary>A node that only sends knows of the refusal by the socket that the peer dialled.</summary>
    private static string? Refusal(DatabaseConnectionStatus status) =>
        status.Connected || status.Sending is { Connected: true } ? null
        : ((string?[])[status.LastError?.Reason, status.Sending?.LastError])
            .FirstOrDefault(reason => reason == EdgeGreeting.Swapped || reason?.StartsWith(EdgeGreeting.Differ, StringComparison.Ordinal) == true);
}
