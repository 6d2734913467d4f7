using System.Globalization;
using System.Numerics;
using Harper.Core.Schema;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.Postgres.PgType;

namespace Harper.Core.Sql.Postgres;

/// <summary>Where a conversion may happen, from everywhere to nowhere.</summary>
internal enum CastPlace : byte { Implicit, Assignment, Explicit, Never }

/// <summary>Which type becomes which other, and how.</summary>
internal static class PgCasts
{
    /// <summary>Each becomes a later one of its category by itself.</summary>
    private static readonly PgType[] Widening = [Int2, Int4, Int8, Numeric, Float4, Float8, Date, Timestamp, Timestamptz];

    public static int RankOf(PgType type) => System.Array.IndexOf(Widening, type);

    public static CastPlace PlaceOf(PgType from, PgType to)
    {
        if (from == to || from == Unknown) return CastPlace.Implicit;

        if (from.HasDomain || to.HasDomain) return PlaceOf(from.Base, to.Base);

        // A prepared statement may know an enum as it was before it got a further label.
        if (from.Category == 'E' && from.Oid == to.Oid) return CastPlace.Implicit;
        if (from.Form == PgForm.Record && to.Form == PgForm.Record) return RowCasts.PlaceOf(from, to);
        if (from.Element is { } one && to.Element is { } other) return PlaceOf(one, other);

        if (to == Citext) return CastPlace.Assignment;

        // No attribute can be declared as a uuid, so one stands for its text.
        if (to.Category == 'S') return (from.Category == 'S' && to != Letter) || from == Uuid ? CastPlace.Implicit : CastPlace.Assignment;
        if (from.Category == 'S') return to == Regclass ? CastPlace.Implicit : CastPlace.Explicit;
        if (from.Category == to.Category && RankOf(from) >= 0 && RankOf(to) >= 0) return RankOf(from) < RankOf(to) ? CastPlace.Implicit : CastPlace.Assignment;
        return (from.Form, to.Form) switch
        {
            (PgForm.Whole, PgForm.Whole) => to.IsOid ? CastPlace.Implicit : CastPlace.Assignment,
            _ when (from, to) == (PgType.Time, TimeTz) => CastPlace.Implicit,
            _ when (from, to) == (TimeTz, PgType.Time) || (from, to) == (Timestamptz, TimeTz) => CastPlace.Assignment,
            (PgForm.Json, PgForm.Json) => CastPlace.Assignment,
            (PgForm.Time, PgForm.Interval) when from == PgType.Time => CastPlace.Implicit,
            (PgForm.Time or PgForm.Interval, PgForm.Time) when to == PgType.Time && from != Date => CastPlace.Assignment,
            _ when (from, to) == (Bool, Int4) || (from, to) == (Int4, Bool) || (from == Jsonb && to.Category is 'N' or 'B') => CastPlace.Explicit,
            _ => ExpressionTypeCodec.PlaceOf(from, to),
        };
    }

    /// <summary>The type that values of all these can take; null: there is none.</summary>
    public static PgType? Common(IEnumerable<PgType> types)
    {
        var common = Unknown;
        foreach (var type in types.Select(one => one.Base))
        {
            if (PlaceOf(type, common) == CastPlace.Implicit) continue;
            if (PlaceOf(common, type) != CastPlace.Implicit) return null;
            common = type;
        }

        return common == Unknown ? Text : common;
    }

    /// <summary>Whether a cast leaves every value as it is. In UTC that also holds for a cast to timestamptz.</summary>
    public static bool IsBinaryCoercible(PgType from, PgType to, PgZone zone) =>
        (to == Timestamptz && (from == Date || from == Timestamp) && zone == PgZone.Utc) || Conversion(from, to) is null;

    public static Volatility VolatilityOf(PgType from, PgType to)
    {
        if (from.Element is { } one && to.Element is { } other) return VolatilityOf(one, other);
        if (to.HasDomain || to == TimeTz || to.Form == PgForm.Record) return Volatility.Stable;
        var usesText = from.Category == 'S' || to.Category == 'S';
        var isStable = usesText ? from.HasStableText || to.HasStableText : from == Timestamptz || to == Timestamptz;
        return isStable ? Volatility.Stable : Volatility.Immutable;
    }

