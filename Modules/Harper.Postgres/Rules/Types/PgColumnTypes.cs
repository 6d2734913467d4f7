using System.Collections.Concurrent;
using System.Collections.Frozen;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>Translates between the types of this dialect and those that columns are declared with.</summary>
internal static class PgColumnTypes
{
    private const int MaxLength = 10_485_760, MaxTimeDigits = 6, MaxKeptEnums = 10_000;

    /// <summary>Types are compared by their instances, so each enum has one.</summary>
    private static readonly ConcurrentDictionary<(string Schema, ColumnType Enum), PgType> Enums = [];

    /// <summary>PostgreSQL and its common extensions have these, so they are refused as not served, and not as unknown.</summary>
    private static readonly FrozenSet<string> NotServed = (
        "bit varbit box circle line lseg path point polygon cidr macaddr macaddr8 money timetz tsquery tsvector xml jsonpath pg_lsn xid xid8 cid tid "
        + "int4range int8range numrange daterange tsrange tstzrange int4multirange int8multirange nummultirange datemultirange tsmultirange tstzmultirange "
        + "regconfig regdictionary regoper regoperator regrole regcollation aclitem refcursor citext hstore ltree vector geometry geography")
        .Split(' ').ToFrozenSet();

    /// <summary>The type of a column that is declared so.</summary>
    public static ColumnType Of(PgTerm.Cast written, PgCatalog catalog) => Of(Resolved(written.Type, catalog, written.At), written.Sizes, written.At);

    public static ColumnType Of(PgType type, int[]? sizes = null, int? at = null)
    {
        if (type is { Element: { } element, First: 1 }) return Of(element, sizes, at) with { IsArray = true };
        var column = type.Column ?? (type == PgType.Unknown || type == PgType.Identifier ? new ColumnType(TypeFamily.Text)
            : throw PgError.NotServed($"a column of type {type}", at: at));
        return Sized(column, sizes ?? [], at);
    }

    /// <param name="schema">That of an enum.</param>
    public static PgType TypeOf(ColumnType column, string schema)
    {
        var element = column.Family == TypeFamily.Enum ? EnumOf(column.Element, schema) : PgType.Of(column.Family);
        return column.IsArray ? element.Array : element;
    }

    /// <summary>The type itself, or the enum that it names if the parser did not know it.</summary>
    public static PgType Resolved(PgType type, PgCatalog catalog, int? at = null)
    {
        if ((type.Element ?? type).Path is not { } path) return type;
        if (path is []) return catalog.TypeOf(type.Oid) ?? throw PgError.NotServed($"a parameter of the type with OID {type.Oid}");
        if (catalog.FindEnum(Array.ConvertAll(path, name => new PgName(name, true))) is { } found) return type.Element is null ? found : found.Array;
        if (!NotServed.Contains(path[^1]) && catalog.Find(Array.ConvertAll(path, name => new PgName(name, true))) is PgTable or PgView)
            throw PgError.NotServed($"the row type of {path[^1]}", at: at);
        throw NotServed.Contains(path[^1]) || path is [PgCatalog.Standard, _] ? PgError.NotServed($"the type {path[^1]}", at: at)
            : PgError.Of("42704", $"type \"{string.Join('.', path)}{(type.Element is null ? "" : "[]")}\" does not exist", at);
    }

    /// <summary>As <c>pg_attribute.atttypmod</c> has it; -1: there is none.</summary>
    public static int ModifierOf(ColumnType? column) => column?.Size is not { } size ? -1 : column.Family switch
    {
        TypeFamily.Varchar or TypeFamily.Char => size + 4,
        TypeFamily.Numeric => ((size << 16) | (column.Scale & 0x7FF)) + 4,
        TypeFamily.Interval => (0x7FFF << 16) | size,
        _ => size,
    };

    private static ColumnType Sized(ColumnType column, int[] sizes, int? at) => (column.Family, sizes) switch
    {
        (TypeFamily.Char, []) => throw PgError.NotServed("a column of type bpchar without a length", "use text", at),
        (_, []) => column,
        (TypeFamily.Varchar or TypeFamily.Char, [var length]) => length is >= 1 and <= MaxLength ? column with { Size = length } : throw Invalid(
            $"length for type {column.Spelling} {(length < 1 ? "must be at least 1" : $"cannot exceed {MaxLength}")}", at),
        (TypeFamily.Numeric, [< 1 or > PgNumeric.MaxDigits, ..]) => throw Invalid($"NUMERIC precision {sizes[0]} must be between 1 and 1000", at),
        (TypeFamily.Numeric, [_, < -PgNumeric.MaxDigits or > PgNumeric.MaxDigits]) =>
            throw Invalid($"NUMERIC scale {sizes[1]} must be between -1000 and 1000", at),
        (TypeFamily.Numeric, [_] or [_, _]) => column with { Size = sizes[0], Scale = sizes.ElementAtOrDefault(1) },
        (TypeFamily.Time or TypeFamily.Timestamp or TypeFamily.TimestampTz or TypeFamily.Interval, [>= 0 and var digits]) =>
            column with { Size = Math.Min(digits, MaxTimeDigits) },
        _ => throw PgError.Syntax($"type modifier is not allowed for type \"{column}\"", at),
    };

    private static Operations.OperationError Invalid(string message, int? at) => PgError.Of("22023", message, at);

    private static PgType EnumOf(ColumnType column, string schema)
    {
        if (Enums.TryGetValue((schema, column), out var known)) return known;
        if (Enums.Count >= MaxKeptEnums) Enums.Clear();
        var (name, title) = ($"{schema}/type/{column.EnumName}", PgNames.Quoted(column.EnumName));
        return Enums.GetOrAdd((schema, column), PgType.EnumOf(column, title, (int)PgCatalog.OidOf(name), (int)PgCatalog.OidOf(name + "[]")));
    }
}
