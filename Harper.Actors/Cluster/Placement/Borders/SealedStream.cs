namespace Harper.Actors.Borders;

/// <summary>A file whose bytes pass a <see cref="Keystream"/> on their way to and from the disk.</summary>
internal sealed class SealedStream(Stream file, Keystream key) : Stream
{
    public override bool CanRead => file.CanRead;

    public override bool CanSeek => file.CanSeek;

    public override bool CanWrite => file.CanWrite;

    public override long Length => file.Length;

    public override long Position { get => file.Position; set => file.Position = value; }

    /// <param name="key">Null: the file stays as it is.</param>
    public static Stream Over(Stream file, Keystream? key) => key is null ? file : new SealedStream(file, key);

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override int Read(Span<byte> buffer)
    {
        var (at, read) = (file.Position, file.Read(buffer));
        key.Apply(buffer[..read], at);
        return read;
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var at = file.Position;
        var read = await file.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        key.Apply(buffer.Span[..read], at);
        return read;
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer) => file.Write(key.Encrypted(buffer, file.Position));

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        file.WriteAsync(key.Encrypted(buffer.Span, file.Position), cancellationToken);

    public override void Flush() => file.Flush();

    public override long Seek(long offset, SeekOrigin origin) => file.Seek(offset, origin);

    public override void SetLength(long value) => file.SetLength(value);

    protected override void Dispose(bool disposing)
    {
        if (disposing) file.Dispose();
        base.Dispose(disposing);
    }
}
