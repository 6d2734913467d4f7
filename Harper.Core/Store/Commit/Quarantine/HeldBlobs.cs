using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Commit;

/// <summary>
/// Content of blobs as earlier versions kept it: in the quarantine, beside the transaction that refers to it. The first commits after an opening move such
/// content to <see cref="BlobContents"/>.
/// </summary>
internal static class HeldBlobs
{
    public static CommitResult DropLoose(CommitGroup group, NodeName via)
    {
        Remove(group, HeldBlobCodec.LoosePrefix(via));
        return new CommitResult.Applied(true);
    }

    public static CommitResult Keep(CommitGroup group, BlobPiece piece) =>
        new CommitResult.Applied(Put(group, HeldBlobCodec.Key(piece.Of, group.State.Origins, piece.File, piece.Offset), HeldBlobCodec.Write(piece)));

    /// <summary>Returns the pieces that are kept for a transaction's blobs, in order.</summary>
    public static IEnumerable<BlobPiece> Read(IStoreSnapshot snapshot, Stamp stamp, OriginTable origins)
    {
        var prefix = HeldBlobCodec.Prefix(stamp, origins);
        using var cursor = snapshot.Cursor(Family.Quarantine);
        for (cursor.Seek(prefix); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
            yield return HeldBlobCodec.Read(cursor.Key[prefix.Length..], cursor.Value) with { Of = stamp };
    }

    /// <summary>Returns false when the quarantine is full.</summary>
    private static bool Put(CommitGroup group, byte[] key, byte[] value)
    {
        var old = new ByteBuilder(1024);
        var known = group.State.Store.TryGet(Family.Quarantine, key, old) ? old.Length : 0;
        var grown = value.Length - known;
        if (group.State.Quarantine.Bytes + grown > group.State.Settings.MaxQuarantineBytes) return false;
        group.Batch.Put(Family.Quarantine, key, value);
        QuarantineResolution.Count(group, 0, grown);
        return true;
    }

    /// <summary>Removes the content that is kept for a transaction's blobs.</summary>
    public static void Drop(CommitGroup group, Stamp stamp) => Remove(group, HeldBlobCodec.Prefix(stamp, group.State.Origins));

    private static void Remove(CommitGroup group, byte[] prefix)
    {
        var bytes = 0L;
        using (var cursor = group.State.Store.Cursor(Family.Quarantine))
            for (cursor.Seek(prefix); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next()) bytes += cursor.Value.Length;
        if (bytes == 0) return;

        // A batch runs in order, so what is put after this removal stays.
        group.Batch.DeleteRange(Family.Quarantine, prefix, StoreKeys.After(prefix));
        QuarantineResolution.Count(group, 0, -bytes);
    }
}
