using Harper.Core.Identity;
using Harper.Core.Reading;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>What is stored about the content of a blob.</summary>
/// <param name="References">How often rows refer to it.</param>
/// <param name="ReleasedAt">The log position at which the last reference went; has no meaning while there are references.</param>
internal sealed record KnownBlob(Guid Id, long Length, long References, double ReleasedAt)
{
    public long ReleasedBytes => References > 0 ? 0 : Length;

    public void Write(ByteBuilder to) => to.Guid(Id).Number(Length).Number(References).Double(ReleasedAt);

    public static KnownBlob Read(ReadOnlySpan<byte> value)
    {
        var parser = new ByteParser(value);
        return new KnownBlob(parser.Guid(), parser.Number(), parser.Number(), parser.Double());
    }
}

/// <summary>
/// Stores the contents of blobs beside the rows. Takes them in piece by piece, keeps equal contents once, and removes a content when no row and no log entry
/// refers to it any more. Only the committer uses it, like everything that writes.
/// </summary>
internal sealed class BlobContents(DatabaseState state)
{
    /// <summary>The reason with which earlier versions, which stored no contents, set aside changes with blobs.</summary>
    public const string NotKept = "its value has blobs, which are not kept yet";

    /// <summary>Longer pieces are cut, because a reader takes each piece into memory whole.</summary>
    private const int MaxPieceBytes = 256 * 1024;

    /// <summary>How long a content that came ahead of its row stays, however far the log is trimmed.</summary>
    private const double AwaitedMs = 600_000;

    /// <summary>No table has this id.</summary>
    private const int Quarantine = 0;

    private readonly Dictionary<(NodeName Via, string File), IncomingBlob> _incoming = [];
    private readonly Dictionary<string, KnownBlob> _changed = [];
    private readonly Dictionary<(int Table, string Digest), long> _tables = [];

    /// <summary>Digest → until when the content waits for its row.</summary>
    private Dictionary<string, double> _awaited = [];

    private Dictionary<NodeName, AdoptedFiles> _adopted = [];
    private bool _sendersGoOn;

    /// <summary>Entries have left the quarantine in this group, or in the one before it. Only the latter shows in the store.</summary>
    private (bool Now, bool Before) _left = (false, true);

    private double? _cleanUpTo;

    /// <summary>False when no content is stored or named, so that no row can refer to one.</summary>
    public bool Any { get; private set; }

    /// <summary>The bytes of the contents that stay only for the log. They count in its size, since trimming it frees them.</summary>
    public long ReleasedBytes { get; private set; }

    /// <summary>Takes over from the state that ran out of memory, whose senders know nothing of that. Comes before <see cref="Load"/>.</summary>
    public void GoOnFrom(BlobContents former) => (_adopted, _awaited, _sendersGoOn) = (former._adopted, former._awaited, true);

    /// <summary>Removes contents that came in earlier and to which no record ever referred, unless their senders go on.</summary>
    public void Load()
    {
        using var cursor = state.Store.Cursor(Family.Blobs);
        cursor.Seek([]);
        Any = cursor.Valid;
        if (!Any) return;
        using var batch = state.Store.CreateBatch();
        for (cursor.Seek([BlobKeys.FirstLoose]); cursor.Valid && cursor.Key[0] == BlobKeys.FirstLoose; cursor.Next())
        {
            if (_sendersGoOn)
            {
                var loose = new ByteParser(cursor.Value);
                var name = (new NodeName(loose.Name()), loose.Name());
                _incoming[name] = IncomingBlob.Read(state.Store, BlobKeys.IdOfLoose(cursor.Key), isComplete: loose.Byte() != 0);
                continue;
            }

            var prefix = BlobKeys.ContentPrefix(BlobKeys.IdOfLoose(cursor.Key));
            batch.DeleteRange(Family.Blobs, prefix, StoreKeys.After(prefix));
            batch.Delete(Family.Blobs, cursor.Key);
        }

        for (cursor.Seek(BlobKeys.ReleasedPrefix); cursor.Valid && cursor.Key.StartsWith(BlobKeys.ReleasedPrefix); cursor.Next())
        {
            var (position, digest) = BlobKeys.ReadReleased(cursor.Key);
            if (Stored(digest) is { } blob && blob.ReleasedAt == position) ReleasedBytes += blob.ReleasedBytes;
        }

        if (batch.Bytes > 0) state.Store.Write(batch, sync: false);
    }

