using System.Globalization;
using System.Text.Json;
using Harper.Core.Values;

namespace Harper.Core.Operations.Writes;

/// <summary>Converts texts from forms and CSV to numbers and booleans.</summary>
internal static class TextValue
{
    /// <summary>False: the type needs no conversion, or the text is no value of the type. The caller then checks the text like any other value.</summary>
    public static bool TryWrite(string? type, ref Utf8JsonReader json, RecordBuffer values)
    {
        if (json.TokenType != JsonTokenType.String) return false;
        switch (type)
        {
            case "Int" or "Long" or "Float" when double.TryParse(json.GetString(), NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && Fits(type, number):
                new ValueWriter(values).Number(number);
                return true;
            case "Boolean" when bool.TryParse(json.GetString(), out var flag):
                new ValueWriter(values).Boolean(flag);
                return true;
            default:
                return false;
        }
    }

    private static bool Fits(string type, double number) => double.IsFinite(number) && type switch
    {
        "Int" => Math.Floor(number) == number && number is >= int.MinValue and <= int.MaxValue,
        "Long" => Math.Floor(number) == number && Math.Abs(number) <= 9007199254740992,
        _ => true,
    };
}
