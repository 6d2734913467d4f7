using System.Buffers;
using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Membership;

namespace Harper.Core.Edges;

/// <summary>The rows that pass between an edge and a hub in one database (rule 48). Both nodes have the same filter, or the database does not flow.</summary>
internal sealed class RowFilter : IEquatable<RowFilter>
{
    public RowFilter(NodeName edge, ImmutableDictionary<TableName, RowCondition> down, ImmutableDictionary<TableName, RowCondition> up)
    {
        (Edge, Down, Up) = (edge, down.WithComparers(Schema.HiddenTables.ByTarget), up.WithComparers(Schema.HiddenTables.ByTarget));
        var json = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(json))
        {
            writer.WriteStartObject();
            WriteMembers(writer);
            writer.WriteEndObject();
        }

        Text = Encoding.UTF8.GetString(json.WrittenSpan);
        Id = Convert.ToHexStringLower(SHA256.HashData(json.WrittenSpan).AsSpan(0, 12));
    }

    public NodeName Edge { get; }

    /// <summary>What the edge gets.</summary>
    public ImmutableDictionary<TableName, RowCondition> Down { get; }

    /// <summary>What the edge gives.</summary>
    public ImmutableDictionary<TableName, RowCondition> Up { get; }

    /// <summary>The same for equal filters, and read by <see cref="Parse"/>.</summary>
    public string Text { get; }

    public string Id { get; }

    public IEnumerable<TableName> Tables => Down.Keys.Union(Up.Keys);

    public static RowFilter Parse(string text)
    {
        using var json = JsonDocument.Parse(text);
        return new RowFilter(new NodeName(json.RootElement.GetProperty("edge").GetString()!), Read("gets"), Read("gives"));

        ImmutableDictionary<TableName, RowCondition> Read(string name) => json.RootElement.GetProperty(name).EnumerateObject()
            .ToImmutableDictionary(table => new TableName(table.Name), table => RowCondition.Parse(table.Value)!);
    }

    /// <summary>The tables that are treated otherwise under the one filter than under the other.</summary>
    public static IEnumerable<TableName> Changed(RowFilter? before, RowFilter? now) =>
        (before?.Tables ?? []).Union(now?.Tables ?? []).Where(table =>
            before?.Edge != now?.Edge || !IsSame(before!.Down, now!.Down, table) || !IsSame(before.Up, now.Up, table));

    /// <summary>
    /// Whether the table passes only in part. An edge that has a part of a table gives only a part, also where no condition limits what it gives.
    /// </summary>
    public bool Limits(TableName table, bool toEdge) => Down.ContainsKey(table) || (!toEdge && Up.ContainsKey(table));

    public TableFilter Limited(bool toEdge) => TableFilter.Only(toEdge ? Down.Keys : Tables);

    /// <summary>Null: every row passes.</summary>
    public RowCondition? ConditionOf(TableName table, bool toEdge) => (toEdge ? Down : Up).GetValueOrDefault(table);

    /// <summary>Whether the edge can receive rows of the table that its sending condition does not match.</summary>
    public bool SendsLess(TableName table) => Up.GetValueOrDefault(table) is { } sent && !sent.IsSame(Down.GetValueOrDefault(table));

    /// <summary>The attributes that decide which rows of a table pass, in either direction.</summary>
    public IEnumerable<string> AttributesOf(TableName table) =>
        new[] { ConditionOf(table, toEdge: true), ConditionOf(table, toEdge: false) }.OfType<RowCondition>().Select(each => each.Attribute).Distinct();

    public void WriteMembers(Utf8JsonWriter writer)
    {
        writer.WriteString("edge", Edge.Value);
        Write(writer, "gets", Down);
        Write(writer, "gives", Up);
    }

    public bool Equals(RowFilter? other) => other?.Text == Text;

    public override bool Equals(object? obj) => Equals(obj as RowFilter);

    public override int GetHashCode() => Text.GetHashCode(StringComparison.Ordinal);

    public static void Write(Utf8JsonWriter writer, string name, ImmutableDictionary<TableName, RowCondition> conditions)
    {
        writer.WriteStartObject(name);
        foreach (var (table, condition) in conditions.OrderBy(each => each.Key.Value, StringComparer.Ordinal))
        {
            writer.WritePropertyName(table.Value);
            condition.WriteTo(writer);
        }

        writer.WriteEndObject();
    }

    private static bool IsSame(ImmutableDictionary<TableName, RowCondition> one, ImmutableDictionary<TableName, RowCondition> other, TableName table) =>
        one.GetValueOrDefault(table)?.IsSame(other.GetValueOrDefault(table)) ?? !other.ContainsKey(table);
}
