using System.Diagnostics;
using System.Net.WebSockets;
using System.Text;
using Harper.Core;

namespace Harper.Actors.Transport;

/// <summary>
/// A socket between nodes over one WebSocket. The thread that finds the socket idle writes its own message, and those that are queued meanwhile.
/// One timer sends pings and checks for silence. Received messages are read on the thread that asks for them. The socket ends once, for one reason, and then
/// wakes everything that waits on it.
/// </summary>
internal sealed class WebSocketPeerSocket : IPeerSocket
{
    private const int MaxDrainedBytes = 4 << 20;
    private const int MaxDrainedOfStrangerBytes = 64 * 1024;
    private const int MaxFrameBytes = 256 * 1024;
    private const int MaxReasonBytes = 123;

    /// <summary>A node that has just started answers late. So a peer that seems far is pinged again at once, this many times.</summary>
    private const int FirstPings = 8;

    /// <summary>Longer than a request to the Raft leader may take.</summary>
    private static readonly TimeSpan SupersededLifetime = TimeSpan.FromSeconds(12);

    private readonly WebSocket _socket;
    private readonly PeerStream _stream;
    private readonly ThreadStream? _below;
    private readonly PeerSocketSettings _settings;
    private readonly SendQueue _queue;
    private readonly MessageAssembler _assembler = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly CancellationToken _stopped;
    private readonly TaskCompletionSource<PeerClose> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Timer _clock;
    private readonly long _opened = Environment.TickCount64;
    private long _nextPing, _lastPong;
    private Task _extraPing = Task.CompletedTask;
    private long _latency = -1, _shortest = long.MaxValue;
    private int _pingsAgain;
    private long _bytesReceived, _bytesSent, _messagesReceived, _messagesSent;
    private volatile bool _identified;
    private volatile bool _receiving, _pings, _isSuperseded;
    private PeerClose? _closing, _told, _refusal;

    private WebSocketPeerSocket(Stream inner, bool dialled, string description, PeerSocketSettings settings, ThreadStream? below)
    {
        Description = description;
        _below = below;
        _settings = settings;
        _pings = dialled;
        _identified = dialled;
        _stopped = _stop.Token;
        _stream = new PeerStream(inner, settings.FlushAtBytes, masks: dialled, OnPong) { Stopped = _stopped };
        // The framework's own keep-alive is off: it cannot measure the latency, and it takes a paused reader for a dead peer.
        _socket = WebSocket.CreateFromStream(_stream, new WebSocketCreationOptions
        {
            IsServer = !dialled, SubProtocol = WebSocketTransport.SubProtocol, KeepAliveInterval = TimeSpan.Zero,
        });
        _queue = new SendQueue(settings.SendBufferBytes);
        _clock = new Timer(static self => ((WebSocketPeerSocket)self!).OnTick(), this, Timeout.Infinite, Timeout.Infinite);
        _clock.Change(dialled ? 0 : UntilTick(), Timeout.Infinite);
    }

    /// <summary>Specs set this to delay received messages.</summary>
    internal static Func<IPeerSocket, Task>? BeforeDelivery { get; set; }

    public string Description { get; }

    public Task<PeerClose> Ended => _ended.Task;

    public TimeSpan? Latency => Volatile.Read(ref _latency) is >= 0 and var ticks ? TimeSpan.FromTicks(ticks) : null;

    TimeSpan? IPeerSocket.ShortestLatency => Volatile.Read(ref _shortest) is < long.MaxValue and var ticks ? TimeSpan.FromTicks(ticks) : null;

    bool IPeerSocket.IsSuperseded => _isSuperseded;

    /// <summary>By <see cref="Environment.TickCount64"/>; 0 before the first pong.</summary>
    public long LastPongTicks => Volatile.Read(ref _lastPong);

    /// <summary>How long this end has been listening without receiving a byte.</summary>
    public TimeSpan Silence => _receiving && _below is not { IsOnErrand: true } ? Since(_stream.LastReadTicks) : TimeSpan.Zero;

    public PeerTraffic Traffic => new(
        Volatile.Read(ref _bytesReceived), Volatile.Read(ref _bytesSent), Volatile.Read(ref _messagesReceived), Volatile.Read(ref _messagesSent),
        _queue.Bytes, Since(Math.Max(_stream.LastReadTicks, _stream.LastWrittenTicks)));

