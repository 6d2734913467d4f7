using System.Collections.Immutable;
using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using Harper.Core.Json;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Values;

namespace Harper.Core.Queries;

/// <summary>Gives the value of one comparison the type of its attribute, and refuses a comparison that can mean nothing.</summary>
internal static class TestBinding
{
    private static readonly SearchOperand True = SearchOperand.Of([0xC3], null), False = SearchOperand.Of([0xC2], null);

    public static SearchCondition OfStored(ImmutableArray<string> path, QueryCondition.Test test, TableDefinition table, QueryRules rules) =>
        path.Length == 1 ? Of(path, test, ConditionParser.ValueType(path, table), table, rules) : OfField(path, test, table, rules, one => one);

    /// <summary>A field of a nested type may be computed, or older than that type, so the value is also sought as it was written.</summary>
    /// <param name="conditionOf">Applies a comparison to the attribute.</param>
    public static SearchCondition OfField(
        ImmutableArray<string> path, QueryCondition.Test test, TableDefinition table, QueryRules rules,
        Func<SearchCondition.Comparison, SearchCondition> conditionOf)
    {
        var written = Of(path, test, null, table, rules);
        if (FieldType.NameAt(table, path) is not { } type) return conditionOf(written);
        var typed = Of(path, test, type, table, rules);
        if (test.Comparator is Comparator.Equals or Comparator.NotEqual)
            return conditionOf(typed with { Operand = written.Operand.Others.Prepend(written.Operand).Aggregate(typed.Operand, (all, one) => all.Or(one)) });
        return typed.Operand.Class == written.Operand.Class ? conditionOf(typed) : new SearchCondition.Or([conditionOf(typed), conditionOf(written)]);
    }

    /// <param name="type">The declared type of the attribute or of its elements; null: there is none.</param>
    public static SearchCondition.Comparison Of(ImmutableArray<string> path, QueryCondition.Test test, string? type, TableDefinition table, QueryRules rules)
    {
        var name = string.Join('.', path);
        var (operand, high) = test.Comparator switch
        {
            Comparator.StartsWith or Comparator.EndsWith or Comparator.Contains => (Part(name, test), null),
            Comparator.ContainsAnyCase => (SearchOperand.Of(System.Text.Encoding.UTF8.GetString(Part(name, test).Text).ToUpperInvariant()), null),
            Comparator.Between => Bounds(name, test.Value, type),
            _ when test.Value is QueryValue.Text text => (Checked(name, OfText(name, text, type, isNested: path.Length > 1), test.Comparator, type), null),
            _ => (Checked(name, OfJson(((QueryValue.Json)test.Value).Value, type), test.Comparator, type), (SearchOperand?)null),
        };
        if (type == "Float" && test.Comparator is (>= Comparator.LessThan and <= Comparator.GreaterThanEqual) or Comparator.Between)
            (operand, high) = (operand.Outermost(test.Comparator is Comparator.LessThanEqual or Comparator.GreaterThan), high?.Outermost(isGreatest: true));
        var isKey = path is [var only] && only == table.PrimaryKey;
        if (isKey && test.Comparator is Comparator.Equals or Comparator.NotEqual && operand.Class == ValueClass.Number
            && TypedValue.IsNumber(type) && table.MayHaveTextKeys && !operand.Others.Any(form => form.Class == ValueClass.Text))
            operand = operand.Or((operand.Sent ?? operand).ToText());
        return new SearchCondition.Comparison(path, test.Comparator, operand, high)
        {
            IsKey = isKey,
            IsStored = !rules.AbsentIsNull,
        };
    }

    /// <summary>What is sought within values: a text, or for <c>contains</c> also a list or an object among the elements of a list.</summary>
    private static SearchOperand Part(string name, QueryCondition.Test test)
    {
        var part = test.Value is QueryValue.Text text ? SearchOperand.Of(text.Value) : SearchOperand.Of(((QueryValue.Json)test.Value).Value, null).ToText();
        return part.Class == ValueClass.Text || (part.Class == ValueClass.Other && test.Comparator == Comparator.Contains) ? part
            : throw OperationError.Bad($"The value that is sought within {name} must be a text");
    }

    private static (SearchOperand Low, SearchOperand? High) Bounds(string name, QueryValue value, string? type) =>
        value is QueryValue.Json { Value: { ValueKind: JsonValueKind.Array } bounds } && bounds.GetArrayLength() == 2
            ? (Checked(name, OfJson(bounds[0], type), Comparator.Between, type), Checked(name, OfJson(bounds[1], type), Comparator.Between, type))
            : throw OperationError.Bad("'value' of a between condition must be an array of two values");

    /// <summary>No record equals a value of another type. But every record differs from it, and none is greater or less, which no writer means.</summary>
    private static SearchOperand Checked(string name, SearchOperand operand, Comparator comparator, string? type)
    {
        if (comparator == Comparator.Equals) return operand;
        if (operand.Class == ValueClass.Null && comparator != Comparator.NotEqual)
            throw OperationError.Bad($"No value of {name} is greater or less than null: ask whether it equals null, or does not");
        var isWrong = type switch
        {
            "Int" or "Long" or "BigInt" or "Float" or "Date" => operand.Class is ValueClass.Text or ValueClass.Boolean,
            "Boolean" => operand.Class is ValueClass.Text or ValueClass.Number,
            _ => false,
        };
        var shown = isWrong ? Encoding.UTF8.GetString(operand.ToText().Text) : "";
        // "Not the empty text" is a common way to ask for any value.
        return !isWrong || (shown.Length == 0 && comparator == Comparator.NotEqual) ? operand : throw Wrong(name, shown, type!);
    }

    private static SearchOperand OfJson(JsonElement value, string? type)
    {
        var operand = SearchOperand.Of(value, type);
        return type == "Boolean" && operand.Class is ValueClass.Text or ValueClass.Number && Spelled.Truth(value.ToString()) is { } truth
            ? (truth ? True : False).Or(operand) : operand;
    }

    private static SearchOperand OfText(string name, QueryValue.Text text, string? type, bool isNested)
    {
        var value = new RecordBuffer(64);
        var writer = new ValueWriter(value);
        if (text.Value == "null" && text.Type != "string") writer.Null();
        else if (type is null or "Any" || (type, text.Type) is ("ID", "number")) WriteUntyped(name, text, writer);
        else if (IsWrong(text.Value, type)) throw Wrong(name, text.Value, type);
        else if (type == "Boolean") writer.Boolean(Spelled.Truth(text.Value)!.Value);
        // Base64 has no blanks, so they were plus signs.
        else writer.Text(type == "Bytes" ? text.Value.Replace(' ', '+') : text.Value);
        var operand = SearchOperand.Of(value.Written, type);
        if (type is not (null or "Any") || text.Type is not null) return operand;

        // Where the look of the text decides, False may be a word or Python's false, and the digits in a nested object may be a number or a postal code.
        if (operand.Class == ValueClass.Text && bool.TryParse(text.Value, out var truth)) return operand.Or(truth ? True : False);
        return isNested && operand.Class is ValueClass.Number or ValueClass.Boolean ? operand.Or(SearchOperand.Of(text.Value)) : operand;
    }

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

    private static OperationError Wrong(string name, string value, string type) =>
        new(400, $"Invalid value for attribute {name}: \"{value}\", expecting {type}") { Kind = "SyntaxError" };
}
