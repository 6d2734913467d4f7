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
        if (value is PgMatrix matrix) return $"{{{PgText.Join(",", matrix.Slices().Select(slice => Format(slice, type, context)))}}}";
        var items = (object?[])value;
        if (type == PgType.TriggerArguments) return $"[0:{((object?[])value).Length - 1}]={Format(value, PgType.Text.Array, context)}";
        if (type.First == 0) return string.Join(' ', items);
        var texts = items.Select(item => item is null ? "NULL" : AsElement(PgText.Of(item, type.Element!, context)));
        return $"{{{PgText.Join(",", texts)}}}";
    }

    public override object Parse(string text, PgType type, PgContext context)
    {
        if (type.First == 1 && SubArrays(text) is { } parts)
        {
            var slices = parts.ConvertAll(object? (part) => Parse(part, type, context));
            return PgMatrix.Stack(slices) ?? throw BadLiteral(text);
        }

        var items = type.First == 0 ? text.Split(' ', StringSplitOptions.RemoveEmptyEntries) : Elements(text.Trim());
        return items.Select(item => item is null ? null : PgText.Parse(item, type.Element!, context)).ToArray();
    }

    public override void Send(object value, PgType type, PgContext context, ByteBuilder to)
    {
        var (items, element) = (PgMatrix.ElementsOf(value), type.Element!);
        var (lengths, hasNull) = (PgMatrix.LengthsOf(value), Array.IndexOf(items, null) < 0 ? 0u : 1);
        to.UInt32((uint)lengths.Length).UInt32(hasNull).UInt32((uint)element.Oid);
        foreach (var length in lengths) to.UInt32((uint)length).UInt32((uint)type.First);
        foreach (var item in items) PgBinary.Write(item, element, isBinary: true, context, to);
    }

    public override object Receive(ReadOnlySpan<byte> bytes, PgType type, PgContext context)
    {
        if (bytes.Length == 12 && ReadInt32BigEndian(bytes) == 0) return Array.Empty<object?>();
        if (bytes.Length < 20 || ReadInt32BigEndian(bytes[8..]) != type.Element!.Oid) throw Malformed(type);
        var dimensions = ReadInt32BigEndian(bytes);
        if (dimensions > PgMatrix.MaxDimensions) throw PgMatrix.TooDeep();
        if (dimensions < 1 || bytes.Length < 12 + (8 * dimensions)) throw Malformed(type);
        var lengths = new int[dimensions];
        for (var index = 0; index < dimensions; index++)
        {
            if ((lengths[index] = ReadInt32BigEndian(bytes[(12 + (8 * index))..])) < 0) throw Malformed(type);
            if (ReadInt32BigEndian(bytes[(16 + (8 * index))..]) != type.First) throw PgError.NotServed("an array with bounds");
        }

        List<object?> items = [];
        for (var rest = bytes[(12 + (8 * dimensions))..]; !rest.IsEmpty;)
        {
            if (!TryReadInt32BigEndian(rest, out var length) || length > rest.Length - 4) throw Malformed(type);
            items.Add(length < 0 ? null : PgBinary.Read(rest.Slice(4, length), type.Element, context));
            rest = rest[(4 + Math.Max(0, length))..];
        }

        return items.Count == lengths.Aggregate(1d, (size, length) => size * length) ? PgMatrix.Of(lengths, [.. items]) : throw Malformed(type);
    }

    private static string AsElement(string text) =>
        text.Length == 0 || text.AsSpan().ContainsAny(NeedQuotes) || text.Equals("null", StringComparison.OrdinalIgnoreCase)
            ? PgText.Quoted(text, "\\\"") : text;

    private static OperationError BadLiteral(string text) => PgError.Of("22P02", $"malformed array literal: \"{SqlText.Short(text)}\"");

    /// <summary>Splits <c>{{1,2},{3,4}}</c> at its outer commas. Returns null if the literal has one dimension.</summary>
    private static List<string>? SubArrays(string text)
    {
        if (text.AsSpan().Trim() is not ['{', .. var inner, '}'] || inner.TrimStart() is not ['{', ..]) return null;
        var (parts, start, depth, isQuoted) = (new List<string>(), 0, 0, false);
        for (var at = 0; at < inner.Length; at++)
        {
            if (inner[at] == '\\') at++;
            else if (inner[at] == '"') isQuoted = !isQuoted;
            else if (isQuoted) continue;
            else if (inner[at] == '{' && ++depth == PgMatrix.MaxDimensions) throw PgMatrix.TooDeep();
            else if (inner[at] == '}' && --depth < 0) throw BadLiteral(text);
            else if (inner[at] == ',' && depth == 0)
            {
                parts.Add(inner[start..at].ToString());
                start = at + 1;
            }
        }

        return [.. parts, inner[start..].ToString()];
    }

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
                if (!isOpen && letter is '{' or '}') throw Malformed();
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

        OperationError Malformed() => BadLiteral(text);
    }
}
