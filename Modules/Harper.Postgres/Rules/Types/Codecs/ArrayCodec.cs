using System.Buffers;
using System.Text;
using Harper.Core.Operations;
using Harper.Core.Sql.Syntax;
using Harper.Core.Storage.Layout;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Harper.Core.Sql.Postgres;

/// <summary>Arrays, and the catalog's vectors, whose subscripts begin at 0.</summary>
internal sealed class ArrayCodec : PgCodec
{
    private static readonly SearchValues<char> NeedQuotes = SearchValues.Create("{},\"\\ \t\n\r\v\f");

    public override string Format(object value, PgType type, PgContext context)
    {
        var items = (object?[])value;
        if (type == PgType.TriggerArguments) return $"[0:{((object?[])value).Length - 1}]={Format(value, PgType.Text.Array, context)}";
        if (type.First == 0) return string.Join(' ', items);
        var texts = items.Select(item => item is null ? "NULL" : AsElement(PgText.Of(item, type.Element!, context)));
        return $"{{{PgText.Join(",", texts)}}}";
    }

    public override object Parse(string text, PgType type, PgContext context)
    {
        var items = type.First == 0 ? text.Split(' ', StringSplitOptions.RemoveEmptyEntries) : Elements(text.Trim());
        return items.Select(item => item is null ? null : PgText.Parse(item, type.Element!, context)).ToArray();
    }

    public override void Send(object value, PgType type, PgContext context, ByteBuilder to)
    {
        var (items, element) = ((object?[])value, type.Element!);
        var (dimensions, hasNull) = (items.Length == 0 ? 0u : 1, Array.IndexOf(items, null) < 0 ? 0u : 1);
        to.UInt32(dimensions).UInt32(hasNull).UInt32((uint)element.Oid);
        if (items.Length > 0) to.UInt32((uint)items.Length).UInt32((uint)type.First);
        foreach (var item in items) PgBinary.Write(item, element, isBinary: true, context, to);
    }

    public override object Receive(ReadOnlySpan<byte> bytes, PgType type, PgContext context)
    {
        if (bytes.Length == 12 && ReadInt32BigEndian(bytes) == 0) return Array.Empty<object?>();
        if (bytes.Length < 20 || ReadInt32BigEndian(bytes[8..]) != type.Element!.Oid) throw Malformed(type);
        if (ReadInt32BigEndian(bytes) != 1 || ReadInt32BigEndian(bytes[16..]) != type.First)
            throw PgError.NotServed("an array with bounds or several dimensions");
        List<object?> items = [];
        for (var rest = bytes[20..]; !rest.IsEmpty;)
        {
            if (!TryReadInt32BigEndian(rest, out var length) || length > rest.Length - 4) throw Malformed(type);
            items.Add(length < 0 ? null : PgBinary.Read(rest.Slice(4, length), type.Element, context));
            rest = rest[(4 + Math.Max(0, length))..];
        }

        return items.Count == ReadInt32BigEndian(bytes[12..]) ? items.ToArray() : throw Malformed(type);
    }

    private static string AsElement(string text) =>
        text.Length == 0 || text.AsSpan().ContainsAny(NeedQuotes) || text.Equals("null", StringComparison.OrdinalIgnoreCase)
            ? PgText.Quoted(text, "\\\"") : text;

    private static IEnumerable<string?> Elements(string text)
    {
        if (text is not ['{', .. var inner, '}'])
            throw text.Contains("]={", StringComparison.Ordinal) ? PgError.NotServed("an array with bounds") : Malformed();
        if (string.IsNullOrWhiteSpace(inner)) yield break;
        for (var at = 0; at <= inner.Length; at++)
        {
            var (item, length, isOpen, isPlain) = (new StringBuilder(), 0, false, true);
            var isQuoted = false;
            for (; at < inner.Length && (isOpen || inner[at] != ','); at++)
            {
                var letter = inner[at];
                var isBlank = !isOpen && letter is ' ' or (>= '\t' and <= '\r');
                if (!isOpen && letter is '{' or '}') throw PgError.NotServed("an array of several dimensions");
                if (!isOpen && !isBlank && (isQuoted || (letter == '"' && length > 0))) throw Malformed();
                isQuoted |= letter == '"';
                isPlain &= letter is not ('"' or '\\');
                if (letter == '"') isOpen = !isOpen;
                else if (!isBlank || item.Length > 0) item.Append(letter != '\\' ? letter : ++at < inner.Length ? inner[at] : throw Malformed());
                if (!isBlank) length = item.Length;
            }

            if (isOpen || (isPlain && length == 0)) throw Malformed();
            yield return item.ToString(0, length) is var element && isPlain && element.Equals("null", StringComparison.OrdinalIgnoreCase) ? null : element;
        }

        OperationError Malformed() => PgError.Of("22P02", $"malformed array literal: \"{SqlText.Short(text)}\"");
    }
}
