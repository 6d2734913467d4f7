using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>The declared type of a variable.</summary>
/// <param name="Sizing">Applies its length or precision.</param>
internal readonly record struct PlType(PgType Type, Func<object, object?>? Sizing = null)
{
    private bool IsField { get; init; }

    public static PlType Resolve(PlVariable variable, PgCatalog catalog)
    {
        switch (variable.Type)
        {
            case PlTypeName.Named named:
                var type = PgColumnTypes.Resolved(named.Type, catalog);
                if ((type.Element ?? type).Category is 'P' or 'X' && type != PgType.Record)
                    throw PgError.Of(PgError.NotServedState, $"variable \"{variable.Name}\" has pseudo-type {type}");
                return new(type, named.Sizes is [] ? null : PgCasts.Sizing(type, named.Sizes, CastPlace.Assignment));
            case PlTypeName.OfRow row:
                return new(RowTypeOf(row.Table, catalog) ?? throw catalog.Missing(row.Table));
            default:
                var path = ((PlTypeName.OfColumn)variable.Type).Path;
                if (RowTypeOf(path[..^1], catalog) is not { } table || PlRows.IndexOf(table, path[^1]) is not (>= 0 and var index))
                    throw PgError.Syntax($"invalid type name \"{string.Join('.', path)}%TYPE\"");
                return OfField(table, index) with { IsField = false };
        }
    }

    public static PlType OfField(PgType row, int index) =>
        new(row.Fields[index].Type, row.Column?.Fields[index].Type is { Size: not null } sized ? SizingOf(sized) : null) { IsField = true };

    /// <summary>An assignment cast if there is one, and otherwise a conversion through text. A record takes the type of its value.</summary>
    public PlValue Convert(PlValue given, PgContext context)
    {
        var (value, from) = given;
        if (Type == PgType.Record) return AsRecord(given);
        if (from == PgType.TriggerArguments && Type.Element is not null)
            return Type.Oid == from.Oid && !IsField ? given : throw PlTriggerVariables.LowerBoundLost(IsField ? "storing" : "casting");
        if (from != Type && value is not null)
        {
            value = from.Form == PgForm.Record && Type.Form == PgForm.Record ? ConvertRow(given, context)
                : from != PgType.Unknown && PgCasts.PlaceOf(from, Type) <= CastPlace.Assignment ? PgCasts.Assign(value, from, Type.Base, context)
                : PgText.Parse(PgText.Of(value, from.Base, context), Type.Base, context);
        }

        if (value is not null && Sizing is not null) value = Sizing(value);
        return new(DomainValues.Checked(value, Type, context), Type);
    }

    private static Func<object, object?> SizingOf(ColumnType column) => value => PgCasts.Sized(value, column);

    private static PgType? RowTypeOf(PgName[] path, PgCatalog catalog)
    {
        if (catalog.Find(path) is not { } relation) return catalog.FindType(path) is { IsComposite: true } composite ? composite : null;
        if (relation.RowType() is { } declared) return declared;
        if (relation is PgTable table && table.Columns.Exists(column => column.IsUndeclared))
            throw PgError.NotServed($"%TYPE or %ROWTYPE of \"{table.Name}\", which has attributes without a type", "use a record variable");
        return PgType.RecordOf([.. relation.Shape.Select(column => (column.Name, column.Type))]);
    }

    private static PlValue AsRecord(PlValue given)
    {
        if (given.Type.Form != PgForm.Record)
            return given.Value is null ? new(null, PgType.Record) : throw PgError.Mismatch("cannot assign non-composite value to a record variable");
        if (!Array.Exists(given.Type.Fields, field => field.Type == PgType.Unknown)) return given;
        var fields = Array.ConvertAll(given.Type.Fields, field => field.Type == PgType.Unknown ? (field.Name, PgType.Text) : field);
        return given with { Type = PgType.RecordOf(fields) };
    }

    /// <summary>Fields are matched by position. Missing ones become null, and extra ones are dropped.</summary>
    private object? ConvertRow(PlValue row, PgContext context)
    {
        if (Type.IsComposite && row.Type.Oid == Type.Oid) return PgCasts.Assign(row.Value, row.Type, Type.Base, context);
        var fields = new object?[Type.Fields.Length];
        for (var index = 0; index < fields.Length; index++) fields[index] = OfField(Type, index).Convert(row.Field(index), context).Value;
        return fields;
    }
}
