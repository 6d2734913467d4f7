using System.Globalization;
using System.Numerics;
using Harper.Core.Json;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Queries;

/// <summary>Reads the constant of a condition in a URL. It has no quotes, so the attribute's type, a prefix or its look says what it is.</summary>
internal static class UrlConstants
{
    /// <summary>The encoded value, which is not yet cast.</summary>
    /// <exception cref="OperationError">400: the text cannot have the type.</exception>
    public static byte[] Read(string name, QueryValue.Text text, string? type)
    {
        var value = new RecordBuffer(64);
        var writer = new ValueWriter(value);
        if (text.Value == "null" && text.Type != "string") writer.Null();
        else if (type is null or "Any" || (type, text.Type) is ("ID", "number")) WriteUntyped(name, text, writer);
        else if (IsWrong(text.Value, type)) throw Wrong(name, text.Value, type);
        else if (type == "Boolean") writer.Boolean(Spelled.Truth(text.Value)!.Value);
        // Base64 has no blanks, so they were plus signs.
        else writer.Text(type == "Bytes" ? text.Value.Replace(' ', '+') : text.Value);
        return value.Written.ToArray();
    }

    public static OperationError Wrong(string name, string value, string type) =>
        new(400, $"Invalid value for attribute {name}: \"{value}\", expecting {type}") { Kind = "SyntaxError" };

    private static bool IsWrong(string text, string type) => type switch
    {
        "Int" or "Long" or "BigInt" => !BigInteger.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out _),
        "Float" => Number(text) is null,
        "Date" => Date(text) is null,
        "Boolean" => Spelled.Truth(text) is null,
        _ => false,
    };

    /// <summary>Writes a value for an attribute that may have any type. A prefix names the type; without one, the look of the text decides.</summary>
    private static void WriteUntyped(string name, QueryValue.Text text, ValueWriter writer)
    {
        var number = Number(text.Value);
        switch (text.Type)
        {
            case "string":
                writer.Text(text.Value);
                break;
            case "number" when Math.Abs(number ?? 0) >= JsonNumber.FirstInexact && BigInteger.TryParse(text.Value, CultureInfo.InvariantCulture, out var whole):
                writer.BigInteger(whole);
                break;
            case "number":
                writer.Number(number ?? throw Wrong(name, text.Value, "Float"));
                break;
            case "date":
                writer.Date(Date(text.Value) ?? throw Wrong(name, text.Value, "Date"));
                break;
            case "boolean":
                writer.Boolean(Spelled.Truth(text.Value) ?? throw Wrong(name, text.Value, "Boolean"));
                break;
            default:
                if (text.Value is "true" or "false") writer.Boolean(text.Value == "true");
                else if (number is { } plain && plain.ToString("R", CultureInfo.InvariantCulture) == text.Value) writer.Number(plain);
                else writer.Text(text.Value);
                break;
        }
    }

    private static double? Number(string text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && double.IsFinite(number) ? number : null;

    /// <summary>Four digits are a year, other numbers are milliseconds since 1970.</summary>
    private static double? Date(string text) =>
        text.Length != 4 && Number(text) is { } since ? since : TypedValue.TryDate(text, out var milliseconds) ? milliseconds : Number(text);
}
