using System.Buffers;
using System.Text.Json;
using Harper.Actors.Agreement;
using Harper.Actors.Cluster;
using Harper.Core.Identity;
using Harper.Core.Records;

namespace Harper.Tests.Simulation;

/// <summary>Carries the operations that one node calls on others, and passes them to the production code there.</summary>
internal sealed class SimulatedOperations(SimulatedCluster cluster, SimulatedNode caller)
{
    public async Task<JsonElement> CallAsync(NodeName peer, byte[] operation, TimeSpan deadline, CancellationToken cancellation)
    {
        var request = JsonElement.Parse(operation);
        var call = cluster.Calls.CallAsync(SenderFor(peer), peer, node => AnswerAsync(cluster.Get<SimulatedRaft>().ProcessOf(node), request));
        cluster.Calls.Watch(call);
        await cluster.Calls.WaitAsync(() => call.IsCompleted || cancellation.IsCancellationRequested, deadline.TotalMilliseconds, caller);
        return call.IsCompletedSuccessfully ? await call : throw new PeerCallException("no answer");
    }

    private static JsonElement Written(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer)) write(json);
        return JsonElement.Parse(buffer.WrittenSpan);
    }

    /// <summary>Hubs forward the operations of their leaves.</summary>
    private SimulatedNode SenderFor(NodeName peer)
    {
        if (cluster.Nodes.Find(node => node.Self == peer) is not { } target || cluster.Hears(caller, target)) return caller;
        if (caller.Hubs is [] && target.Hubs is []) return caller;
        return cluster.Nodes.Find(hub => cluster.Hears(caller, hub) && cluster.Hears(hub, target)) ?? caller;
    }

    private async Task<JsonElement> AnswerAsync(SimulatedProcess peer, JsonElement request)
    {
        var (tables, database) = (peer.Tables, peer.Node.Name);
        switch (Text("operation"))
        {
            case "node_time":
                return JsonSerializer.SerializeToElement(new { time = new { current = peer.NowMs } });
            case MemberPositions.Operation:
                return Written(peer.Positions.Answer(database, caller.Self.Value, Text("table")));
            case ReadLeaseOptIn.Operation when Text("database") is null:
                return request;
            case ReadLeaseOptIn.Operation:
                var names = request.GetProperty("tables").EnumerateArray().Select(name => new TableName(name.ToString()));
                await tables.LeaseOptIn.AnswerAsync(database, [.. names], default);
                return request;
            case ReplicaBarrier.Operation or LocalSequences.Operation:
                var commit = new Stamp(request.GetProperty("version").GetDouble(), new NodeName(Text("origin")!));
                var written = await tables.Barrier.AnswerAsync(database, commit, default);
                if (Text("operation") == LocalSequences.Operation) await tables.Sequences.RefillAsync(peer.Node, default);
                return JsonSerializer.SerializeToElement(new { written });
            default:
                throw new NotSupportedException($"The simulator lacks the operation {request}");
        }

        string? Text(string name) => request.TryGetProperty(name, out var value) ? value.GetString() : null;
    }
}
