using System.Collections.Frozen;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Harper.Core.Operations.Writes;
using Harper.Core.Schema;

namespace Harper.Core.BulkLoad;

/// <summary>Turns a cell of a CSV file into a value (R-BLK-06): by the declared type of its attribute, or else by the type of its column.</summary>
public static partial class CellCoercion
{
    /// <summary>The greatest whole number whose neighbours float64 tells apart.</summary>
    internal const double MaxExact = 9007199254740991;

    /// <summary>What programs write where a value is missing. Such a cell may stand in a column of numbers.</summary>
    private static readonly FrozenSet<string>.AlternateLookup<ReadOnlySpan<char>> Missing = FrozenSet.ToFrozenSet(
        [@"\N", "null", "nan", "undefined", "none", "na", "n/a", "-", "--", "?", "#N/A", "#NV", "#REF!", "#DIV/0!", "#VALUE!", "#NUM!", "#NAME?", "#NULL!"],
        StringComparer.OrdinalIgnoreCase).GetAlternateLookup<ReadOnlySpan<char>>();

    /// <summary>Writes the cell as a JSON value.</summary>
    /// <param name="type">The attribute's declared type; null or <c>Any</c>: guess.</param>
    public static void Write(Utf8JsonWriter json, string cell, string? type) => Write(json, cell, new CellRules { Type = type }, isQuoted: false);

    /// <summary>Writes the cell as a JSON value by the rules of its column.</summary>
    public static void Write(Utf8JsonWriter json, string cell, in CellRules rules, bool isQuoted)
    {
        var isText = isQuoted && rules.QuotedIsText;
        if (rules.IsGuarded && FormulaGuard.IsOn(cell)) (cell, isText) = (cell[1..], true);
        else if (!rules.IsOfSheet && cell is ['=', '"', .. var formula, '"'] && !formula.Contains('"', StringComparison.Ordinal))
        {
            // ="007": programs write a text this way so that a spreadsheet does not turn it into a number.
            if (rules.IsTold) Write(json, formula, rules with { QuotedIsText = true }, isQuoted: true);
            else json.WriteStringValue(formula);
            return;
        }
        if (IsNull(cell, rules, isText))
        {
            json.WriteNullValue();
            return;
        }
        if (rules.IsTold && ToldTypes.TryWrite(json, cell, rules)) return;
        switch (rules.Type)
        {
            // Only the usual spelling of a whole number counts, so that no two keys become one.
            case null or "Any" when rules.StoredKeys is { } keys && IsUsualNumber(cell) && keys.IsText(cell) is { } asText:
                if (asText) json.WriteStringValue(cell);
                else json.WriteRawValue(cell);
                break;
            case null or "Any" when isText || rules.Kind == ColumnKind.String:
                if (isText && IsContainer(cell)) json.WriteRawValue(cell);
                else json.WriteStringValue(cell);
                break;
            case null or "Any":
                WriteGuess(json, cell, rules);
                break;
            case "String" or "ID":
                json.WriteStringValue(cell);
                break;
            case "Int" or "Long" or "Float" or "BigInt" when JsonNumber().IsMatch(cell) && !(rules.HasDecimalCommas && cell.Contains('.', StringComparison.Ordinal)):
                json.WriteRawValue(cell);
                break;
            case "Int" or "Long" or "Float" or "BigInt" when TryWriteSpelled(json, cell, rules):
                break;
            case "Boolean" when FlagOf(cell) is { } flag:
                json.WriteBooleanValue(flag);
                break;
            case "Date" when SpelledDate.ToIso(cell, rules.OrderOf(cell)) is { } date:
                json.WriteStringValue(date);
                break;
            default:
                // Lists, nested types and blobs are JSON. The table's own check reports a value that does not fit.
                if (IsContainer(cell) && (rules.Type != "Blob" || IsBlob(cell))) json.WriteRawValue(cell);
                else json.WriteStringValue(cell);
                break;
        }
    }

