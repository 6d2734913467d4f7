using System.Buffers.Binary;
using System.Buffers.Text;
using System.Text;
using Harper.Core.Operations;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Postgres;

/// <summary>Reads the data of COPY FROM as the values that its columns store.</summary>
internal sealed class CopiedRows(CopyPiece piece, CopyFormat format, PgTable table, List<PgColumn> columns, PgContext context)
{
    private readonly ByteBuilder _field = new();
    private readonly List<CopiedField> _fields = [];
    private readonly bool[] _isInteger = [.. columns.Select(column => column is { IsBlank: false, Type.IsInteger: true })];

    /// <summary>What ends a field, and last what begins a quote or an escape.</summary>
    private readonly byte[] _stops = [10, 13, (byte)format.Delimiter, (byte)(format.IsCsv ? format.Quote : '\\')];

    private int _at;
    private bool? _endsWithReturn;

    /// <summary>The line of the row that the reader has in hand; null before the first row and after the last.</summary>
    public int? Line { get; private set; }

    private ReadOnlySpan<byte> Rest => piece.Data.Span[_at..];

    public static OperationError AtLine(OperationError error, long line) =>
        new(400, $"{error.Message} (COPY, line {line})") { Sql = (PgError.StateOf(error), null), Violation = error.Violation };

    public IEnumerable<object?[]> Read()
    {
        var line = piece.LinesBefore + 1;
        if (line == 1 && format.IsBinary && !Take(CopyFormat.Signature.Length).SequenceEqual(CopyFormat.Signature))
            throw Malformed("COPY file signature not recognized");
        if (line == 1 && format.HasHeader) (_, line) = (Fields(), 2);
        while (Rest is not ([] or [0xFF, 0xFF] or [(byte)'\\', (byte)'.'] or [(byte)'\\', (byte)'.', 10 or 13, ..]))
        {
            var row = Row(line);
            Line = line++;
            yield return row;
            Line = null;
        }
    }

    private static OperationError Malformed(string reason) => PgError.Of("22P04", reason);

    private object?[] Row(int line)
    {
        try
        {
            if (format.IsBinary && columns.Find(column => column.IsBlank) is { } blank)
                throw PgError.Of("42P18", $"column \"{blank.Name}\" has no type yet: declare the attribute");
            var fields = format.IsBinary ? null : Fields();
            var count = fields?.Count ?? BinaryPrimitives.ReadUInt16BigEndian(Take(2));
            if (count != columns.Count)
                throw Malformed(count > columns.Count ? "extra data after last expected column" : $"missing data for column \"{columns[count].Name}\"");
            var row = new object?[count];
            for (var place = 0; place < row.Length; place++)
            {
                var column = columns[place];
                var value = fields is null ? Binary(column.Type) : Parsed(fields[place], column);
                row[place] = column.Stored(value, column.Type, context);
            }

            for (var place = 0; place < row.Length; place++)
                if (row[place] is null && columns[place].IsRequired) throw NullIn(row, columns[place]);
            return row;
        }
        catch (OperationError error) when (error.Sql is not null)
        {
            throw AtLine(error, line);
        }
    }

    private OperationError NullIn(object?[] row, PgColumn required) =>
        Violations.Null(table, required.Name, column => row.ElementAtOrDefault(columns.IndexOf(column)), context);

    private object? Parsed(CopiedField field, PgColumn column)
    {
        if (field.Number is { } number) return PgValue.Whole(number, column.Type);
        if (field.Text is not { } text) return null;
        if (column.IsBlank && column.Undoubted(text).Length > 0) column.Expect(Sorts.Text);
        return PgText.Parse(text, column.Type, context);
    }

    private ReadOnlySpan<byte> Take(int length) =>
        length <= Rest.Length ? piece.Data.Span[_at..(_at += length)] : throw Malformed("unexpected end of COPY data");

    private object? Binary(PgType type) =>
        BinaryPrimitives.ReadInt32BigEndian(Take(4)) is >= 0 and var length ? PgBinary.Read(Take(length), type, context) : null;

    private List<CopiedField> Fields()
    {
        _fields.Clear();
        _fields.Add(NextField());
        while (Rest.StartsWith((byte)format.Delimiter))
        {
            _at++;
            if (NextField() is var field && _fields.Count <= columns.Count) _fields.Add(field);
        }

        // A stray end of another kind would split a row.
        if (!Rest.IsEmpty && (Rest[0] == '\r' && !Rest.StartsWith("\r\n"u8)) is var isReturn && (_endsWithReturn ??= isReturn) != isReturn)
            throw Malformed($"{(format.IsCsv ? "unquoted" : "literal")} {(isReturn ? "carriage return" : "newline")} found in data");
        _at += Rest.StartsWith("\r\n"u8) ? 2 : Math.Min(1, Rest.Length);
        return _fields;
    }

    /// <summary>The plain digits of an integer column are parsed without making a string.</summary>
    private CopiedField NextField()
    {
        var rest = Rest;
        if (_fields.Count < _isInteger.Length && _isInteger[_fields.Count] && rest is [>= (byte)'0' and <= (byte)'9', ..]
            && Utf8Parser.TryParse(rest, out long number, out var length) && rest.IndexOfAny(_stops) == length && rest[length] != _stops[^1]
            && !Ascii.Equals(rest[..length], format.Null))
        {
            _at += length;
            return new CopiedField(null, number);
        }

        return new CopiedField(Field(), null);
    }

    private string? Field()
    {
        var rest = Rest;
        if (rest.IndexOfAny(_stops) is >= 0 and var end && rest[end] != _stops[^1])
        {
            _at += end;
            return PgBinary.Utf8(rest[..end]) is var plain && plain == format.Null ? null : plain;
        }

        var (isOpen, isQuoted) = (false, false);
        for (_field.Clear(); isOpen || (Rest is [not (10 or 13) and var next, ..] && next != format.Delimiter);)
        {
            var letter = Take(1)[0];
            if (!format.IsCsv && letter == '\\') _field.Byte(letter).Bytes(Take(1));
            else if (isOpen && letter == format.Escape && Rest is [var escaped, ..] && (escaped == format.Quote || escaped == format.Escape))
                _field.Bytes(Take(1));
            else if (format.IsCsv && letter == format.Quote) (isOpen, isQuoted) = (!isOpen, true);
            else _field.Byte(letter);
        }

        var text = PgBinary.Utf8(_field.Written);
        return !isQuoted && text == format.Null ? null : format.IsCsv ? text : PgLexer.Unescaped(text, isCopy: true);
    }

    private readonly record struct CopiedField(string? Text, long? Number);
}
