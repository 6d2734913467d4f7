using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Identity;

namespace Harper.Core.Membership;

/// <summary>
/// In which directions data may flow, as <c>replicates</c> of a route or of a node record says (R-CFG-33..35, R-FLO). The rule is seen from the node that
/// states it: a route speaks for this node, a node record for the node that it describes.
/// </summary>
/// <param name="SendsTo">Null: <paramref name="Sends"/> decides for every peer and database. Otherwise only the listed ones get data.</param>
/// <param name="ReceivesFrom">Null: <paramref name="Receives"/> decides. Otherwise data is taken only from the listed ones.</param>
public sealed record FlowRule(
    bool Sends, bool Receives, ImmutableArray<FlowEntry>? SendsTo = null, ImmutableArray<FlowEntry>? ReceivesFrom = null)
{
    public static readonly FlowRule Full = new(true, true);
    public static readonly FlowRule Nothing = new(false, false);

    /// <summary>The rule says anything but "everything both ways".</summary>
    public bool IsDirectional => !(Sends && Receives) || SendsTo is not null || ReceivesFrom is not null;

    /// <summary>No data may flow at all.</summary>
    public bool IsNothing => !Sends && !Receives && (SendsTo is null || SendsTo.Value.IsEmpty) && (ReceivesFrom is null || ReceivesFrom.Value.IsEmpty);

    /// <summary>Databases that <c>receivesFrom</c> names.</summary>
    public IEnumerable<DatabaseName> NamedToReceive => (ReceivesFrom ?? []).Where(entry => entry.Database is not null).Select(entry => entry.Database!.Value);

    /// <summary>The tables of a database that the stating node sends to <paramref name="peer"/>.</summary>
    public TableFilter SendsFor(NodeName peer, DatabaseName database) => Match(Sends, SendsTo, peer, database);

    /// <summary>The tables of a database that the stating node takes from <paramref name="peer"/>.</summary>
    public TableFilter ReceivesFor(NodeName peer, DatabaseName database) => Match(Receives, ReceivesFrom, peer, database);

    /// <summary>The rule without its entries for other nodes, which <see cref="Mirror"/> would turn into permissions.</summary>
    public FlowRule Between(params NodeName[] ends)
    {
        return this with { SendsTo = SendsTo?.RemoveAll(IsForOther), ReceivesFrom = ReceivesFrom?.RemoveAll(IsForOther) };

        bool IsForOther(FlowEntry entry) => entry.Peer is { } named && !ends.Contains(named);
    }

    /// <summary>
    /// The same rule as the other node of the link sees it: what one node sends, the other receives. The entries name no peer, because the mirrored rule is
    /// already about one peer.
    /// </summary>
    public FlowRule Mirror() => new(
        Receives, Sends,
        ReceivesFrom?.Select(entry => entry with { Peer = null }).ToImmutableArray(),
        SendsTo?.Select(entry => entry with { Peer = null }).ToImmutableArray());

    /// <summary>
    /// Reads <c>true</c>, <c>false</c>, <c>{sends, receives}</c> and <c>{sendsTo, receivesFrom}</c>. In an object, a missing flag counts as false (R-FLO-07).
    /// The result is null when the value is absent or null, because only the caller knows the default.
    /// </summary>
    public static FlowRule? Parse(JsonElement? value)
    {
        switch (value?.ValueKind)
        {
            case JsonValueKind.True or JsonValueKind.False or JsonValueKind.String:
                return Switch(value.Value) switch { true => Full, false => Nothing, _ => null };
            case JsonValueKind.Object:
                var sendsTo = ParseEntries(Member(value.Value, "sendsTo"), "target");
                var receivesFrom = ParseEntries(Member(value.Value, "receivesFrom"), "source");
                return new FlowRule(Flag(value.Value, "sends"), Flag(value.Value, "receives"), sendsTo, receivesFrom);
            default: return null;
        }
    }

    /// <summary>Reads the two lists where they stand beside <c>replicates</c> instead of in it (R-CFG-34).</summary>
    public static FlowRule? ParseLists(JsonElement? sendsToList, JsonElement? receivesFromList)
    {
        var sendsTo = ParseEntries(sendsToList, "target");
        var receivesFrom = ParseEntries(receivesFromList, "source");
        return sendsTo is null && receivesFrom is null ? null : new FlowRule(false, false, sendsTo, receivesFrom);
    }

    /// <summary>
    /// Reads the lists of <c>add_node_back</c>. v5 swaps them without changing their entries, so either field may name the node. It also applies the excluded
    /// tables of an entry without a name to the opposite direction. This node must know that, or it would not fetch these tables when the direction opens.
    /// </summary>
    public static FlowRule? ParseSwappedLists(JsonElement? sendsToList, JsonElement? receivesFromList)
    {
        if (ParseLists(sendsToList, receivesFromList) is not { } rule) return null;
        var (sends, receives) = (Named(rule.SendsTo, sendsToList, "source"), Named(rule.ReceivesFrom, receivesFromList, "target"));
        return rule with { SendsTo = Narrowed(sends, receives), ReceivesFrom = Narrowed(receives, sends) };

        static ImmutableArray<FlowEntry>? Narrowed(ImmutableArray<FlowEntry>? entries, ImmutableArray<FlowEntry>? opposite) => entries?.Select(entry => entry with
        {
            ExcludeTables =
            [
                .. entry.ExcludeTables.Union((opposite ?? []).Where(other => other.Peer is null && (other.Database is null || other.Database == entry.Database)).SelectMany(other => other.ExcludeTables)),
            ],
        }).ToImmutableArray();

        static ImmutableArray<FlowEntry>? Named(ImmutableArray<FlowEntry>? entries, JsonElement? list, string otherField) =>
            entries?.Zip(ParseEntries(list, otherField) ?? [], (entry, other) => entry.Peer is null ? other : entry).ToImmutableArray();
    }

    public void WriteTo(Utf8JsonWriter writer)
    {
        if (!IsDirectional)
        {
            writer.WriteBooleanValue(true);
            return;
        }
        if (SendsTo is null && ReceivesFrom is null && !Sends && !Receives)
        {
            writer.WriteBooleanValue(false);
            return;
        }
        writer.WriteStartObject();
        if (SendsTo is { } sendsTo) WriteEntries(writer, "sendsTo", "target", sendsTo);
        else writer.WriteBoolean("sends", Sends);
        if (ReceivesFrom is { } receivesFrom) WriteEntries(writer, "receivesFrom", "source", receivesFrom);
        else writer.WriteBoolean("receives", Receives);
        writer.WriteEndObject();
    }

    /// <summary>Writes one of the two lists as a member of its own. A flag is written as an entry that means the same.</summary>
    /// <param name="name"><c>sendsTo</c> or <c>receivesFrom</c>.</param>
    public void WriteList(Utf8JsonWriter writer, string name, NodeName peer)
    {
        var (flag, entries, peerField) = name == "sendsTo" ? (Sends, SendsTo, "target") : (Receives, ReceivesFrom, "source");
        var list = entries ?? (flag ? [new FlowEntry(peer, null, [])] : []);

        // v5 applies the excluded tables of an entry without a name to the opposite direction.
        WriteEntries(writer, name, peerField, [.. list.Select(entry => entry with { Peer = entry.Peer ?? peer })]);
    }

    private static TableFilter Match(bool flag, ImmutableArray<FlowEntry>? entries, NodeName peer, DatabaseName database)
    {
        if (entries is null) return flag ? TableFilter.All : TableFilter.None;
        var filter = TableFilter.None;
        foreach (var entry in entries)
        {
            if (entry.Peer is { } named && named != peer) continue;
            if (entry.Database is { } only && only != database) continue;

            // The writes of a device would run again if they travelled without the row of their round.
            filter = filter.Or(TableFilter.AllBut(entry.ExcludeTables.Where(table => table != Schema.RoundTable.Name)));
        }
        return filter;
    }

    private static bool Flag(JsonElement holder, string name) =>
        holder.TryGetProperty(name, out var value) && Switch(value) is true;

    /// <summary>Current versions of YAML read <c>yes</c> and <c>no</c> as texts. Here they still mean true and false.</summary>
    private static bool? Switch(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.True => true,
        JsonValueKind.False => false,
        JsonValueKind.String when value.GetString()!.ToLowerInvariant() is "true" or "yes" or "on" => true,
        JsonValueKind.String when value.GetString()!.ToLowerInvariant() is "false" or "no" or "off" => false,
        _ => null,
    };

    private static JsonElement? Member(JsonElement holder, string name) => holder.TryGetProperty(name, out var value) ? value : null;

    private static ImmutableArray<FlowEntry>? ParseEntries(JsonElement? value, string peerField)
    {
        if (value is not { } list || list.ValueKind is JsonValueKind.Null or JsonValueKind.Undefined) return null;
        if (list.ValueKind == JsonValueKind.String) return [.. TextList.Of(list).Select(FlowEntry.OfPeer)];
        if (list.ValueKind == JsonValueKind.Object) return FlowEntry.TryParse(list, peerField, out var single) ? [single] : [];
        if (list.ValueKind != JsonValueKind.Array) return [];
        var entries = ImmutableArray.CreateBuilder<FlowEntry>();
        foreach (var item in list.EnumerateArray())
            if (FlowEntry.TryParse(item, peerField, out var entry)) entries.Add(entry);
        return entries.ToImmutable();
    }

    private static void WriteEntries(Utf8JsonWriter writer, string name, string peerField, ImmutableArray<FlowEntry> entries)
    {
        writer.WriteStartArray(name);
        foreach (var entry in entries) entry.WriteTo(writer, peerField);
        writer.WriteEndArray();
    }
}
