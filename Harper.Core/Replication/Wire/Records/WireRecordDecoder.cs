using System.Collections.Immutable;
using System.Text;
using Harper.Core.Messages;
using Harper.Core.Values;

namespace Harper.Core.Wire.Records;

/// <summary>
/// Reads the records that peers send, in any of their encodings (typed structs, shared structures, names given in place, plain
/// maps), into the self-contained form that is stored.
/// </summary>
public static class WireRecordDecoder
{
    /// <param name="value">The value bytes of an audit record, whole.</param>
    /// <param name="buffer">Receives the decoded record as its next record.</param>
    /// <exception cref="ValueFormatException">The bytes are no record of these structures.</exception>
    public static DecodedRecord Decode(ReadOnlySpan<byte> value, RecordStructures structures, RecordBuffer buffer)
    {
        if (value.IsEmpty || (value.Length == 1 && value[0] == Token.Null)) return new DecodedRecord(EncodedRecord.Empty, true, false);
        buffer.BeginRecord();
        var shared = SharedShape(value[0], structures);
        if (shared is null || !FlatValues.AreAll(value[1..], shared.Count)) return Transcode(value, shared, structures, buffer);
        new ValueWriter(buffer).Raw(value[1..]);
        return new DecodedRecord(new EncodedRecord(shared, buffer.EndRecord()), false, false);
    }

    /// <summary>Reads what was published on an original, which may be any value, as the value of a <see cref="Message"/>.</summary>
    internal static DecodedRecord DecodeMessage(ReadOnlySpan<byte> value, RecordStructures structures, RecordBuffer buffer)
    {
        if (value is [(>= 0x20 and < Token.FixArray) or Token.Map16 or Token.Map32, ..] or [Token.FixExtension1 or Token.FixExtension2, Token.TypeRecord, ..])
        {
            var decoded = Decode(value, structures, buffer);
            return decoded with { Record = new Message(decoded.Record).ToValue() };
        }

        buffer.BeginRecord();
        var values = new WireValue(structures, buffer, value.Length);
        var reader = new ValueReader(value);
        values.Attribute(ref reader);
        CheckEnd(reader);
        return new DecodedRecord(Message.OfBare(buffer.EndRecord()).ToValue(), false, values.ContainsBlob) { BlobFiles = values.BlobFiles };
    }

    /// <summary>Null: the record is of another encoding.</summary>
    private static Shape? SharedShape(byte first, RecordStructures structures)
    {
        if (first is < Token.FirstRecord or > Token.LastRecord) return null;
        var index = first - Token.FirstRecord;
        return index < structures.Shared.Length
            ? structures.Shared[index].Shape
            : throw new ValueFormatException($"A record refers to structure {index} of {structures.Shared.Length}.");
    }

    private static DecodedRecord Transcode(ReadOnlySpan<byte> value, Shape? shared, RecordStructures structures, RecordBuffer buffer)
    {
        var values = new WireValue(structures, buffer, value.Length);
        var shape = value[0] switch
        {
            >= 0x20 and < Token.FirstRecord => TypedStructReader.Read(value, structures, buffer, ref values),
            _ when shared is not null => ReadShared(value, shared, ref values),
            Token.FixExtension1 or Token.FixExtension2 => ReadInline(value, structures, ref values),
            (>= Token.FixMap and < Token.FixArray) or Token.Map16 or Token.Map32 => ReadMap(value, structures, ref values),
            _ => throw new ValueFormatException($"No record begins with 0x{value[0]:x2}."),
        };
        return new DecodedRecord(new EncodedRecord(shape, buffer.EndRecord()), false, values.ContainsBlob) { BlobFiles = values.BlobFiles };
    }

    private static Shape ReadShared(ReadOnlySpan<byte> value, Shape shape, ref WireValue values)
    {
        var reader = new ValueReader(value);
        reader.Take();
        return ReadValues(ref reader, shape, ref values);
    }

    private static Shape ReadInline(ReadOnlySpan<byte> value, RecordStructures structures, ref WireValue values)
    {
        var reader = new ValueReader(value);
        // The names follow the id, which has one byte or two.
        var list = reader.At(value[0] == Token.FixExtension1 ? 3 : 4);
        values.Define(ref reader);
        var names = ImmutableArray.CreateBuilder<string>();
        for (var left = list.ReadArray(); left > 0; left--) names.Add(Encoding.UTF8.GetString(list.ReadText()));
        return ReadValues(ref reader, structures.Shapes.Intern(names.ToImmutable()), ref values);
    }

    private static Shape ReadMap(ReadOnlySpan<byte> value, RecordStructures structures, ref WireValue values)
    {
        var reader = new ValueReader(value);
        var names = ImmutableArray.CreateBuilder<string>();
        var known = new HashSet<string>(StringComparer.Ordinal);
        for (var left = reader.ReadMap(); left > 0; left--)
        {
            names.Add(NameOf(reader.ReadText(), known));
            values.Attribute(ref reader);
        }

        CheckEnd(reader);
        return structures.Shapes.Intern(names.ToImmutable());
    }

    private static Shape ReadValues(ref ValueReader reader, Shape shape, ref WireValue values)
    {
        for (var left = shape.Count; left > 0; left--) values.Attribute(ref reader);
        CheckEnd(reader);
        return shape;
    }

    private static string NameOf(ReadOnlySpan<byte> utf8, HashSet<string> known)
    {
        var name = Encoding.UTF8.GetString(utf8);
        return known.Add(name) ? name : throw new ValueFormatException("A record has an attribute twice.");
    }

    private static void CheckEnd(ValueReader reader)
    {
        if (!reader.AtEnd) throw new ValueFormatException($"{reader.Remaining} bytes follow the last value of a record.");
    }
}
