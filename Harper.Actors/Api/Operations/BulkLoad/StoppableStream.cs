namespace Harper.Actors.Operations.BulkLoad;

/// <summary>Reads another stream until its job is to end, because a load may read gigabytes before it has a batch. It disposes the other stream.</summary>
internal sealed class StoppableStream(Stream input, CancellationToken stopping) : Stream
{
    public override bool CanRead => true;

    public override bool CanSeek => input.CanSeek;

    public override bool CanWrite => false;

    public override long Length => input.Length;

    public override long Position { get => input.Position; set => input.Position = value; }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override int Read(Span<byte> buffer)
    {
        stopping.ThrowIfCancellationRequested();
        return input.Read(buffer);
    }

    public override long Seek(long offset, SeekOrigin origin) => input.Seek(offset, origin);

    public override void Flush()
    {
    }

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing) input.Dispose();
        base.Dispose(disposing);
    }
}
