using System.Collections.Concurrent;
using System.Collections.Frozen;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>Translates between the types of this dialect and those that columns are declared with.</summary>
internal static class PgColumnTypes
{
    private const int MaxLength = 10_485_760, MaxTimeDigits = 6, MaxCachedTypes = 10_000;

    /// <summary>Types are compared by their instances, so each user-defined type has one.</summary>
    private static readonly ConcurrentDictionary<(string Schema, ColumnType Type), PgType> Cache = [];

    /// <summary>PostgreSQL and its common extensions have these, so they are refused as not served, and not as unknown.</summary>
    private static readonly FrozenSet<string> NotServed = (
        "bit varbit box circle line lseg path point polygon cidr macaddr macaddr8 money xml jsonpath pg_lsn xid xid8 cid tid "
        + "int4range int8range numrange daterange tsrange tstzrange int4multirange int8multirange nummultirange datemultirange tsmultirange tstzmultirange "
        + "regdictionary regoper regoperator regrole regcollation aclitem hstore ltree vector geometry geography")
        .Split(' ').ToFrozenSet();

    /// <summary>The type of a column that is declared so.</summary>
    public static ColumnType Of(PgTerm.Cast written, PgCatalog catalog) => Of(Resolved(written.Type, catalog, written.At), written.Sizes, written.At);

    public static ColumnType Of(PgType type, int[]? sizes = null, int? at = null)
    {
        if (type.Column is { Domain: not null } domain)
            return sizes is null or [] ? domain : throw PgError.Syntax($"type modifier is not allowed for type \"{type}\"", at);
        if (type is { Element: { } element, First: 1 }) return Of(element, sizes, at).Array;
        var column = type.Column ?? (type == PgType.Unknown || type == PgType.Identifier ? new ColumnType(TypeFamily.Text)
            : throw PgError.NotServed($"a column of type {type}", at: at));
        return Sized(column, sizes ?? [], at);
    }

    /// <summary>The type of its values, which is never a domain.</summary>
    /// <param name="schema">The database of a user-defined type.</param>
    public static PgType TypeOf(ColumnType column, string schema)
    {
        var element = column.Family is TypeFamily.Enum or TypeFamily.Composite ? UserType(column.Base.Element, schema) : PgType.Of(column.Family);
        return column.IsArray ? element.Array : element;
    }

    /// <summary>The type as it was declared, which may be a domain.</summary>
    public static PgType DeclaredTypeOf(ColumnType column, string database) => column switch
    {
        { Domain: not null } => UserType(column, database),
        { ElementDomain: not null } => UserType(column.Element, database).Array,
        _ => TypeOf(column, database),
    };

    /// <summary>The type itself, or the user-defined type that it names if the parser did not know it.</summary>
    public static PgType Resolved(PgType type, PgCatalog catalog, int? at = null)
    {
        if ((type.Element ?? type).Path is not { } path) return type;
        if (path is []) return catalog.TypeOf(type.Oid) ?? throw PgError.NotServed($"a parameter of the type with OID {type.Oid}");
        var found = catalog.FindType(Array.ConvertAll(path, name => new PgName(name, true)));

        // PostgreSQL would choose its own type over the row type of a table named path or money.
        if (found is not null && !(found.IsComposite && path is [var bare] && NotServed.Contains(bare)))
            return type.Element is null ? found : found.Array;
        if (!NotServed.Contains(path[^1]) && catalog.Find(Array.ConvertAll(path, name => new PgName(name, true))) is PgTable or PgView)
            throw PgError.NotServed($"the row type of {path[^1]}", "only a table that SQL has created has one", at);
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
        (TypeFamily.Time or TypeFamily.TimeTz or TypeFamily.Timestamp or TypeFamily.TimestampTz or TypeFamily.Interval, [>= 0 and var digits]) =>
            column with { Size = Math.Min(digits, MaxTimeDigits) },
        _ => throw PgError.Syntax($"type modifier is not allowed for type \"{column}\"", at),
    };

    private static Operations.OperationError Invalid(string message, int? at) => PgError.Of("22023", message, at);

    private static PgType UserType(ColumnType column, string database)
    {
        if (Cache.TryGetValue((database, column), out var known)) return known;
        if (Cache.Count >= MaxCachedTypes) Cache.Clear();
        var name = column.UserTypeName!;
        var (title, oid, arrayOid) = (PgNames.Quoted(name), TypeLookup.OidOf(database, name), TypeLookup.OidOf(database, name + "[]"));
        return Cache.GetOrAdd((database, column), column switch
        {
            { Domain: not null } => PgType.DomainOf(column, title, oid, arrayOid, database, TypeOf(column, database)),
            { Family: TypeFamily.Enum } => PgType.EnumOf(column, title, oid, arrayOid, database),
            _ => PgType.CompositeOf(
                column, title, oid, arrayOid, database, [.. column.Fields.Select(one => (one.Name, DeclaredTypeOf(one.Type, database)))]),
        });
    }
}
