using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Edges;
using Harper.Core.Identity;
using static Harper.Core.Json.JsonMembers;

namespace Harper.Core.Membership;

/// <summary>
/// One entry of <c>sendsTo</c> or <c>receivesFrom</c>: a peer, a database, and the tables that do not flow. A part that is null restricts nothing.
/// </summary>
public sealed record FlowEntry(NodeName? Peer, DatabaseName? Database, ImmutableArray<TableName> ExcludeTables)
{
    internal EntryRows? Rows { get; init; }

    public static FlowEntry OfPeer(string name) => new(new NodeName(name), null, []);

    public static bool TryParse(JsonElement item, string peerField, out FlowEntry entry)
    {
        entry = new FlowEntry(null, null, []);
        if (item.ValueKind == JsonValueKind.String)
        {
            entry = OfPeer(item.GetString()!);
            return true;
        }
        if (item.ValueKind != JsonValueKind.Object) return false;
        var excluded = item.TryGetProperty("excludeTables", out var tables) ? TextList.Of(tables).Select(name => new TableName(name)).ToImmutableArray() : [];
        entry = new FlowEntry(
            Text(item, peerField) is { } peer ? new NodeName(peer) : null,
            (Text(item, "database") ?? Text(item, "schema")) is { } database ? new DatabaseName(database) : null,
            excluded);
        entry = entry with { Rows = EntryRows.Parse(item, entry.Database) };
        return true;
    }

    public void WriteTo(Utf8JsonWriter writer, string peerField)
    {
        writer.WriteStartObject();
        if (Peer is { } peer) writer.WriteString(peerField, peer.Value);
        if (Database is { } database) writer.WriteString("database", database.Value);
        if (!ExcludeTables.IsEmpty)
        {
            writer.WriteStartArray("excludeTables");
            foreach (var table in ExcludeTables) writer.WriteStringValue(table.Value);
            writer.WriteEndArray();
        }
        Rows?.WriteMembers(writer);
        writer.WriteEndObject();
    }
}
