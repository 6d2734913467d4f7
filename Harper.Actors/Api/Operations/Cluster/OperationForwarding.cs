using System.Buffers;
using System.Text.Json;
using Harper.Actors.Membership;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Cluster;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;

namespace Harper.Actors.Cluster;

/// <summary>Runs an operation on every other node of the cluster and gathers the answers (<c>replicated: true</c>, R-NRP-09, R-MGT-05).</summary>
public sealed class OperationForwarding(MembershipView view, PeerCalls calls) : IOperationForwarding
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    /// <summary>The fields that tell two changes by one operation apart.</summary>
    private static readonly string[] Subjects = ["database", "table", "attribute", "project", "file", "name", "deployment_id"];

    internal MissedChanges? Missed { get; init; }

    string IOperationForwarding.Self => view.Settings.Self.Value;

    IReadOnlyList<string> IOperationForwarding.Others => [.. Peers.Select(peer => peer.Peer.Value).Order(StringComparer.Ordinal)];

    private IEnumerable<PeerPlan> Peers => view.Current.Plan.Peers.Values.Where(peer => peer.Record is not null);

    public async Task<IReadOnlyList<ForwardedResult>> ForwardAsync(OperationFields fields, string? user, CancellationToken cancellation)
    {
        var request = Request(fields);
        var others = Peers.ToList();
        var results = await Task.WhenAll(others.Select(peer => ForwardAsync(peer, request, cancellation))).ConfigureAwait(false);
        if (SubjectOf(fields) is { } subject)
            foreach (var result in results) Missed?.Note(result.Node, subject, NodeFailure.ReasonIn(result.Answer));
        return results;
    }

    /// <summary>Null: the operation only reads, so a node that missed it lacks nothing.</summary>
    private static string? SubjectOf(OperationFields fields)
    {
        var operation = fields.Text("operation");
        if (operation is "read_log" or "get_analytics" or "table_digest" or "residency_status") return null;
        var names = string.Join('/', Subjects.Select(fields.Text).OfType<string>());
        return names.Length == 0 ? operation : $"{operation} of '{(names.Length > 200 ? names[..200] : names)}'";
    }

    private async Task<ForwardedResult> ForwardAsync(PeerPlan peer, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        if (peer.Url is not { } text || !PeerAddress.TryParseUrl(text, out var url, out _))
            return Failed(peer.Peer, peer.NotDialled ?? "no address is known");
        try
        {
            return new ForwardedResult(peer.Peer, await calls.CallAsync(url, null, request, Deadline, cancellation).ConfigureAwait(false));
        }
        catch (PeerCallException failure)
        {
            return Failed(peer.Peer, failure.Message);
        }
    }

    private static ForwardedResult Failed(NodeName node, string reason) =>
        new(node, JsonSerializer.SerializeToElement(new Dictionary<string, string> { ["status"] = "failed", ["reason"] = reason }));

    /// <summary>Sends <c>replicated: false</c>, because v5 would otherwise forward the operation once more.</summary>
    private static ReadOnlyMemory<byte> Request(OperationFields fields)
    {
        var buffer = new ArrayBufferWriter<byte>(256);
        using var writer = new Utf8JsonWriter(buffer);
        writer.WriteStartObject();
        foreach (var (name, raw) in fields.All)
        {
            if (name is "replicated" or "requestId") continue;
            writer.WritePropertyName(name);
            writer.WriteRawValue(raw.Span, skipInputValidation: true);
        }
        writer.WriteBoolean("replicated", false);
        writer.WriteEndObject();
        writer.Flush();
        return buffer.WrittenMemory;
    }
}
