using Harper.Core.Buckets;
using Harper.Core.Storage.Layout;

namespace Harper.Actors.Buckets;

/// <summary>Writes or reads the objects of a <see cref="Bundle"/> as one stream.</summary>
internal abstract class BundleStream : Stream
{
    private const int PartBytes = 4 << 20;

    public override bool CanRead => this is Reader;

    public override bool CanWrite => this is Writer;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public static async Task<Bundle> PackAsync(SealedBucket bucket, string name, Func<Stream, Task> write, CancellationToken cancellation)
    {
        using var writer = new Writer(bucket, name, cancellation);
        await write(writer).ConfigureAwait(false);
        return await writer.EndPartAsync().ConfigureAwait(false);
    }

    /// <param name="fetched">Is called for each object.</param>
    public static async Task UnpackAsync(SealedBucket bucket, Bundle bundle, Func<Stream, Task> read, Action fetched, CancellationToken cancellation)
    {
        var parts = bucket.ReadAsync(ObjectNames.Parts(bundle), cancellation).GetAsyncEnumerator(cancellation);
        await using var ending = parts.ConfigureAwait(false);
        using var reader = new Reader(parts, fetched);
        await read(reader).ConfigureAwait(false);
    }

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    private sealed class Writer(SealedBucket bucket, string name, CancellationToken cancellation) : BundleStream
    {
        private readonly ByteBuilder _part = new(1 << 16);
        private Bundle _written = new(name, 0, 0);

        public override void Write(byte[] buffer, int offset, int count) => _part.Bytes(buffer.AsSpan(offset, count));

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (_part.Length + buffer.Length > PartBytes) await EndPartAsync().ConfigureAwait(false);
            _part.Bytes(buffer.Span);
        }

        public async Task<Bundle> EndPartAsync()
        {
            await bucket.WriteAsync(ObjectNames.Part(_written.Name, _written.Parts), _part.WrittenMemory, cancellation).ConfigureAwait(false);
            _written = _written with { Parts = _written.Parts + 1, Bytes = _written.Bytes + _part.Length };
            _part.Clear();
            return _written;
        }
    }

    private sealed class Reader(IAsyncEnumerator<byte[]> parts, Action fetched) : BundleStream
    {
        private ReadOnlyMemory<byte> _left;

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            while (_left.IsEmpty && await parts.MoveNextAsync().ConfigureAwait(false))
            {
                _left = parts.Current;
                fetched();
            }

            var length = Math.Min(buffer.Length, _left.Length);
            _left[..length].CopyTo(buffer);
            _left = _left[length..];
            return length;
        }
    }
}
