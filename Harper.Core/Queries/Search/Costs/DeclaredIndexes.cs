using System.Collections.Immutable;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Search;

/// <summary>Matches the conditions and the order of a search with the indexes over several attributes and over computed ones.</summary>
internal static class DeclaredIndexes
{
    private const int MaxPrefixes = 64;

    private static readonly IndexRange Missing = new(new[] { DeclaredIndex.Missing }, true, new[] { DeclaredIndex.Missing }, true);
    private static readonly IndexRange Present = new(new[] { DeclaredIndex.Missing }, false);

    /// <param name="Equal">How many of the index's first attributes are compared for equality.</param>
    /// <param name="Prefix">The index and these values; null: its entries are not one run in the order of the other attributes.</param>
    /// <param name="IsBounded">The next attribute is compared too.</param>
    /// <param name="Proven">The conditions that each entry meets.</param>
    public sealed record Matched(DeclaredIndex Index, KeySource Source, int Equal, byte[]? Prefix, bool IsBounded, ImmutableArray<SearchCondition> Proven);

    /// <param name="sizes">Null: other nodes have entries too. No stretch is left out for being empty here, and the odd records are left to the caller.</param>
    public static List<Matched> Match(
        TableStore store, ImmutableArray<SearchCondition> parts, StretchSizes? sizes,
        Func<string, bool>? mayRead = null, Func<DeclaredIndex, bool>? isWanted = null) =>
        store.Table.Indexes.IsEmpty ? [] : [.. store.Table.Indexes
            .Where(index => !index.IsOfWords && !index.IsInternal && isWanted?.Invoke(index) != false && (mayRead is null || index.Attributes.All(mayRead)))
            .Select(index => Match(store.Table, index, parts, sizes))];

    /// <summary>Whether a condition compares the first attribute of an index. Unlike a match, this costs no seek.</summary>
    public static bool IsNarrowed(TableDefinition table, DeclaredIndex index, ImmutableArray<SearchCondition> parts)
    {
        foreach (var part in parts)
            if (TestOf(table, index.Attributes[0], part is SearchCondition.Or { Parts: [var first, ..] } ? first : part) is not null) return true;
        return false;
    }

    /// <summary>The stretches that give the order of the terms, if walked in the direction of the first; null: the index has another order.</summary>
    public static ImmutableArray<Stretch>? InOrder(Matched matched, TableDefinition table, ImmutableArray<SortTerm> terms, bool missingLast)
    {
        var (index, rest) = (matched.Index, matched.Index.Attributes[matched.Equal..]);
        if (matched.Prefix is not { } prefix || terms.Length != rest.Length) return null;
        for (var at = 0; at < terms.Length; at++)
        {
            var order = ValueOrder.Of(terms[at], missingLast);
            if (terms[at].Path is not [var name] || name != rest[at] || terms[at].Value is null != table.Derived.Find(name) is null) return null;
            if (order.Descending != terms[0].Descending || (at > 0 && order.MissingFirst == order.Descending)) return null;
        }

        if (matched.IsBounded) return terms[0].Descending ? [.. matched.Source.Stretches.Reverse()] : matched.Source.Stretches;
        var (missing, present) = (Of(index, prefix, Missing, matched.Equal), Of(index, prefix, Present, matched.Equal));
        return ValueOrder.Of(terms[0], missingLast).MissingFirst ? [missing, present] : [present, missing];
    }

