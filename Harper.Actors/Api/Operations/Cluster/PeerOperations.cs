using System.Buffers;
using System.Text;
using System.Text.Json;
using Harper.Actors.Operations;
using Harper.Actors.Peers;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Wire.Control;

namespace Harper.Actors.Cluster;

/// <summary>
/// Runs operations that other nodes send (message 136). They go through the dispatcher, as the calling node or as the user whose credentials opened the socket.
/// An unknown or failed operation is answered with an error at once, never with silence.
/// </summary>
public sealed class PeerOperations : IPeerOperations, IPeerCallOperations
{
    private volatile OperationDispatcher? _dispatcher;

    /// <summary>What a hub does for its neighbours. These are no operations of the catalogue, because only nodes may ask for them.</summary>
    internal RelayedCalls? Relay { get; set; }

    internal TreeSettlement? Settlement { get; set; }

    /// <summary>The catalogue has operations that need this object, so the dispatcher is attached later.</summary>
    public void Attach(OperationDispatcher dispatcher) => _dispatcher = dispatcher;

    public Task<ControlFrame.OperationResponse> RunAsync(NodeName peer, ControlFrame.OperationRequest request, CancellationToken cancellation) =>
        RunAsync(new Caller(null, SuperUser: true, peer.Value), request, cancellation);

    public async Task<ControlFrame.OperationResponse> RunAsync(Caller caller, ControlFrame.OperationRequest request, CancellationToken cancellation)
    {
        if (_dispatcher is not { } dispatcher) return Failed(request, "the node is starting");
        OperationFields fields;
        try
        {
            fields = OperationFields.ParseBody(request.Json);
        }
        catch (OperationError error)
        {
            return Failed(request, error.Message);
        }
        if (caller.Joins is not null && (fields.Text("operation") != "add_node_back" || fields.Has("impersonate")))
            return Failed(request, JoinTokens.OnlyToJoin);
        if (caller.Node is { } node && AsHubAsync(new NodeName(node), fields, dispatcher.Catalog, cancellation) is { } asHub)
        {
            try
            {
                return new ControlFrame.OperationResponse(request.RequestId, await asHub.ConfigureAwait(false));
            }
            catch (Exception failure) when (failure is PeerCallException or OperationError)
            {
                return Failed(request, failure.Message);
            }
        }
        if (NotServedHere(fields, caller, dispatcher.Catalog) is { } skipped)
            return new ControlFrame.OperationResponse(request.RequestId, skipped);
        var answer = await dispatcher.RunAsync(fields, caller, CallOrigin.Socket, cancellation).ConfigureAwait(false);
        try
        {
            var body = await ReadAsync(answer, cancellation).ConfigureAwait(false);
            if (answer.Status == 403 && caller.Node is not null && fields.Text("operation") == "read_log")
                return new ControlFrame.OperationResponse(request.RequestId, LogLine(ErrorIn(body)));
            return answer.Status < 400
                ? new ControlFrame.OperationResponse(request.RequestId, AsObject(body))
                : Failed(request, ErrorIn(body));
        }
        catch (OperationError error)
        {
            return Failed(request, error.Message);
        }
    }

    private Task<ReadOnlyMemory<byte>>? AsHubAsync(NodeName caller, OperationFields fields, OperationCatalog catalog, CancellationToken cancellation) =>
        fields.Text("operation") switch
        {
            RelayedCalls.Operation => Relay?.PassOnAsync(caller, fields, relayed => catalog.Has(relayed) && catalog.Find(relayed).Forwardable, cancellation),
            TreeSettlement.Operation => Settlement?.AnswerAsync(caller, fields.Text("database"), fields.Element("originals"), cancellation),
            _ => null,
        };

    /// <summary>
    /// Answers an operation that another node runs on all nodes and that this node cannot run. If one node answers with an
    /// error, v5 fails the whole call, although it has run on the others by then. So this node answers that it did nothing.
    /// </summary>
    private static ReadOnlyMemory<byte>? NotServedHere(OperationFields fields, Caller caller, OperationCatalog catalog)
    {
        if (caller.Node is null || fields.Text("operation") is not { } operation || !fields.Has("replicated") || fields.Flag("replicated")) return null;
        var reason = !catalog.Has(operation) ? $"this node does not serve '{(operation.Length > 100 ? operation[..100] : operation)}'"
            : operation is "add_ssh_key" or "update_ssh_key" && fields.Text("key")?.StartsWith("enc:v1:", StringComparison.Ordinal) == true
                ? "the key is sealed for nodes of v5. Their deployments reach this node without it"
                : null;
        if (reason is null) return null;
        return JsonSerializer.SerializeToUtf8Bytes(new Dictionary<string, object>
        {
            ["message"] = $"Nothing was done here: {reason}", ["skipped"] = true,
        });
    }

    /// <summary>An original asks every node for its log unless it is told not to, and would show a refusal as an error each time. So the reason goes as a plain line.</summary>
    private static byte[] LogLine(string message) => JsonSerializer.SerializeToUtf8Bytes(new { results = new[] { new { timestamp = DateTime.UtcNow, level = "info", message } }, skipped = true });

    private static async Task<ReadOnlyMemory<byte>> ReadAsync(OperationAnswer answer, CancellationToken cancellation)
    {
        var buffer = new ArrayBufferWriter<byte>(1024);
        var writer = new Utf8JsonWriter(buffer);
        await using (writer.ConfigureAwait(false)) await answer.WriteToAsync(writer, cancellation).ConfigureAwait(false);
        return buffer.WrittenMemory;
    }

    /// <summary>Arrays travel as <c>{results: [...]}</c>, texts as <c>{message: ...}</c>.</summary>
    private static ReadOnlyMemory<byte> AsObject(ReadOnlyMemory<byte> body) => body.IsEmpty ? "{}"u8.ToArray() : body.Span[0] switch
    {
        (byte)'{' => body,
        (byte)'[' => Wrap("{\"results\":"u8, body.Span),
        _ => Wrap("{\"message\":"u8, body.Span),
    };

    private static byte[] Wrap(ReadOnlySpan<byte> open, ReadOnlySpan<byte> body) => [.. open, .. body, (byte)'}'];

    private static string ErrorIn(ReadOnlyMemory<byte> body)
    {
        using var document = JsonDocument.Parse(body);
        if (!document.RootElement.TryGetProperty("error", out var error)) return Encoding.UTF8.GetString(body.Span);
        return error.ValueKind == JsonValueKind.String ? error.GetString()! : error.GetRawText();
    }

    private static ControlFrame.OperationResponse Failed(ControlFrame.OperationRequest request, string reason) =>
        new(request.RequestId, "{}"u8.ToArray(), "HdbError: " + reason);
}
