namespace Harper.Core.Wire.Data;

/// <summary>Walks audit records that lie back to back, each with its length before it.</summary>
public ref struct EntryEnumerator(ReadOnlyMemory<byte> entries)
{
    private readonly ReadOnlyMemory<byte> _entries = entries;
    private int _at;

    /// <summary>The bytes of the entry just read.</summary>
    public ReadOnlyMemory<byte> Entry { get; private set; }

    /// <summary>What follows the entry just read.</summary>
    public readonly ReadOnlyMemory<byte> Rest => _entries[_at..];

    /// <summary>True when no entry follows the one just read.</summary>
    public readonly bool AtEnd => _at >= _entries.Length;

    public bool MoveNext()
    {
        if (_at >= _entries.Length) return false;
        var rest = _entries[_at..];
        var size = Varint.Read(rest.Span, out var length);
        if (size == 0) throw FrameError.Truncated("the length of an entry");
        if (length > rest.Length - size) throw FrameError.Truncated($"an entry of {length} bytes");
        if (length == 0) throw FrameError.Malformed("an entry is empty");
        Entry = rest.Slice(size, (int)length);
        _at += size + (int)length;
        return true;
    }

    /// <summary>
    /// Counts the entries, so that a list for their changes can get its final size at once. Throws when an entry is cut off, as walking them does.
    /// </summary>
    public static int Count(ReadOnlyMemory<byte> entries)
    {
        var walk = new EntryEnumerator(entries);
        var count = 0;
        while (walk.MoveNext()) count++;
        return count;
    }

    public readonly AuditRecord Record => AuditRecordParser.Parse(Entry);
}
