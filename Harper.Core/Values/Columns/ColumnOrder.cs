using System.Buffers;
using Harper.Core.Values;

namespace Harper.Core.Schema;

/// <summary>The order and the equality of those column types whose stored values do not have them.</summary>
internal static class ColumnOrder
{
    /// <summary>For a type that <see cref="ColumnType.IsRanked"/>: a text that is equal and ordered as the value is. Null: it is no such value.</summary>
    public static string? RankOf(this ColumnType type, string? text) => text is null ? null : type.Descriptor.RankOf(type, text);

    /// <summary>An encoded value with ranks in place of the value or of its elements. What has no rank becomes null.</summary>
    public static byte[] Ranked(this ColumnType type, ReadOnlySpan<byte> value)
    {
        var ranked = new ArrayBufferWriter<byte>(32);
        var reader = new ValueReader(value);
        var writer = new ValueWriter(ranked);
        var count = 1;
        if (reader.Kind == ValueKind.Array) writer.BeginArray(count = reader.ReadArray());
        for (; count > 0; count--)
        {
            if (reader.Kind == ValueKind.Array && type.IsArray) writer.Raw(type.Ranked(reader.ReadRaw()));
            else if (type.RankOf(ColumnValues.TextOf(reader.ReadRaw())) is { } rank) writer.Text(rank);
            else writer.Null();
        }

        return ranked.WrittenSpan.ToArray();
    }

    /// <summary>
    /// An encoded value that can stand in a key or an index, and is the same for all stored values that are equal. So 1.5 and 1.50 meet in a unique index,
    /// and bytes, documents and arrays can have one. Null stays null.
    /// </summary>
    public static ReadOnlySpan<byte> KeyOf(this ColumnType type, ReadOnlySpan<byte> stored)
    {
        if (type.HasKeyOrder || stored.IsEmpty || new ValueReader(stored).Kind is ValueKind.Null or ValueKind.Undefined) return stored;

        // The rank of a label changes when another one is added before it.
        if (type.HasOneForm && type.Descriptor.Entry.Form == Sql.Postgres.PgForm.Ranked) return stored;
        if (type.IsRanked && type.Family != TypeFamily.Enum) stored = type.Ranked(stored);
        if (type is { IsRanked: true, IsArray: false }) return stored;
        if (type.Family == TypeFamily.Jsonb) stored = JsonbEquality.KeyOfStored(stored);
        if (type.Family == TypeFamily.Composite) stored = CompositeDescriptor.KeysOfFields(type, stored);
        var canonical = new ArrayBufferWriter<byte>(stored.Length + 16);
        CanonicalValue.Append(stored, canonical);
        return EncodedValue.Of(Convert.ToBase64String(canonical.WrittenSpan));
    }

    /// <summary>
    /// For a type that <see cref="ColumnType.IsRanked"/>: the least and the greatest stored text between which all values lie that equal this one, so that an
    /// index finds them. So 1.5 lies from "1.5" to "1.50~", also if an earlier version has written it without its scale. Null: anywhere.
    /// </summary>
    public static (string Least, string Most)? RangeOfEquals(this ColumnType type, string text) => type.Descriptor.RangeOfEquals(type, text);
}
