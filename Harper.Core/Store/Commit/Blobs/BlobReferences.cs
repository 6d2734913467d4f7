using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>Counts how often rows and the quarantine refer to each content, and removes one when neither they nor the log do any more.</summary>
internal sealed class BlobReferences(DatabaseState state)
{
    /// <summary>How long a content that came ahead of its row stays, however far the log is trimmed.</summary>
    private const double AwaitedMs = 600_000;

    /// <summary>No table has this id.</summary>
    private const int Quarantine = 0;

    private readonly Dictionary<string, KnownBlob> _changed = [];
    private readonly Dictionary<(int Table, string Digest), long> _tables = [];
    private readonly HashSet<string> _doubted = [];

    /// <summary>The damaged contents that this group removes. The store still shows them.</summary>
    private readonly HashSet<string> _forgotten = [];

    /// <summary>Table → how many of its contents are a <see cref="MissingBlob"/>.</summary>
    private readonly Dictionary<int, long> _missing = [];

    /// <summary>Digest → until when the content waits for its row.</summary>
    private Dictionary<string, double> _awaited = [];

    /// <summary>Entries have left the quarantine in this group, or in the one before it. Only the latter shows in the store.</summary>
    private (bool Now, bool Before) _left = (false, true);

    private double? _cleanUpTo;

    /// <summary>The bytes of the contents that stay only for the log. They count in its size, since trimming it frees them.</summary>
    public long ReleasedBytes { get; private set; }

    private bool Any => state.Blobs.Any;

    public void GoOnFrom(BlobReferences former) => _awaited = former._awaited;

    public ImmutableDictionary<TableName, long> CountMissing()
    {
        var counts = ImmutableDictionary<TableName, long>.Empty;
        foreach (var (id, count) in _missing)
            if (state.ById.GetValueOrDefault(id) is { IsDropped: false } table) counts = counts.SetItem(table.Name, count);
        return counts;
    }

    public void Load()
    {
        foreach (var (table, count) in MissingBlob.Read(state.Store, after: null).CountBy(blob => blob.Table)) _missing[table] = count;
        using var cursor = state.Store.Cursor(Family.Blobs);
        for (cursor.Seek(BlobKeys.ReleasedPrefix); cursor.Valid && cursor.Key.StartsWith(BlobKeys.ReleasedPrefix); cursor.Next())
        {
            var (position, digest) = BlobKeys.ReadReleased(cursor.Key);
            if (Stored(digest) is { } blob && blob.ReleasedAt == position) ReleasedBytes += blob.ReleasedBytes;
        }
    }

    /// <summary>Notes a new content. Rows may have come ahead of it.</summary>
    public void Add(string digest, Guid id, long length)
    {
        _changed[digest] = new KnownBlob(id, length, state.ById.Keys.Append(Quarantine).Sum(table => ReferencesOf(table, digest)), 0);
        Recount(_missing.Keys, digest);
    }

    public void Await(string digest, double now) => _awaited[digest] = now + AwaitedMs;

    /// <summary>Counts the references of a changed row: removes those of its old form and adds those of its new form.</summary>
    public void Count(int table, in EncodedRecord before, in EncodedRecord after)
    {
        foreach (var file in BlobValue.Files(after) ?? []) Refer(table, file, 1);
        foreach (var file in BlobValue.Files(before) ?? []) Refer(table, file, -1);
    }

