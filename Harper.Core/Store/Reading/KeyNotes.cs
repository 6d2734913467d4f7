using Harper.Core.Keys;

namespace Harper.Core.Reading;

/// <summary>The memory in which a search notes what it has found out, so that it need not read a record again. Once it is full it stays full.</summary>
internal sealed class NoteRoom
{
    private const int EntryBytes = 96;

    private long _left = 16 << 20;

    public bool IsFull => _left < 0;

    public bool Take(int bytes) => (_left -= bytes + EntryBytes) >= 0;
}

/// <summary>Notes by key, as many as their room holds. A search that has no room left gives the same answer with more work.</summary>
internal sealed class KeyNotes<T>(NoteRoom room)
{
    private readonly Dictionary<RecordKey, T> _notes = [];

    public bool IsFull => room.IsFull;

    public bool Has(RecordKey key) => _notes.ContainsKey(key);

    public bool TryGet(RecordKey key, out T note) => _notes.TryGetValue(key, out note!);

    /// <summary>False: there is no room. The key is copied.</summary>
    public bool TryAdd(RecordKey key, T note, int noteBytes = 0)
    {
        if (!room.Take(key.Length + noteBytes)) return false;
        _notes[new RecordKey(key.Span.ToArray())] = note;
        return true;
    }
}
