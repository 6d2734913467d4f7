using System.Text.Json;
using Harper.Core.Identity;
using static Harper.Core.Json.JsonMembers;

namespace Harper.Core.Membership;

/// <summary>An entry in a node record that says which release a member runs.</summary>
/// <param name="Generation">Orders the reports about one member without a clock. A correction has the next generation.</param>
internal sealed record VersionReport(NodeName Node, Version Release, long Generation)
{
    public const string Field = "versions";

    private const string NodeJs = "nodejs";

    public static IEnumerable<VersionReport> In(NodeRecord? record)
    {
        if (record?.Find(Field) is not { ValueKind: JsonValueKind.Array } list) yield break;
        foreach (var item in list.EnumerateArray())
        {
            if (item.ValueKind != JsonValueKind.Object || Text(item, "node") is not { } node) continue;
            if (Find(item, "generation") is not { ValueKind: JsonValueKind.Number } number) continue;
            if (!number.TryGetInt64(out var generation)) continue;
            var text = Text(item, "version");
            if (text == NodeJs) yield return new(new NodeName(node), ClusterVersion.NodeJs, generation);
            else if (Version.TryParse(text, out var release)) yield return new(new NodeName(node), release, generation);
        }
    }

    public static NodeField ToField(IEnumerable<VersionReport> reports) => NodeField.Of(Field, writer =>
    {
        writer.WriteStartArray();
        foreach (var (node, release, generation) in reports)
        {
            writer.WriteStartObject();
            writer.WriteString("node", node.Value);
            writer.WriteString("version", release == ClusterVersion.NodeJs ? NodeJs : release.ToString());
            writer.WriteNumber("generation", generation);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
    });

    /// <summary>Of two concurrent reports, the older release is the safe one.</summary>
    public bool Supersedes(VersionReport other) =>
        Generation > other.Generation || (Generation == other.Generation && Release < other.Release);
}
