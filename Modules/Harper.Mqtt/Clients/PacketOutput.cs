using System.Buffers;
using System.IO.Pipelines;
using System.Net.WebSockets;
using Harper.Core;
using MQTTnet.Formatter;
using MQTTnet.Packets;

namespace Harper.Actors.Mqtt.Clients;

/// <summary>Collects the packets of one turn, and writes them to the connection together. Long payloads are not copied, since subscribers share them.</summary>
internal sealed class PacketOutput(PipeWriter writer, MqttProtocolVersion version)
{
    private const int BufferBytes = 16 << 10, SharedBytes = 4 << 10, PieceBytes = 64 << 10;

    private List<(ReadOnlyMemory<byte> Bytes, byte[]? Rented)> _pieces = [], _spare = [];
    private byte[]? _buffer;
    private int _used;
    private long _sharedBytes, _copiedBytes;

    public MqttProtocolVersion Version => version;

    public bool IsFive => version == MqttProtocolVersion.V500;

    /// <summary>The last write, which never fails: the reader of the connection notices its end.</summary>
    public Task Writing { get; private set; } = Task.CompletedTask;

    public bool IsEmpty => _copiedBytes == 0;

    /// <summary>Whether further publishes may be added.</summary>
    public bool HasRoom => !Threshold.DeliveredBytes.IsReached(_copiedBytes + _sharedBytes, PieceBytes) && Writing.IsCompleted;

    /// <summary>The client sends packets and does not read their answers.</summary>
    public bool IsClogged => _copiedBytes > 4 * PieceBytes;

    public static bool IsLostConnection(Exception failure) =>
        failure is IOException or OperationCanceledException or WebSocketException or ObjectDisposedException or InvalidOperationException;

    public void Add(MqttPacket packet) => Add(PacketCodec.Head(version, packet));

    /// <returns>The copy, which may be changed until the next call.</returns>
    public Span<byte> Add(scoped ReadOnlySpan<byte> bytes)
    {
        if (_buffer is not null && _buffer.Length - _used < bytes.Length) EndBuffer();
        var copy = (_buffer ??= ArrayPool<byte>.Shared.Rent(Math.Max(BufferBytes, bytes.Length))).AsSpan(_used, bytes.Length);
        bytes.CopyTo(copy);
        (_used, _copiedBytes) = (_used + bytes.Length, _copiedBytes + bytes.Length);
        return copy;
    }

    public void AddPayload(ReadOnlyMemory<byte> payload)
    {
        if (!Threshold.SharedPayload.IsReached(payload.Length, SharedBytes))
        {
            Add(payload.Span);
            return;
        }
        EndBuffer();
        _pieces.Add((payload, null));
        _sharedBytes += payload.Length;
    }

    /// <summary>Begins to write what was added, unless the last write has not ended.</summary>
    public void Flush()
    {
        if (IsEmpty || !Writing.IsCompleted) return;
        EndBuffer();
        (_pieces, _spare, _copiedBytes, _sharedBytes) = (_spare, _pieces, 0, 0);
        Writing = WriteAsync(_spare);
    }

    /// <summary>Writes what is left, for as long as the client reads within the deadline.</summary>
    public async Task EndAsync(TimeSpan deadline)
    {
        await Writing.WaitAsync(deadline).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Flush();
        await Writing.WaitAsync(deadline).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Forgets what was added, when it promises something that could not be stored.</summary>
    public void Discard()
    {
        _pieces.Clear();
        (_used, _copiedBytes, _sharedBytes) = (0, 0, 0);
    }

    private void EndBuffer()
    {
        if (_buffer is not null) _pieces.Add((_buffer.AsMemory(0, _used), _buffer));
        (_buffer, _used) = (null, 0);
    }

    private async Task WriteAsync(List<(ReadOnlyMemory<byte> Bytes, byte[]? Rented)> pieces)
    {
        try
        {
            var unflushed = 0;
            foreach (var (bytes, rented) in pieces)
            {
                for (var rest = bytes; !rest.IsEmpty;)
                {
                    var count = Math.Min(rest.Length, PieceBytes);
                    writer.Write(rest.Span[..count]);
                    rest = rest[count..];
                    if ((unflushed += count) < PieceBytes) continue;
                    unflushed = 0;
                    if ((await writer.FlushAsync().ConfigureAwait(false)).IsCompleted) return;
                }
                if (rented is not null) ArrayPool<byte>.Shared.Return(rented);
            }
            await writer.FlushAsync().ConfigureAwait(false);
        }
        catch (Exception failure) when (IsLostConnection(failure))
        {
            // Packets that the client sent before it went away still count.
        }
        finally
        {
            pieces.Clear();
        }
    }
}
