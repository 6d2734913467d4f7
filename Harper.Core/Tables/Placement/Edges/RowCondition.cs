using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Values;

namespace Harper.Core.Edges;

/// <summary>Whose a row is.</summary>
internal enum Standing
{
    /// <summary>There is no row, or only a tombstone or patches that do not say.</summary>
    Unknown,
    Own,
    Foreign,
}

/// <summary>
/// The rows of a table that belong to an edge: those in which one attribute has one of some values. With one attribute, one stamp decides whose a row is, in
/// whatever order its changes come. Values are compared as texts, so that 7 in a configuration file also means the id "7".
/// </summary>
internal sealed class RowCondition
{
    public const int MostValues = 1000;

    private readonly FrozenSet<ulong> _tags;

    public RowCondition(string attribute, IEnumerable<string> values)
    {
        (Attribute, Values) = (attribute, [.. values.Distinct().Order(StringComparer.Ordinal)]);
        _tags = Values.Select(value => TagOf(attribute, Encoding.UTF8.GetBytes(value))).ToFrozenSet();
    }

    public string Attribute { get; }

    public ImmutableArray<string> Values { get; }

    /// <summary>Reads <c>{attribute: value}</c> or <c>{attribute: [values]}</c>; null: it is neither.</summary>
    public static RowCondition? Parse(JsonElement json)
    {
        if (json.ValueKind != JsonValueKind.Object || json.EnumerateObject().ToList() is not [var only]) return null;
        var values = only.Value.ValueKind == JsonValueKind.Array ? [.. only.Value.EnumerateArray().Select(TextOf)] : new List<string?> { TextOf(only.Value) };
        return values.Count is 0 or > MostValues || values.Contains(null) ? null : new RowCondition(only.Name, values!);
    }

    /// <summary>A hash of the attribute with its value in the row; null: the row has no such value that a condition could name.</summary>
    public static ulong? TagOf(string attribute, Row? row)
    {
        if (row is not { HasValues: true } || Counter.Visible(row, attribute) is not { IsEmpty: false } value) return null;
        return TagOf(attribute, new ValueReader(value.Span));
    }

    private static ulong? TagOf(string attribute, ValueReader reader)
    {
        return reader.Kind switch
        {
            ValueKind.Text => TagOf(attribute, reader.ReadText()),
            ValueKind.Number => TagOf(attribute, Encoding.UTF8.GetBytes(TextOf(reader.ReadNumber()))),
            ValueKind.BigInteger => TagOf(attribute, Encoding.UTF8.GetBytes(reader.ReadBigInteger().ToString(CultureInfo.InvariantCulture))),
            ValueKind.Boolean => TagOf(attribute, reader.ReadBoolean() ? "true"u8 : "false"u8),
            _ => null,
        };
    }

    public bool IsAmong(ImmutableArray<ulong> tags) => tags.Any(_tags.Contains);

    public bool Matches(Row? row) => TagOf(Attribute, row) is { } tag && _tags.Contains(tag);

    /// <summary>Whether a put or a patch gives the attribute one of the values.</summary>
    public bool IsSetBy(in EncodedRecord change) =>
        RecordReader.TryFind(change, Attribute, out var value) && TagOf(Attribute, new ValueReader(value)) is { } tag && _tags.Contains(tag);

    public Standing StandingOf(Row? row) =>
        Matches(row) ? Standing.Own
        : row is { HasValues: true } && (row.Alive || !Counter.Visible(row, Attribute).IsEmpty) ? Standing.Foreign : Standing.Unknown;

    /// <summary>The stamp of the change that says whose the row is.</summary>
    public Stamp DecidedBy(Row row) => new AttributeStamps(row, 1).Of(Attribute) is var stamp && stamp != default ? stamp : row.Latest;

    public bool IsSame(RowCondition? other) => other is not null && Attribute == other.Attribute && Values.SequenceEqual(other.Values);

    public void WriteTo(Utf8JsonWriter writer)
    {
        writer.WriteStartObject();
        writer.WriteStartArray(Attribute);
        foreach (var value in Values) writer.WriteStringValue(value);
        writer.WriteEndArray();
        writer.WriteEndObject();
    }

    public override string ToString() => $"{Attribute} is {string.Join(" or ", Values.Select(value => $"'{value}'"))}";

    private static ulong TagOf(string attribute, ReadOnlySpan<byte> text) => StableHash.Mix(StableHash.Of(attribute)) ^ StableHash.Of(text);

    private static string TextOf(double number) =>
        double.IsInteger(number) && Math.Abs(number) < 9e18
            ? ((long)number).ToString(CultureInfo.InvariantCulture) : number.ToString(CultureInfo.InvariantCulture);

    private static string? TextOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.String => value.GetString(),
        JsonValueKind.True or JsonValueKind.False => value.GetRawText(),
        JsonValueKind.Number when value.TryGetInt64(out var whole) => whole.ToString(CultureInfo.InvariantCulture),
        JsonValueKind.Number when value.TryGetDouble(out var number) => TextOf(number),
        _ => null,
    };
}
