using System.Buffers;
using Harper.Core.Sql.Postgres;
using Harper.Core.Values;

namespace Harper.Core.Schema;

/// <param name="Number">Identifies the field across renames.</param>
internal sealed record CompositeField(int Number, string Name, ColumnType Type);

/// <summary>Describes all composite types. A value is stored as an object that has every field, in the order of the type (ADR 59).</summary>
internal sealed class CompositeDescriptor() : TypeDescriptor(TypeFamily.Composite, new(0, 0, "composite", null, -1, 'C', PgForm.Record))
{
    public override string NameOf(ColumnType type) => type.CompositeName;

    public override string PlainType(ColumnType type) => "Any";

    public override bool HasOneForm(ColumnType type) => false;

    public override string Wanted(ColumnType type) =>
        $"an object with the properties {string.Join(", ", type.Fields.Take(20).Select(field => field.Name))}";

    public override string? Normalize(ColumnType type, string text) => null;

    /// <summary>Replaces each object with the list of the keys of its fields, so that equal values are encoded alike.</summary>
    public static ReadOnlySpan<byte> KeysOfFields(ColumnType type, ReadOnlySpan<byte> stored)
    {
        var reader = new ValueReader(stored);
        if (reader.Kind != (type.IsArray ? ValueKind.Array : ValueKind.Record)) return stored;
        var keys = new ArrayBufferWriter<byte>(stored.Length);
        var writer = new ValueWriter(keys);
        var count = type.IsArray ? reader.ReadArray() : Math.Min(reader.ReadRecord().Count, type.Fields.Length);
        writer.BeginArray(count);
        for (var index = 0; index < count; index++)
        {
            var part = !type.IsArray ? type.Fields[index].Type : reader.Kind == ValueKind.Array ? type : type.Element;
            writer.Raw(part.KeyOf(reader.ReadRaw()));
        }

        return keys.WrittenSpan;
    }
}
