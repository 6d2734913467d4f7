using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Search;

/// <summary>Makes a search find and sort <see cref="FormerValues"/> as if they had their declared type.</summary>
internal static class FormerSearch
{
    private static readonly SearchOperand FirstText = SearchOperand.Of(""), FirstTruth = SearchOperand.Exactly([0xC2]);
    private static readonly SearchOperand FirstNumber = SearchOperand.Of(System.Text.Json.JsonElement.Parse("-1.7976931348623157e308"), null).Alone();

    /// <summary>An index still serves the search, which then also reads the entries of all old values.</summary>
    public static SearchCondition Widened(SearchCondition condition, TableDefinition table) => table.Former.IsEmpty ? condition : condition switch
    {
        SearchCondition.And all => all with { Parts = [.. all.Parts.Select(part => Widened(part, table))] },
        SearchCondition.Or any => any with { Parts = [.. any.Parts.Select(part => Widened(part, table))] },
        SearchCondition.Comparison { Operand.Class: not ValueClass.Null } test when FormerValues.TypeOf(table, test.Path[0]) is { } type => Widened(test, type),
        SearchCondition.Comparison { Path: [var id] } test when OfNumbers(test) is { } numbers && FormerValues.MayHaveNumberIds(table, id) =>
            new SearchCondition.Or([numbers, test]),
        _ => condition,
    };

    /// <summary>Conditions that together find all values which a type may convert.</summary>
    public static IEnumerable<SearchCondition> Foreign(string attribute, bool isKey, FieldType type) =>
        from first in (SearchOperand[])(type.Name == "String" ? [FirstTruth, FirstNumber] : type.Name == "Boolean" ? [FirstNumber, FirstText] : [FirstText])
        select new SearchCondition.Comparison([attribute], Comparator.GreaterThanEqual, first) { IsKey = isKey };

    /// <summary>Reads an attribute in its declared type; empty: the record lacks it.</summary>
    public static ReadOnlyMemory<byte> ValueOf(in EncodedRecord record, string attribute, FieldType type) =>
        RecordReader.TryFindMemory(record, attribute, out var value) ? DeclaredForm.Of(value, type) : default;

    /// <summary>The same range among numbers; null: the test is no range, or its bounds were sent as texts, which come after all numbers.</summary>
    private static SearchCondition.Comparison? OfNumbers(SearchCondition.Comparison test) =>
        test is { Comparator: (>= Comparator.LessThan and <= Comparator.GreaterThanEqual) or Comparator.Between, Operand.Sent: { Class: ValueClass.Number } low }
        && test.High is null or { Sent.Class: ValueClass.Number } ? test with { Operand = low, High = test.High?.Sent } : null;

    private static SearchCondition Widened(SearchCondition.Comparison test, FieldType type)
    {
        // A key is sought in both its forms already.
        if (test is { IsKey: true, Comparator: Comparator.Equals, Operand.Others.IsEmpty: false }) return test;
        var converted = new SearchCondition.Computed(test.Path[0], record => ValueOf(record, test.Path[0], type), test);
        if (test.Comparator == Comparator.NotEqual) return new SearchCondition.And([test, converted]);
        if (test.Path.Length > 1 || test.Operand.Class == ValueClass.Other) return new SearchCondition.Or([test, converted]);
        return test.Comparator is Comparator.Contains or Comparator.ContainsAnyCase or Comparator.EndsWith ? test
            : new SearchCondition.Or([test, .. Foreign(test.Path[0], test.IsKey, type).Select(old => new SearchCondition.And([old, converted]))]);
    }
}
