using System.Buffers;
using System.Text.Json;
using Harper.Core.Commit;
using Harper.Core.Json;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Operations.Quarantine;

/// <summary>Writes what a quarantined change would have stored, so that an operator can repeat it.</summary>
internal static class QuarantinedValues
{
    public static void Write(Utf8JsonWriter writer, in Change change)
    {
        writer.WriteString("operation", change.Kind switch
        {
            ChangeKind.Put => "put",
            ChangeKind.Patch => "patch",
            ChangeKind.Delete => "delete",
            _ => "publish",
        });
        if (change.Kind == ChangeKind.Delete) return;
        if (ToJson(change.Value, writer.Options) is not { } json)
        {
            writer.WriteBoolean("unreadable", true);
            return;
        }

        writer.WritePropertyName("value");
        writer.WriteRawValue(json.WrittenSpan);
    }

    /// <summary>Null if the value is malformed, which may be the reason for its quarantine. A partly written value would break the whole response.</summary>
    private static ArrayBufferWriter<byte>? ToJson(in EncodedRecord record, JsonWriterOptions options)
    {
        var buffer = new ArrayBufferWriter<byte>();
        try
        {
            using var json = new Utf8JsonWriter(buffer, options);
            var names = record.Shape.Names.Where(name => name != DeviceEdit.Attribute);
            JsonRecordWriter.Write(WithPlainIncrements(record), new JsonSelection([.. names], absentAsNull: false), json);
        }
        catch (Exception malformed) when (MalformedChange.Is(malformed))
        {
            return null;
        }

        return buffer;
    }

    /// <summary>A client may not send a running total.</summary>
    private static EncodedRecord WithPlainIncrements(in EncodedRecord record)
    {
        var plain = new RowOverlay(record);
        for (var reader = new RecordReader(record); reader.MoveNext();)
        {
            if (RunningTotal.IncrementIn(reader.Value) is { } increment) plain.Set(reader.Name, (increment with { Total = null }).Encode());
        }

        return plain.Build();
    }
}
