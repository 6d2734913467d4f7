using System.Collections.Immutable;

namespace Harper.Core.Storage.Memory;

/// <summary>Walks the entries of one family as they were when the cursor was made.</summary>
internal sealed class MemoryCursor(ImmutableSortedSet<MemoryEntry> entries) : IStoreCursor
{
    private int _index = -1;
    private int _first;
    private int _end = entries.Count;

    public bool Valid => _index >= _first && _index < _end;

    public ReadOnlySpan<byte> Key => entries[_index].Key;

    public ReadOnlySpan<byte> Value => entries[_index].Value;

    public void SetBounds(byte[] from, byte[] to) => (_first, _end, _index) = (FirstAt(from), FirstAt(to), -1);

    public void Seek(ReadOnlySpan<byte> key) => _index = Math.Max(_first, FirstAt(key));

    public void SeekForPrevious(ReadOnlySpan<byte> key)
    {
        var index = Find(key);
        _index = Math.Min(_end - 1, index < 0 ? ~index - 1 : index);
    }

    public void SeekToLast() => _index = _end - 1;

    public void Next() => _index++;

    public void Previous() => _index--;

    public void Dispose()
    {
    }

    private int FirstAt(ReadOnlySpan<byte> key)
    {
        var index = Find(key);
        return index < 0 ? ~index : index;
    }

    private int Find(ReadOnlySpan<byte> key) => entries.IndexOf(new MemoryEntry(key.ToArray(), []));
}