    /// <summary>
    /// Why a cell cannot be written as its column's type without guessing; null: no guess is needed, or the table's own check reports the problem.
    /// </summary>
    internal static string? ProblemOf(string cell, in CellRules rules, bool isQuoted)
    {
        if (rules.Type is null or "Any" or "String" or "ID" || IsNull(cell, rules, isQuoted && rules.QuotedIsText)) return null;
        if (rules.IsGuarded) cell = FormulaGuard.Remove(cell);
        if (rules.IsTold && !rules.IsOfSheet && cell is ['=', '"', .. var formula, '"']) cell = formula;
        if (rules.Type == "Date" && TimeAlone().IsMatch(cell)) return $"'{cell}' is a time without a day";
        if (rules.Type == "Date" && rules.Dates == DateOrder.Unknown && SpelledDate.IsUnclear(cell))
            return $"'{cell}' may have the day or the month first: say which with 'dates': 'dmy' or 'mdy'";
        if (rules.Type == "Date" && rules.OrderOf(cell) is var order && SpelledDate.Contradicts(cell, order))
            return $"'{cell}' does not have the {(order == DateOrder.MonthFirst ? "month" : "day")} first: say the order with 'dates': 'dmy' or 'mdy'";
        if (TypedValue.IsNumber(rules.Type) && SpelledNumber.Read(cell) is not NumberMarks.None and var marks && !rules.IsClear(marks)) return Unclear(cell);
        return rules.IsTold && !ToldTypes.TryWrite(null, cell, rules) ? $"'{CsvBatches.Short(cell)}' is no {rules.Type}" : null;
    }

    /// <summary>How a cell that is a number is written.</summary>
    /// <param name="isDeclared">False: digits that float64 would round are a code and not a number.</param>
    internal static NumberMarks MarksOf(string cell, bool isDeclared)
    {
        var marks = SpelledNumber.Read(cell);
        if (isDeclared || (cell.Length < 16 && !cell.AsSpan().ContainsAny('e', 'E'))) return marks;
        if (marks == NumberMarks.None) return IsPlainNumber(cell, default) && IsExact(cell) ? NumberMarks.Point : marks;
        var (point, comma) = SpelledNumber.Both(cell);
        return (point.Length == 0 || IsExact(point)) && (comma.Length == 0 || IsExact(comma)) ? marks : NumberMarks.None;
    }

    internal static bool IsMissing(string cell) => Missing.Contains(cell.AsSpan().Trim());

    internal static bool IsFlag(string cell) => cell is "true" or "TRUE" or "True" or "false" or "FALSE" or "False";

    /// <summary>Whether the cell is a JSON object or list.</summary>
    internal static bool IsContainer(string cell) => cell.AsSpan().TrimEnd() is ['{', .., '}'] or ['[', .., ']'] && IsJson(cell);

    internal static bool IsUsualNumber(string cell) =>
        cell.Length < 18 && long.TryParse(cell, CultureInfo.InvariantCulture, out var whole) && Math.Abs(whole) <= MaxExact
        && whole.ToString(CultureInfo.InvariantCulture) == cell;

    internal static bool IsJsonNumber(string cell) => JsonNumber().IsMatch(cell);

    /// <summary>For messages: the two ways to read the cell, and the option that decides between them.</summary>
    internal static string Unclear(string cell)
    {
        var (point, comma) = SpelledNumber.Both(cell);
        var readings = point.Length == 0 || comma.Length == 0 ? $"'{cell}' may be the number {point}{comma} or a text" : $"'{cell}' may be {point} or {comma}";
        return $"{readings}: say which with 'decimal': '.' or ','";
    }

    /// <param name="isText">The file marks the cell as a text.</param>
    private static bool IsNull(string cell, in CellRules rules, bool isText)
    {
        var holdsTexts = rules.Type is "String" or "ID" || rules.Kind == ColumnKind.String;
        var holdsAny = rules.Type is null or "Any" && rules.Kind == ColumnKind.Any;
        if (isText && (holdsTexts || rules.Type is null or "Any" or "Bytes" or "Blob")) return false;
        if (rules.Nulls?.Contains(cell) == true) return true;
        if (holdsTexts || holdsAny) return cell.Length == 0 ? rules.QuotedIsText : rules.Nulls is null && (holdsAny ? IsNull(cell) : cell == @"\N");
        if (string.IsNullOrWhiteSpace(cell)) return true;
        return rules.Nulls is null && (rules.Kind == ColumnKind.Any ? IsNull(cell) : !char.IsAsciiDigit(cell[0]) && IsMissing(cell));
    }

