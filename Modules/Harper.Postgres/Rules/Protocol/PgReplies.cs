using System.Text;
using Harper.Core.Operations;
using Harper.Core.Sql.Postgres;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Postgres;

/// <summary>Collects the messages to a client. One that fails while it is written leaves nothing behind.</summary>
internal class PgReplies
{
    public const char Parsed = '1', Bound = '2', Closed = '3', Suspended = 's', NoStatement = 'I';

    private const int FullBytes = 32 << 10;

    private ByteBuilder _bytes = new();
    private int _whole;

    public ReadOnlyMemory<byte> Written => _bytes.WrittenMemory[.._whole];

    /// <summary>Returns the session's <c>client_min_messages</c>.</summary>
    public Func<string> MinimumLevel { get; set; } = () => "notice";

    public bool IsFull => _whole >= FullBytes;

    public void Clear() => (_bytes, _whole) = (_bytes.Length > 2 * FullBytes ? new ByteBuilder() : _bytes.Clear(), 0);

    /// <summary>The answer to a request for encryption, which is no whole message.</summary>
    public void Encryption(bool isOffered) => _whole = _bytes.Byte((byte)(isOffered ? 'S' : 'N')).Length;

    public void Bare(char kind) => End(Begin(kind));

    public void AskPassword() => End(Begin('R').UInt32(3));

    public void Welcome(int process, int secret)
    {
        End(Begin('R').UInt32(0));
        End(Begin('K').UInt32((uint)process).UInt32((uint)secret));
    }

    /// <summary>Tells a newer client that the node speaks version 3.0, without these extensions.</summary>
    public void Negotiate(List<string> unknown) => End(unknown.Aggregate(Begin('v').UInt32(3 << 16).UInt32((uint)unknown.Count), Text));

    public void Parameter(string name, string value) => End(Text(Text(Begin('S'), name), value));

    public void Notification(int process, string channel, string payload) => End(Text(Text(Begin('A').UInt32((uint)process), channel), payload));

    public void Ready(char state) => End(Begin('Z').Byte((byte)state));

    public virtual void Complete(string tag) => End(Text(Begin('C'), tag));

    public void Warning(string state, string message)
    {
        if (MinimumLevel() != "error") Notify("WARNING", state, message, new());
    }

    public void Remark(string state, string message)
    {
        if (MinimumLevel() is not ("warning" or "error")) Notify("NOTICE", state, message, new());
    }

    /// <summary>Sends a message of RAISE. INFO is sent whatever the minimum level is.</summary>
    /// <param name="level">In lower case.</param>
    public void Report(string level, string state, string message, SqlDiagnostics fields)
    {
        if (level == "info" || RankOf(level) >= RankOf(MinimumLevel()))
            Notify(level.ToUpperInvariant(), state, message, fields);

        static int RankOf(string name) => name switch { "log" => 1, "info" or "notice" => 2, "warning" => 3, "error" => 4, _ => 0 };
    }

    /// <param name="text">The statement that the place of the error counts in.</param>
    public void Error(OperationError error, string text, bool isFatal)
    {
        var (message, hint) = SharedErrors.Describe(error);
        var to = Notice('E', isFatal ? "FATAL" : "ERROR", PgError.StateOf(error), message);
        if (error.Sql?.At is { } at && at <= text.Length) Text(to, $"P{text[..at].EnumerateRunes().Count() + 1}");

        var fields = PgDiagnostics.Of(error);
        Fields(to, fields with { Hint = fields.Hint ?? hint });

        // By this routine JDBC and others know that they must prepare the statement again.
        if (error.Kind is { } routine) Text(to, "R" + routine);
        End(to.Byte(0));
    }

    public void Types(PgType[] types) =>
        End(types.Aggregate(Begin('t').UInt16((ushort)types.Length), (to, type) => to.UInt32((uint)(type == PgType.Unknown ? PgType.Text : type).Oid)));

    /// <param name="columns">Null: the statement gives no rows.</param>
    public virtual void Describe(PgField[]? columns, bool[] formats)
    {
        var to = columns is null ? Begin('n') : Begin('T').UInt16((ushort)columns.Length);
        if (columns is not null) PgMessage.CheckFormats(formats, columns.Length);
        for (var index = 0; index < columns?.Length; index++)
        {
            var (column, isBinary) = (columns[index], PgMessage.IsBinary(formats, index));
            Text(to, column.Name).UInt32((uint)column.Table).UInt16((ushort)column.Place);
            to.UInt32((uint)column.Type.Oid).UInt16((ushort)column.Type.Length).UInt32((uint)column.Modifier).UInt16(isBinary ? (ushort)1 : (ushort)0);
        }

        End(to);
    }

