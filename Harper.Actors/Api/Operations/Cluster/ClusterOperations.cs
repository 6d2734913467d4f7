using System.Collections.Immutable;
using System.Text.Json;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Overview;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Time;

namespace Harper.Actors.Cluster;

/// <summary>The operations on the cluster, one row each.</summary>
internal sealed class ClusterOperations(
    NodeIntroduction introduction, NodeRemoval removal, RouteOperations routes, ClusterStatusReport status, NetworkOperation network,
    OverviewOperation overview, ResyncOperation resync, ResidencyOperations residency, IClock clock) : IOperationFamily
{
    /// <summary>An introduction or a removal waits for the other node's answer.</summary>
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    public required Operations.Cluster.LinkOperations Links { get; init; }

    /// <summary>The operations by which nodes stop, leave, move and hand in their writes.</summary>
    public required IOperationFamily[] Life { get; init; }

    public IEnumerable<OperationEntry> Entries =>
    [
        new("add_node", OperationAccess.SuperUser, async (call, stop) => (await introduction.AddAsync(call.Body, stop).ConfigureAwait(false)).Answer)
        {
            Aliases = ["set_node", "set_node_replication"], Deadline = Deadline,
        },
        new("update_node", OperationAccess.SuperUser, async (call, stop) => (await introduction.UpdateAsync(call.Body, stop).ConfigureAwait(false)).Answer)
        {
            Deadline = Deadline, NeedsCluster = true,
        },
        new("remove_node", OperationAccess.SuperUser, removal.AnswerAsync) { Deadline = RemovalOptions.Deadline },
        new("add_node_back", OperationAccess.Node, (call, stop) => new(introduction.AddBackAsync(call.Body, call.Caller, stop))),
        new("remove_node_back", OperationAccess.Node, (call, stop) => new(removal.RemoveBackAsync(call.Body, call.Caller, stop))),
        new("node_time", OperationAccess.Node, (_, _) => new(new OperationAnswer(200, WriteTime))),
        new("configure_cluster", OperationAccess.SuperUser, ConfigureAsync) { Deadline = TimeSpan.FromMinutes(5), NeedsCluster = true },
        new("cluster_set_routes", OperationAccess.SuperUser, (call, stop) => new(routes.SetAsync(call.Body, stop))) { Deadline = Deadline },
        new("cluster_get_routes", OperationAccess.SuperUser, (_, _) => new(routes.Get())),
        new("cluster_delete_routes", OperationAccess.SuperUser, (call, stop) => new(routes.DeleteAsync(call.Body, stop))),
        new("cluster_status", OperationAccess.SuperUser, (call, stop) => status.AnswerAsync(call.Fields.Text("peer"), stop)),
        new("cluster_overview", OperationAccess.Node, overview.RunAsync),
        new("cluster_network", OperationAccess.Node, network.RunAsync) { Deadline = TimeSpan.FromSeconds(70) },
        new("resync_database", OperationAccess.SuperUser, (call, stop) => new(resync.RunAsync(call.Body, stop))) { NeedsCluster = true },
        .. Links.Entries.Select(entry => entry with { NeedsCluster = true }),
        .. Life.SelectMany(family => family.Entries),
        .. residency.Entries,
    ];

    /// <summary>Has the form of <c>system_information</c>, which nodes may not ask each other for.</summary>
    private void WriteTime(Utf8JsonWriter writer)
    {
        writer.WriteStartObject();
        writer.WriteStartObject("time");
        writer.WriteNumber("current", clock.NowMs);
        writer.WriteEndObject();
        writer.WriteEndObject();
    }

    /// <summary>
    /// Replaces the whole set of peers (R-CLU-19). The whole list is checked before any peer is removed. A peer that stays is not removed in between.
    /// </summary>
    private async ValueTask<OperationAnswer> ConfigureAsync(OperationCall call, CancellationToken stop)
    {
        if (!call.Body.TryGetProperty("connections", out var list) || list.ValueKind != JsonValueKind.Array) throw OperationError.Bad("'connections' is required");
        var connections = list.EnumerateArray().ToImmutableArray();
        var targets = connections.Select(introduction.Validate).Select(target => target.Name).ToImmutableHashSet();
        var leaving = removal.Peers.Where(peer => !targets.Contains(peer)).ToList();
        var options = RemovalOptions.Of(call.Fields);
        await removal.RefuseLastHoldersAsync(leaving, options.IsForced, stop).ConfigureAwait(false);
        foreach (var peer in leaving) await removal.RemoveAsync(peer, options, stop).ConfigureAwait(false);
        var results = new List<(string Field, string Text, string? Directions, string? Warning)>();
        foreach (var connection in connections)
        {
            try
            {
                var added = await introduction.AddAsync(connection, stop).ConfigureAwait(false);
                results.Add(("response", added.Message, added.Directions, added.Warning));
            }
            catch (OperationError error)
            {
                results.Add(("error", error.Message, null, null));
            }
        }
        if (results.Count > 0 && results.All(result => result.Field == "error")) throw new OperationError(500, results[0].Text);
        return new OperationAnswer(200, writer => WriteConfigured(writer, results));
    }

    private static void WriteConfigured(Utf8JsonWriter writer, List<(string Field, string Text, string? Directions, string? Warning)> results)
    {
        writer.WriteStartObject();
        writer.WriteString("message", "Configure cluster complete.");
        writer.WriteStartArray("connections");
        foreach (var (field, text, directions, warning) in results)
        {
            writer.WriteStartObject();
            writer.WriteString(field, text);
            if (directions is not null) writer.WriteString("directions", directions);
            if (warning is not null) writer.WriteString("warning", warning);
            writer.WriteEndObject();
        }
        writer.WriteEndArray();
        writer.WriteEndObject();
    }
}
