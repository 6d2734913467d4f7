using System.Buffers;
using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Json;
using Harper.Core.Values;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;

namespace Harper.Tests.V5;

/// <summary>A socket that the scripted node dials: asks from where it stands, and hands what comes to a <see cref="ScriptedReceiver"/>.</summary>
internal sealed class V5Receiving(V5Node node, NodeName peer, IPeerSocket socket) : IAsyncDisposable
{
    private readonly ScriptedReceiver _receiver = new(node, new ScriptedPlace());
    private readonly List<ControlFrame> _frames = [];
    private readonly Lock _lock = new();
    private Task _reading = Task.CompletedTask;
    private int _setups;

    /// <summary>Where it stands in the peer's log; kept by who dials again.</summary>
    public double Cursor => _receiver.Place.Cursor;

    public bool Confirms { get; set; } = true;

    /// <summary>The contents of blobs that it has stored.</summary>
    public ConcurrentQueue<string> Contents => _receiver.Contents;

    /// <summary>It reads on after a piece of a blob when this is done.</summary>
    public Task Disk { get; set; } = Task.CompletedTask;

    /// <summary>How the socket ended.</summary>
    public Task<PeerClose> Ended => socket.Ended;

    public bool AwaitsPosition => _receiver.AwaitsPosition;

    public int Changes => _receiver.Changes;

    public IReadOnlyList<ControlFrame> Frames
    {
        get
        {
            lock (_lock) return [.. _frames];
        }
    }

    public IEnumerable<T> All<T>() where T : ControlFrame => Frames.OfType<T>();

    public ValueTask SendAsync(ControlFrame frame) => socket.SendAsync(node.Encode(frame), default);

    /// <summary>Names itself and asks; the id is echoed when the request is accepted.</summary>
    public async Task<byte[]> AskAsync(double cursor, CopyResume? resume = null, NodeName? origin = null, DatabaseName? database = null, params string[] excluded)
    {
        _receiver.Place.Cursor = cursor;
        _reading = ReadAsync();
        await SendAsync(new ControlFrame.PeerName(node.Name, database ?? DatabaseName.Data, [.. node.Tables.Select(table => table.Announced)], node.Capabilities));
        return await RequestAsync(cursor, resume, origin, excluded);
    }

    /// <summary>Reads what comes without having asked for anything.</summary>
    public Task ListenAsync() => _reading = ReadAsync();

    public async Task<byte[]> RequestAsync(double cursor, CopyResume? resume = null, NodeName? origin = null, params string[] excluded)
    {
        byte[] id = node.IsEarly ? [] : [(byte)++_setups];
        await SendAsync(new ControlFrame.SubscriptionRequest(
            [new SubscriptionEntry(origin ?? peer, cursor, IsLeader: false, CopyResume: resume)], [node.Name, .. excluded.Select(name => new NodeName(name))], id));
        return id;
    }

    public bool IsAcknowledged(byte[] id) => All<ControlFrame.DbSchema>().Any(schema => schema.SetupRequestId.Span.SequenceEqual(id));

    public async ValueTask DisposeAsync()
    {
        await socket.DisposeAsync();
        await _reading;
    }

    private async Task ReadAsync()
    {
        socket.Identified();
        try
        {
            while (await socket.ReceiveAsync(default) is { } message)
            {
                if (ControlFrameCodec.IsControl(message.Span))
                {
                    var frame = ControlFrameCodec.Decode(message.Span, FrameLimits.Default);
                    _receiver.On(frame);
                    lock (_lock) _frames.Add(frame);
                    if (frame is ControlFrame.BlobChunk) await Disk;
                }
                else if (_receiver.Take(message) is { } confirmation && Confirms)
                {
                    await SendAsync(confirmation);
                }
            }
        }
        catch (Exception ended) when (ended is PeerTransportException or ObjectDisposedException)
        {
            // Ended says how.
        }
    }

    public static JsonObject JsonOf(in EncodedRecord record)
    {
        var buffer = new ArrayBufferWriter<byte>(256);
        using (var writer = new Utf8JsonWriter(buffer)) JsonRecordWriter.Write(record, writer);
        return JsonNode.Parse(Encoding.UTF8.GetString(buffer.WrittenSpan))!.AsObject();
    }
}
