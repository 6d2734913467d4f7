using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Membership;

namespace Harper.Core.Links;

/// <summary>
/// The options that operations gave to links. They stand on the node's own record, apart from the agreed terms, which each introduction replaces.
/// </summary>
internal static class StoredLinks
{
    public const string Field = SystemTables.LinkOptions;

    public static ImmutableSortedDictionary<NodeName, LinkOptions> All(NodeRecord? own)
    {
        var all = ImmutableSortedDictionary.CreateBuilder<NodeName, LinkOptions>();
        if (own?.Find(Field) is not { ValueKind: JsonValueKind.Array } list) return all.ToImmutable();
        foreach (var item in list.EnumerateArray())
        {
            if (item.ValueKind != JsonValueKind.Object || Json.JsonMembers.Text(item, "node") is not { } node) continue;
            if (LinkOptions.TryParse(item, out var options) is null) all[new NodeName(node)] = options;
        }

        return all.ToImmutable();
    }

    public static NodeField ToField(ImmutableSortedDictionary<NodeName, LinkOptions> all) =>
        all.Values.All(options => options == LinkOptions.None) ? NodeField.Null(Field) : NodeField.Of(Field, writer =>
        {
            writer.WriteStartArray();
            foreach (var (peer, options) in all.Where(each => each.Value != LinkOptions.None))
            {
                writer.WriteStartObject();
                writer.WriteString("node", peer.Value);
                options.WriteMembers(writer);
                writer.WriteEndObject();
            }

            writer.WriteEndArray();
        });
}
