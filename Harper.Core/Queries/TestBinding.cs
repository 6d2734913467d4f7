using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using Harper.Core.Json;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Values;

namespace Harper.Core.Queries;

/// <summary>Says what <see cref="Coercion"/> decides as conditions of a search, and refuses a comparison that can mean nothing.</summary>
internal static partial class TestBinding
{
    public static SearchCondition OfStored(ImmutableArray<string> path, QueryCondition.Test test, TableDefinition table, QueryRules rules) =>
        test.Comparator.SeeksWords() || FullTextFields.Find(table, path[0]) is not null ? WordBinding.Of(path, test, table)
        : path.Length == 1 ? Of(path, test, ConditionParser.ValueType(path, table), table, rules) : OfField(path, test, table, rules, one => one);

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
        var isKey = path is [var only] && only == table.PrimaryKey;
        var mayBeTextKey = isKey && test.Comparator is Comparator.Equals or Comparator.NotEqual && TypedValue.IsNumber(type) && table.MayHaveTextKeys;
        var coercion = mayBeTextKey ? CoercionRules.Search | CoercionRules.NumberAsText : CoercionRules.Search;
        var mayBeCode = path.Length > 1;
        var (operand, high) = test.Comparator switch
        {
            Comparator.StartsWith or Comparator.EndsWith or Comparator.Contains => (Part(name, test), null),
            Comparator.ContainsAnyCase => (SearchOperand.Of(System.Text.Encoding.UTF8.GetString(Part(name, test).Text).ToUpperInvariant()), null),
            >= Comparator.Matches => throw OperationError.Bad($"{name} cannot be searched for words: only stored attributes can"),
            Comparator.Between => Bounds(name, test.Value, type),
            _ when test.Value is QueryValue.Text text =>
                (Checked(name, OfText(name, text, type, coercion, test.Comparator, mayBeCode), test.Comparator, type), null),
            _ => (Checked(name, OfJson(((QueryValue.Json)test.Value).Value, type, coercion, test.Comparator), test.Comparator, type), (SearchOperand?)null),
        };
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

    private static (SearchOperand Low, SearchOperand? High) Bounds(string name, QueryValue value, string? type)
    {
        return value is QueryValue.Json { Value: { ValueKind: JsonValueKind.Array } bounds } && bounds.GetArrayLength() == 2
            ? (Bound(bounds[0], Comparator.GreaterThanEqual), Bound(bounds[1], Comparator.LessThanEqual))
            : throw OperationError.Bad("'value' of a between condition must be an array of two values");

        SearchOperand Bound(JsonElement json, Comparator comparator) => Checked(name, OfJson(json, type, CoercionRules.Search, comparator), comparator, type);
    }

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
            _ => ColumnValues.IsCastName(type) && operand.Class is not (ValueClass.Null or ValueClass.Other) && ColumnValues.Cast(operand.Value, type!) is null,
        };
        var shown = isWrong ? Encoding.UTF8.GetString(operand.ToText().Text) : "";
        // "Not the empty text" is a common way to ask for any value.
        return !isWrong || (shown.Length == 0 && comparator == Comparator.NotEqual) ? operand : throw UrlConstants.Wrong(name, shown, type!);
    }

    private static SearchOperand OfJson(JsonElement json, string? type, CoercionRules rules, Comparator comparator)
    {
        var value = new RecordBuffer(64);

        // A float would lose the last digits of a decimal.
        if (type == ColumnValues.DecimalName && json.ValueKind == JsonValueKind.Number) new ValueWriter(value).Text(json.GetRawText());
        else JsonValueReader.Read(json, value);
        return SearchOperand.Of(value.Written, type, rules, comparator);
    }

    /// <summary>Where the look of the text decides, False may be a word or Python's false.</summary>
    /// <param name="mayBeCode">Digits may also be a text, such as a postal code in a nested object.</param>
    private static SearchOperand OfText(string name, QueryValue.Text text, string? type, CoercionRules rules, Comparator comparator, bool mayBeCode)
    {
        var isGuessed = type is null or "Any" && text.Type is null;
        var operand = SearchOperand.Of(UrlConstants.Read(name, text, type), type, isGuessed ? rules | CoercionRules.TextAsTruth : rules, comparator);
        return isGuessed && mayBeCode && operand.Class is ValueClass.Number or ValueClass.Boolean ? operand.Or(SearchOperand.Of(text.Value)) : operand;
    }
}
