using Harper.Core.Operations;

namespace Harper.Core.Sql.Postgres;

/// <summary>Binds operations on values of row types.</summary>
internal static class RowValues
{
    /// <summary>The columns of <c>(row).*</c>.</summary>
    public static IEnumerable<PgOutput> Expand(PgLowering statement, Typed row) => row.Type.Form == PgForm.Record && row.Type != PgType.Record
        ? CalledRows.FieldsOf(row).Select(field => field with { Value = statement.Again(field.Value) })
        : throw PgError.Of("42809", $"type {row.Type} is not composite", row.At);

    public static OperationError NoField(Typed value, PgName name) => value.Type.Form == PgForm.Record
        ? PgError.Of("42703", $"column \"{name}\" not found in data type {value.Type}", value.At)
        : PgError.Of("42809", $"column notation .{name} applied to type {value.Type}, which is not a composite type", value.At);

    /// <summary>Gives a whole row the type of its table, unless it is that of a join or lacks columns that the role may not read.</summary>
    public static Typed AsWholeRow(Typed row, List<ScopeColumn> columns)
    {
        var type = columns is [{ Source: { } source }, ..] ? source.RowType() : columns.FirstOrDefault()?.RowType;
        var fits = type is not null && type.Fields.Select(one => (one.Name, one.Type.Base)).SequenceEqual(row.Type.Fields);
        return (fits ? Typed.Native(row.At, "[]", type!, row.Fields!) : row) with { Fields = row.Fields, IsWholeRow = true };
    }

    /// <summary>A copy of a row with a new value for one field. The other fields of a null row are null.</summary>
    public static Typed WithField(PgLowering statement, Typed row, PgName name, Func<Typed, Typed> change)
    {
        var fields = row.Type.Fields;
        var index = Array.FindIndex(fields, field => field.Name == name.Value);
        if (index < 0) throw row.Type.IsComposite ? NoField(row, name) : PgError.Mismatch($"type {row.Type} is not composite", row.At);
        var value = statement.Convert(change(statement.Again(row).Field(index)), fields[index].Type, CastPlace.Assignment);
        return statement.Compute(row.At, $"set field {index}", row.Type, Assign, row, value);

        object Assign(object?[] given)
        {
            var copy = given[0] is object?[] old ? [.. old] : new object?[fields.Length];
            copy[index] = given[1];
            return copy;
        }
    }

    /// <summary>A row IS NULL if all its fields are null, and IS NOT NULL if none is.</summary>
    public static Typed NullTest(PgLowering statement, Typed row, bool isNull) => statement.Compute(
        row.At, isNull ? "is null" : "is not null", PgType.Bool,
        given => given[0] is object?[] fields ? Array.TrueForAll(fields, field => (field is null) == isNull) : isNull, row);

    /// <summary>Two values of different row types can be compared if their fields have the same types.</summary>
    public static PgType ComparisonType(int at, Typed[] sides)
    {
        var types = sides.Select(side => side.Type).Where(type => type != PgType.Unknown).ToList();
        if (types.Exists(type => type.Form != PgForm.Record)) throw PgLowering.Undefined(at, "=", types[0], types[^1]);
        var common = PgCasts.Common(types) ?? (types.TrueForAll(type => HasSameFields(type, types[0])) ? types[0] : null)
            ?? throw PgError.Mismatch("cannot compare record types with different columns", at);
        return HasJson(common) ? throw PgError.Of("42883", "could not identify an equality operator for type json", at) : common;
    }

    public static bool HasSameFields(PgType one, PgType other) =>
        one.Form == other.Form && one.Fields.Select(field => field.Type.Base).SequenceEqual(other.Fields.Select(field => field.Type.Base));

    /// <summary>A list that the engine orders as PostgreSQL orders the row or array of rows.</summary>
    public static Typed SortKey(PgLowering statement, Typed value)
    {
        var type = value.Type;
        if (HasJson(type)) throw PgError.Of("42883", "could not identify an ordering operator for type json", value.At);
        return statement.Map("row sort key", value, PgType.Record, row => KeyOf(row, type));
    }

    private static bool HasJson(PgType type) =>
        (type.Element ?? type) is var element && (element.Base == PgType.Json || Array.Exists(element.Fields, field => HasJson(field.Type)));

    /// <summary>The flag before each part sorts nulls last.</summary>
    private static object? KeyOf(object? value, PgType type) => value switch
    {
        PgMatrix => MatrixFunctions.WithShape((object?[])KeyOf(PgMatrix.ElementsOf(value), type)!, value),
        object?[] parts =>
            parts.SelectMany((part, index) => new[] { part is null, KeyOf(part, (type.Element ?? type.Fields[index].Type).Base) }).ToArray(),
        string json when type == PgType.Jsonb => PgJson.SortKey(json),
        _ => type.EqualityKey(value),
    };
}
