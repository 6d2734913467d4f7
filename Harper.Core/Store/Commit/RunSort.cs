namespace Harper.Core.Commit;

/// <summary>
/// Sorts items that are nearly in order, such as the batches of clients that have overtaken each other. It moves whole blocks,
/// and so compares each item about once instead of ten times. Other input gets an ordinary sort.
/// </summary>
internal static class RunSort
{
    /// <summary>More moves mean that the runs interleave, and each move may shift all items.</summary>
    private const int MaxMoves = 32;

    public static void Sort<T>(Span<T> items, Comparison<T> compare)
    {
        for (int next = 1, moves = 0; next < items.Length; next++)
        {
            if (compare(items[next - 1], items[next]) <= 0) continue;
            if (moves++ == MaxMoves)
            {
                items.Sort(compare);
                return;
            }

            var place = FirstGreater(items[..next], items[next], compare);
            var end = next + 1;
            while (end < items.Length && compare(items[end - 1], items[end]) <= 0 && compare(items[end], items[place]) < 0) end++;

            // Three reversals exchange the two neighbouring blocks.
            items[place..next].Reverse();
            items[next..end].Reverse();
            items[place..end].Reverse();
            next = end - 1;
        }
    }

    private static int FirstGreater<T>(ReadOnlySpan<T> sorted, T item, Comparison<T> compare)
    {
        var (low, high) = (0, sorted.Length - 1);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (compare(sorted[middle], item) > 0) high = middle;
            else low = middle + 1;
        }

        return low;
    }
}
