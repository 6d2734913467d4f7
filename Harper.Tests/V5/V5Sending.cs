using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;

namespace Harper.Tests.V5;

/// <summary>A socket that was dialled to the scripted node: carries the frames of a <see cref="V5Sender"/>.</summary>
internal sealed class V5Sending(V5Node node, IPeerSocket socket)
{
    private readonly V5Sender _sender = new(node);
    private readonly SemaphoreSlim _sending = new(1);
    private readonly Lock _lock = new();

    /// <inheritdoc cref="V5Sender.Congestion"/>
    public TaskCompletionSource? Congestion
    {
        get => _sender.Congestion;
        set => _sender.Congestion = value;
    }

    public DatabaseName Database => _sender.Database;

    public ControlFrame.SubscriptionRequest? Request => _sender.Request;

    public double Confirmed => _sender.Confirmed;

    public ValueTask SendAsync(ControlFrame frame) => SendAsync(node.Encode(frame));

    public ValueTask SendAsync(byte[] message)
    {
        lock (_lock) _sender.Out.Enqueue(message);
        return FlushAsync();
    }

    /// <summary>As a cable that is pulled: nothing is said.</summary>
    public ValueTask CutAsync() => socket.DisposeAsync();

    public async Task RunAsync()
    {
        socket.Identified();
        using var ended = new CancellationTokenSource();
        var streaming = Task.Run(() => StreamAsync(ended.Token));
        try
        {
            while (await socket.ReceiveAsync(default) is { } message)
            {
                if (!ControlFrameCodec.IsControl(message.Span)) continue;
                lock (_lock) _sender.On(ControlFrameCodec.Decode(message.Span, FrameLimits.Default));
                node.Wake();
            }
        }
        catch (PeerTransportException)
        {
            // Its reader tells it next.
        }
        finally
        {
            await ended.CancelAsync();
            await socket.DisposeAsync();
            await streaming;
        }
    }

    private async Task StreamAsync(CancellationToken cancellation)
    {
        try
        {
            while (!cancellation.IsCancellationRequested)
            {
                var woken = node.Made.IsCompleted ? node.Woken : Task.WhenAny(node.Woken, node.Made);
                bool hasMore;
                lock (_lock) hasMore = _sender.Advance();
                await FlushAsync();
                if (!hasMore) await woken.WaitAsync(cancellation);
            }
        }
        catch (Exception ended) when (ended is OperationCanceledException or PeerTransportException or ObjectDisposedException)
        {
            // The socket is gone.
        }
    }

    private async ValueTask FlushAsync()
    {
        await _sending.WaitAsync();
        try
        {
            while (Next() is { } message) await socket.SendAsync(message, default);
        }
        finally
        {
            _sending.Release();
        }
    }

    private byte[]? Next()
    {
        lock (_lock) return _sender.Out.TryDequeue(out var message) ? message : null;
    }
}
