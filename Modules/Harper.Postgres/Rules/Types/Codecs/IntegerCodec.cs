using System.Globalization;
using System.Numerics;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Postgres;

/// <summary>Integers and OIDs, including those that are shown as names.</summary>
internal sealed class IntegerCodec : PgCodec
{
    public override string Format(object value, PgType type, PgContext context) =>
        type.IsInteger ? Fitting(value, type).ToString(CultureInfo.InvariantCulture) : context.Catalog.NameOf(PgValue.Long(value), type);

    public override object Parse(string text, PgType type, PgContext context)
    {
        if (long.TryParse(text, CultureInfo.InvariantCulture, out var integer)) return PgValue.Whole(integer, type);
        if (text.Length < 200 && BigInteger.TryParse(text, CultureInfo.InvariantCulture, out _)) throw PgError.OutOfRange(type);
        if (type == PgType.Regconfig) return (double)TextSearch.SearchConfiguration.Named(text).Oid;
        return type.IsInteger || type == PgType.ObjectId ? throw PgError.BadText(type, text) : (double)context.Catalog.OidOf(text, type);
    }

    public override void Send(object value, PgType type, PgContext context, ByteBuilder to) =>
        SendInteger(Fitting(value, type), type.Length, to);

    public override object Receive(ReadOnlySpan<byte> bytes, PgType type, PgContext context) =>
        PgValue.Whole((long)new BigInteger(Fixed(bytes, type), type.IsOid, isBigEndian: true), type);

    public override object? FromStored(object stored, ColumnType column, PgType type) =>
        (stored is double number && double.IsInteger(number)) || (stored is BigInteger && type == PgType.Int8) ? stored : null;

    public override bool ComparesAsStored(ColumnType column) => true;

    private static long Fitting(object value, PgType type) =>
        PgValue.Long(value) is var whole && whole >= type.Range.Least && whole <= type.Range.Most ? whole : throw PgValue.Misfit(value, $"of type {type}");
}