    /// <summary>Null: the engine holds the values of both types alike, so indexes still serve.</summary>
    public static Func<object, PgContext, object?>? Conversion(PgType from, PgType to) => (from.Form, to.Form) switch
    {
        _ when from == to => null,
        _ when to.HasDomain => (value, context) => Assign(value, from, to, context),
        _ when from.HasDomain => Conversion(from.Base, to),
        (PgForm.Record, PgForm.Record) => RowCasts.Conversion(from, to),
        _ when ExpressionTypeCodec.Has(from) || ExpressionTypeCodec.Has(to) => (value, context) => ExpressionTypeCodec.Cast(value, from, to, context),
        _ when to == Citext && Conversion(from, Text) is var asText =>
            (value, context) => PgText.Parse(PgValue.Text(asText?.Invoke(value, context) ?? value), to, context),
        (PgForm.Text, PgForm.Text) when from == Bpchar && to != Letter => (value, _) => PgValue.Text(value).TrimEnd(' '),
        (PgForm.Ranked, PgForm.Text) when to != Letter => (value, _) => from.Column!.Descriptor.CastToText(PgValue.Text(value)),
        (PgForm.Text or PgForm.Uuid or PgForm.Json, PgForm.Text) when to != Letter => null,
        (PgForm.Truth, PgForm.Text) => (value, _) => value is true ? "true" : "false",
        (PgForm.List, PgForm.List) => Conversion(from.Element!, to.Element!) is not { } each ? null
            : (value, context) => PgMatrix.Map(value, item => item is null ? null : each(item, context)),
        _ when (from, to) == (Int4, Letter) || (from, to) == (Letter, Int4) =>
            throw PgError.NotServed("a cast between integer and \"char\"", "use chr or ascii"),
        _ when (from == Int2 || from == Int4) && to.IsOid => (value, _) => (double)(uint)PgValue.Long(value),
        _ when from.IsOid && to == Int4 => (value, _) => (double)(int)PgValue.Long(value),
        (PgForm.Whole, PgForm.Whole) => from.IsInteger && to.Length > from.Length ? null : (value, _) => PgValue.Whole(PgValue.Long(value), to),
        (PgForm.Whole or PgForm.Float, PgForm.Float) => to == Float8 && from != Int8 ? null
            : (value, _) => PgNonFinite.Of(value) is null ? PgValue.Narrowed(PgValue.Float(value), to) : value,
        (PgForm.Whole, PgForm.Numeric) => (value, _) => PgNumeric.OfInteger(value),
        (PgForm.Whole, PgForm.Truth) => (value, _) => PgValue.Long(value) != 0,
        (PgForm.Truth, PgForm.Whole) => (value, _) => value is true ? 1d : 0d,
        (PgForm.Float, PgForm.Whole) => (value, _) =>
            value is PgNonFinite ? throw PgError.OutOfRange(to) : PgValue.Whole((Int128)Math.Round(PgValue.Float(value)), to),
        (PgForm.Float, PgForm.Numeric) => (value, _) => PgNonFinite.Of(value) is { } special ? PgNumeric.OfNonFinite(special)
            : PgNumeric.Parse(PgValue.Float(value).ToString(from == Float4 ? "E5" : "E14", CultureInfo.InvariantCulture)).Trimmed(),
        (PgForm.Numeric, PgForm.Whole) => (value, _) => PgValue.Whole(Int128.CreateSaturating(((PgNumeric)value).Rounded(0).Digits), to),
        (PgForm.Time, PgForm.Time) when RankOf(from) < RankOf(to) && to == Timestamp => null,
        (PgForm.Time, PgForm.Time) => (value, context) => PgTime.EndlessText(value) is not null ? to == PgType.Time ? null : value
            : OfLocal(from == Timestamptz ? context.Zone.ToLocal(PgTime.Of(value)) : PgTime.Of(value), to, context.Zone),
        _ when (from, to) == (Timestamptz, TimeTz) => TimeTzFunctions.FromTimestamp,
        (PgForm.Interval, PgForm.Time) => (value, context) => OfLocal(((PgInterval)value).Micros, to, context.Zone),
        (PgForm.Json, _) when to.Category is 'N' or 'B' => (value, context) => OfJson((string)value, to, context),
        _ => (value, context) => PgText.Parse(PgText.Of(value, from, context), to, context),
    };

