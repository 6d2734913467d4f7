using System.Buffers;
using System.Numerics;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Harper.Core.Json;
using Harper.Core.Values;

namespace Harper.Core.Sql;

/// <summary>Converts the values of SQL from and to stored values and JSON.</summary>
internal static class SqlCodec
{
    public static object? Decode(ReadOnlySpan<byte> encoded)
    {
        var reader = new ValueReader(encoded);
        return encoded.IsEmpty ? null : Decode(ref reader);
    }

    public static object? Decode(ref ValueReader reader)
    {
        switch (reader.Kind)
        {
            case ValueKind.Null or ValueKind.Undefined:
                reader.Skip();
                return null;
            case ValueKind.Boolean:
                return SqlValue.Of(reader.ReadBoolean());
            case ValueKind.Number:
                return reader.ReadNumber() is var number && double.IsNaN(number) ? null : number;
            case ValueKind.BigInteger:
                return reader.ReadBigInteger();
            case ValueKind.Text:
                return Encoding.UTF8.GetString(reader.ReadText());
            case ValueKind.Date:
                return reader.ReadDate() is var date && double.IsNaN(date) ? null : new SqlDate(date);
            case ValueKind.Array:
                var list = new object?[reader.ReadArray()];
                for (var index = 0; index < list.Length; index++) list[index] = Decode(ref reader);
                return list;
            case ValueKind.Record:
                var members = new SqlObject();
                var names = reader.ReadRecord();
                for (var left = names.Count; left > 0; left--) Add(members, Encoding.UTF8.GetString(names.Next()), ref reader);
                return members;
            case ValueKind.Map when Postgres.PgValue.Read(ref reader) is { } own:
                return own;
            case ValueKind.Map:
                var pairs = new SqlObject();
                for (var left = reader.ReadMap(); left > 0; left--) Add(pairs, SqlValue.Text(Decode(ref reader)) ?? "null", ref reader);
                return pairs;
            default:
                var isBlob = reader.Kind == ValueKind.Blob;
                var raw = reader.ReadRaw();
                return isBlob && BlobValue.TryRead(raw, out var blob) && blob is { IsText: true, Content: { } text } ? Encoding.UTF8.GetString(text.Span) : new SqlOpaque(raw.ToArray());
        }
    }

    public static ReadOnlySpan<byte> Encode(object? value)
    {
        var encoded = new ArrayBufferWriter<byte>(32);
        Encode(value, new ValueWriter(encoded));
        return encoded.WrittenSpan;
    }

    public static void Encode(object? value, ValueWriter writer, int depth = 0)
    {
        if (depth > ValueReader.MaxDepth) throw SqlValue.TooDeep();
        switch (value)
        {
            case null: writer.Null(); break;
            case double number: writer.SignedNumber(number); break;
            case string text: writer.Text(text.AsSpan()); break;
            case bool truth: writer.Boolean(truth); break;
            case BigInteger whole: writer.BigInteger(whole); break;
            case SqlDate date: writer.Date(date.Milliseconds); break;
            case Postgres.PgValue own:
                own.Write(writer);
                break;
            case object?[] list:
                writer.BeginArray(list.Length);
                foreach (var item in list) Encode(item, writer, depth + 1);
                break;
            case SqlObject members:
                writer.BeginRecord([.. members.Keys]);
                foreach (var member in members.Values) Encode(member, writer, depth + 1);
                break;
            default: writer.Raw(((SqlOpaque)value).Encoded); break;
        }
    }

    /// <exception cref="JsonException">The text is no JSON.</exception>
    public static object? FromJson(ReadOnlySpan<byte> text)
    {
        var json = new Utf8JsonReader(text);
        var encoded = new RecordBuffer(64);
        json.Read();
        JsonValueReader.Read(ref json, encoded);
        // The reader throws if more follows.
        json.Read();
        return Decode(encoded.Written);
    }

    /// <summary>The value that a text spells in JSON, or null if it spells none. Other values stay as they are.</summary>
    public static object? Parsed(object? value)
    {
        try
        {
            return value is string text ? FromJson(Encoding.UTF8.GetBytes(text)) : value;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <param name="exact">Dates and binary data keep their types (<see cref="ExactValue"/>).</param>
    public static ReadOnlyMemory<byte> ToJson(object? value, bool exact = false)
    {
        var text = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(text, new JsonWriterOptions { Encoder = exact ? ExactValue.Encoder : JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
            JsonRecordWriter.WriteValue(Encode(value), json);
        return text.WrittenMemory;
    }

    public static bool HasBlob(object? value) => value switch
    {
        SqlOpaque opaque => new ValueReader(opaque.Encoded).Kind == ValueKind.Blob,
        object?[] list => Array.Exists(list, HasBlob),
        SqlObject members => members.Values.Any(HasBlob),
        _ => false,
    };

    private static void Add(SqlObject members, string name, ref ValueReader reader)
    {
        if (reader.Kind == ValueKind.Undefined) reader.Skip();
        else members[name] = Decode(ref reader);
    }
}
