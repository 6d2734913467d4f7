using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Reading;

/// <summary>Walks the entries of a stretch without reading their records.</summary>
/// <param name="turnsTies">The keys of equal values run against the direction of the walk.</param>
internal sealed class EntryWalk(IStoreCursor cursor, Stretch stretch, bool descending = false, bool turnsTies = false)
{
    /// <summary>Up to this number equal values are turned in memory, which is cheaper than the two seeks that walking them backwards takes.</summary>
    private const int FewTies = 48;

    private readonly Stack<byte[]>? _turned = turnsTies ? new() : null;
    private byte[]? _taken;
    private byte[]? _manyTies;
    private bool _hasBegun;

    public ReadOnlySpan<byte> Entry => _taken ?? cursor.Key;

    public ReadOnlySpan<byte> Key => Entry is var entry ? entry[stretch.KeyAt(entry)..] : default;

    public bool MoveNext()
    {
        if (_turned is not null) return MoveTurned(_turned);
        if (_hasBegun) Step(descending);
        else Begin();
        return IsWithin();
    }

    private void Begin()
    {
        _hasBegun = true;
        cursor.SetBounds(stretch.From, stretch.To);
        if (descending) SeekBefore(stretch.To);
        else cursor.Seek(stretch.From);
    }

    private bool IsWithin() => cursor.Valid && (descending ? cursor.Key.SequenceCompareTo(stretch.From) >= 0 : cursor.Key.SequenceCompareTo(stretch.To) < 0);

    private void Step(bool back)
    {
        if (back) cursor.Previous();
        else cursor.Next();
    }

    private void SeekBefore(ReadOnlySpan<byte> key)
    {
        cursor.SeekForPrevious(key);
        if (cursor.Valid && cursor.Key.SequenceEqual(key)) cursor.Previous();
    }

    private bool MoveTurned(Stack<byte[]> turned)
    {
        if (turned.TryPop(out _taken)) return true;
        if (!_hasBegun) Begin();
        if (_manyTies is not null)
        {
            Step(!descending);
            if (cursor.Valid && cursor.Key.StartsWith(_manyTies)) return true;
            SeekBeside(_manyTies);
            _manyTies = null;
        }

        if (!IsWithin()) return false;
        var first = cursor.Key.ToArray();
        var values = first.AsSpan(0, stretch.KeyAt(first));
        turned.Push(first);
        for (Step(descending); cursor.Valid && cursor.Key.StartsWith(values); Step(descending))
        {
            turned.Push(cursor.Key.ToArray());
            if (!Threshold.TurnedTies.IsReached(turned.Count, FewTies)) continue;
            turned.Clear();
            _manyTies = values.ToArray();
            if (descending) cursor.Seek(_manyTies);
            else SeekBefore(Behind(_manyTies));
            return true;
        }

        return turned.TryPop(out _taken);
    }

    private void SeekBeside(byte[] values)
    {
        if (descending) SeekBefore(values);
        else cursor.Seek(Behind(values));
    }

    private static byte[] Behind(byte[] values) => StoreKeys.After(values);
}
