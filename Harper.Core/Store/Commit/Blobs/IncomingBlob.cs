using System.Security.Cryptography;
using Harper.Core.Storage;

namespace Harper.Core.Commit;

/// <summary>Content that is coming in, under its sender's name for it.</summary>
internal sealed class IncomingBlob(Guid id) : IDisposable
{
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    public Guid Id { get; } = id;

    public long Length { get; private set; }

    /// <summary>When the last piece came; null: before the state was reloaded.</summary>
    public double? ActiveAt { get; set; }

    /// <summary>The SHA-256 of the content once it is complete; null before.</summary>
    public string? Digest { get; private set; }

    /// <summary>Reads the pieces that are stored under an id.</summary>
    public static IncomingBlob Read(IOrderedStore store, Guid id, bool isComplete)
    {
        var (blob, prefix) = (new IncomingBlob(id), BlobKeys.ContentPrefix(id));
        using var cursor = store.Cursor(Family.Blobs);
        for (cursor.SeekPrefix(prefix); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next()) blob.Add(cursor.Value);
        if (isComplete) blob.End();
        return blob;
    }

    public void Add(ReadOnlySpan<byte> content)
    {
        _hash.AppendData(content);
        Length += content.Length;
    }

    public void End() => Digest = Convert.ToHexStringLower(_hash.GetHashAndReset());

    public void Dispose() => _hash.Dispose();
}
