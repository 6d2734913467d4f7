using System.Text;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Postgres;

/// <summary>Converts the values of one <see cref="PgForm"/> to and from PostgreSQL's text and binary formats, and the stored form (ADR 49).</summary>
internal abstract class PgCodec
{
    private static readonly PgCodec[] ByForm = Array.ConvertAll(Enum.GetValues<PgForm>(), Create);

    public static PgCodec Of(PgType type) => ExpressionTypeCodec.Has(type) ? ExpressionTypeCodec.Instance : ByForm[(int)type.Form];

    public virtual string Format(object value, PgType type, PgContext context) => PgValue.Text(value);

    public abstract object Parse(string text, PgType type, PgContext context);

    /// <summary>By default the binary format is the text.</summary>
    public virtual void Send(object value, PgType type, PgContext context, ByteBuilder to) => Encoding.UTF8.GetBytes(Format(value, type, context), to);

    public virtual object Receive(ReadOnlySpan<byte> bytes, PgType type, PgContext context) => Parse(PgBinary.Utf8(bytes), type, context);

    /// <summary>Returns null if the stored value is not of the type.</summary>
    public virtual object? FromStored(object stored, ColumnType column, PgType type) => stored as string;

    public virtual object? ToStored(object value, ColumnType column) => value;

    /// <inheritdoc cref="PgStoredValues.ComparesAsStored"/>
    public virtual bool ComparesAsStored(ColumnType column) => false;

    protected static OperationError Malformed(PgType type) => PgError.Of("22P03", $"incorrect binary data format for type {type}");

    /// <summary>The bytes of a type that has a fixed length.</summary>
    protected static ReadOnlySpan<byte> Fixed(ReadOnlySpan<byte> bytes, PgType type) => bytes.Length == type.Length ? bytes : throw Malformed(type);

    protected static ByteBuilder SendInteger(long number, int length, ByteBuilder to) => length switch
    {
        2 => to.UInt16((ushort)number),
        4 => to.UInt32((uint)number),
        _ => to.UInt32((uint)(number >> 32)).UInt32((uint)number),
    };

    private static PgCodec Create(PgForm form) => form switch
    {
        PgForm.Truth => new BooleanCodec(),
        PgForm.Whole => new IntegerCodec(),
        PgForm.Float => new FloatCodec(),
        PgForm.Numeric => new NumericCodec(),
        PgForm.Text => new StringCodec(),
        PgForm.Bytes => new ByteaCodec(),
        PgForm.Uuid or PgForm.Ranked => new DescriptorCodec(),
        PgForm.Json => new JsonTypeCodec(),
        PgForm.Time => new TimeCodec(),
        PgForm.Interval => new IntervalCodec(),
        PgForm.List => new ArrayCodec(),
        PgForm.Record => new RowTypeCodec(),
        _ => throw new ArgumentOutOfRangeException(nameof(form)),
    };
}
