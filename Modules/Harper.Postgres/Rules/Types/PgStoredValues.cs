using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>The ways between the values of a declared column as the engine holds them, and the plain ones that records have.</summary>
internal sealed class PgStoredValues(ColumnType column, PgType type)
{
    private readonly PgType _element = type.Base.Element ?? type.Base;
    private readonly ColumnType _single = column.Element;
    private readonly PgCodec _codec = PgCodec.Of(type.Element ?? type);

    /// <summary>The engine compares stored values and constants as they are. Those of other types need <see cref="Spelled"/>, or must be read.</summary>
    public bool ComparesAsStored => !column.IsArray && _codec.ComparesAsStored(column);

    private Func<object, object?> Fitted => field ??= column.Size is not { } size ? value => value
        : PgCasts.Sizing(_element, column.Family == TypeFamily.Numeric ? [size, column.Scale] : [size], CastPlace.Assignment);

    /// <summary>Null: the stored value is none of the type.</summary>
    public object? Read(object stored)
    {
        if (!column.IsArray) return ReadOne(stored);
        if (stored is not object?[] items) return null;
        if (items is [object?[], ..] && column.Family != TypeFamily.Jsonb)
        {
            var slices = Array.ConvertAll(items, item => item is null ? null : Read(item));
            return slices.Contains(null) ? null : PgMatrix.Stack(slices);
        }

        var read = new object?[items.Length];
        for (var place = 0; place < items.Length; place++)
            if (items[place] is { } item && (read[place] = ReadOne(item)) is null) return null;
        return read;
    }

    /// <summary>The same for a session. Release 0.3.0 would compute wrong unique keys for nested lists, and read a negative zero of a real as 0.</summary>
    public object? Write(object value, PgContext context)
    {
        if (value is PgMatrix && !context.Settings.MayStoreExtendedValues())
            throw PgError.NotServed("storing a multidimensional array while a member may run a release before 0.4.0", "upgrade and connect all nodes");
        var stored = Write(value);
        var dropsSign = column.Family == TypeFamily.Real && (stored is 0d or object?[]) && !context.Settings.MayStoreExtendedValues();
        return dropsSign ? WithoutNegativeZero(stored) : stored;
    }

    /// <summary>Rounds a value to the sizes of the column, or refuses it, and gives what is stored.</summary>
    public object? Write(object value) => value switch
    {
        // Dimensions are stored as nested lists, and a jsonb element can be a list itself.
        PgMatrix when column.Family == TypeFamily.Jsonb => throw PgError.NotServed("storing a jsonb array of several dimensions", "use one jsonb value"),
        PgMatrix matrix => matrix.Slices().Select(slice => Write(slice)).ToArray(),
        _ => column.IsArray ? Array.ConvertAll((object?[])value, item => item is null ? null : WriteOne(item)) : WriteOne(value),
    };

    /// <summary>A single value in the stored form. One that the column could not hold equals no stored value, but has its place among them.</summary>
    public object? Spelled(object value)
    {
        // Integers are computed as doubles, but only floats have a negative zero.
        if (value is double number && number == 0 && double.IsNegative(number) && _element.Form != PgForm.Float) value = 0d;
        return _codec.ToStored(value, _single);
    }

    private static object? WithoutNegativeZero(object? stored) => stored switch
    {
        0d => 0d,
        object?[] items => Array.ConvertAll(items, WithoutNegativeZero),
        _ => stored,
    };

    private object? WriteOne(object value) => PgNonFinite.Of(value) is null ? Spelled(Fitted(value)!) : throw PgNonFinite.NotStored();

    private object? ReadOne(object stored) => _codec.FromStored(stored, _single, _element);
}
