using Harper.Core.Sql.Postgres;

namespace Harper.Core.Schema;

/// <summary>A type of SQL without its modifiers. The names are stored.</summary>
internal enum TypeFamily : byte
{
    Boolean, SmallInt, Integer, BigInt, Real, Double, Numeric, Text, Varchar, Char, Uuid,
    Date, Time, Timestamp, TimestampTz, Interval, Json, Jsonb, Bytea, Inet, Enum, Composite,
    TsVector, TsQuery, Regconfig, Citext, TimeTz,
}

/// <summary>A type's row of <c>pg_type</c>, and how the engine holds its values.</summary>
/// <param name="Title">The name in messages, if it differs.</param>
/// <param name="Category">The letter of <c>typcategory</c>.</param>
internal sealed record TypeEntry(int Oid, int ArrayOid, string Name, string? Title, short Length, char Category, PgForm Form);

/// <summary>The registry of column types (ADR 49).</summary>
internal static class TypeDescriptors
{
    public static readonly TypeDescriptor[] All =
    [
        new BooleanDescriptor(), .. IntegerDescriptor.All, new RealDescriptor(), new DoubleDescriptor(), new NumericDescriptor(),
        .. TextDescriptor.All, new UuidDescriptor(), .. TimeDescriptor.All, new IntervalDescriptor(), new JsonDescriptor(),
        new JsonbDescriptor(), new ByteaDescriptor(), new InetDescriptor(), new EnumDescriptor(), new CompositeDescriptor(),
        new TsVectorDescriptor(), new TsQueryDescriptor(), new CitextDescriptor(), new TimeTzDescriptor(),
    ];

    private static readonly TypeDescriptor[] ByFamily = [.. All.OrderBy(descriptor => descriptor.Family)];

    public static TypeDescriptor Of(TypeFamily family) => ByFamily[(int)family];
}
