using System.Collections.Immutable;
using Harper.Core.Reading;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Search;

/// <summary>The order in which the path of the <see cref="SearchPlanner"/> gives its records, as a sort that any other path can be given.</summary>
internal sealed class RuleOrder(AccessPath path, string key, bool descending) : ValueOrder(descending: false, missingFirst: false)
{
    private readonly ByteBuilder _place = new(64), _elements = new(64);
    private readonly List<(int Start, int Length)> _found = [];

    public static bool IsByKey(AccessPath path) => path switch
    {
        AccessPath.ByKey or AccessPath.KeyScan => true,
        AccessPath.IndexScan { Range: { From: { } from, To: { } to } } => from.Span.SequenceEqual(to.Span),
        _ => false,
    };

    /// <summary>Empty: the order of keys. Null: no sort gives the order.</summary>
    public static ImmutableArray<SortTerm>? Of(SearchPlan rule)
    {
        if (IsByKey(rule.Path)) return [];
        if (!CanPlace(rule.Path)) return null;
        var order = new RuleOrder(rule.Path, rule.Table.PrimaryKey, rule.Descending);
        return [new SortTerm([order.Key], false) { Value = order.PlaceOf, Order = order }, new SortTerm([order.Key], rule.Descending) { IsKey = true }];
    }

    /// <summary>The order of a search's answer as a sort. Empty: that of the keys, or any. Null: no sort gives it.</summary>
    public static (ImmutableArray<SortTerm>? Terms, bool KeysDescend) Wanted(SearchQuery query, SearchPlan rule)
    {
        ImmutableArray<SortTerm>? terms = query.Sort.IsEmpty ? query.AnyOrder ? [] : Of(rule)
            : query.Sort[0].IsKey || (rule.SortInMemory.IsEmpty && rule.Order is null) ? [] : SearchPlanner.Turned(rule.Table, query);
        return (terms, terms is [] ? query.Reverse ^ query.Sort is [{ Descending: true }, ..] : terms?.FirstOrDefault(term => term.IsKey)?.Descending == true);
    }

    private string Key => key;

    public override int Compare(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other) => one.SequenceCompareTo(other);

    private static bool CanPlace(AccessPath path) => path is AccessPath.Union union
        ? union.Branches.All(branch => CanPlace(branch.Path)) : path is AccessPath.ByKey or AccessPath.KeyScan or AccessPath.IndexScan;

    private ReadOnlyMemory<byte> PlaceOf(EncodedRecord record)
    {
        var within = path;
        _place.Clear().Byte(0);
        while (within is AccessPath.Union union)
        {
            var branch = 0;
            while (branch < union.Branches.Length - 1 && !union.Branches[branch].Condition.Matches(record)) branch++;
            _place.UInt32((uint)branch);
            within = union.Branches[branch].Path;
        }

        var start = _place.Length;
        if (within is AccessPath.IndexScan scan && RecordReader.TryFind(record, scan.Attribute.Name, out var value)
            && IndexScan.TryFirst(value, scan.Range, descending, _elements, _found, out var first))
        {
            IndexKeys.Escape(_place, first);
            _place.UInt16(0);
        }

        var place = _place.Written.ToArray();
        for (var at = start; descending && at < place.Length; at++) place[at] ^= 0xFF;
        return place;
    }
}
