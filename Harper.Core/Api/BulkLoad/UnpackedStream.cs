using System.IO.Compression;
using Harper.Core.Operations;

namespace Harper.Core.BulkLoad;

/// <summary>
/// The unpacked content of a gzip file. <see cref="GZipStream"/> does not report a file that was cut. So this class appends a gzip member with a mark to the
/// file: the mark is only read at the end if the file is complete.
/// </summary>
internal sealed class UnpackedStream : Stream
{
    /// <summary>The most bytes that a file may unpack to. Even a small file can unpack to more than could be read in reasonable time.</summary>
    private const long MaxBytes = 64L << 30;

    private static readonly byte[] Mark = [.. "\0whole\0"u8];
    private static readonly byte[] PackedMark = Pack();

    private readonly GZipStream _unpacked;
    private readonly byte[] _block = new byte[1 << 16];
    private int _start, _count;
    private long _given;
    private bool _ended;

    public UnpackedStream(Stream packed) => _unpacked = new GZipStream(new WithMark(packed), CompressionMode.Decompress);

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => _given; set => throw new NotSupportedException(); }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    /// <exception cref="OperationError">400: the file is damaged or cut.</exception>
    public override int Read(Span<byte> buffer)
    {
        if (buffer.IsEmpty) return 0;
        // The last bytes are held back until more follow, since they may be the mark.
        while (_count <= Mark.Length && !_ended) Fill();
        if (_ended) return 0;
        var give = Math.Min(buffer.Length, _count - Mark.Length);
        _block.AsSpan(_start, give).CopyTo(buffer);
        (_start, _count) = (_start + give, _count - give);
        if ((_given += give) > MaxBytes) throw OperationError.Bad($"The file unpacks to more than {MaxBytes >> 30} GiB: load it in parts");
        return give;
    }

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing) _unpacked.Dispose();
        base.Dispose(disposing);
    }

    private void Fill()
    {
        _block.AsSpan(_start, _count).CopyTo(_block);
        _start = 0;
        try
        {
            var read = _unpacked.Read(_block.AsSpan(_count));
            _count += read;
            _ended = read == 0;
        }
        catch (InvalidDataException damage)
        {
            throw OperationError.Bad($"The gzip file is damaged after {_given} bytes of what it holds, so it was not loaded: {damage.Message}");
        }
        if (_ended && !_block.AsSpan(0, _count).SequenceEqual(Mark))
            throw OperationError.Bad($"The gzip file is cut: it ends after {_given} bytes of what it held. Fetch or pack it again");
    }

    private static byte[] Pack()
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest)) gzip.Write(Mark);
        return packed.ToArray();
    }

    /// <summary>The packed file, followed by the packed mark.</summary>
    private sealed class WithMark(Stream file) : Stream
    {
        private int _marked;

        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

        public override int Read(Span<byte> buffer)
        {
            var read = _marked == 0 ? file.Read(buffer) : 0;
            if (read > 0 || buffer.IsEmpty) return read;
            read = Math.Min(buffer.Length, PackedMark.Length - _marked);
            PackedMark.AsSpan(_marked, read).CopyTo(buffer);
            _marked += read;
            return read;
        }

        public override void Flush()
        {
        }

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
            if (disposing) file.Dispose();
            base.Dispose(disposing);
        }
    }
}
