using System.Collections.Frozen;
using System.Text.Json;
using Harper.Core.Operations;

namespace Harper.Core.BulkLoad;

/// <summary>Whether the day or the month comes first in dates such as 01/02/2024.</summary>
public enum DateOrder : byte { Unknown, DayFirst, MonthFirst }

/// <summary>
/// What the caller of a load says about a file that can be read in more than one way. Options that the caller omits are found out from the file.
/// </summary>
public sealed record LoadOptions
{
    public static readonly LoadOptions None = new();

    /// <summary>The name of an encoding; null: it is found out from the file.</summary>
    public string? Encoding { get; init; }

    public char? Separator { get; init; }

    /// <summary>The decimal mark: a point or a comma.</summary>
    public char? Decimal { get; init; }

    public DateOrder Dates { get; init; }

    /// <summary>Whether a value in quotes is text even where it looks like a number.</summary>
    public bool? QuotedIsText { get; init; }

    /// <summary>The names of the file's columns, each with its name in the table; null: the column is left out.</summary>
    public FrozenDictionary<string, string?> Columns { get; init; } = FrozenDictionary<string, string?>.Empty;

    /// <summary>Records without a key get a generated one.</summary>
    public bool GenerateKeys { get; init; }

    /// <summary>Lines that cannot be loaded are listed and left out, and the others are loaded.</summary>
    public bool SkipRefused { get; init; }

    /// <summary>The types of columns, by their names in the file or in the table.</summary>
    internal FrozenDictionary<string, string> Types { get; init; } = FrozenDictionary<string, string>.Empty;

    /// <summary>The words that mean null; null: they are found out from the file.</summary>
    internal FrozenSet<string>? Nulls { get; init; }

    internal StoredKeys? StoredKeys { get; init; }

    /// <summary>An empty cell leaves its attribute out of the record.</summary>
    internal bool SkipEmpty { get; init; }

    /// <summary>Whether texts have a <see cref="FormulaGuard"/>; null: if the file looks like an export.</summary>
    internal bool? IsGuarded { get; init; }

    /// <summary>Whether a row that equals the header is a record; null: <see cref="RepeatedHeader"/> decides.</summary>
    internal bool? KeepsRepeatedHeader { get; init; }

    /// <inheritdoc cref="CellRules.IsOfSheet"/>
    internal bool IsOfSheet { get; init; }

    /// <summary>Whether the first row of a CSV table names the columns; null: <see cref="HeaderDetection"/> decides.</summary>
    internal bool? HasHeader { get; init; }

    /// <summary>The <see cref="JsonLayout.Path"/> of the records; null: <see cref="JsonLayoutSearch"/> decides.</summary>
    internal string? JsonPath { get; init; }

    /// <summary>The options in use that change values of a CSV file, and none of a JSON file.</summary>
    internal IEnumerable<string> CsvOptions()
    {
        if (Decimal is not null) yield return "decimal";
        if (Dates != DateOrder.Unknown) yield return "dates";
        if (QuotedIsText == false) yield return "quotes";
        if (Nulls is { Count: > 0 }) yield return "nulls";
        if (HasHeader == false) yield return "header";
        if (SkipEmpty) yield return "skip_empty";
        if (IsGuarded == true) yield return "formula_guard";
    }

    public static LoadOptions Parse(FieldCheck check) => new()
    {
        Encoding = TextEncodings.Parse(check),
        Separator = Choice<char>(check, "separator", "one character, or 'tab'", text => text.ToLowerInvariant() switch
        {
            "tab" or "\\t" => '\t',
            { Length: 1 } one when !char.IsLetterOrDigit(one[0]) && one[0] is not ('"' or '\r' or '\n') => text[0],
            _ => null,
        }),
        Decimal = Choice<char>(check, "decimal", "'.' or ','", text => text is "." or "," ? text[0] : null),
        Dates = Choice<DateOrder>(check, "dates", "'dmy' (the day first) or 'mdy' (the month first)", text => text.ToLowerInvariant() switch
        {
            "dmy" => DateOrder.DayFirst,
            "mdy" => DateOrder.MonthFirst,
            _ => null,
        }) ?? DateOrder.Unknown,
        QuotedIsText = Choice<bool>(check, "quotes", "'text' (what is in quotes is text) or 'any' (it may be a number too)", text => text.ToLowerInvariant() switch
        {
            "text" => true,
            "any" => false,
            _ => null,
        }),
        HasHeader = check.Flag("header"),
        JsonPath = ParseJsonPath(check),
        Columns = ParseColumns(check),
        GenerateKeys = check.Flag("generate_keys") ?? false,
        SkipRefused = check.Flag("skip_refused") ?? false,
        Types = ToldTypes.Parse(check),
        Nulls = ParseNulls(check),
        SkipEmpty = check.Flag("skip_empty") ?? false,
        IsGuarded = check.Flag("formula_guard"),
        KeepsRepeatedHeader = Choice<bool>(check, "repeated_header", "'keep' or 'skip'", text => text.ToLowerInvariant() switch
        {
            "keep" => true,
            "skip" => false,
            _ => null,
        }),
    };

    private static string? ParseJsonPath(FieldCheck check)
    {
        var path = check.Fields.IsGiven("json_path") ? check.Required("json_path") : null;
        if (path.AsSpan().Count('.') >= OperationFields.MaxDepth) check.Problem($"'json_path' must have at most {OperationFields.MaxDepth} names");
        return path;
    }

    private static FrozenSet<string>? ParseNulls(FieldCheck check)
    {
        if (check.Fields.Element("nulls") is not { ValueKind: not JsonValueKind.Null } given) return null;
        if (given.ValueKind == JsonValueKind.Array && given.EnumerateArray().All(word => word.ValueKind == JsonValueKind.String))
            return given.EnumerateArray().Select(word => word.GetString()!).ToFrozenSet();
        check.Problem("'nulls' must be a list of the texts that mean null, such as [\"NULL\", \"n/a\"]");
        return null;
    }

    private static T? Choice<T>(FieldCheck check, string name, string allowed, Func<string, T?> read)
        where T : struct
    {
        if (!check.Fields.Has(name) || check.Fields.IsNull(name)) return null;
        if (check.Fields.Text(name) is { } text && read(text) is { } value) return value;
        check.Problem($"'{name}' must be {allowed}");
        return null;
    }

    private static FrozenDictionary<string, string?> ParseColumns(FieldCheck check)
    {
        if (!check.Fields.Has("columns") || check.Fields.IsNull("columns")) return FrozenDictionary<string, string?>.Empty;
        if (check.Fields.Element("columns") is { ValueKind: JsonValueKind.Object } given
            && given.EnumerateObject().All(column => column.Value.ValueKind is JsonValueKind.String or JsonValueKind.Null))
            return given.EnumerateObject().ToFrozenDictionary(column => column.Name.Trim(), column => column.Value.GetString());
        check.Problem("'columns' must be an object with names of the file and, as text, what they are called in the table; null leaves a column out");
        return FrozenDictionary<string, string?>.Empty;
    }
}
