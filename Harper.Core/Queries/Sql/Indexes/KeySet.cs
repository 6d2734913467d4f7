using Harper.Core.Commit;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Indexes;

/// <summary>A set of keys, as sorted ranges that neither overlap nor touch. A range includes its start and excludes its end.</summary>
internal sealed class KeySet
{
    public static readonly KeySet Empty = new([]);

    /// <summary>All keys of one column.</summary>
    public static readonly KeySet All = Between([DeclaredIndex.Missing], [0xFF]);

    public static readonly KeySet NotNull = Between([DeclaredIndex.Missing + 1], [TypedEntries.NullLast]);

    private KeySet(List<(byte[] Start, byte[] End)> ranges) => Ranges = ranges;

    public List<(byte[] Start, byte[] End)> Ranges { get; }

    public bool IsEmpty => Ranges.Count == 0;

    public bool IsSingleValue => Ranges is [var only] && IsPoint(only);

    /// <summary>The key of a value ends with two zeros, so this range has one value.</summary>
    public static bool IsPoint((byte[] Start, byte[] End) range) =>
        range is ([.., 0, 0], [.., 1]) && range.Start.AsSpan(..^1).SequenceEqual(range.End.AsSpan(..^1));

    public static KeySet Point(byte[] key) => new([(key, StoreKeys.After(key))]);

    public static KeySet Between(byte[] start, byte[] end) => new(Compare(start, end) < 0 ? [(start, end)] : []);

    public static KeySet Of(List<(byte[] Start, byte[] End)> ranges)
    {
        ranges.Sort((one, other) => Compare(one.Start, other.Start));
        List<(byte[] Start, byte[] End)> merged = [];
        foreach (var range in ranges)
        {
            if (Compare(range.Start, range.End) >= 0) continue;
            if (merged.Count == 0 || Compare(merged[^1].End, range.Start) < 0) merged.Add(range);
            else if (Compare(merged[^1].End, range.End) < 0) merged[^1] = (merged[^1].Start, range.End);
        }

        return new KeySet(merged);
    }

    public KeySet Union(KeySet other) => Of([.. Ranges, .. other.Ranges]);

    public KeySet Intersect(KeySet other)
    {
        if (this == All || other == All) return this == All ? other : this;
        List<(byte[] Start, byte[] End)> common = [];
        for (int left = 0, right = 0; left < Ranges.Count && right < other.Ranges.Count;)
        {
            var (one, another) = (Ranges[left], other.Ranges[right]);
            var start = Compare(one.Start, another.Start) > 0 ? one.Start : another.Start;
            var end = Compare(one.End, another.End) < 0 ? Ranges[left++].End : other.Ranges[right++].End;
            if (Compare(start, end) < 0) common.Add((start, end));
        }

        return new KeySet(common);
    }

    public KeySet Except(KeySet other)
    {
        var starts = other.Ranges.Select(range => range.End).Prepend(All.Ranges[0].Start);
        var ends = other.Ranges.Select(range => range.Start).Append(All.Ranges[0].End);
        return Intersect(Of([.. starts.Zip(ends)]));
    }

    public bool Contains(byte[] key)
    {
        for (int low = 0, high = Ranges.Count - 1; low <= high;)
        {
            var middle = (low + high) / 2;
            if (Compare(key, Ranges[middle].Start) < 0) high = middle - 1;
            else if (Compare(key, Ranges[middle].End) >= 0) low = middle + 1;
            else return true;
        }

        return false;
    }

    private static int Compare(byte[] one, byte[] other) => one.AsSpan().SequenceCompareTo(other);
}
