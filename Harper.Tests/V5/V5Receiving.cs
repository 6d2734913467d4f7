using System.Buffers;
using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Json;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Data;
using Harper.Core.Wire.Dictionaries;

namespace Harper.Tests.V5;

/// <summary>A socket that the scripted node dials: asks from where it stands, takes rows of a copy whole or not at all, merges the rest, and confirms the positions in data messages.</summary>
internal sealed class V5Receiving(V5Node node, NodeName peer, IPeerSocket socket) : IAsyncDisposable
{
    private readonly IncomingChanges _changes = new(FrameLimits.Default);
    private readonly List<ControlFrame> _frames = [];
    private readonly Dictionary<string, StringBuilder> _arriving = [];
    private readonly Lock _lock = new();
    private Task _reading = Task.CompletedTask;
    private int _setups;
    private bool _copying;
    private bool _hasBlobGap;

    /// <summary>Where it stands in the peer's log; kept by who dials again.</summary>
    public double Cursor { get; private set; }

    public bool Confirms { get; set; } = true;

    /// <summary>The contents of blobs that it has stored.</summary>
    public ConcurrentQueue<string> Contents { get; } = new();

    /// <summary>It reads on after a piece of a blob when this is done.</summary>
    public Task Disk { get; set; } = Task.CompletedTask;

    /// <summary>How the socket ended.</summary>
    public Task<PeerClose> Ended => socket.Ended;

    /// <summary>No position has followed the last row. v5 ends a socket that rests in this state.</summary>
    public bool AwaitsPosition { get; private set; }

    public int Messages { get; private set; }

    public int Changes { get; private set; }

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
        Cursor = cursor;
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
                if (!ControlFrameCodec.IsControl(message.Span)) await TakeAsync(message);
                else
                {
                    var frame = ControlFrameCodec.Decode(message.Span, FrameLimits.Default);
                    _changes.Learn(frame);
                    if (frame is ControlFrame.CopyStart) _copying = true;
                    if (frame is ControlFrame.CopyComplete) _copying = false;
                    if (frame is ControlFrame.SequenceIdUpdate update && !_hasBlobGap) Cursor = Math.Max(Cursor, update.Position);
                    lock (_lock) _frames.Add(frame);
                    if (frame is ControlFrame.BlobChunk chunk) await StoreAsync(chunk);
                }
            }
        }
        catch (Exception ended) when (ended is PeerTransportException or ObjectDisposedException)
        {
            // Ended says how.
        }
    }

    /// <summary>v5 appends pieces by their name. After an error that it takes for a passing one, its cursor stands still.</summary>
    private Task StoreAsync(ControlFrame.BlobChunk chunk)
    {
        if (!_arriving.Remove(chunk.FileId, out var content)) content = new StringBuilder();
        content.Append(Encoding.ASCII.GetString(chunk.Bytes.Span));
        if (!chunk.Finished) _arriving[chunk.FileId] = content;
        else if (chunk.Error is null) Contents.Enqueue(content.ToString());
        else _hasBlobGap |= chunk.ErrorCode != "ENOENT";
        return Disk;
    }

    private async Task TakeAsync(ReadOnlyMemory<byte> message)
    {
        Messages++;

        // v5 awaits such a content under the id of its transfer, which no piece of ours has.
        _hasBlobGap |= message.Span.IndexOf("replicationTransferId"u8) >= 0;
        var transactions = new List<ReceivedTransaction>();
        _changes.Read(message, transactions);
        foreach (var transaction in transactions)
        {
            foreach (var change in transaction.Changes) Apply(change);
            Changes += transaction.Changes.Length;
            AwaitsPosition = transaction.Position is null;
            if (transaction.Position is { } position) await ReachedAsync(position);
        }
    }

    private void Apply(ReceivedChange received)
    {
        var (change, stamp) = (received.Change, received.Stamp);
        var action = change.Kind switch { ChangeKind.Put => 0x11u, ChangeKind.Patch => 0x25u, _ => 0x02u };
        var taken = new V5Change(stamp.Version, stamp.Origin, node.Table(change.Table.Value), change.Key, action, change.Kind == ChangeKind.Delete ? null : JsonOf(change.Value));
        if (_copying) node.Merge(taken, isCopy: true);
        else node.Take(taken);
    }

    private async ValueTask ReachedAsync(double position)
    {
        if (!_hasBlobGap) Cursor = Math.Max(Cursor, position);
        if (Confirms) await SendAsync(new ControlFrame.CommittedUpdate(Cursor));
    }

    public static JsonObject JsonOf(in EncodedRecord record)
    {
        var buffer = new ArrayBufferWriter<byte>(256);
        using (var writer = new Utf8JsonWriter(buffer)) JsonRecordWriter.Write(record, writer);
        return JsonNode.Parse(Encoding.UTF8.GetString(buffer.WrittenSpan))!.AsObject();
    }
}
