using System.Buffers;

namespace Harper.Actors.Transport;

/// <summary>
/// The stream between a WebSocket and its connection. It gathers small frames into writes of 64 KiB, and notes when bytes moved. Each frame
/// is written whole, so that the WebSocket's pongs and its close never fall into the middle of one.
/// </summary>
internal sealed class PeerStream(Stream inner, int flushAtBytes, bool masks) : Stream
{
    private const int PartBytes = 16 << 10;

    /// <summary>The first byte of a close frame. The WebSocket passes each of its frames in one write.</summary>
    private const byte CloseHeader = 0x88;

    private readonly SemaphoreSlim _writing = new(1, 1);
    private readonly ArrayBufferWriter<byte> _gathered = new(4096);
    private readonly PongWatch? _pongs;

    /// <summary>The WebSocket reads a frame's header and payload separately, and each read would pass through HTTP and TLS.</summary>
    private readonly byte[] _readAhead = new byte[4096];
    private Memory<byte> _unread;
    private bool _hasSentClose;
    private long _lastRead = Environment.TickCount64;
    private long _lastWritten = Environment.TickCount64;

    public PeerStream(Stream inner, int flushAtBytes, bool masks, Action<ulong> onPong) : this(inner, flushAtBytes, masks) =>
        _pongs = new PongWatch(onPong);

    /// <summary>Ends the reads and writes that have no token of their own. With a token, the WebSocket takes a slower path.</summary>
    public CancellationToken Stopped { get; init; }

    public long LastReadTicks => Volatile.Read(ref _lastRead);

    public long LastWrittenTicks => Volatile.Read(ref _lastWritten);

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    private FrameEncoder Frames => field ??= new(_gathered, masks);

    /// <summary>Sends a ping that carries <paramref name="mark"/>; the pong brings it back.</summary>
    public ValueTask PingAsync(ulong mark) => WriteFrameAsync(FrameOpcode.Ping, isFinal: true, BitConverter.GetBytes(mark));

    /// <summary>The end of a data frame may wait for the next flush.</summary>
    public async ValueTask WriteFrameAsync(FrameOpcode opcode, bool isFinal, ReadOnlyMemory<byte> payload)
    {
        await _writing.WaitAsync(Stopped).ConfigureAwait(false);
        try
        {
            // No data may follow a close frame (RFC 6455, section 5.5.1).
            if (_hasSentClose && opcode != FrameOpcode.Ping) throw new IOException("the connection is closing");
            Frames.WriteHeader(opcode, isFinal, payload.Length);
            do
            {
                var length = Math.Min(payload.Length, PartBytes);
                Frames.WritePayload(payload.Span[..length]);
                payload = payload[length..];
                if (_gathered.WrittenCount >= flushAtBytes || opcode == FrameOpcode.Ping) await DrainAsync(Stopped).ConfigureAwait(false);
            }
            while (!payload.IsEmpty);
        }
        finally
        {
            _writing.Release();
        }
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken = OrStopped(cancellationToken);
        await _writing.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            _hasSentClose |= buffer.Span is [CloseHeader, ..];
            _gathered.Write(buffer.Span);
            await DrainAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _writing.Release();
        }
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => WriteAsync(ReadOnlyMemory<byte>.Empty, cancellationToken).AsTask();

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _unread.IsEmpty ? ReadInnerAsync(buffer, OrStopped(cancellationToken)) : new(TakeUnread(buffer));

    /// <summary>Counts silence from now on: while the receiver did not read, it could hear nothing.</summary>
    public void HearFromNow() => Volatile.Write(ref _lastRead, Environment.TickCount64);

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Flush() => throw new NotSupportedException();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing) inner.Dispose();
        base.Dispose(disposing);
    }

    private CancellationToken OrStopped(CancellationToken token) => token.CanBeCanceled ? token : Stopped;

    private async ValueTask<int> ReadInnerAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        var readsAhead = buffer.Length < _readAhead.Length;
        var target = readsAhead ? _readAhead : buffer;
        var count = await inner.ReadAsync(target, cancellation).ConfigureAwait(false);
        if (count == 0) return 0;
        Volatile.Write(ref _lastRead, Environment.TickCount64);
        _pongs?.See(target.Span[..count]);
        if (!readsAhead) return count;
        _unread = target[..count];
        return TakeUnread(buffer);
    }

    private int TakeUnread(Memory<byte> buffer)
    {
        var count = Math.Min(buffer.Length, _unread.Length);
        _unread[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    private async ValueTask DrainAsync(CancellationToken cancellation)
    {
        if (_gathered.WrittenCount == 0) return;
        await inner.WriteAsync(_gathered.WrittenMemory, cancellation).ConfigureAwait(false);
        _gathered.ResetWrittenCount();
        await inner.FlushAsync(cancellation).ConfigureAwait(false);
        Volatile.Write(ref _lastWritten, Environment.TickCount64);
    }
}
