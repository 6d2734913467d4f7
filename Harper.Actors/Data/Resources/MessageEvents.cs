using System.Text.Json;
using Harper.Core.Json;
using Harper.Core.Messages;
using Harper.Core.Permissions;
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
            var keyed = record with { Record = RowRights.RecordOf(message, change.Key, reading.Definition) };
            if (await reading.IfFoundAsync(keyed, cancellation).ConfigureAwait(false) is not { } found) return null;
            if (reading.Selects) return RecordEvents.Of("message", change.Key, version, position, json => reading.Writer.Write(found, json));
        }

        if (reading.View.HasBlobs && !message.IsBare) message = message with { Payload = reading.View.WithTexts(record).Record };
        var shown = readable is { } names ? new JsonSelection(names, absentAsNull: false) : null;
        return RecordEvents.Of("message", change.Key, version, position, json => message.WriteJson(json, shown));
    }
}
