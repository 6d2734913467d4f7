using System.Globalization;
using System.Numerics;
using System.Text;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Rest;

/// <summary>Reads primary keys from URLs.</summary>
public static class PathKey
{
    /// <exception cref="OperationError">400: the text does not fit the type of the key, or is too long.</exception>
    public static KeyName Parse(string text, TableDefinition table)
    {
        var type = table.KeyType;
        if (!Fits(text, type))
            throw new OperationError(400, $"Invalid value for attribute {table.PrimaryKey}: \"{text}\", expecting {type}") { Kind = "SyntaxError" };
        var value = new RecordBuffer(64);
        // If the key may have any type, a text in exactly the form in which numbers are written means the number.
        if (type is null or "Any" && double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && number.ToString("R", CultureInfo.InvariantCulture) == text)
            new ValueWriter(value).Number(number);
        else new ValueWriter(value).Text(text);
        try
        {
            var name = KeyName.Of(value.Written, table.KeyCastType);
            // A URL cannot tell the number from its text, so it also names a record whose key is the text.
            return type is null or "Any" && new ValueReader(value.Written).Kind == ValueKind.Number ? name with { Sent = KeyCodec.FromText(text) } : name;
        }
        catch (KeyFormatException error)
        {
            throw OperationError.Bad(error.Message);
        }
    }

    /// <summary>Null: the text cannot be a key of the table.</summary>
    internal static KeyName? TryParse(string text, TableDefinition table) =>
        Fits(text, table.KeyType) && (table.KeyType != "Date" || TypedValue.TryDate(text, out _)) && Encoding.UTF8.GetByteCount(text) <= RecordKey.MaxBytes
            ? Parse(text, table) : (KeyName?)null;

    private static bool Fits(string text, string? type) => type switch
    {
        "Int" or "Long" or "BigInt" => BigInteger.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _),
        "Float" => double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out _),
        _ => true,
    };
}