    /// <summary>Takes over a connection that has been upgraded to a WebSocket.</summary>
    /// <param name="below">What lies below the connection, if a thread of its own reads it.</param>
    public static IPeerSocket Over(Stream connection, bool dialled, string description, PeerSocketSettings settings, ThreadStream? below = null) =>
        new WebSocketPeerSocket(connection, dialled, description, settings, below);

    public async ValueTask SendAsync(ReadOnlyMemory<byte> message, CancellationToken cancellation, bool more = false)
    {
        if (message.Length > _settings.MaxMessageBytes)
            throw new ArgumentException($"a message of {message.Length} bytes is above {_settings.MaxMessageBytes}", nameof(message));
        bool isFirst;
        while (!_queue.TryAdd(message, out isFirst, out var room)) await (room ?? throw Closed()).WaitAsync(cancellation);
        if (!more) _ = WriteAsync();
        else if (isFirst) ThreadPool.UnsafeQueueUserWorkItem(static self => _ = self.WriteAsync(), this, preferLocal: false);
    }

    public async ValueTask<ReadOnlyMemory<byte>?> ReceiveAsync(CancellationToken cancellation)
    {
        if (_ended.Task.IsCompleted) return null;
        _stream.HearFromNow();
        _receiving = true;
        try
        {
            using var either = cancellation.CanBeCanceled ? CancellationTokenSource.CreateLinkedTokenSource(cancellation, _stopped) : null;
            ValueWebSocketReceiveResult piece;
            _assembler.Begin();
            do
            {
                piece = await _socket.ReceiveAsync(_assembler.Room, either?.Token ?? CancellationToken.None);
                if (piece.MessageType != WebSocketMessageType.Close) continue;
                await AnswerCloseAsync();
                return null;
            }
            while (!_assembler.Add(piece, Limit()));
            var message = _assembler.Message;
            Interlocked.Add(ref _bytesReceived, message.Length);
            Interlocked.Increment(ref _messagesReceived);
            if (BeforeDelivery is { } delay) await delay(this);
            return message;
        }
        catch (PeerTransportException fault)
        {
            _receiving = false;
            await CloseAsync(_refusal ?? new PeerClose(fault.Message.StartsWith("text", StringComparison.Ordinal) ? PeerClose.ProtocolError : PeerClose.TooBig, fault.Message));
            return null;
        }
        catch (Exception fault) when (fault is WebSocketException or IOException or OperationCanceledException or ObjectDisposedException)
        {
            Break(Reason(fault), byPeer: !_stopped.IsCancellationRequested && !cancellation.IsCancellationRequested);
            return null;
        }
        finally
        {
            _receiving = false;
        }
    }

    public void Identified()
    {
        _identified = true;
        _stream.HearFromNow();
    }

    public void PingToo()
    {
        _pings = true;
        _clock.Change(0, Timeout.Infinite);
    }

    /// <summary>Pings now, unless the last such ping is still waiting to be written.</summary>
    public void Ping()
    {
        if (_extraPing.IsCompleted) _extraPing = PingAsync();
    }

    /// <summary>Ends the socket without waiting for the peer's close.</summary>
    public void Abort(string reason) => End(new PeerClose(PeerClose.Abnormal, reason));

    public async Task AbortUnlessHeardAsync(TimeSpan timeout)
    {
        var pingedAt = Environment.TickCount64;
        Ping();
        await Task.Delay(timeout);
        if (Silence > TimeSpan.Zero && _stream.LastReadTicks < pingedAt) Abort("it is silent, although the peer answers on other connections");
    }