    /// <summary>The name under which content of a comparison comes in, so that it stays apart from that of the peer's stream.</summary>
    public static NodeName Compared(NodeName peer) => new($"{peer.Value} compares");

    public CommitResult Take(CommitGroup group, NodeName via, BlobPiece piece)
    {
        var name = (via, piece.File);
        var known = _incoming.GetValueOrDefault(name);
        if (piece.Offset == 0)
        {
            Drop(group, name);
            _incoming[name] = known = new IncomingBlob(state.NewGuid());
            Any = true;
        }

        // A piece that does not follow the one before it is useless, and so is content that its sender could not read to the end.
        if (known is null) return new CommitResult.Applied(false);
        if (known.Length != piece.Offset || known.Digest is not null || piece.Error is not null)
        {
            Drop(group, name);
            return new CommitResult.Applied(false);
        }

        var content = piece.Content;
        var size = Threshold.StoredBlobPiece.Piece(content.Length, MaxPieceBytes);
        for (var at = 0; at < content.Length; at += size)
        {
            var part = content.Span[at..Math.Min(content.Length, at + size)];
            group.Batch.Put(Family.Blobs, BlobKeys.Piece(known.Id, piece.Offset + at), part);
            known.Add(part);
        }

        if (piece.IsLast) known.End();
        if (piece.Offset == 0 || piece.IsLast)
        {
            var loose = new ByteBuilder(64).Text(via.Value).Text(piece.File).Byte(piece.IsLast ? (byte)1 : (byte)0);
            group.Batch.Put(Family.Blobs, BlobKeys.LooseKey(known.Id), loose.Written);
        }

        if (piece.IsRepeated && Find(known.Digest!) is not null) _ = Adopt(group, via, piece.File);
        return new CommitResult.Applied(true);
    }

    /// <summary>Takes a piece, and keeps a complete content like one whose last reference has just gone.</summary>
    public CommitResult Keep(CommitGroup group, NodeName via, BlobPiece piece)
    {
        var taken = Take(group, via, piece);
        if (piece.IsLast && Adopt(group, via, piece.File) is var (digest, _)) _awaited[digest] = group.Now + AwaitedMs;
        return taken;
    }

    /// <summary>Drops everything incomplete of a sender that begins again or is gone.</summary>
    public CommitResult DropAll(CommitGroup group, NodeName via)
    {
        foreach (var name in _incoming.Keys.Where(name => name.Via == via).ToList()) Drop(group, name);
        _adopted.Remove(via);
        return HeldBlobs.DropLoose(group, via);
    }

    /// <summary>
    /// Returns the change with the names that blobs have here in place of the sender's names. Content that came in for the change is kept from now on. A blob
    /// whose content never came keeps its sender's name.
    /// </summary>
    public Change Adopt(CommitGroup group, NodeName via, in Change change)
    {
        if (BlobValue.Files(change.Value) is not { } files) return change;
        Any |= files.Exists(BlobValue.IsDigest);
        var names = new Dictionary<string, (string, long)>(files.Count);
        foreach (var file in files)
        {
            if (!names.ContainsKey(file) && Adopt(group, via, file) is { } known) names[file] = known;
        }

        return names.Count == 0 ? change : change with { Value = BlobValue.Rename(change.Value, names) };
    }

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

    /// <summary>Counts a stored row that an earlier version left out, because it came ahead of its content.</summary>
    public void CountIfMissed(int table, in EncodedRecord stored)
    {
        foreach (var file in BlobValue.Files(stored)?.Where(file => BlobValue.IsDigest(file) && ReferencesOf(table, file) == 0).ToList() ?? [])
            Refer(table, file, 1);
    }

    public void OnLeftQuarantine() => _left.Now = true;