    /// <summary>Removes the references of all rows of a dropped table.</summary>
    public void DropTable(int table)
    {
        if (!Any) return;
        var prefix = BlobKeys.TablePrefix(table);
        using var cursor = state.Store.Cursor(Family.Blobs);
        for (cursor.Seek(prefix); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
            Refer(table, BlobKeys.DigestOfTable(cursor.Key), -new ByteParser(cursor.Value).Number());
    }

    /// <summary>Adds the references of a change that is set aside.</summary>
    public void Hold(in Change change)
    {
        if (!Any) return;
        try
        {
            foreach (var file in BlobValue.Files(change.Value) ?? []) Refer(Quarantine, file, 1);
        }
        catch (Exception malformed) when (MalformedChange.Is(malformed))
        {
            // A change may be set aside because its value cannot be read, and such a value has taken no content.
        }
    }

    /// <summary>Whether a content that came before a time is kept only for a row that has yet to come.</summary>
    public bool AwaitsRows(double before, double now) =>
        _awaited.Any(each => each.Value >= now && each.Value <= before + AwaitedMs && Find(each.Key) is { References: 0 });

    /// <summary>Counts the stored rows that earlier versions left out, because they came ahead of their content. The next group writes the counts.</summary>
    public void CountMissed(TableState table)
    {
        var (counts, prefix) = (new Dictionary<string, long>(), StoreKeys.Table(table.Id));
        using var cursor = state.Store.Cursor(Family.Rows);
        for (cursor.Seek(prefix); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
            foreach (var digest in BlobValue.Digests(RowCodec.ReadIfWhole(cursor.Value.ToArray(), table.Shapes)?.Value ?? EncodedRecord.Empty))
                counts[digest] = counts.GetValueOrDefault(digest) + 1;
        foreach (var (digest, count) in counts)
            if (count - ReferencesOf(table.Id, digest) is > 0 and var missed) Refer(table.Id, digest, missed);
    }

    /// <summary>Whether a stored row is one that was left out. An opening finds none of those in a database that had no content yet.</summary>
    public bool IsMissed(int table, in EncodedRecord stored) => BlobValue.Digests(stored).Any(digest => ReferencesOf(table, digest) == 0);

    /// <summary>Forgets those of the contents that cannot be read whole, so that a peer's copy of them is taken. Their references stay.</summary>
    public CommitResult Doubt(IEnumerable<string> digests)
    {
        _doubted.UnionWith(digests);
        return new CommitResult.Applied(true);
    }

    public void OnLeftQuarantine() => _left.Now = true;

    /// <summary>Writes the reference counts that this group changed.</summary>
    public void Seal(CommitGroup group)
    {
        if (_left.Before && Any) CountHeld();
        if (_cleanUpTo is { } upTo && Any) RemoveReleased(group, upTo);
        if (_doubted.Count > 0) ForgetDamaged(group);
        (_left, _cleanUpTo) = ((false, _left.Now), null);
        if (_changed.Count > 0 || _tables.Count > 0) WriteCounts(group);
        _forgotten.Clear();
    }

    /// <summary>Counts the references of the quarantine anew. Subtracting those of one entry is not safe, because earlier versions left some out.</summary>
    private void CountHeld()
    {
        DropTable(Quarantine);
        using var cursor = state.Store.Cursor(Family.Quarantine);
        for (cursor.Seek([]); cursor.Valid && !HeldBlobCodec.IsPiece(cursor.Key); cursor.Next())
            foreach (var change in QuarantineCodec.Read(cursor.Value).Entry.Transaction.Changes) Hold(change);
    }

    private void ForgetDamaged(CommitGroup group)
    {
        foreach (var digest in _doubted)
        {
            if (Stored(digest) is not { References: > 0 } blob || !blob.ForgetIfDamaged(digest, state.Store, group.Batch)) continue;
            _changed.Remove(digest);
            _forgotten.Add(digest);
            Recount(state.ById.Keys, digest);
        }

        _doubted.Clear();
    }

    /// <summary>Has the end of the group look at the references to a content that has come or gone.</summary>
    private void Recount(IEnumerable<int> tables, string digest)
    {
        foreach (var table in tables)
            if (ReferencesOf(table, digest) is > 0 and var references) _tables[(table, digest)] = references;
    }

    private void UpdateMissing(int table, string digest, long references)
    {
        var was = _missing.ContainsKey(table) && StoredReferences(table, digest) > 0 && Stored(digest) is null;
        var isMissing = references > 0 && (_forgotten.Contains(digest) || Find(digest) is null);
        if (was == isMissing) return;
        var count = _missing.GetValueOrDefault(table) + (isMissing ? 1 : -1);
        if (count > 0) _missing[table] = count;
        else _missing.Remove(table);
    }

    private void WriteCounts(CommitGroup group)
    {
        var value = new ByteBuilder(64);
        foreach (var (digest, blob) in _changed)
        {
            var kept = blob;
            if (blob.References <= 0)
            {
                kept = blob with { References = 0, ReleasedAt = group.Head };
                group.Batch.Put(Family.Blobs, BlobKeys.ReleasedKey(group.Head, digest), []);
            }

            ReleasedBytes += kept.ReleasedBytes - (Stored(digest)?.ReleasedBytes ?? 0);
            kept.Write(value.Clear());
            group.Batch.Put(Family.Blobs, BlobKeys.KnownKey(digest), value.Written);
        }

        foreach (var ((table, digest), references) in _tables)
        {
            if (table != Quarantine) UpdateMissing(table, digest, references);
            var key = BlobKeys.TableKey(table, digest);
            if (references > 0) group.Batch.Put(Family.Blobs, key, value.Clear().Number(references).Written);
            else group.Batch.Delete(Family.Blobs, key);
        }

        _changed.Clear();
        _tables.Clear();
    }

    /// <summary>
    /// Removes contents without references, once the log no longer reaches back to the position at which the last reference went. That waits for the end of
    /// the group, because one of its rows may refer to such a content again.
    /// </summary>
    public void Clean(double upTo) => _cleanUpTo = Math.Max(upTo, _cleanUpTo ?? upTo);

    private void RemoveReleased(CommitGroup group, double upTo)
    {
        foreach (var (digest, until) in _awaited)
            if (until < group.Now) _awaited.Remove(digest);
        using var cursor = state.Store.Cursor(Family.Blobs);
        for (cursor.Seek(BlobKeys.ReleasedPrefix); cursor.Valid && cursor.Key.StartsWith(BlobKeys.ReleasedPrefix); cursor.Next())
        {
            var (position, digest) = BlobKeys.ReadReleased(cursor.Key);
            if (position > upTo) return;
            if (_awaited.ContainsKey(digest)) continue;
            group.Batch.Delete(Family.Blobs, cursor.Key);
            if (_changed.ContainsKey(digest) || Stored(digest) is not { References: 0 } blob || blob.ReleasedAt != position) continue;
            blob.Forget(digest, group.Batch);
            ReleasedBytes -= blob.ReleasedBytes;
        }
    }

    /// <summary>Finds a content. One without references then stays as if the last had gone just now.</summary>
    public KnownBlob? Renew(string digest)
    {
        var known = Find(digest);
        if (known is { References: 0 }) _changed[digest] = known;
        return known;
    }

    private void Refer(int table, string digest, long difference)
    {
        if (!BlobValue.IsDigest(digest)) return;

        // Earlier versions did not count a row that came ahead of its content.
        var references = ReferencesOf(table, digest);
        difference = Math.Max(difference, -references);
        _tables[(table, digest)] = references + difference;
        if (Find(digest) is { } blob) _changed[digest] = blob with { References = blob.References + difference };
        if (difference > 0) _awaited.Remove(digest);
    }

    private long ReferencesOf(int table, string digest) =>
        _tables.TryGetValue((table, digest), out var references) ? references : StoredReferences(table, digest);

    private long StoredReferences(int table, string digest)
    {
        var value = new ByteBuilder(16);
        return state.Store.TryGet(Family.Blobs, BlobKeys.TableKey(table, digest), value) ? new ByteParser(value.Written).Number() : 0;
    }

    public KnownBlob? Find(string digest) => _changed.GetValueOrDefault(digest) ?? Stored(digest);

    private KnownBlob? Stored(string digest)
    {
        var value = new ByteBuilder(64);
        return state.Store.TryGet(Family.Blobs, BlobKeys.KnownKey(digest), value) ? KnownBlob.Read(value.Written) : null;
    }
}
