using System.Buffers;
using System.Buffers.Text;
using System.Collections.Frozen;
using System.Globalization;
using System.Numerics;
using System.Text.Json;
using Harper.Core.Json;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.BulkLoad;

/// <summary>The option <c>types</c>. The table need not declare the columns that it names, so their cells are checked and converted here.</summary>
internal static class ToldTypes
{
    private const int MaxDigits = 4096;

    private static readonly string[] Names = ["String", "ID", "Int", "Long", "Float", "BigInt", "Boolean", "Date", "Bytes", "Any"];

    public static FrozenDictionary<string, string> Parse(FieldCheck check)
    {
        var types = new Dictionary<string, string>();
        if (check.Fields.Element("types") is not { ValueKind: not JsonValueKind.Null } given) return FrozenDictionary<string, string>.Empty;
        if (given.ValueKind != JsonValueKind.Object)
            check.Problem("'types' must be an object with the names of columns and their types, such as {\"zip\": \"String\"}");
        else
        {
            foreach (var column in given.EnumerateObject())
            {
                if (TypeOf(column.Value.ToString()) is { } type) types[column.Name.Trim()] = type;
                else check.Problem($"'types' has '{column.Value}' for column '{column.Name}', which is none of {string.Join(", ", Names)}");
            }
        }
        return types.ToFrozenDictionary();
    }

    /// <summary>Whether values of the type that the caller named can be values of the declared type.</summary>
    public static bool Suits(string told, string declared) =>
        told == declared || (TypedValue.IsNumber(told) && TypedValue.IsNumber(declared))
        || (told is "String" or "ID" && declared is "String" or "ID");

    /// <summary>Whether a cell loses something as a value of a type, as 01067 does as a number.</summary>
    /// <param name="isTold">False: the table declares the type, and its check takes fewer spellings.</param>
    public static bool Changes(string cell, string type, bool isTold)
    {
        var text = cell.AsSpan().Trim(" =\"'");
        return type switch
        {
            "Boolean" => isTold && !CellCoercion.IsFlag(cell) && CellCoercion.FlagOf(cell) is not null,
            "Date" => isTold && text.Length is > 0 and not 8 && !text.ContainsAnyExceptInRange('0', '9'),
            "Float" when IsRounded(text) => true,
            _ => isTold && TypedValue.IsNumber(type) && text is ['+', ..] or ['0', >= '0' and <= '9', ..] or ['-', '0', >= '0' and <= '9', ..],
        };
    }

    /// <summary>What the cells lose for which <see cref="Changes"/> holds.</summary>
    public static string LossOf(string type) => type switch
    {
        "Boolean" or "Date" => "their spelling",
        "Float" => "leading zeros, a plus or last digits",
        _ => "leading zeros or a plus",
    };

    /// <summary>Writes a cell that is not null as a value of its column's type. False: it is none.</summary>
    /// <param name="json">Null: the cell is only checked.</param>
    public static bool TryWrite(Utf8JsonWriter? json, string cell, in CellRules rules)
    {
        switch (rules.Type)
        {
            case "Boolean" when CellCoercion.FlagOf(cell) is { } flag:
                json?.WriteBooleanValue(flag);
                return true;
            case "Date" when TypedValue.TryDate(SpelledDate.ToIso(cell, rules.OrderOf(cell)) ?? cell, out var milliseconds):
                if (json is not null) WriteExact(json, value => new ValueWriter(value).Date(milliseconds));
                return true;
            case "Bytes" when Base64.IsValid(cell):
                if (json is not null) WriteExact(json, value => new ValueWriter(value).Binary(Convert.FromBase64String(cell)));
                return true;
            case "BigInt" when cell.Length <= MaxDigits
                && BigInteger.TryParse(Plain(cell, rules), NumberStyles.Integer, CultureInfo.InvariantCulture, out var whole):
                json?.WriteRawValue(whole.ToString(CultureInfo.InvariantCulture));
                return true;
            case "Int" or "Long" or "Float" when double.TryParse(Plain(cell, rules), NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
                && Fits(rules.Type, number):
                json?.WriteNumberValue(number);
                return true;
            default:
                return false;
        }
    }

    private static bool IsRounded(ReadOnlySpan<char> text) =>
        text.Length is > 15 and <= MaxDigits
        && BigInteger.TryParse(text, NumberStyles.Integer | NumberStyles.AllowThousands, CultureInfo.InvariantCulture, out var whole)
        && BigInteger.Abs(whole) > (long)CellCoercion.MaxExact;

    private static string? TypeOf(string name) => name.ToUpperInvariant() switch
    {
        "TEXT" => "String",
        "NUMBER" => "Float",
        "INTEGER" => "Long",
        _ => Array.Find(Names, known => known.Equals(name, StringComparison.OrdinalIgnoreCase)),
    };

    /// <summary>The cell with a decimal point and without thousands. Leading zeros and a plus stay, since the caller has said that these are numbers.</summary>
    private static string Plain(string cell, in CellRules rules)
    {
        Span<char> number = stackalloc char[SpelledNumber.MaxWritten];
        if (SpelledNumber.Write(cell, rules.DecimalMark, number) is var length and > 0) return number[..length].ToString();
        if (!rules.HasDecimalCommas) return cell;
        return cell.Contains('.', StringComparison.Ordinal) ? "" : cell.Replace(',', '.');
    }

    private static bool Fits(string type, double number) => type switch
    {
        "Int" => double.IsInteger(number) && number is >= int.MinValue and <= int.MaxValue,
        "Long" => double.IsInteger(number) && Math.Abs(number) <= CellCoercion.MaxExact,
        _ => double.IsFinite(number),
    };

    private static void WriteExact(Utf8JsonWriter json, Action<IBufferWriter<byte>> write)
    {
        var value = new ArrayBufferWriter<byte>(32);
        write(value);
        ExactValue.Write(value.WrittenSpan, json);
    }
}