    /// <summary>Writes the reference counts that this group changed.</summary>
    public void Seal(CommitGroup group)
    {
        if (_left.Before && Any) CountHeld();
        if (_cleanUpTo is { } upTo && Any) RemoveReleased(group, upTo);
        (_left, _cleanUpTo) = ((false, _left.Now), null);
        if (_changed.Count > 0 || _tables.Count > 0) WriteCounts(group);
    }

    /// <summary>Counts the references of the quarantine anew. Subtracting those of one entry is not safe, because earlier versions left some out.</summary>
    private void CountHeld()
    {
        DropTable(Quarantine);
        using var cursor = state.Store.Cursor(Family.Quarantine);
        for (cursor.Seek([]); cursor.Valid && !HeldBlobCodec.IsPiece(cursor.Key); cursor.Next())
            foreach (var change in QuarantineCodec.Read(cursor.Value).Entry.Transaction.Changes) Hold(change);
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
            var prefix = BlobKeys.ContentPrefix(blob.Id);
            group.Batch.DeleteRange(Family.Blobs, prefix, StoreKeys.After(prefix));
            group.Batch.Delete(Family.Blobs, BlobKeys.KnownKey(digest));
            ReleasedBytes -= blob.ReleasedBytes;
        }
    }

    public static BlobPart? Read(IStoreSnapshot snapshot, string file, long offset)
    {
        var value = new ByteBuilder(64);
        if (!BlobValue.IsDigest(file) || !snapshot.TryGet(Family.Blobs, BlobKeys.KnownKey(file), value)) return null;
        var known = KnownBlob.Read(value.Written);
        if (offset >= known.Length) return new BlobPart(default, known.Length);
        return snapshot.TryGet(Family.Blobs, BlobKeys.Piece(known.Id, offset), value.Clear()) ? new BlobPart(value.Written.ToArray(), known.Length) : null;
    }

    private (string Digest, long Length)? Adopt(CommitGroup group, NodeName via, string file)
    {
        if (_incoming.TryGetValue((via, file), out var came) && came.Digest is { } digest)
        {
            if (file != digest) (_adopted.GetValueOrDefault(via) ?? (_adopted[via] = new())).Add(file, digest);
            _incoming.Remove((via, file));
            group.Batch.Delete(Family.Blobs, BlobKeys.LooseKey(came.Id));

            // Rows may have come ahead of the content.
            if (Renew(digest) is null)
                _changed[digest] = new KnownBlob(came.Id, came.Length, state.ById.Keys.Append(Quarantine).Sum(table => ReferencesOf(table, digest)), 0);
            else Remove(group, came.Id);
            came.Dispose();
            return (digest, came.Length);
        }

        var name = _adopted.GetValueOrDefault(via)?.DigestOf(file) ?? file;
        return BlobValue.IsDigest(name) && Renew(name) is { } known ? (name, known.Length) : null;
    }

    /// <summary>Finds a content. One without references then stays as if the last had gone just now.</summary>
    private KnownBlob? Renew(string digest)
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

    private long ReferencesOf(int table, string digest)
    {
        if (_tables.TryGetValue((table, digest), out var references)) return references;
        var value = new ByteBuilder(16);
        return state.Store.TryGet(Family.Blobs, BlobKeys.TableKey(table, digest), value) ? new ByteParser(value.Written).Number() : 0;
    }

    private KnownBlob? Find(string digest) => _changed.GetValueOrDefault(digest) ?? Stored(digest);

    private KnownBlob? Stored(string digest)
    {
        var value = new ByteBuilder(64);
        return state.Store.TryGet(Family.Blobs, BlobKeys.KnownKey(digest), value) ? KnownBlob.Read(value.Written) : null;
    }

    private void Drop(CommitGroup group, (NodeName, string) name)
    {
        if (!_incoming.Remove(name, out var gone)) return;
        Remove(group, gone.Id);
        group.Batch.Delete(Family.Blobs, BlobKeys.LooseKey(gone.Id));
        gone.Dispose();
    }

    private static void Remove(CommitGroup group, Guid id)
    {
        var prefix = BlobKeys.ContentPrefix(id);
        group.Batch.DeleteRange(Family.Blobs, prefix, StoreKeys.After(prefix));
    }
}