    private static Matched Match(TableDefinition table, DeclaredIndex index, ImmutableArray<SearchCondition> parts, StretchSizes? sizes)
    {
        var start = StoreKeys.Attribute(DeclaredIndex.SpaceOf(table.Id), index.Id);
        List<byte[]> prefixes = [start];
        List<SearchCondition> used = [], proven = [];
        var (equal, bounds) = (0, (IndexRange[]?)null);
        for (; equal < index.Attributes.Length && Narrowest(table, index.Attributes[equal], parts) is var (part, ranges, isProven); equal++)
        {
            if (prefixes.Count * ranges.Length > MaxPrefixes) break;
            used.Add(part);
            if (isProven) proven.Add(part);
            if (!Array.TrueForAll(ranges, IsPoint))
            {
                bounds = ranges is [var range] ? [Narrowed(range, parts.Where(other => !ReferenceEquals(other, part)), index.Attributes[equal])] : ranges;
                break;
            }

            var longer = prefixes.SelectMany(prefix => ranges.Select(range => Of(index, prefix, range, equal)))
                .DistinctBy(one => Convert.ToHexString(one.From));
            var isOne = prefixes.Count * ranges.Length == 1;
            prefixes = [.. longer.Where(stretch => isOne || sizes?.IsEmpty(stretch) != true).Select(byte[] (stretch) => [.. stretch.From, 0, 0])];
        }

        var stretches = prefixes.SelectMany(prefix => (bounds ?? [default]).Select(range => equal < index.Attributes.Length
            ? Of(index, prefix, range, equal) : new Stretch(index.Name, prefix, StoreKeys.After(prefix), equal) { IsPoint = true }));

        // Records with a list, a long text or the like have one entry with an empty value, and may match any condition.
        var odd = new Stretch(index.Name, [.. start, 0, 0], [.. start, 0, 1], 1) { IsPoint = true };
        var hasOdd = sizes?.HasUnkeyed(odd) == true;
        var source = new KeySource([.. used], [.. hasOdd ? stretches.Append(odd) : stretches], []);
        var isOneRun = !hasOdd && source.Stretches.Length == 1;
        return new Matched(index, source, equal, isOneRun ? prefixes[0] : null, bounds is not null, [.. proven]);

        // The bounds of a computed attribute come as conditions of their own.
        IndexRange Narrowed(IndexRange range, IEnumerable<SearchCondition> others, string name)
        {
            foreach (var other in others)
            {
                if (TestOf(table, name, other) is not { Operand.Class: not ValueClass.Other } test || KeySources.RangesOf(test) is not [var next]) continue;
                if (next.From is { } from && (range.From is not { } low || from.Span.SequenceCompareTo(low.Span) > 0))
                    range = range with { From = from, FromInclusive = next.FromInclusive };
                if (next.To is { } to && (range.To is not { } high || to.Span.SequenceCompareTo(high.Span) < 0))
                    range = range with { To = to, ToInclusive = next.ToInclusive };
                used.Add(other);
            }

            return range;
        }
    }

    private static Stretch Of(DeclaredIndex index, byte[] prefix, IndexRange range, int place) =>
        Stretch.OfIndex(index.Name, prefix, range, index.Attributes.Length, isLast: place == index.Attributes.Length - 1);

    private static bool IsPoint(IndexRange range) =>
        range is { From: { } from, To: { } to, FromInclusive: true, ToInclusive: true } && from.Span.SequenceEqual(to.Span);

    private static (SearchCondition Part, IndexRange[] Ranges, bool IsProven)? Narrowest(
        TableDefinition table, string name, ImmutableArray<SearchCondition> parts)
    {
        (SearchCondition, IndexRange[], bool)? found = null;
        foreach (var part in parts)
        {
            var tests = (part is SearchCondition.Or or ? or.Parts : [part]).Select(one => TestOf(table, name, one)).ToList();
            var ranges = tests.ConvertAll(test => test is null || test.Operand.Class == ValueClass.Other ? null : KeySources.RangesOf(test));
            if (ranges.Count == 0 || ranges.Contains(null)) continue;
            IndexRange[] all = [.. ranges.SelectMany(some => some!)];
            var one = (part, all, tests.TrueForAll(test => KeySources.IsProven(test!, ValueKinds.Numbers | ValueKinds.Dates)));
            if (Array.TrueForAll(all, IsPoint)) return one;
            found ??= one;
        }

        return found;
    }

    private static SearchCondition.Comparison? TestOf(TableDefinition table, string name, SearchCondition part) => part switch
    {
        SearchCondition.Comparison comparison when comparison.Path[0] == name && table.Derived.Find(name) is null => comparison,
        SearchCondition.Computed computed when computed.Name == name && table.Derived.Find(name) is { } derived
            && (computed.Test.Comparator != Comparator.StartsWith || !DeclaredForm.ConvertsComputed(derived)) => computed.Test,
        _ => null,
    };
}
