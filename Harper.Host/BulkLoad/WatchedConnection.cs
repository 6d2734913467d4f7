namespace Harper.Host.BulkLoad;

/// <summary>A connection that closes itself when no byte has moved in either direction for some time. Its reads and writes then fail.</summary>
internal sealed class WatchedConnection : Stream
{
    private readonly Stream _socket;
    private readonly TimeSpan _silence;
    private readonly ITimer _timer;
    private volatile string? _problem;

    /// <param name="fallSilent">Called before the connection is closed; returns the message of the failure.</param>
    public WatchedConnection(Stream socket, TimeSpan silence, Func<string> fallSilent)
    {
        (_socket, _silence) = (socket, silence);
        _timer = TimeProvider.System.CreateTimer(
            _ =>
            {
                _problem = fallSilent();
                socket.Dispose();
            },
            null, silence, Timeout.InfiniteTimeSpan);
    }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            var read = await _socket.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            Moved();
            return read;
        }
        catch (Exception closed) when (_problem is not null && closed is IOException or ObjectDisposedException)
        {
            throw new IOException(_problem);
        }
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            await _socket.WriteAsync(buffer, cancellationToken).ConfigureAwait(false);
            Moved();
        }
        catch (Exception closed) when (_problem is not null && closed is IOException or ObjectDisposedException)
        {
            throw new IOException(_problem);
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count)
    {
        var read = _socket.Read(buffer, offset, count);
        Moved();
        return read;
    }

    public override void Write(byte[] buffer, int offset, int count)
    {
        _socket.Write(buffer, offset, count);
        Moved();
    }

    public override void Flush()
    {
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _timer.Dispose();
            _socket.Dispose();
        }
        base.Dispose(disposing);
    }

    private void Moved()
    {
        if (_problem is not null) throw new IOException(_problem);
        _timer.Change(_silence, Timeout.InfiniteTimeSpan);
    }
}
