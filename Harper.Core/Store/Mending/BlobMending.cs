using Harper.Core.Commit;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Mending;

/// <summary>
/// Forgets the contents of blobs that damage has changed, so that a peer's copy of them is taken. Counts the references anew from the rows that are left.
/// </summary>
internal sealed class BlobMending
{
    private readonly Dictionary<(int Table, string Digest), long> _references = [];

    public void Count(int table, in EncodedRecord value)
    {
        foreach (var digest in BlobValue.Digests(value))
            _references[(table, digest)] = _references.GetValueOrDefault((table, digest)) + 1;
    }

    /// <summary>The references of the quarantine are left out, because the first commit after an opening counts them.</summary>
    public void Write(DatabaseState state)
    {
        using var batch = state.Store.CreateBatch();
        batch.DeleteRange(Family.Blobs, BlobKeys.ReleasedPrefix, [byte.MaxValue]);
        var (totals, value) = (new Dictionary<string, long>(), new ByteBuilder(64));
        foreach (var ((table, digest), count) in _references)
        {
            batch.Put(Family.Blobs, BlobKeys.TableKey(table, digest), value.Clear().Number(count).Written);
            totals[digest] = totals.GetValueOrDefault(digest) + count;
        }

        using var cursor = state.Store.Cursor(Family.Blobs);
        for (cursor.Seek(BlobKeys.KnownPrefix); cursor.Valid && cursor.Key.StartsWith(BlobKeys.KnownPrefix); cursor.Next())
        {
            var (digest, known) = (BlobKeys.DigestOfKnown(cursor.Key), KnownBlob.Read(cursor.Value));
            if (known.ForgetIfDamaged(digest, state.Store, batch)) continue;
            (known with { References = totals.GetValueOrDefault(digest), ReleasedAt = state.Positions.Head }).Write(value.Clear());
            batch.Put(Family.Blobs, cursor.Key, value.Written);
            if (!totals.ContainsKey(digest)) batch.Put(Family.Blobs, BlobKeys.ReleasedKey(state.Positions.Head, digest), []);
        }

        state.Store.Write(batch, sync: false);
    }
}
