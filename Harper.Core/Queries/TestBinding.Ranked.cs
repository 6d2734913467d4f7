using System.Text;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Values;

namespace Harper.Core.Queries;

/// <summary>The part for columns whose stored texts do not have the order of their type, such as exact decimals.</summary>
internal static partial class TestBinding
{
    /// <summary>Reads an attribute as it is compared and sorted; null: that is how it is stored.</summary>
    public static Func<EncodedRecord, ReadOnlyMemory<byte>>? RankOf(TableDefinition table, string attribute) =>
        table.Find(attribute)?.Column is { IsRanked: true } type
            ? record => RecordReader.TryFind(record, attribute, out var value) ? type.Ranked(value) : default(ReadOnlyMemory<byte>) : null;

    /// <summary>Compares the ranks. For an equality it also names the stored texts among which an index finds the value.</summary>
    private static SearchCondition ByRank(SearchCondition.Comparison test, ColumnType type, TableDefinition table)
    {
        var (name, text) = (test.Path[0], ColumnValues.TextOf(test.Operand.Value));
        if (test.Comparator == Comparator.Equals && test.Operand.Class != ValueClass.Other && type.RankOf(text) is null) return test;
        var exact = new SearchCondition.Computed(
            name, RankOf(table, name)!, test with { Operand = Ranked(test.Operand), High = test.High is null ? null : Ranked(test.High), IsKey = false });
        if (test.Comparator != Comparator.Equals || text is null || table.Former.Here.Contains(name) || table.Former.OnPeers.Contains(name)
            || type.RangeOfEquals(text) is not var (least, most))
            return exact;
        var among = least == most ? test with { Operand = SearchOperand.Of(least) }
            : test with { Comparator = Comparator.Between, Operand = SearchOperand.Of(least), High = SearchOperand.Of(most) };
        return new SearchCondition.And([among, exact]);

        SearchOperand Ranked(SearchOperand operand) =>
            SearchOperand.Exactly(type.Ranked(operand.Value)) is { Class: not ValueClass.Null } ranked ? ranked
                : throw UrlConstants.Wrong(name, Encoding.UTF8.GetString(operand.ToText().Text), type.Wanted());
    }
}