    /// <summary>Closes the socket after the requests on it have had time to finish.</summary>
    public async Task SupersedeAsync()
    {
        _isSuperseded = true;
        await Task.Delay(SupersededLifetime, _stopped).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!Ended.IsCompleted) await CloseAsync(new PeerClose(PeerClose.GoingAway, "moving to another route"));
    }

    public void Refused(PeerClose close) => _refusal = close;

    public async Task CloseAsync(PeerClose close)
    {
        if (Interlocked.CompareExchange(ref _closing, close, null) is null)
        {
            _queue.Complete();
            using var deadline = new CancellationTokenSource(_settings.CloseTimeout);
            try
            {
                await _queue.Drained.WaitAsync(deadline.Token);
                await _socket.CloseOutputAsync((WebSocketCloseStatus)close.Code, Shortened(close.Reason), deadline.Token);
                await DrainAsync(deadline.Token);
            }
            catch (Exception fault) when (fault is WebSocketException or IOException or OperationCanceledException or ObjectDisposedException)
            {
                // The connection is cut below. The reason stays the one that was given.
            }
            End(close);
        }
        await _ended.Task;
    }

    public async ValueTask DisposeAsync()
    {
        End(new PeerClose(PeerClose.GoingAway, "disposed"));
        await _clock.DisposeAsync();
        await _queue.Drained;
    }

    /// <summary>
    /// Reads up to the peer's close: without it the connection does not end in an orderly way. When a receive is running, that one reads the close, and this
    /// method only waits.
    /// </summary>
    private async Task DrainAsync(CancellationToken deadline)
    {
        if (_receiving)
        {
            await _ended.Task.WaitAsync(deadline);
            return;
        }
        var scrap = new byte[4096];
        // Read only as much as may have been under way when the peer was told. A peer that goes on sending does not listen, so its connection is cut.
        var left = _identified ? MaxDrainedBytes : MaxDrainedOfStrangerBytes;
        while (_socket.State is WebSocketState.CloseSent && left > 0)
        {
            var read = await _socket.ReceiveAsync(scrap.AsMemory(), deadline);
            if (read.MessageType == WebSocketMessageType.Close) return;
            left -= read.Count;
        }
    }

    private async Task AnswerCloseAsync()
    {
        if (Volatile.Read(ref _closing) is { } given)
        {
            End(given);
            return;
        }
        var close = new PeerClose((int?)_socket.CloseStatus ?? PeerClose.Abnormal, _socket.CloseStatusDescription ?? "", ByPeer: true);
        Volatile.Write(ref _told, close);
        if (_socket.State == WebSocketState.CloseReceived)
        {
            using var deadline = new CancellationTokenSource(_settings.CloseTimeout);
            try
            {
                await _socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, deadline.Token);
            }
            catch (Exception fault) when (fault is WebSocketException or IOException or OperationCanceledException or ObjectDisposedException)
            {
                // The peer has gone already; its reason stands.
            }
        }
        End(close);
    }

    /// <summary>The caller may be an actor, whose scheduler must not get the rest of the loop.</summary>
    private async Task WriteAsync()
    {
        if (!_queue.TryBeginWriting()) return;
        try
        {
            do
            {
                while (_queue.TryTake(out var message))
                {
                    var (rest, opcode) = (message, FrameOpcode.Binary);
                    do
                    {
                        var frame = rest[..Threshold.SocketFrame.Piece(rest.Length, MaxFrameBytes)];
                        rest = rest[frame.Length..];
                        await _stream.WriteFrameAsync(opcode, isFinal: rest.IsEmpty, frame).ConfigureAwait(false);
                        opcode = FrameOpcode.Continuation;
                    }
                    while (!rest.IsEmpty);
                    _queue.Written(message.Length);
                    Interlocked.Add(ref _bytesSent, message.Length);
                    Interlocked.Increment(ref _messagesSent);
                }

                await _stream.FlushAsync(_stopped).ConfigureAwait(false);
            }
            while (!_queue.TryEndWriting());
        }
        catch (Exception fault)
        {
            _queue.Complete(hasFailed: true);
            Break(Reason(fault), byPeer: !_stopped.IsCancellationRequested);
        }
    }

    private void OnTick()
    {
        if (_ended.Task.IsCompleted) return;
        var now = Environment.TickCount64;
        var pings = _pings && now >= Volatile.Read(ref _nextPing);
        if (pings) Volatile.Write(ref _nextPing, OnBeat(now, (long)_settings.PingInterval.TotalMilliseconds));
        _clock.Change(UntilTick(), Timeout.Infinite);
        if (!_identified && now - _opened > _settings.IdentityDeadline.TotalMilliseconds)
        {
            // A refused peer is told so by the code that refuses it. Here nothing was decided, because this node is slow: the peer may try again.
            _ = CloseAsync(new PeerClose(
                PeerClose.Transient, $"who connects was not decided within {_settings.IdentityDeadline.TotalSeconds:0.#} s, the node is busy: try again"));
            return;
        }
        // Silence counts only while a receive is running: a receiver that has paused does not mean that the peer is dead.
        if (_below is { IsOnErrand: true }) _stream.HearFromNow();
        if (_receiving && now - _stream.LastReadTicks > _settings.PingTimeout.TotalMilliseconds)
        {
            End(new PeerClose(PeerClose.Abnormal, $"nothing was heard for {_settings.PingTimeout.TotalSeconds:0.#} s"));
            return;
        }
        if (pings) _ = PingAsync();
    }

    private async Task PingAsync()
    {
        try
        {
            await _stream.PingAsync((ulong)Stopwatch.GetTimestamp());
        }
        catch (Exception fault) when (fault is IOException or OperationCanceledException or ObjectDisposedException)
        {
            Break(Reason(fault), byPeer: true);
        }
    }

    private void OnPong(ulong mark)
    {
        var elapsed = Stopwatch.GetElapsedTime((long)mark);
        if (elapsed < TimeSpan.Zero || elapsed >= TimeSpan.FromHours(1)) return;
        Volatile.Write(ref _lastPong, Environment.TickCount64);
        Volatile.Write(ref _latency, elapsed.Ticks);
        if (elapsed.Ticks < _shortest) Volatile.Write(ref _shortest, elapsed.Ticks);
        if (!_pings || _pingsAgain >= FirstPings || TimeSpan.FromTicks(_shortest).TotalMilliseconds < Core.Links.LinkWindow.FarMs) return;
        _pingsAgain++;
        _ = Task.Run(PingAsync);
    }

    /// <summary>Ends the socket because the connection is gone. If one side had said before why it closes, that stays the reason.</summary>
    private void Break(string reason, bool byPeer) => End(Volatile.Read(ref _told) ?? Volatile.Read(ref _closing) ?? new PeerClose(PeerClose.Abnormal, reason, byPeer));

    /// <summary>The only place where the socket ends. The first reason stays.</summary>
    private void End(PeerClose close)
    {
        if (!_ended.TrySetResult(close)) return;
        _queue.Complete();
        _stop.Cancel();
        _clock.Dispose();
        _socket.Abort();
        _stream.Dispose();
    }

    private int Limit() => _identified ? _settings.MaxMessageBytes : _settings.MaxMessageBytesBeforeIdentity;

    private PeerTransportException Closed() => new(
        PeerTransportFailure.Closed,
        _ended.Task.IsCompletedSuccessfully ? $"{Description} has ended: {_ended.Task.Result.Reason}" : $"{Description} is closing");

    private static string Reason(Exception fault) => fault.InnerException is IOException { Message: var inner } ? inner : fault.Message;

    private static string Shortened(string reason)
    {
        if (Encoding.UTF8.GetByteCount(reason) <= MaxReasonBytes) return reason;
        var length = Math.Min(reason.Length, MaxReasonBytes);
        while (Encoding.UTF8.GetByteCount(reason.AsSpan(0, length)) > MaxReasonBytes || char.IsHighSurrogate(reason[length - 1])) length--;
        return reason[..length];
    }

    private static TimeSpan Since(long ticks) => TimeSpan.FromMilliseconds(Math.Max(0, Environment.TickCount64 - ticks));

    /// <summary>The next multiple of the interval. All sockets tick and ping at the same moments, so that an idle node wakes once for all of them.</summary>
    private static long OnBeat(long after, long interval) => after - (after % Math.Max(1, interval)) + interval;

    /// <summary>In milliseconds. A socket whose peer is known sleeps until its next ping, or until its silence could be too long.</summary>
    private long UntilTick()
    {
        var shortest = Math.Min(Math.Min(_settings.PingInterval.TotalMilliseconds, _settings.PingTimeout.TotalMilliseconds), _settings.IdentityDeadline.TotalMilliseconds);
        var tick = (long)Math.Clamp(shortest / 5, 10, 1000);
        var now = Environment.TickCount64;
        var due = _stream.LastReadTicks + (long)_settings.PingTimeout.TotalMilliseconds;
        if (_pings) due = Math.Min(due, Volatile.Read(ref _nextPing) - 1);
        return OnBeat(_identified ? Math.Max(now, due) : now, tick) - now;
    }
}
