using System.Buffers.Binary;
using System.Text;
using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Messages;

/// <summary>
/// The value of a change of the kind <see cref="ChangeKind.Message"/>: a payload, and what only our nodes know of it (rule 35). That part is a hidden last
/// attribute, so that the log, the quarantine and the wire carry it like any value. Most messages have none.
/// <code>
/// hidden = flags, [reader, after, until], properties
/// </code>
/// </summary>
internal readonly record struct Message(EncodedRecord Payload)
{
    public const string Attribute = "__harper_message__", OctetStream = "application/octet-stream";

    private const byte Note = 1, Bare = 2, Unversioned = 4;
    private const int WindowBytes = 20;

    /// <summary>The key of a message to the table itself: null.</summary>
    public static readonly RecordKey TableKey = new(new byte[] { 0 });

    private static readonly Shape BareShape = new(["value"]), BytesShape = new(["contentType", "data"]);

    /// <summary>What a protocol adds to a payload. Nothing but that protocol reads it.</summary>
    public ReadOnlyMemory<byte> Properties { get; init; }

    /// <summary>It has no payload, only the properties of the put or delete before it.</summary>
    public bool IsNote { get; init; }

    /// <summary>What was published is no object, and stands as the only value of the payload.</summary>
    public bool IsBare { get; init; }

    /// <summary>Not null: the message came by an original of 4.7, so its stamp does not tell it from others (rule 36).</summary>
    public MessageWindow? Window { get; init; }

    public static Message Of(in EncodedRecord value)
    {
        if (value.Shape.Names is not [.., Attribute]) return new Message(value);
        var at = 0;
        for (var left = value.Shape.Count - 1; left > 0; left--) at += ValueLength.Of(value.Values.Span[at..]);
        var payload = new EncodedRecord(value.Shape.WithoutLast, value.Values[..at]);
        var reader = new ValueReader(value.Values.Span[at..]);
        if (reader.Kind != ValueKind.Binary || reader.ReadBinary() is not [var flags, .. var rest]) return new Message(payload);
        var hasWindow = (flags & Unversioned) != 0 && rest.Length >= WindowBytes;
        return new Message(payload)
        {
            IsNote = (flags & Note) != 0,
            IsBare = (flags & Bare) != 0 && payload.Shape.Count == 1,
            Window = hasWindow ? ReadWindow(rest) : null,
            Properties = value.Values[^(rest.Length - (hasWindow ? WindowBytes : 0))..],
        };
    }

    /// <param name="value">One encoded value that is no object.</param>
    public static Message OfBare(ReadOnlyMemory<byte> value) => new(new EncodedRecord(BareShape, value)) { IsBare = true };

    /// <summary>The record in which bytes are published and retained, as in the original.</summary>
    public static EncodedRecord RecordOf(ReadOnlySpan<byte> bytes, string contentType)
    {
        var buffer = new RecordBuffer(bytes.Length + contentType.Length + 32);
        var writer = new ValueWriter(buffer);
        writer.Text(contentType.AsSpan());
        writer.Binary(bytes);
        return new EncodedRecord(BytesShape, buffer.EndRecord());
    }

    /// <summary>False: the payload or the stored record is not of the form that <see cref="RecordOf"/> makes. It may have further attributes.</summary>
    public static bool TryReadBytes(in EncodedRecord record, out string contentType, out ReadOnlyMemory<byte> bytes)
    {
        (contentType, bytes) = ("", default);
        if (!RecordReader.TryFindMemory(record, "data", out var data) || new ValueReader(data.Span) is not { Kind: ValueKind.Binary } content) return false;
        if (!RecordReader.TryFind(record, "contentType", out var type) || new ValueReader(type) is not { Kind: ValueKind.Text } text) return false;
        var name = text.ReadText();
        (contentType, bytes) = (Ascii.Equals(name, OctetStream) ? OctetStream : Encoding.UTF8.GetString(name), data[^content.ReadBinary().Length..]);
        return true;
    }

    public static LocalWrite NoteOn(TableName table, RecordKey key, ReadOnlySpan<byte> properties) =>
        new(table, key, WriteMode.Publish, new Message(EncodedRecord.Empty) { IsNote = true }.ToValue(properties));

    /// <summary>Equal for messages with one topic and one payload, however an original has encoded them on the way.</summary>
    public static ulong FingerprintOf(in Change change) =>
        Residency.StableHash.Of($"{change.Table}/{change.Key}/{RecordTag.Of(change.Kind == ChangeKind.Message ? Of(change.Value).Payload : change.Value)}");

    public EncodedRecord ToValue() => ToValue(Properties.Span);

    public EncodedRecord ToValue(ReadOnlySpan<byte> properties)
    {
        var flags = (byte)((IsNote ? Note : 0) | (IsBare ? Bare : 0) | (Window is null ? 0 : Unversioned));
        if (flags == 0 && properties.IsEmpty && Payload.Shape.Names is not [.., Attribute]) return Payload;
        var hidden = 1 + (Window is null ? 0 : WindowBytes) + properties.Length;
        var values = new byte[Payload.Values.Length + (hidden <= byte.MaxValue ? 2 : 5) + hidden];
        Payload.Values.CopyTo(values);
        var head = values.AsSpan(Payload.Values.Length);
        if (hidden <= byte.MaxValue) (head[0], head[1]) = (0xC4, (byte)hidden);
        else
        {
            head[0] = 0xC6;
            BinaryPrimitives.WriteInt32BigEndian(head[1..], hidden);
        }

        values[^hidden] = flags;
        if (Window is { } window) WriteWindow(window, values.AsSpan(values.Length - hidden + 1));
        properties.CopyTo(values.AsSpan(values.Length - properties.Length));
        return new EncodedRecord(MessageShapes.WithHidden(Payload.Shape), values);
    }

    /// <param name="readable">The attributes that the reader may see; null: all. What is no object has none of them, and is null then.</param>
    public void WriteJson(Utf8JsonWriter json, JsonSelection? readable = null)
    {
        if (IsBare && readable is null) JsonRecordWriter.WriteValue(Payload.Values.Span, json);
        else if (IsBare) json.WriteNullValue();
        else if (readable is null) JsonRecordWriter.Write(Payload, json);
        else JsonRecordWriter.Write(Payload, readable, json);
    }

    private static MessageWindow ReadWindow(ReadOnlySpan<byte> bytes) => new(
        BinaryPrimitives.ReadUInt32BigEndian(bytes), BinaryPrimitives.ReadDoubleBigEndian(bytes[4..]), BinaryPrimitives.ReadDoubleBigEndian(bytes[12..]));

    private static void WriteWindow(MessageWindow window, Span<byte> bytes)
    {
        BinaryPrimitives.WriteUInt32BigEndian(bytes, window.Reader);
        BinaryPrimitives.WriteDoubleBigEndian(bytes[4..], window.After);
        BinaryPrimitives.WriteDoubleBigEndian(bytes[12..], window.Until);
    }
}

/// <summary>Where a message stood in the log of the original that gave it to one of ours.</summary>
/// <param name="Reader">Names the node that read it from its origin's own log; 0: it was read from a relay.</param>
/// <param name="After">It stood after this position.</param>
/// <param name="Until">It stood at or before this position; 0: the original did not say.</param>
internal readonly record struct MessageWindow(uint Reader, double After, double Until)
{
    /// <summary>The latest position that the message can have had there, given the one at which this node has logged it.</summary>
    public double End(double loggedAt) => Until > 0 ? Until : loggedAt;
}
