using System.Text.Json;
using Harper.Actors.Configuration;
using Harper.Actors.Membership;
using Harper.Actors.Operations;
using Harper.Actors.Peers;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Actors.Cluster;

/// <summary>
/// <c>cluster_network</c>: who is connected to whom, as each member sees it, with the time that it took to answer. Members that do not answer in time are left
/// out, as in the original.
/// </summary>
internal sealed class NetworkOperation(MembershipView view, PeerBoard board, IConfigurationStore configuration, Func<NodeName, ReadOnlyMemory<byte>, CancellationToken, Task<JsonElement>> callAsync)
{
    private const int LongestMs = 60_000;
    private static readonly byte[] OwnPart = """{"operation":"cluster_network","own":true}"""u8.ToArray();

    public async ValueTask<OperationAnswer> RunAsync(OperationCall call, CancellationToken cancellation)
    {
        var check = new FieldCheck(call.Fields);
        var patience = Math.Min(check.Count("timeout", 1) ?? 10_000, LongestMs);
        var (withPeers, withRoutes) = (check.Flag("connected_nodes") ?? true, check.Flag("routes") ?? true);
        check.Throw();
        // What another member asks for its own answer to an operator.
        if (call.Fields.Flag("own")) return new OperationAnswer(200, writer => WriteOwn(writer, 0, withPeers: true, withRoutes: true));
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        late.CancelAfter(patience);
        var others = await Task.WhenAll(view.Current.Plan.Peers.Keys.Select(peer => AskAsync(peer, late.Token))).ConfigureAwait(false);
        return new OperationAnswer(200, writer =>
        {
            writer.WriteStartObject();
            writer.WriteStartArray("nodes");
            WriteOwn(writer, 0, withPeers, withRoutes);
            foreach (var (answer, time) in others)
            {
                if (answer is not { ValueKind: JsonValueKind.Object } node) continue;
                writer.WriteStartObject();
                foreach (var property in node.EnumerateObject())
                {
                    if (property.Name == "response_time") writer.WriteNumber(property.Name, time);
                    else if (property.Name == "name" || property.Name == "connected_nodes" && withPeers || property.Name == "routes" && withRoutes) property.WriteTo(writer);
                }

                writer.WriteEndObject();
            }

            writer.WriteEndArray();
            writer.WriteEndObject();
        });
    }

    private async Task<(JsonElement? Answer, double Time)> AskAsync(NodeName peer, CancellationToken cancellation)
    {
        var began = Environment.TickCount64;
        try
        {
            var answer = await callAsync(peer, OwnPart, cancellation).ConfigureAwait(false);
            return (answer, Environment.TickCount64 - began);
        }
        catch (Exception failure) when (failure is OperationError or OperationCanceledException)
        {
            return (null, 0);
        }
    }

    private void WriteOwn(Utf8JsonWriter writer, double time, bool withPeers, bool withRoutes)
    {
        writer.WriteStartObject();
        writer.WriteString("name", view.Current.Settings.Self.Value);
        writer.WriteNumber("response_time", time);
        if (withPeers)
        {
            writer.WriteStartArray("connected_nodes");
            foreach (var peer in board.All.Where(peer => peer.IsReachable)) writer.WriteStringValue(peer.Peer.Value);
            writer.WriteEndArray();
        }

        if (withRoutes)
        {
            writer.WriteStartArray("routes");
            foreach (var route in configuration.Routes) route.WriteTo(writer);
            writer.WriteEndArray();
        }

        writer.WriteEndObject();
    }
}
