using Harper.Core.Operations;

namespace Harper.Core.Sql.Postgres;

/// <summary>Casts between row types. A row is an array of the values of its fields, and only its type knows their names.</summary>
internal static class RowCasts
{
    /// <summary>Nothing becomes the bare type <c>record</c> here, because that would lose the types of the fields.</summary>
    public static CastPlace PlaceOf(PgType from, PgType to)
    {
        if (from.IsComposite) return from.Oid == to.Oid ? CastPlace.Implicit : CastPlace.Never;
        if (from.Fields.Length != to.Fields.Length) return CastPlace.Never;
        var places = from.Fields.Zip(to.Fields, (one, other) => PgCasts.PlaceOf(one.Type, other.Type));
        return places.DefaultIfEmpty(CastPlace.Implicit).Max();
    }

    public static Typed? TryCast(PgLowering statement, Typed row, PgType to, CastPlace place)
    {
        if (to == PgType.Record) return row;
        if (row.Type == PgType.Record && row.Value is Syntax.Literal { Value: null }) return Typed.Of(row.At, null, to);
        if (row.Fields is null && PlaceOf(row.Type, to) > place) return null;
        if (row.Fields is null || (row.Type.Oid == to.Oid && to.IsComposite))
            return Conversion(row.Type, to) is null ? new Typed(row.Value, to) : statement.Builtin(row.At, PgFunctionCatalog.Cast, to, [row]);
        if (row.Type.IsComposite) return null;
        if (row.Fields.Length != to.Fields.Length) throw CannotCast(row.Type, to);
        var cast = Typed.Native(row.At, "[]", to, row.Fields.Select(Field));

        // An outer join makes a whole row null.
        return row.IsWholeRow ? Typed.Native(row.At, "CASE", to, row.Is(null), Typed.Of(row.At, null, to), cast) : cast;

        Typed Field(Typed field, int index)
        {
            var value = statement.TryConvert(field, to.Fields[index].Type, place) ?? throw CannotCast(row.Type, to);
            return to.Column?.Fields[index].Type is not { Size: not null } sized ? value
                : statement.Map($"size {sized.Modifiers} {place}", value, value.Type, given => PgCasts.Sized(given, sized, place));
        }
    }

    /// <summary>Converts fields by position. Two versions of one type, as before and after ALTER TYPE, match them by number.</summary>
    public static Func<object, PgContext, object?>? Conversion(PgType from, PgType to)
    {
        if (to == PgType.Record) return null;
        if (!to.IsComposite && from.Fields.Select(one => one.Type).SequenceEqual(to.Fields.Select(one => one.Type))) return null;
        var isSameType = from.IsComposite && from.Oid == to.Oid;
        if (!isSameType && from.Fields.Length != to.Fields.Length) throw CannotCast(from, to);
        var numbers = isSameType ? from.Column!.Fields.Select(one => one.Number).ToList() : null;
        var sources = to.Fields.Select((_, index) => numbers?.IndexOf(to.Column!.Fields[index].Number) ?? index).ToArray();
        return (row, context) => sources.Select((source, index) => source < 0 ? null
            : Sized(PgCasts.Assign(((object?[])row)[source], from.Fields[source].Type, to.Fields[index].Type, context), to, index)).ToArray();
    }

    /// <summary>Applies the length or precision of a field to its value.</summary>
    public static object? Sized(object? value, PgType row, int index) => PgCasts.Sized(value, row.Column?.Fields[index].Type);

    /// <summary>Completes a field that was read from text, binary or JSON. A null has not passed the field's domain yet.</summary>
    public static object? Input(object? value, PgType row, int index, PgContext context) =>
        value is null ? DomainValues.Checked(null, row.Fields[index].Type, context) : Sized(value, row, index);

    private static OperationError CannotCast(PgType from, PgType to) => PgError.Of("42846", $"cannot cast type {from} to {to}");
}