    /// <summary>Converts one value, through its text if there is no cast. A domain's constraints are checked, also for null.</summary>
    public static object? Assign(object? value, PgType from, PgType to, PgContext context)
    {
        if (value is not null && Conversion(from.Base, to.Base) is { } convert) value = convert(value, context);
        return DomainValues.Checked(value, to, context);
    }

    /// <summary>Applies the length or precision of a field or domain.</summary>
    public static object? Sized(object? value, ColumnType? column, CastPlace place = CastPlace.Assignment)
    {
        if (value is null || column?.Size is not { } size) return value;
        return Sizing(PgColumnTypes.TypeOf(column, ""), column.Family == TypeFamily.Numeric ? [size, column.Scale] : [size], place)(value);
    }

    /// <summary>Rounds a value to the sizes that follow the name of its type. A text that is too long is cut by a cast, and refused by a column.</summary>
    public static Func<object, object?> Sizing(PgType type, int[] sizes, CastPlace place)
    {
        if (type.Element is { } element && Sizing(element, sizes, place) is var each)
            return value => PgMatrix.Map(value, item => item is null ? null : each(item));
        var sized = PgColumnTypes.Of(type, sizes);
        var (size, limit) = (sized.Size!.Value, sized.Family == TypeFamily.Numeric ? BigInteger.Pow(10, sized.Size.Value - Math.Min(0, sized.Scale)) : 0);
        return sized.Family switch
        {
            TypeFamily.Numeric => value => ((PgNumeric)value).Rounded(sized.Scale) is var rounded
                && (rounded.NonFinite is { } special ? double.IsNaN(special) : BigInteger.Abs(rounded.Digits) < limit)
                ? rounded : throw PgError.Of("22003", "numeric field overflow"),
            TypeFamily.TimeTz => value => TimeTzFunctions.Rounded(value, size),
            TypeFamily.Varchar => Cut,
            TypeFamily.Char => value => Padded(Cut(value), size),
            TypeFamily.Interval => value => value is PgInterval span ? new PgInterval(span.Months, span.Days, Rounded(span.Micros)) : null,
            _ => value => PgTime.EndlessText(value) is null ? PgTime.Value(Rounded(PgTime.Of(value))) : value,
        };

        long Rounded(long micros) => TimeText.Rounded(micros, size, sized.Family);

        string Cut(object value) => place == CastPlace.Explicit ? PgTextFunctions.Part(PgValue.Text(value), 0, size)
            : TextDescriptor.Within(PgValue.Text(value), size) ?? throw PgError.Of("22001", $"value too long for type {sized}");
    }

    /// <summary>With blanks up to so many characters.</summary>
    public static string Padded(string text, int length)
    {
        var characters = text.AsSpan().ContainsAnyInRange('\uD800', '\uDFFF') ? text.EnumerateRunes().Count() : text.Length;
        return text + new string(' ', Math.Max(0, length - characters));
    }

    private static object OfLocal(long local, PgType to, PgZone zone) => to == Timestamptz ? PgTime.Moment(zone.ToMoment(local))
        : PgTime.Value(to == Timestamp ? local : to == Date ? PgTime.Floor(local, TimeUnits.Day) : local - PgTime.Floor(local, TimeUnits.Day));

    private static object? OfJson(string text, PgType to, PgContext context) => text[0] switch
    {
        't' or 'f' when to == Bool => text[0] == 't',
        '-' or (>= '0' and <= '9') when to != Bool && PgNumeric.Parse(text) is var number => Conversion(Numeric, to)?.Invoke(number, context) ?? number,
        _ => throw PgError.BadArgument($"cannot cast jsonb {SqlText.Short(text)} to type {to}"),
    };
}
