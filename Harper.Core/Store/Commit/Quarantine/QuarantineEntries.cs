using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Commit;

/// <summary>The entries of the quarantine as one group sees them. They are written when it is sealed, so a request that fails leaves none behind.</summary>
internal sealed class QuarantineEntries(CommitGroup group)
{
    /// <summary>Null: the entry is removed.</summary>
    private readonly Dictionary<RecordKey, byte[]?> _changed = [];

    /// <summary>Whether this group has replaced or removed the entry that a cursor over the store shows.</summary>
    public bool IsChanged(ReadOnlySpan<byte> key) => _changed.Count > 0 && _changed.ContainsKey(new RecordKey(key.ToArray()));

    /// <summary>Null: there is no such entry.</summary>
    public byte[]? Find(RecordKey key)
    {
        if (_changed.TryGetValue(key, out var value)) return value;
        var stored = new ByteBuilder(256);
        return group.State.Store.TryGet(Family.Quarantine, key.Span, stored) ? stored.Written.ToArray() : null;
    }

    /// <summary>The entry of one change that was not applied, under the key of today or that of earlier versions, which lacks the table.</summary>
    public (RecordKey Key, QuarantinedTransaction Entry)? Find(Stamp stamp, TableName table, RecordKey row)
    {
        foreach (var place in (RecordKey[])[QuarantineCodec.PlaceOf(table, row), row])
        {
            var key = KeyOf(stamp, place);
            if (Find(key) is { } value && QuarantineCodec.Read(value).Entry is var entry && entry.Transaction.Changes.All(change => change.Table == table))
                return (key, entry);
        }

        return null;
    }

    /// <summary>The entries that wait for their time.</summary>
    public IEnumerable<StoredQuarantine> Deferred()
    {
        foreach (var value in _changed.Values.OfType<byte[]>())
            if (IsDeferred(value)) yield return QuarantineCodec.Read(value);
        using var cursor = group.State.Store.Cursor(Family.Quarantine);
        for (cursor.Seek([]); cursor.Valid && !HeldBlobCodec.IsPiece(cursor.Key); cursor.Next())
            if (IsDeferred(cursor.Value) && !IsChanged(cursor.Key)) yield return QuarantineCodec.Read(cursor.Value);

        static bool IsDeferred(ReadOnlySpan<byte> entry) => double.IsFinite(QuarantineCodec.ReadReleaseAt(entry));
    }

    /// <param name="place">Tells entries of one transaction apart; null: the entry is the whole transaction.</param>
    public RecordKey KeyOf(Stamp stamp, RecordKey? place)
    {
        var key = new ByteBuilder(32);
        QuarantineCodec.WriteKey(key, stamp, group.State.Origins, place);
        return new RecordKey(key.Written.ToArray());
    }

    /// <summary>Stores an entry, or removes it if the value is null. Returns whether there was one before.</summary>
    public bool Set(RecordKey key, byte[]? value)
    {
        var (wasChanged, old) = (_changed.ContainsKey(key), Find(key));
        _changed[key] = value;
        group.OnUndo(() =>
        {
            if (wasChanged) _changed[key] = old;
            else _changed.Remove(key);
        });
        QuarantineResolution.Count(group, (value is null ? 0 : 1) - (old is null ? 0 : 1), (value?.Length ?? 0) - (old?.Length ?? 0));
        if (old is not null) group.State.Blobs.References.OnLeftQuarantine();
        return old is not null;
    }

    /// <summary>False: there is no such entry.</summary>
    public bool Remove(ReadOnlySpan<byte> key) => Set(new RecordKey(key.ToArray()), null);

    public void Seal()
    {
        foreach (var (key, value) in _changed)
        {
            if (value is null) group.Batch.Delete(Family.Quarantine, key.Span);
            else group.Batch.Put(Family.Quarantine, key.Span, value);
        }
    }
}
