using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Values;

namespace Harper.Core.Queries;

/// <summary>The part for attributes that still hold values of a former type.</summary>
internal static partial class TestBinding
{
    /// <summary>The first value of each kind that has a range in an index. Dates and big integers lie among the numbers.</summary>
    private static readonly byte[][] FirstValues = [EncodedValue.Of(false), EncodedValue.Of(double.MinValue), EncodedValue.Of("")];

    /// <summary>
    /// Makes a condition find unconverted values too. For an Int, <c>zip &gt; 10000</c> becomes "that, or a text which is greater once it is converted".
    /// An index serves both branches. It comes after <see cref="SearchCondition.All"/>, which joins two bounds into one range.
    /// </summary>
    public static SearchCondition IncludeUnconverted(SearchCondition condition, TableDefinition table) => condition switch
    {
        _ when table.Former.IsEmpty && !table.HasRanked => condition,
        SearchCondition.And all => all with { Parts = [.. all.Parts.Select(part => IncludeUnconverted(part, table))] },
        SearchCondition.Or any => any with { Parts = [.. any.Parts.Select(part => IncludeUnconverted(part, table))] },
        SearchCondition.Comparison { Operand.Class: ValueClass.Null } => condition,
        SearchCondition.Comparison { Path: [var name], Comparator: <= Comparator.Between } test when table.Find(name)?.Column is { IsRanked: true } column =>
            ByRank(test, column, table),
        SearchCondition.Comparison test when FormerValues.TypeOf(table, test.Path[0]) is { } type => IncludeUnconverted(test, type),
        SearchCondition.Comparison { Path: [var id] } test when FormerValues.MayHaveNumberIds(table, id) => IncludeNumbers(test),
        _ => condition,
    };

    /// <summary>Ranges that together have all values for which <see cref="Coercion.IsUnconverted"/> holds.</summary>
    public static IEnumerable<SearchCondition> UnconvertedRanges(string attribute, bool isKey, FieldType type) =>
        from first in FirstValues
        where Coercion.IsUnconverted(Coercion.KindOf(first), type.Name)
        select new SearchCondition.Comparison([attribute], Comparator.GreaterThanEqual, SearchOperand.Exactly(first)) { IsKey = isKey };

    private static SearchCondition IncludeUnconverted(SearchCondition.Comparison test, FieldType type)
    {
        // A key is sought by its candidates already.
        if (test is { IsKey: true, Comparator: Comparator.Equals, Operand.Others.IsEmpty: false }) return test;
        var name = test.Path[0];
        var converted = new SearchCondition.Computed(name, record => DeclaredForm.Of(record, name, type), test);
        if (test.Comparator == Comparator.NotEqual) return new SearchCondition.And([test, converted]);
        if (test.Path.Length > 1 || test.Operand.Class == ValueClass.Other) return new SearchCondition.Or([test, converted]);

        // These read every value as a text anyway.
        if (test.Comparator is Comparator.Contains or Comparator.ContainsAnyCase or Comparator.EndsWith) return test;
        var unconverted = UnconvertedRanges(name, test.IsKey, type).Select(range => new SearchCondition.And([range, converted]));
        return new SearchCondition.Or([test, .. unconverted]);
    }

    /// <summary>An ID keeps its numbers, which have no order with texts. So <c>id &lt; 7</c> becomes <c>id &lt; 7 OR id &lt; "7"</c>.</summary>
    private static SearchCondition IncludeNumbers(SearchCondition.Comparison test)
    {
        var isRange = test.Comparator is (>= Comparator.LessThan and <= Comparator.GreaterThanEqual) or Comparator.Between;
        if (!isRange || !WasNumber(test.Operand) || (test.High is not null && !WasNumber(test.High))) return test;
        return new SearchCondition.Or([test with { Operand = AsSent(test.Operand), High = test.High is null ? null : AsSent(test.High) }, test]);

        static bool WasNumber(SearchOperand bound) => bound.Sent is { } sent && SearchOperand.ClassOf(sent) == ValueClass.Number;

        static SearchOperand AsSent(SearchOperand bound) => SearchOperand.Exactly(bound.Sent!);
    }
}
