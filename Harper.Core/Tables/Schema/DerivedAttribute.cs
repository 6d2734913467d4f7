using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using Harper.Core.Identity;

namespace Harper.Core.Schema;

/// <summary>An attribute that is not stored in records: it is computed from other attributes, or refers to records of another table.</summary>
/// <param name="Type">The name of the type, as in GraphQL. With <paramref name="IsList"/> it is the type of the elements.</param>
public sealed record DerivedAttribute(string Name, string Type, bool IsList = false, bool Indexed = false)
{
    /// <summary>A JavaScript expression over the record's attributes; null: this is a relationship, or an application computes the value.</summary>
    public string? Expression { get; init; }

    public Relationship? Relationship { get; init; }

    /// <summary>The attribute is shown with the whole record, without being selected.</summary>
    internal bool IsEnumerable { get; init; }
}

/// <summary>Says which records of another table belong to a record: those whose <paramref name="To"/> equals the record's <paramref name="From"/>.</summary>
/// <param name="From">An attribute of the record, with one value or a list of them; null: its primary key.</param>
/// <param name="To">An attribute of the other table, with one value or a list of them; null: its primary key.</param>
public sealed record Relationship(DatabaseName Database, TableName Table, string? From, string? To);

/// <summary>The derived attributes of a table. Two lists with the same content are equal.</summary>
public sealed class DerivedAttributes(ImmutableArray<DerivedAttribute> items) : IEquatable<DerivedAttributes>
{
    public static readonly DerivedAttributes None = new([]);

    public ImmutableArray<DerivedAttribute> Items { get; } = items;

    public DerivedAttribute? Find(string name)
    {
        foreach (var item in Items)
            if (item.Name == name) return item;
        return null;
    }

    /// <summary>Writes the attributes as they are stored and sent to other nodes; null when there are none.</summary>
    public string? ToText()
    {
        if (Items.IsEmpty) return null;
        using var stream = new MemoryStream();
        using (var json = new Utf8JsonWriter(stream))
        {
            json.WriteStartArray();
            foreach (var item in Items) Write(item, json);
            json.WriteEndArray();
        }
        return Encoding.UTF8.GetString(stream.ToArray());
    }

    /// <summary>
    /// Reads what <see cref="ToText"/> wrote. Members that a later version of this program added are ignored. A malformed text gives no attributes.
    /// </summary>
    public static DerivedAttributes Parse(string? text)
    {
        if (text is null) return None;
        try
        {
            using var document = JsonDocument.Parse(text);
            return new DerivedAttributes([.. document.RootElement.EnumerateArray().Select(Read)]);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or KeyNotFoundException)
        {
            return None;
        }
    }

    public bool Equals(DerivedAttributes? other) => other is not null && Items.SequenceEqual(other.Items);

    public override bool Equals(object? obj) => Equals(obj as DerivedAttributes);

    public override int GetHashCode() => Items.Length;

    private static void Write(DerivedAttribute item, Utf8JsonWriter json)
    {
        json.WriteStartObject();
        json.WriteString("name", item.Name);
        json.WriteString("type", item.Type);
        if (item.IsList) json.WriteBoolean("list", true);
        if (item.Indexed) json.WriteBoolean("indexed", true);
        if (item.IsEnumerable) json.WriteBoolean("enumerable", true);
        if (item.Expression is { } expression) json.WriteString("expression", expression);
        if (item.Relationship is { } relationship)
        {
            json.WriteString("database", relationship.Database.Value);
            json.WriteString("table", relationship.Table.Value);
            if (relationship.From is { } from) json.WriteString("from", from);
            if (relationship.To is { } to) json.WriteString("to", to);
        }
        json.WriteEndObject();
    }

    private static DerivedAttribute Read(JsonElement item)
    {
        string? Text(string name) => item.TryGetProperty(name, out var value) ? value.GetString() : null;
        bool Flag(string name) => item.TryGetProperty(name, out var value) && value.GetBoolean();
        return new DerivedAttribute(Text("name")!, Text("type") ?? "Any", Flag("list"), Flag("indexed"))
        {
            Expression = Text("expression"),
            IsEnumerable = Flag("enumerable"),
            Relationship = Text("table") is { } table ? new Relationship(new DatabaseName(Text("database") ?? "data"), new TableName(table), Text("from"), Text("to")) : null,
        };
    }
}
