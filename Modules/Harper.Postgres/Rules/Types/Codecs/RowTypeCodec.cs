using System.Buffers;
using System.Text;
using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;
using Harper.Core.Storage.Layout;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Harper.Core.Sql.Postgres;

internal sealed class RowTypeCodec : PgCodec
{
    private static readonly SearchValues<char> NeedQuotes = SearchValues.Create("(),\"\\ \t\n\r\v\f");

    public override string Format(object value, PgType type, PgContext context)
    {
        var texts = ((object?[])value).Zip(type.Fields, (item, field) => item is null ? "" : AsField(PgText.Of(item, field.Type, context)));
        return $"({PgText.Join(",", texts)})";
    }

    public override object Parse(string text, PgType type, PgContext context)
    {
        RequireNamed(type);
        var texts = Split(text.AsSpan().Trim());
        if (type.Fields is [] && texts is [null]) texts = [];
        if (texts?.Count != type.Fields.Length) throw PgError.Of("22P02", $"malformed record literal: \"{SqlText.Short(text)}\"");
        return texts.Select((field, index) =>
            RowCasts.Input(field is null ? null : PgText.Parse(field, type.Fields[index].Type, context), type, index, context)).ToArray();
    }

    public override void Send(object value, PgType type, PgContext context, ByteBuilder to)
    {
        var items = (object?[])value;
        to.UInt32((uint)items.Length);
        foreach (var (item, field) in items.Zip(type.Fields))
            PgBinary.Write(item, field.Type, isBinary: true, context, to.UInt32((uint)field.Type.Oid));
    }

    public override object Receive(ReadOnlySpan<byte> bytes, PgType type, PgContext context)
    {
        RequireNamed(type);
        if (!TryReadInt32BigEndian(bytes, out var count)) throw Malformed(type);
        if (count != type.Fields.Length) throw PgError.Mismatch($"wrong number of columns: {count}, expected {type.Fields.Length}");
        var row = new object?[count];
        bytes = bytes[4..];
        for (var index = 0; index < count; index++)
        {
            if (bytes.Length < 8) throw Malformed(type);
            var (oid, length, field) = (ReadInt32BigEndian(bytes), ReadInt32BigEndian(bytes[4..]), type.Fields[index].Type);
            if (length < -1 || length > bytes.Length - 8) throw Malformed(type);

            // The OIDs of user-defined types differ between servers, so they are not compared.
            if (oid != field.Oid && field.IsBuiltIn && PgType.Find(oid) is { } sent)
                throw PgError.Mismatch($"binary data has type {sent} instead of expected {field} in record column {index + 1}");
            row[index] = RowCasts.Input(length < 0 ? null : PgBinary.Read(bytes.Slice(8, length), field, context), type, index, context);
            bytes = bytes[(8 + Math.Max(0, length))..];
        }

        return bytes.IsEmpty ? row : throw Malformed(type);
    }

    public override object? FromStored(object stored, ColumnType column, PgType type)
    {
        if (stored is not SqlObject members) return null;
        var row = new object?[column.Fields.Length];
        foreach (var (index, field) in column.Fields.Index())
        {
            if (members.GetValueOrDefault(field.Name) is not { } member) continue;
            row[index] = new PgStoredValues(field.Type, type.Fields[index].Type.Base).Read(member);
            if (row[index] is null) return null;
        }

        return row;
    }

    public override object? ToStored(object value, ColumnType column)
    {
        var members = new SqlObject();
        foreach (var (field, item) in column.Fields.Zip((object?[])value))
            members[field.Name] = item is null ? null : new PgStoredValues(field.Type, PgColumnTypes.TypeOf(field.Type, "")).Write(item);
        return members;
    }

    private static void RequireNamed(PgType type)
    {
        if (!type.IsComposite) throw PgError.NotServed("input of anonymous composite types");
    }

    /// <summary>The texts of the fields, or null if the literal is malformed. A field without any character is null.</summary>
    private static List<string?>? Split(ReadOnlySpan<char> text)
    {
        if (text is not ['(', ..]) return null;
        var (fields, field, start, isQuoted) = (new List<string?>(), new StringBuilder(), 1, false);
        for (var at = 1; at < text.Length; at++)
        {
            if (text[at..] is ['\\', _, ..] || (isQuoted && text[at..] is ['"', '"', ..])) field.Append(text[++at]);
            else if (text[at] == '"') isQuoted = !isQuoted;
            else if (isQuoted || text[at] is not (',' or ')')) field.Append(text[at]);
            else
            {
                fields.Add(at == start ? null : field.ToString());
                if (text[at] == ')') return at == text.Length - 1 ? fields : null;
                field.Clear();
                start = at + 1;
            }
        }

        return null;
    }

    private static string AsField(string text) => text.Length == 0 || text.AsSpan().ContainsAny(NeedQuotes) ? PgText.Quoted(text, "\"\"") : text;
}
