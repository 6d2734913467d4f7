using Harper.Core.Values;

namespace Harper.Core.Search;

/// <summary>How one term of a sort orders values. Single values lie as in an index, and the other parts of the answer before or after them.</summary>
/// <param name="othersFirst">An index does not say whether there are lists or objects, so searches put them last in either direction.</param>
internal class ValueOrder(bool descending, bool missingFirst, bool othersFirst = false)
{
    public static ValueOrder Of(SortTerm term, bool missingLast) => term.Order ?? new ValueOrder(term.Descending, !missingLast && !term.Descending);

    public bool Descending => descending;

    public bool MissingFirst => missingFirst;

    public int RankOf(SortPlace place) => place switch
    {
        SortPlace.Single => 0,
        SortPlace.Other => othersFirst ? -1 : 1,
        _ => missingFirst ? -2 : 2,
    };

    public virtual SortPlace PlaceOf(ReadOnlySpan<byte> value) => SortPlaces.Of(value);

    public virtual int Compare(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        var (first, second) = (PlaceOf(one), PlaceOf(other));
        if (first != second) return RankOf(first) - RankOf(second);
        var order = first == SortPlace.Missing ? 0 : first == SortPlace.Single ? ValueComparison.Compare(one, other) : CompareOthers(one, other);
        return descending ? -order : order;
    }

    protected virtual int CompareOthers(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other) => ValueComparison.Compare(one, other);
}
