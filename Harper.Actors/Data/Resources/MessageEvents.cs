using System.Text.Json;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Reading;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Resources;

/// <summary>Makes the event of a message. Conditions, selections and the reader's role apply to its payload as to a record.</summary>
internal static class MessageEvents
{
    /// <returns>Null: the message is not for this reader.</returns>
    public static async ValueTask<Action<Utf8JsonWriter>?> OfAsync(
        SubscribedQuery.Reading reading, Change change, double version, double position, CancellationToken cancellation)
    {
        var (message, readable) = (Message.Of(change.Value), reading.Readable);
        if (message.IsNote || (message.IsBare && readable is not null)) return null;

        // The log still has the messages to a dropped table of this name. The version of one from 4.7 does not say when it was published.
        if ((message.Window is null ? version : position) < reading.Definition.Began) return null;
        var record = new VisibleRecord(change.Key, message.IsBare ? EncodedRecord.Empty : message.Payload, version, null);
        if (reading.LooksInside)
        {
            if (await reading.IfFoundAsync(WithKey(record, reading.Definition.PrimaryKey), cancellation).ConfigureAwait(false) is not { } found) return null;
            if (reading.Selects) return RecordEvents.Of("message", change.Key, version, position, json => reading.Writer.Write(found, json));
        }

        if (reading.View.HasBlobs && !message.IsBare) message = message with { Payload = reading.View.WithTexts(record).Record };
        var shown = readable is { } names ? new JsonSelection(names, absentAsNull: false) : null;
        return RecordEvents.Of("message", change.Key, version, position, json => message.WriteJson(json, shown));
    }

    /// <summary>A payload need not name its topic, but conditions on the key mean that.</summary>
    private static VisibleRecord WithKey(in VisibleRecord record, string name)
    {
        var (key, builder) = (new RecordBuffer(record.Key.Length + 16), new RecordBuilder(new ShapeCache(1)));
        KeyCodec.ToValue(record.Key.Span, key);
        builder.AddAll(record.Record);
        builder.Set(name, key.Written);
        return record with { Record = builder.Build() };
    }
}
