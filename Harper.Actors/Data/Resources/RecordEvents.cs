using System.Buffers;
using System.Text.Json;
using Harper.Actors.Subscribers;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Queries;
using Harper.Core.Reading;
using Harper.Core.Residency;
using Harper.Core.Rest;

namespace Harper.Actors.Resources;

/// <summary>Makes the events that put and delete a subscriber's records, and remembers what the subscriber then holds.</summary>
/// <param name="compares">The query is run again, and its result compared with what was sent.</param>
/// <param name="isRuled">The reader must not hear of a key that it never had, so none of its keys is forgotten.</param>
internal sealed class RecordEvents(Subscriber subscriber, bool compares, bool hasCondition, bool isRuled)
{
    /// <summary>A condition alone needs the keys only to leave out deletes of records that the reader never had. That is worth about 100,000 of them.</summary>
    private const long MostOptionalBytes = 12 << 20;

    private static readonly JsonWriterOptions Exact = new() { Encoder = ExactValue.Encoder, SkipValidation = true };

    public HeldRecords Held { get; } = new(listsAll: compares || hasCondition || isRuled);

    /// <summary>The sorter of a table lists the keys of a reader with a rule twice more.</summary>
    private long Bytes => isRuled ? 3 * Held.Bytes : Held.Bytes;

    public static ResourceEvent Reset(string why) => new(null, json =>
    {
        json.WriteString("type", "reset");
        json.WriteString("reason", $"{why}: what follows are the records as they are now");
    })
    { VoidsPlace = true };

    /// <summary>Notes that the reader holds the record. False: it has this value already.</summary>
    public bool Note(SelectionWriter writer, in VisibleRecord record)
    {
        var isNew = compares ? Held.Put(record.Key, HashOf(writer, record), null) : Keep(record.Key, record.ExpiresAt);
        var mayForget = !compares && !isRuled;
        if (mayForget && Held.Bytes > MostOptionalBytes) Held.ForgetLasting();
        if (subscriber.TryKeep(Bytes) || (mayForget && Held.ForgetLasting() && subscriber.TryKeep(Held.Bytes))) return isNew;
        throw new OperationError(
            413, "Subscriptions have no more memory for records that expire, have a rule or depend on others: "
            + "subscribe to fewer records, or give the node more memory");
    }

    /// <summary>Under a rule the keys make a digest, by which any node finds out what a reader holds that comes back.</summary>
    public bool Keep(RecordKey key, double? expiresAt) => Held.Put(key, isRuled ? 1UL : 0, expiresAt);

    public static Action<Utf8JsonWriter> Put(SelectionWriter writer, VisibleRecord record, double version, double position) =>
        Of("put", record.Key, version, position, json => writer.Write(record, json));

    /// <summary>The event can be written once. It lets go of its value then, since a slow reader may keep the event for long.</summary>
    public static Action<Utf8JsonWriter> Of(string type, RecordKey key, double version, double position, Action<Utf8JsonWriter>? value) => json =>
    {
        var write = value ?? throw new InvalidOperationException("The event was written before.");
        WriteHead(json, key, position);
        (key, value) = (default, null);
        json.WritePropertyName("value");
        write(json);
        json.WriteNumber("version", version);
        json.WriteString("type", type);
    };

    /// <summary>Null: the reader never had the record.</summary>
    public Action<Utf8JsonWriter>? Delete(RecordKey key, double version, double position)
    {
        if (!Held.Remove(key)) return null;
        subscriber.TryKeep(Bytes);
        return json =>
        {
            WriteHead(json, key, position);
            json.WriteNumber("version", version);
            json.WriteString("type", "delete");
        };
    }

    private static void WriteHead(Utf8JsonWriter json, RecordKey key, double position)
    {
        json.WritePropertyName("id");
        KeyCodec.WriteJson(key.Span, json);
        json.WriteNumber("localTime", position);
    }

    private static ulong HashOf(SelectionWriter writer, in VisibleRecord record)
    {
        var bytes = new ArrayBufferWriter<byte>(256);
        using (var json = new Utf8JsonWriter(bytes, Exact)) writer.Write(record, json);
        return StableHash.Of(bytes.WrittenSpan);
    }
}
