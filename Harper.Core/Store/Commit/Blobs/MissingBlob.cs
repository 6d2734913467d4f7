using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Commit;

/// <summary>
/// A content that rows of a table refer to, and that this node lacks. The stored reference counts are the durable record of that, so it also covers
/// contents that earlier versions lost.
/// </summary>
internal readonly record struct MissingBlob(int Table, string Digest)
{
    private const int FirstTable = 1;

    public static IEnumerable<MissingBlob> Read(IOrderedStore store, MissingBlob? after)
    {
        byte[] start = after is { } last ? [.. BlobKeys.TableKey(last.Table, last.Digest), 0] : BlobKeys.TablePrefix(FirstTable);
        var value = new ByteBuilder(64);
        using var cursor = store.Cursor(Family.Blobs);
        for (cursor.Seek(start); cursor.Valid && cursor.Key[0] == start[0]; cursor.Next())
        {
            var blob = new MissingBlob(BlobKeys.TableOf(cursor.Key), BlobKeys.DigestOfTable(cursor.Key));
            if (!store.TryGet(Family.Blobs, BlobKeys.KnownKey(blob.Digest), value.Clear())) yield return blob;
        }
    }
}
