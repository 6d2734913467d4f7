using Harper.Actors.Databases;
using Harper.Core.Buckets;
using Harper.Core.Commit;
using Harper.Core.Reading;
using Harper.Core.Storage.Layout;

namespace Harper.Actors.Buckets;

/// <summary>The contents of blobs as a stream. Each piece is: digest, offset, whether it is the last, length, bytes.</summary>
internal static class BlobBundle
{
    private const int DigestBytes = 32, HeadBytes = DigestBytes + sizeof(double) + 1 + sizeof(uint);

    public static async Task WriteAsync(IDatabaseHandle database, IEnumerable<string> files, Stream to, CancellationToken cancellation)
    {
        foreach (var file in files)
            for (var offset = 0L; Read(database, file, offset) is { } part; offset += part.Content.Length)
            {
                var isLast = offset + part.Content.Length >= part.Length;
                var head = new ByteBuilder().Bytes(Convert.FromHexString(file)).Double(offset).Byte(isLast ? (byte)1 : (byte)0);
                await to.WriteAsync(head.UInt32((uint)part.Content.Length).Bytes(part.Content.Span).WrittenMemory, cancellation).ConfigureAwait(false);
                if (isLast) break;
            }
    }

    public static async Task ReadAsync(Stream from, Replica into, CancellationToken cancellation)
    {
        var head = new byte[HeadBytes];
        while (await from.ReadAtLeastAsync(head, HeadBytes, throwOnEndOfStream: false, cancellation).ConfigureAwait(false) > 0)
        {
            var parser = new ByteParser(head);
            var (file, offset, isLast) = (Convert.ToHexStringLower(parser.Bytes(DigestBytes)), (long)parser.Double(), parser.Byte() != 0);
            var content = new byte[parser.UInt32()];
            await from.ReadExactlyAsync(content, cancellation).ConfigureAwait(false);
            into.Add(CommitRequest.LooseBlob.Restored(new BlobPiece(file, offset, isLast, null, content)), rows: 1);
        }
    }

    /// <summary>No view stays open while the bucket is waited for.</summary>
    private static BlobPart? Read(IDatabaseHandle database, string file, long offset)
    {
        using var view = database.OpenView();
        return view.ReadBlob(file, offset);
    }
}
