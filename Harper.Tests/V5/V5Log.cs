using System.Buffers;
using System.Buffers.Binary;
using System.Text.Json.Nodes;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Core.Wire.Control;

namespace Harper.Tests.V5;

/// <summary>A change in the log that the scripted node keeps of one origin.</summary>
/// <param name="Action">0x11 put, 0x25 patch, 0x02 delete.</param>
internal sealed record V5Change(double Version, NodeName Origin, V5Table Table, RecordKey Key, uint Action, JsonObject? Value)
{
    public const uint MessageAction = 0x13;

    /// <summary>In front of the value, as they are sent: bytes of a record that needs blobs or the like.</summary>
    public byte[]? Raw { get; init; }

    /// <summary>Reads its blobs, each time that it is streamed.</summary>
    public Func<ControlFrame.BlobChunk[]>? Pieces { get; init; }

    /// <summary>The nodes that hold the record; null: all.</summary>
    public string[]? Holders { get; init; }

    public double? ExpiresAt { get; init; }

    public bool IsPatch => (Action & 0x0F) == 5;

    public static V5Change Of(Change change, Stamp stamp, V5Table table)
    {
        var action = change.Kind switch
        {
            ChangeKind.Put => ScriptedNode.PutAction,
            ChangeKind.Patch => ScriptedNode.PatchAction,
            ChangeKind.Message => MessageAction,
            _ => ScriptedNode.DeleteAction,
        };
        var value = change.Kind == ChangeKind.Delete ? null : V5Receiving.JsonOf(change.Value);
        return new V5Change(stamp.Version, stamp.Origin, table, new RecordKey(change.Key.Bytes.ToArray()), action, value) { ExpiresAt = change.ExpiresAt };
    }
}

/// <summary>Data messages as v5 frames them.</summary>
internal sealed class V5Message
{
    public const uint ResidencyId = 70_000;

    private readonly ArrayBufferWriter<byte> _out = new(512);

    public bool IsEmpty => _out.WrittenCount <= 8;

    public double Time { get; private set; }

    public void Begin(double time)
    {
        Time = time;
        _out.ResetWrittenCount();
        Double(time);
    }

    public void Add(V5Change change, int origin, ReadOnlySpan<byte> value)
    {
        var key = change.Key.Span;
        var head = new ArrayBufferWriter<byte>(32 + key.Length);
        Varint(head, change.Action | (change.ExpiresAt is null ? 0 : 0x1000u));
        Varint(head, (uint)origin);
        Varint(head, (uint)change.Table.Id);
        Varint(head, (uint)key.Length);
        head.Write(key);
        BinaryPrimitives.WriteDoubleBigEndian(head.GetSpan(8), change.Version);
        head.Advance(8);
        if (change.Holders is not null) Varint(head, ResidencyId);
        if (change.ExpiresAt is { } expiresAt)
        {
            BinaryPrimitives.WriteDoubleBigEndian(head.GetSpan(8), expiresAt);
            head.Advance(8);
        }

        Varint(head, 0);
        Varint(_out, (uint)(head.WrittenCount + value.Length));
        _out.Write(head.WrittenSpan);
        _out.Write(value);
    }

    public byte[] End(double? position)
    {
        if (position is { } at)
        {
            _out.Write<byte>([0x09, 0x0B]);
            Double(at);
        }

        var message = _out.WrittenSpan.ToArray();
        _out.ResetWrittenCount();
        return message;
    }

    private void Double(double value)
    {
        BinaryPrimitives.WriteDoubleBigEndian(_out.GetSpan(8), value);
        _out.Advance(8);
    }

    private static void Varint(ArrayBufferWriter<byte> to, uint value) => to.Advance(Harper.Core.Wire.Varint.Write(to.GetSpan(5), value));
}
