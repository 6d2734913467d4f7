using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Status;
using Harper.Core.Components;
using Harper.Core.Identity;
using Harper.Host.Components.Parts;

namespace Harper.Host.Components.Operations;

/// <summary><c>component_status</c>: which version of each component runs on which node. A node that asks is told about this node alone.</summary>
internal sealed class ComponentStatus(Deployments deployments, OtherNodes others) : IOperationFamily
{
    private const string Name = "component_status";

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(10);

    public IEnumerable<OperationEntry> Entries => [ComponentCalls.Entry(Name, OperationAccess.Node, AnswerAsync)];

    /// <summary>Null: the component was dropped, or was never loaded.</summary>
    public static PartStatus? Of(ComponentReport report) => report switch
    {
        { Problem: { } problem } => new(report.Name, PartStatus.Error, report.Version is null ? problem : $"{problem} (version {report.Version} runs)"),
        { Version: null } => null,
        { Warnings: { } warnings } => new(report.Name, PartStatus.Warning, string.Join("; ", warnings)),
        _ => new(report.Name),
    };

    /// <exception cref="PeerCallException">The peer, a node of this system, does not say.</exception>
    public static async Task<List<ComponentReport>> AskAsync(OtherNodes others, NodeName peer, CancellationToken cancellation) =>
        (await others.CallAsync(peer, new { operation = Name }, Deadline, cancellation).ConfigureAwait(false)).Member("components") is { ValueKind: JsonValueKind.Array } list
            ? list.Deserialize<List<ComponentReport>>(OtherNodes.Json)!
            : throw new PeerCallException("it names no components");

    private async Task<object> AnswerAsync(OperationCall call, CancellationToken cancellation)
    {
        if (call.Caller.Node is not null) return new { components = deployments.Report() };
        var peers = await Task.WhenAll(others.All.Select(peer => SeeAsync(peer, cancellation))).ConfigureAwait(false);
        var all = peers.Append(new Seen(others.Self.Value, RowsOf(others.Self, deployments.Report()))).OrderBy(seen => seen.Node, StringComparer.Ordinal).ToList();
        var components =
            from name in all.SelectMany(seen => seen.Rows.Keys).Distinct().Order(StringComparer.Ordinal)
            let nodes = all.ConvertAll(seen => seen.Rows.GetValueOrDefault(name) ?? new Row(seen.Node, seen.Failure is null ? "absent" : "unreachable", seen.Failure))
            let inStep = nodes.TrueForAll(row => row.Status is PartStatus.Healthy or PartStatus.Warning) && nodes.Select(row => row.Version).OfType<string>().Distinct().Count() <= 1
            select new { name, inStep, nodes, serves = deployments.ServedBy(name) };
        return new { components };
    }

    private async Task<Seen> SeeAsync(NodeName peer, CancellationToken cancellation)
    {
        try
        {
            if (!others.IsOriginal(peer)) return new Seen(peer.Value, RowsOf(peer, await AskAsync(others, peer, cancellation).ConfigureAwait(false)));
            var tree = await others.CallAsync(peer, new { operation = "get_components" }, Deadline, cancellation).ConfigureAwait(false);
            var rows = new Dictionary<string, Row>();
            foreach (var entry in tree.Member("entries") is { ValueKind: JsonValueKind.Array } entries ? entries.EnumerateArray().ToArray() : [])
                rows[entry.Member("name").ToString()] = new Row(peer.Value, entry.Member("status").Member("status").Text() ?? "unknown", "An original does not say which version it runs");
            return new Seen(peer.Value, rows);
        }
        catch (Exception failure) when (failure is PeerCallException or JsonException)
        {
            return new Seen(peer.Value, [], failure.Message);
        }
    }

    private static Dictionary<string, Row> RowsOf(NodeName node, List<ComponentReport> reports) => (
        from report in reports
        let status = Of(report)
        where status is not null
        select (report.Name, new Row(node.Value, status.Status, status.Message, report.Version, report.ChangedAt))).ToDictionary();

    private sealed record Seen(string Node, Dictionary<string, Row> Rows, string? Failure = null);

    private sealed record Row(string Node, string Status, string? Message, string? Version = null, double? ChangedAt = null);
}
