using Harper.Core.Identity;
using Harper.Core.Reading;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// Stores the contents of blobs beside the rows. Takes them in piece by piece, and keeps equal contents once. Only the committer uses it, like everything that
/// writes.
/// </summary>
internal sealed class BlobContents(DatabaseState state)
{
    /// <summary>The reason with which earlier versions, which stored no contents, set aside changes with blobs.</summary>
    public const string NotKept = "its value has blobs, which are not kept yet";

    /// <summary>Longer pieces are cut, because a reader takes each piece into memory whole.</summary>
    private const int MaxPieceBytes = 256 * 1024;

    /// <summary>How long an interrupted transfer can be resumed.</summary>
    private const double ResumableMs = 24 * 3_600_000;

    private readonly Dictionary<(NodeName Via, string File), IncomingBlob> _incoming = [];
    private Dictionary<NodeName, AdoptedFiles> _adopted = [];
    private bool _sendersGoOn;

    /// <summary>False when no content is stored or named, so that no row can refer to one.</summary>
    public bool Any { get; private set; }

    public BlobReferences References { get; } = new(state);

    public BlobOffsets Offsets { get; } = new();

    /// <summary>Takes over from the state that ran out of memory, whose senders know nothing of that. Comes before <see cref="Load"/>.</summary>
    public void GoOnFrom(BlobContents former)
    {
        (_adopted, _sendersGoOn) = (former._adopted, true);
        References.GoOnFrom(former.References);
    }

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

            BlobKeys.RemoveContent(batch, BlobKeys.IdOfLoose(cursor.Key));
            batch.Delete(Family.Blobs, cursor.Key);
        }

        References.Load();
        if (batch.Bytes > 0) state.Store.Write(batch, sync: false);
    }

    /// <summary>The name under which content of a comparison comes in, so that it stays apart from that of the peer's stream.</summary>
    public static NodeName Compared(NodeName peer) => new($"{peer.Value} compares");

    public CommitResult Take(CommitGroup group, NodeName via, BlobPiece piece)
    {
        var name = (via, piece.File);
        var known = _incoming.GetValueOrDefault(name);

        // A digest names the same bytes in every transfer, so a sender may resume at any offset that has been reached.
        var isResumable = BlobValue.IsDigest(piece.File);
        if (isResumable && known is { Digest: not null }) return new CommitResult.Applied(true);
        if (isResumable && known is not null && piece.Offset < known.Length && piece.Error is null)
        {
            var repeated = known.Length - piece.Offset;
            if (repeated > piece.Content.Length) return new CommitResult.Applied(true);
            piece = piece with { Offset = known.Length, Content = piece.Content[(int)repeated..] };
        }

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
        if (isResumable && piece.IsLast && known.Digest != piece.File)
        {
            // The sender's copy is damaged. The content counts as missing, so that other peers are asked.
            Drop(group, name);
            return new CommitResult.Applied(false);
        }

        known.ActiveAt = group.Now;
        if (isResumable) Offsets.Set(name, piece.IsLast ? BlobOffsets.Complete : known.Length);
        if (piece.Offset == 0 || piece.IsLast)
        {
            var loose = new ByteBuilder(64).Text(via.Value).Text(piece.File).Byte(piece.IsLast ? (byte)1 : (byte)0);
            group.Batch.Put(Family.Blobs, BlobKeys.LooseKey(known.Id), loose.Written);
        }

        if (piece.IsRepeated && References.Find(known.Digest!) is not null) _ = Adopt(group, via, piece.File);
        return new CommitResult.Applied(true);
    }

    /// <summary>Takes a piece, and keeps a complete content like one whose last reference has just gone.</summary>
    public CommitResult Keep(CommitGroup group, NodeName via, BlobPiece piece)
    {
        var taken = Take(group, via, piece);
        if (piece.IsLast && Adopt(group, via, piece.File) is var (digest, _)) References.Await(digest, group.Now);
        return taken;
    }

    /// <summary>Drops everything incomplete of a sender that begins again or is gone.</summary>
    public CommitResult DropAll(CommitGroup group, NodeName via, bool keepsResumable)
    {
        foreach (var name in _incoming.Keys.Where(name => name.Via == via).ToList())
            if (!keepsResumable || !BlobValue.IsDigest(name.File)) Drop(group, name);
        DropAbandoned(group);
        _adopted.Remove(via);
        return HeldBlobs.DropLoose(group, via);
    }

    /// <summary>Drops the transfers that nobody has resumed, as when the row has come from another peer.</summary>
    public void DropAbandoned(CommitGroup group, double idleMs = ResumableMs)
    {
        if (group.Positions.Copy is null) Offsets.ForgetCopied();
        foreach (var (name, blob) in _incoming.Where(each => BlobValue.IsDigest(each.Key.File)).ToList())
        {
            blob.ActiveAt ??= group.Now;
            if (group.Now - blob.ActiveAt > idleMs) Drop(group, name);
        }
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

    public static BlobPart? Read(IStoreSnapshot snapshot, string file, long offset)
    {
        var value = new ByteBuilder(64);
        if (!BlobValue.IsDigest(file) || !snapshot.TryGet(Family.Blobs, BlobKeys.KnownKey(file), value)) return null;
        var known = KnownBlob.Read(value.Written);
        if (offset >= known.Length) return new BlobPart(default, known.Length);

        // With too small a buffer the store would read the piece twice, and it does not cache blob files.
        value = new ByteBuilder((int)Math.Min(known.Length, MaxPieceBytes));
        if (snapshot.TryGet(Family.Blobs, BlobKeys.Piece(known.Id, offset), value.Clear())) return new BlobPart(value.Written.ToArray(), known.Length);

        // A range of a file may begin within a piece.
        using var pieces = snapshot.Cursor(Family.Blobs);
        pieces.SeekForPrevious(BlobKeys.Piece(known.Id, offset));
        if (!pieces.Valid || !pieces.Key.StartsWith(BlobKeys.ContentPrefix(known.Id))) return null;
        var skipped = offset - BlobKeys.OffsetOfPiece(pieces.Key);
        return skipped >= 0 && skipped < pieces.Value.Length ? new BlobPart(pieces.Value[(int)skipped..].ToArray(), known.Length) : null;
    }

    private (string Digest, long Length)? Adopt(CommitGroup group, NodeName via, string file)
    {
        if (_incoming.TryGetValue((via, file), out var came) && came.Digest is { } digest)
        {
            if (file != digest) (_adopted.GetValueOrDefault(via) ?? (_adopted[via] = new())).Add(file, digest);
            _incoming.Remove((via, file));
            Offsets.Remove((via, file));
            if (file == digest && group.Positions.Copy?.Source == via) Offsets.OnCopied((via, file));
            group.Batch.Delete(Family.Blobs, BlobKeys.LooseKey(came.Id));
            if (References.Renew(digest) is null) References.Add(digest, came.Id, came.Length);
            else BlobKeys.RemoveContent(group.Batch, came.Id);
            came.Dispose();
            return (digest, came.Length);
        }

        var name = _adopted.GetValueOrDefault(via)?.DigestOf(file) ?? file;
        return BlobValue.IsDigest(name) && References.Renew(name) is { } known ? (name, known.Length) : null;
    }

    private void Drop(CommitGroup group, (NodeName, string) name)
    {
        if (!_incoming.Remove(name, out var gone)) return;
        Offsets.Remove(name);
        BlobKeys.RemoveContent(group.Batch, gone.Id);
        group.Batch.Delete(Family.Blobs, BlobKeys.LooseKey(gone.Id));
        gone.Dispose();
    }
}