    public virtual void Row(object?[] row, PgField[] columns, bool[] formats, PgContext context) =>
        End(Values(Begin('D'), row, columns, formats, context));

    public void BeginCopy(bool isIn, CopyFormat format, PgField[] columns)
    {
        var code = format.IsBinary ? (byte)1 : (byte)0;
        End(columns.Aggregate(Begin(isIn ? 'G' : 'H').Byte(code).UInt16((ushort)columns.Length), (to, _) => to.UInt16(code)));
        if (isIn || !format.HasHeader) return;
        var (line, header) = (Begin('d'), format with { QuotesAll = false });
        for (var place = 0; place < columns.Length; place++) header.WriteField(columns[place].Name, place == 0, line);
        End(line.Byte((byte)'\n'));
    }

    /// <param name="row">Null: the data ends.</param>
    /// <param name="isFirst">Drivers expect the binary signature in one message with what follows it.</param>
    public void Copy(object?[]? row, PgField[] columns, CopyFormat format, PgContext context, bool isFirst)
    {
        if (format.IsBinary && Begin('d').Bytes(isFirst ? CopyFormat.Signature : []) is var to)
            End(row is null ? to.UInt16(ushort.MaxValue) : Values(to, row, columns, [true], context));
        else if (row is not null)
            End(Line(Begin('d'), row, columns, format, context));
        if (row is null) Bare('c');
    }

    protected virtual void Notify(string severity, string state, string message, SqlDiagnostics fields) =>
        End(Fields(Notice('N', severity, state, message), fields).Byte(0));

    private static ByteBuilder Fields(ByteBuilder to, SqlDiagnostics fields)
    {
        (char, string?)[] all =
        [
            ('D', fields.Detail), ('H', fields.Hint), ('W', fields.Context), ('s', fields.Schema), ('t', fields.Table), ('c', fields.Column),
            ('d', fields.DataType), ('n', fields.Constraint),
        ];
        foreach (var (letter, value) in all)
            if (value is not null) Text(to, letter + value);
        return to;
    }

    private static ByteBuilder Line(ByteBuilder to, object?[] row, PgField[] columns, CopyFormat format, PgContext context)
    {
        for (var place = 0; place < columns.Length; place++)
            format.WriteField(row[place] is { } value ? PgText.Of(value, columns[place].Type, context) : null, place == 0, to);
        return to.Byte((byte)'\n');
    }

    private static ByteBuilder Values(ByteBuilder to, object?[] row, PgField[] columns, bool[] formats, PgContext context)
    {
        var place = 0;
        try
        {
            for (to.UInt16((ushort)columns.Length); place < columns.Length; place++)
                PgBinary.Write(row[place], columns[place].Type, PgMessage.IsBinary(formats, place), context, to);
            return to;
        }
        catch (OperationError error)
        {
            throw PgError.Of(PgError.StateOf(error), $"column \"{columns[place].Name}\": {error.Message}");
        }
    }

    public static ByteBuilder Text(ByteBuilder to, string text)
    {
        Encoding.UTF8.GetBytes(text.Replace('\0', '\uFFFD'), to);
        return to.Byte(0);
    }

    private ByteBuilder Notice(char kind, string severity, string state, string message) =>
        ((string[])["S" + severity, "V" + severity, "C" + state, "M" + message]).Aggregate(Begin(kind), Text);

    public ByteBuilder Begin(char kind)
    {
        _bytes.Truncate(_whole);
        return _bytes.Byte((byte)kind).UInt32(0);
    }

    public void End(ByteBuilder to)
    {
        to.SetUInt32(_whole + 1, (uint)(to.Length - _whole - 1));
        _whole = to.Length;
    }
}

/// <summary>A column of an answer as a client is told of it.</summary>
/// <param name="Table">With <paramref name="Place"/>, its row of <c>pg_attribute</c>; 0: it is computed.</param>
internal sealed record PgField(string Name, PgType Type, long Table = 0, int Place = 0, int Modifier = -1)
{
    public static PgField[]? Of(Lowered? rows) => rows?.Columns.Select(output => output.Value.Origin is var (table, column)
        ? new PgField(output.Name, output.Type, table.Oid, table.Columns.IndexOf(column) + 1, column.Modifier)
        : new PgField(output.Name, output.Type)).ToArray();
}
