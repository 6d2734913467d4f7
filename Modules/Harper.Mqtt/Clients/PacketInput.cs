using System.Buffers;
using System.IO.Pipelines;
using System.Threading.RateLimiting;
using Harper.Core.Mqtt;
using MQTTnet.Formatter;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Harper.Actors.Mqtt.Clients;

/// <summary>A packet of a client, or the end of its packets.</summary>
/// <param name="Packet">Null: no more come.</param>
/// <param name="Fault">Why no more come, or why the publish was not read; null: the connection was closed, or the packet is good.</param>
internal readonly record struct Incoming(MqttPacket? Packet, int Weight = 0, bool NamesExpiry = false, MqttFault? Fault = null);

/// <summary>Reads the packets of a connection for its actor. It stops reading while the actor has too many, or the client sends too fast.</summary>
internal sealed class PacketInput(MqttBroker broker, PipeReader reader) : IDisposable
{
    private const int MostWaitingBytes = 512 << 10, PacketOverhead = 200, LargeBytes = MqttLimits.ConnectBytes;

    private static readonly TimeSpan LargeDeadline = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _ended = new();
    private List<Incoming> _read = [];
    private TaskCompletionSource? _room;
    private long _waitingBytes, _secondEndsAt;
    private int _inSecond;
    private volatile bool _awaitsMemory;

    /// <summary>The length of the packet that is not whole yet; 0: not known.</summary>
    private int _awaited;

    /// <summary>A publish that is too large, with the number of its bytes that are still to be passed over.</summary>
    private (Incoming Publish, long Bytes)? _skipped;

    public MqttProtocolVersion Version { get; private set; }

    /// <summary>When bytes came last, by <see cref="Environment.TickCount64"/>. A wait for the node's memory is not the client's silence.</summary>
    public long HeardAt
    {
        get => _awaitsMemory ? Environment.TickCount64 : field;
        private set;
    }

    /// <summary>Null: the connection ended before the packet.</summary>
    /// <exception cref="MqttFault">The first packet is no good CONNECT.</exception>
    public async Task<MqttConnectPacket?> ReadConnectAsync(CancellationToken cancellation)
    {
        var first = await ReadFirstAsync(MqttLimits.SmallConnectBytes, cancellation).ConfigureAwait(false);
        if (first is not null || _awaited <= MqttLimits.SmallConnectBytes) return first;
        using var room = broker.LargeConnects.AttemptAcquire(_awaited);
        if (!room.IsAcquired) throw new MqttFault(MqttReason.ServerBusy, "The node reads too many large CONNECT packets: try again");
        return await ReadFirstAsync(MqttLimits.ConnectBytes, cancellation).ConfigureAwait(false);
    }

    /// <summary>Null: the connection ended, or the packet is not whole and has more than <paramref name="mostBytes"/>.</summary>
    private async Task<MqttConnectPacket?> ReadFirstAsync(int mostBytes, CancellationToken cancellation)
    {
        while (true)
        {
            var result = await reader.ReadAsync(cancellation).ConfigureAwait(false);
            var rest = result.Buffer;
            HeardAt = Environment.TickCount64;
            Incoming? first = null;
            try
            {
                first = Next(ref rest, MqttLimits.ConnectBytes);
            }
            finally
            {
                reader.AdvanceTo(rest.Start, first is null ? rest.End : rest.Start);
            }
            if (first is not null || result.IsCompleted || _awaited > mostBytes) return (MqttConnectPacket?)first?.Packet;
        }
    }

