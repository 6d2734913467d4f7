using System.Buffers;
using System.Globalization;
using System.Text;
using Harper.Core.Values;

namespace Harper.Core.Schema;

/// <summary>Gives a single encoded value, or an element of an array, the one form in which a <see cref="ColumnType"/> stores it.</summary>
internal static class ColumnValues
{
    /// <summary>The <see cref="CastName"/> of the decimals that are stored as texts.</summary>
    public const string DecimalName = "a decimal";

    /// <summary>The name under which <see cref="Coercion"/> casts a constant to the type. Null: constants are cast to its plain type.</summary>
    public static string? CastName(this ColumnType type) => type.PlainType == "String" ? type.Descriptor.CastName : null;

    public static bool IsCastName(string? name) => name is ['a', ' ', ..];

    /// <summary>The text that a constant is compared as. Unlike a write it is not cut or rounded. Null: it is no value of the type.</summary>
    public static string? Cast(ReadOnlySpan<byte> constant, string castName)
    {
        foreach (var descriptor in TypeDescriptors.All)
            if (descriptor.CastName == castName) return descriptor.CastConstant(constant);
        return null;
    }

    /// <summary>Writes the value as the type stores it. False: it is none of the type, and nothing is written.</summary>
    public static bool TryStore(this ColumnType type, ReadOnlySpan<byte> value, IBufferWriter<byte> into) => type.Descriptor.TryStore(type, value, into);

    /// <summary>What a value of the type must be, for a message.</summary>
    public static string Wanted(this ColumnType type) => type.Descriptor.Wanted(type);

    /// <summary>A text, or the digits of a number; null: the value is neither.</summary>
    public static string? TextOf(ReadOnlySpan<byte> value)
    {
        var reader = new ValueReader(value);
        return reader.Kind switch
        {
            ValueKind.Text => Encoding.UTF8.GetString(reader.ReadText()),
            ValueKind.Number => reader.ReadNumber().ToString(CultureInfo.InvariantCulture),
            ValueKind.BigInteger => reader.ReadBigInteger().ToString(CultureInfo.InvariantCulture),
            _ => null,
        };
    }
}
