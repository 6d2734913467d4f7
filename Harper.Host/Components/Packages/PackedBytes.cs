using System.IO.Compression;

namespace Harper.Host.Components.Packages;

internal enum Packing { Gzip, Zlib, Deflate, Brotli }

/// <summary>Packs and unpacks compressed content. The streams of .NET take content that was cut for whole, and write nothing for empty content.</summary>
internal static class PackedBytes
{
    /// <param name="level">From 0 to 9, or -1 for the usual one. Brotli has none.</param>
    /// <param name="staysOpen">The result has no end, so that more can follow it.</param>
    public static byte[] Pack(Packing packing, byte[] plain, int level, bool staysOpen = false)
    {
        if (plain.Length == 0 && staysOpen && packing != Packing.Brotli)
            return [.. EmptyOf(packing)[..(packing switch { Packing.Gzip => 10, Packing.Zlib => 2, _ => 0 })], 0, 0, 0, 0xFF, 0xFF];
        if (plain.Length == 0) return EmptyOf(packing);
        var options = new ZLibCompressionOptions { CompressionLevel = level };
        using var packed = new MemoryStream();
        using (Stream packer = packing switch
        {
            Packing.Gzip => new GZipStream(packed, options),
            Packing.Zlib => new ZLibStream(packed, options),
            Packing.Deflate => new DeflateStream(packed, options),
            _ => new BrotliStream(packed, CompressionMode.Compress),
        })
        {
            packer.Write(plain);
            if (staysOpen)
            {
                packer.Flush();
                return packed.ToArray();
            }
        }
        return packed.ToArray();
    }

    /// <summary>Reading the result to its end checks the checksums, and throws <see cref="InvalidDataException"/> if the content is cut or damaged.</summary>
    public static Stream OpenGzip(Stream packed) => Open(Packing.Gzip, new Source(packed, zeros: 1));

    /// <param name="mayBeCut">True: the caller wants as much as can be read.</param>
    /// <returns>Null: the content has more than <paramref name="maxBytes"/>.</returns>
    /// <exception cref="InvalidDataException">The content is cut or damaged.</exception>
    public static byte[]? Unpack(Packing packing, byte[] packed, long maxBytes, bool mayBeCut = false)
    {
        // Zeros may follow the last member of a gzip file. Other bytes there are a member whose beginning is damaged.
        var length = packing == Packing.Gzip ? packed.AsSpan().TrimEnd((byte)0).Length : packed.Length;
        using var source = new Source(new MemoryStream(packed, 0, length), zeros: packing == Packing.Gzip ? packed.Length - length + 1 : 0);
        using var unpacker = Open(packing, mayBeCut ? new MemoryStream(packed) : source);
        using var plain = new MemoryStream();
        var piece = new byte[16 * 1024];
        try
        {
            while (unpacker.Read(piece) is var read and > 0)
            {
                if (plain.Length + read > maxBytes) return null;
                plain.Write(piece, 0, read);
            }
        }
        catch (InvalidOperationException damage)
        {
            throw new InvalidDataException("the packed content is damaged", damage);
        }
        return packing != Packing.Gzip || mayBeCut || source.HasEnded
            ? plain.ToArray()
            : throw new InvalidDataException("the packed content is damaged: what follows its end is no gzip");
    }

    private static Stream Open(Packing packing, Stream packed) => packing switch
    {
        Packing.Gzip => new GZipStream(packed, CompressionMode.Decompress),
        Packing.Zlib => new ZLibStream(packed, CompressionMode.Decompress),
        Packing.Deflate => new DeflateStream(packed, CompressionMode.Decompress),
        _ => new BrotliStream(packed, CompressionMode.Decompress),
    };

    private static byte[] EmptyOf(Packing packing) => packing switch
    {
        Packing.Gzip => [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 3, 3, 0, 0, 0, 0, 0, 0, 0, 0, 0],
        Packing.Zlib => [0x78, 0x9c, 3, 0, 0, 0, 0, 1],
        Packing.Deflate => [3, 0],
        _ => [0x3b],
    };

    /// <summary>An unpacker stops reading at the end of whole content, so one that reads past the end of this stream has met a cut.</summary>
    /// <param name="zeros">Given after the content, because the unpacker of gzip looks at one more byte to see whether another member follows.</param>
    private sealed class Source(Stream content, int zeros) : Stream
    {
        public bool HasEnded { get; private set; }

        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

        public override int Read(Span<byte> buffer)
        {
            if (content.Read(buffer) is var read and > 0) return read;
            HasEnded = true;
            if (zeros == 0) throw new InvalidDataException("the packed content is cut: unexpected end of file");
            read = Math.Min(zeros, buffer.Length);
            buffer[..read].Clear();
            zeros -= read;
            return read;
        }

        public override void Flush()
        {
        }

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    }
}
