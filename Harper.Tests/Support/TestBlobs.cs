using System.Buffers;
using System.Security.Cryptography;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Storage;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Xunit;

namespace Harper.Tests.Support;

/// <summary>Writes, reads and damages blobs in the database <c>data</c> of a node.</summary>
internal static class TestBlobs
{
    /// <summary>Writes a row with a random blob, and returns the blob's digest.</summary>
    public static async Task<string> PutBlobAsync(this ClusterNode node, string table, int id, int bytes)
    {
        var database = node.Databases.Find(DatabaseName.Data)!;
        var content = RandomNumberGenerator.GetBytes(bytes);
        var digest = Convert.ToHexStringLower(SHA256.HashData(content));
        var reference = new ArrayBufferWriter<byte>();
        BlobValue.WriteReference(reference, "image/png", bytes, digest);
        var record = Records.Record(("id", id), ("pic", reference.WrittenSpan.ToArray()));
        await database.CommitAsync(CommitRequest.LooseBlob.Restored(new BlobPiece(digest, 0, true, null, content)));
        var write = new LocalWrite(new TableName(table), KeyCodec.FromNumber(id), WriteMode.Put, record);
        Assert.IsType<CommitResult.Written>(await database.CommitAsync(new CommitRequest.Local([write], null)));
        return digest;
    }

    public static bool HasBlob(this ClusterNode node, string digest)
    {
        using var view = node.Databases.Find(DatabaseName.Data)!.OpenView();
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var piece in view.ReadPieces(digest)) hash.AppendData(piece.Content.Span);
        return Convert.ToHexStringLower(hash.GetHashAndReset()) == digest;
    }

    /// <summary>Destroys a blob's content, and lets the node find that out.</summary>
    public static async Task LoseBlobAsync(this ClusterNode node, string digest)
    {
        var database = node.Databases.Find(DatabaseName.Data)!;
        var (store, known) = (node.Stores.Find("/databases/data"), new ArrayBufferWriter<byte>());
        Assert.True(store.TryGet(Family.Blobs, BlobKeys.KnownKey(digest), known));
        using var batch = store.CreateBatch();
        BlobKeys.RemoveContent(batch, KnownBlob.Read(known.WrittenSpan).Id);
        store.Write(batch, sync: true);
        await database.CommitAsync(new CommitRequest.DoubtBlobs([digest]));
    }
}
