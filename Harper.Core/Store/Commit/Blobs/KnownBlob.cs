using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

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

    public void Forget(string digest, IStoreBatch batch)
    {
        BlobKeys.RemoveContent(batch, Id);
        batch.Delete(Family.Blobs, BlobKeys.KnownKey(digest));
    }

    /// <summary>Reads the whole content, and returns whether it differs from its digest.</summary>
    public bool ForgetIfDamaged(string digest, IOrderedStore store, IStoreBatch batch)
    {
        using var stored = IncomingBlob.Read(store, Id, isComplete: true);
        if (stored.Digest == digest) return false;
        Forget(digest, batch);
        return true;
    }
}