    /// <summary>Reads until the connection ends, a packet is bad, or <see cref="End"/> is called.</summary>
    public async Task RunAsync(Action wake)
    {
        MqttFault? fault = null;
        try
        {
            for (var goesOn = true; goesOn;)
            {
                goesOn = _awaited > LargeBytes
                    ? await ReadLargeAsync(wake).ConfigureAwait(false) : Parse(await reader.ReadAsync(_ended.Token).ConfigureAwait(false));
                wake();
                await RoomAsync(MostWaitingBytes, _ended.Token).ConfigureAwait(false);
                if (_inSecond >= broker.Limits.PacketsPerSecond && _secondEndsAt - Environment.TickCount64 is > 0 and var pause)
                    await Task.Delay((int)pause, _ended.Token).ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (failure is MqttFault || PacketOutput.IsLostConnection(failure))
        {
            fault = failure as MqttFault;
        }
        finally
        {
            _awaitsMemory = false;
            lock (_gate) _read.Add(new Incoming(null, Fault: fault));
            wake();
        }
    }

    /// <summary>Gives the packets that were read, in exchange for an empty list.</summary>
    public List<Incoming> Take(List<Incoming> empty)
    {
        lock (_gate) (empty, _read) = (_read, empty);
        return empty;
    }

    /// <summary>Says that the actor no longer holds packets of so much weight.</summary>
    public void Done(long weight)
    {
        if (weight == 0) return;
        TaskCompletionSource? room;
        lock (_gate) (_waitingBytes, room, _room) = (_waitingBytes - weight, _room, null);
        room?.SetResult();
    }

    public void End() => _ended.Cancel();

    /// <summary>Reads on for a moment, because closing a socket with unread bytes resets it, and the client may then lose the reason of the end.</summary>
    public async Task LingerAsync(TimeSpan most)
    {
        using var late = new CancellationTokenSource(most);
        try
        {
            for (var result = default(ReadResult); !result.IsCompleted; reader.AdvanceTo(result.Buffer.End))
                result = await reader.ReadAsync(late.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (PacketOutput.IsLostConnection(failure))
        {
            // The connection is closed either way.
        }
    }

    public void Dispose() => _ended.Dispose();

    /// <summary>Large packets of all connections share a bounded memory, which each holds until it is stored.</summary>
    private async Task<bool> ReadLargeAsync(Action wake)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(_ended.Token);
        late.CancelAfter(LargeDeadline);
        _awaitsMemory = true;
        using RateLimitLease lease = await broker.LargePackets.AcquireAsync(_awaited >> 10, late.Token).ConfigureAwait(false);
        HeardAt = Environment.TickCount64;
        _awaitsMemory = false;
        var goesOn = Parse(await reader.ReadAtLeastAsync(_awaited, late.Token).ConfigureAwait(false));
        wake();
        await RoomAsync(LargeBytes, late.Token).ConfigureAwait(false);
        return goesOn;
    }

    private async ValueTask RoomAsync(long mostBytes, CancellationToken cancellation)
    {
        while (true)
        {
            Task room;
            lock (_gate)
            {
                if (_waitingBytes < mostBytes) return;
                room = (_room = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }
            await room.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <returns>Whether more may come.</returns>
    private bool Parse(ReadResult result)
    {
        var (rest, isCut) = (result.Buffer, false);
        HeardAt = Environment.TickCount64;
        if (HeardAt >= _secondEndsAt) (_secondEndsAt, _inSecond) = (HeardAt + 1000, 0);
        try
        {
            lock (_gate)
            {
                while (!isCut && Next(ref rest, broker.Limits.PacketBytes) is { } incoming)
                {
                    _read.Add(incoming);
                    _waitingBytes += incoming.Weight;
                    if (incoming.Packet is MqttPublishPacket or MqttSubscribePacket or MqttUnsubscribePacket or MqttPingReqPacket) _inSecond++;
                    isCut = _waitingBytes >= MostWaitingBytes || _inSecond >= broker.Limits.PacketsPerSecond;
                }
            }
            return isCut || !result.IsCompleted;
        }
        finally
        {
            reader.AdvanceTo(rest.Start, isCut || _awaited > LargeBytes ? rest.Start : rest.End);
        }
    }

    /// <summary>A publish with nothing but its id; null: the bytes do not reach as far as that.</summary>
    private static Incoming? Unread(byte header, ReadOnlySequence<byte> body, MqttFault refusal)
    {
        var bytes = new SequenceReader<byte>(body);
        if (!bytes.TryReadBigEndian(out short topicBytes) || !bytes.TryReadExact((ushort)topicBytes, out _) || !bytes.TryReadBigEndian(out short id))
            return null;
        var qos = (MqttQualityOfServiceLevel)((header >> 1) & 3);
        var publish = new MqttPublishPacket { PacketIdentifier = (ushort)id, QualityOfServiceLevel = qos, Dup = true, Topic = "" };
        return id == 0 ? throw refusal : new Incoming(publish, PacketOverhead, Fault: refusal);
    }

    private Incoming? Skip(ref ReadOnlySequence<byte> rest, Incoming publish, long bytes)
    {
        var passed = Math.Min(rest.Length, bytes);
        rest = rest.Slice(passed);
        _skipped = passed < bytes ? (publish, bytes - passed) : null;
        return _skipped is null ? publish : null;
    }

    /// <remarks>A bad packet ends its connection. A publish that is sent again after that would end each one, so it is refused by itself.</remarks>
    private Incoming? Next(ref ReadOnlySequence<byte> rest, int mostBytes)
    {
        if (_skipped is var (skipped, left)) return Skip(ref rest, skipped, left);
        Span<byte> start = stackalloc byte[(int)Math.Min(rest.Length, 5)];
        rest.Slice(0, start.Length).CopyTo(start);
        _awaited = 0;
        if (!PacketRules.TryMeasure(start, out var headerBytes, out var bodyBytes)) return null;
        var (header, length) = (start[0], headerBytes + bodyBytes);
        var isRepeat = Version != MqttProtocolVersion.Unknown && PacketRules.IsRepeatedPublish(header);
        if (length > mostBytes)
        {
            var refusal = new MqttFault(MqttReason.PacketTooLarge, $"A packet has {length} bytes, and this node takes {mostBytes} (mqtt.maxPacketSize)");
            if (!isRepeat) throw refusal;
            var begun = rest.Slice(headerBytes, Math.Min(bodyBytes, rest.Length - headerBytes));
            if (Unread(header, begun, refusal) is { } unread) return Skip(ref rest, unread, length);
            return rest.Length < length ? null : throw refusal;
        }
        if (rest.Length < length)
        {
            _awaited = length;
            return null;
        }

        var body = rest.Slice(headerBytes, bodyBytes).ToArray();
        rest = rest.Slice(length);
        if (Version == MqttProtocolVersion.Unknown) Version = PacketCodec.VersionOf(header, body);
        try
        {
            var namesExpiry = PacketRules.Check(header, body, Version == MqttProtocolVersion.V500);
            return new Incoming(PacketCodec.Decode(Version, header, body), length + PacketOverhead, namesExpiry);
        }
        catch (MqttFault fault) when (isRepeat)
        {
            if (Unread(header, new(body), new MqttFault(MqttReason.Unspecified, fault.Message)) is { } unread) return unread;
            throw;
        }
    }
}