    private static void WriteGuess(Utf8JsonWriter json, string cell, in CellRules rules)
    {
        if (cell.Length == 0) json.WriteStringValue(cell);
        else if (rules.QuotedIsText && !rules.HasDecimalCommas && !rules.DoubtsPoints && JsonNumber().IsMatch(cell)) json.WriteRawValue(cell);
        else if (IsFlag(cell)) json.WriteBooleanValue(cell[0] is 't' or 'T');
        else if (IsPlainNumber(cell, rules)) WriteNumber(json, cell, cell);
        else if (rules.IsNumeric && TryWriteSpelled(json, cell, rules)) return;
        else if (IsContainer(cell)) json.WriteRawValue(cell);
        else json.WriteStringValue(cell);
    }

    private static bool IsPlainNumber(string cell, in CellRules rules)
    {
        var text = cell.AsSpan().Trim();
        if (text.IsEmpty || text[^1] > '9' || !PlainNumber().IsMatch(text) || text.IndexOfAnyInRange('0', '9') < 0) return false;
        // Most numbers have no point, or one that can only be a decimal point. These are settled without a closer look.
        return !(rules.HasDecimalCommas || rules.DoubtsPoints) || text.IndexOf('.') < 0 || (!rules.HasDecimalCommas && rules.IsClear(SpelledNumber.Read(cell)));
    }

    private static bool TryWriteSpelled(Utf8JsonWriter json, string cell, in CellRules rules)
    {
        if (!rules.IsClear(SpelledNumber.Read(cell))) return false;
        Span<char> number = stackalloc char[SpelledNumber.MaxWritten];
        var length = SpelledNumber.Write(cell, rules.DecimalMark, number);
        if (length == 0) return false;
        if (rules.Type is null or "Any") WriteNumber(json, cell, number[..length]);
        else json.WriteRawValue(number[..length]);
        return true;
    }

    /// <summary>Writes a number. If float64 would round its digits, it writes the cell as text, since they may be an identifier.</summary>
    private static void WriteNumber(Utf8JsonWriter json, string cell, ReadOnlySpan<char> text)
    {
        var number = double.Parse(text, CultureInfo.InvariantCulture);
        if (IsExact(text, number)) json.WriteNumberValue(number);
        else json.WriteStringValue(cell);
    }

    private static bool IsExact(string text) => IsExact(text, double.Parse(text, CultureInfo.InvariantCulture));

    private static bool IsExact(ReadOnlySpan<char> text, double number) => Math.Abs(number) <= MaxExact || (double.IsFinite(number) && text.ContainsAny('e', 'E'));

    internal static bool? FlagOf(string cell) => cell.Trim().ToLowerInvariant() switch
    {
        "true" or "t" or "yes" or "y" or "1" => true,
        "false" or "f" or "no" or "n" or "0" => false,
        _ => null,
    };

    internal static bool IsNull(string cell) => cell is "null" or "NULL" or "undefined" or "NaN" or @"\N"; // MySQL and PostgreSQL write \N.

    /// <summary>Any other JSON in the cell of a blob is its text.</summary>
    private static bool IsBlob(string container)
    {
        var json = new Utf8JsonReader(Encoding.UTF8.GetBytes(container));
        return json.Read() && JsonBlob.Fits(ref json);
    }

    private static bool IsJson(string cell)
    {
        try
        {
            using var document = JsonDocument.Parse(cell);
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    [GeneratedRegex(@"^\s*[0-9]{1,2}:[0-9:.]{2,16}\s*([AaPp][Mm]|Z)?\s*$")]
    private static partial Regex TimeAlone();

    // No leading zeros (they are part of codes), no exponents (they are part of names), no plus (it is part of telephone numbers).
    [GeneratedRegex(@"^-?(0|[1-9][0-9]*)?(\.[0-9]*)?$")]
    private static partial Regex PlainNumber();

    [GeneratedRegex(@"^-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][+-]?[0-9]+)?$")]
    private static partial Regex JsonNumber();
}
