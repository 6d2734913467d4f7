using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Postgres;

/// <summary>Serves every type that its <see cref="TypeDescriptor"/> defines in terms of strings, such as uuid, inet and enums.</summary>
internal sealed class DescriptorCodec : PgCodec
{
    public override object Parse(string text, PgType type, PgContext context)
    {
        if (type == PgType.TimeTz) return TimeTzFunctions.Parse(text, context);
        var column = type.Column!;
        if (column.Descriptor.Input(column, text) is { } stored) return FromStored(stored, column, type)!;
        if (column.Family != TypeFamily.Enum) throw PgError.BadText(type, text);
        throw PgError.Of("22P02", $"invalid input value for enum {type}: \"{SqlText.Short(text)}\"");
    }

    public override void Send(object value, PgType type, PgContext context, ByteBuilder to) =>
        to.Bytes(type.Column!.Descriptor.Send(PgValue.Text(value)));

    public override object Receive(ReadOnlySpan<byte> bytes, PgType type, PgContext context) =>
        Parse(type.Column!.Descriptor.Receive(bytes) ?? throw Malformed(type), type, context);

    public override object? FromStored(object stored, ColumnType column, PgType type)
    {
        if (stored is not string text) return null;
        if (!column.IsRanked) return text;
        if (column.Descriptor.HasCostlyRank) return new PgRankedText(text, column);
        return column.RankOf(text) is { } rank ? new PgRankedText(text, rank) : null;
    }

    public override object? ToStored(object value, ColumnType column) => value.ToString();

    public override bool ComparesAsStored(ColumnType column) => !column.IsRanked;
}
