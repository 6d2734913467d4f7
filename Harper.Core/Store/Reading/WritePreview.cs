using System.Buffers;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Reading;

/// <summary>Shows a record as a write will leave it, to the transaction that has not committed the write yet.</summary>
public static class WritePreview
{
    /// <summary>Returns a record with memory of its own; null: the write deletes it.</summary>
    /// <param name="now">Stands for the version, which only the commit gives.</param>
    public static VisibleRecord? After(in LocalWrite write, VisibleRecord? before, TableDefinition table, double now)
    {
        if (write.Mode == WriteMode.Delete) return null;
        var old = before?.Record ?? EncodedRecord.Empty;
        var patched = write.Mode is WriteMode.Put or WriteMode.Insert ? EncodedRecord.Empty : old;
        var record = new RecordBuilder(new ShapeCache(4));
        record.AddAll(patched);
        for (var reader = new RecordReader(write.Value); reader.MoveNext();)
        {
            var attribute = table.Find(reader.Name);
            if (attribute?.Assigned == AssignedTime.Created && RecordReader.TryFind(old, reader.Name, out var created)) record.Set(reader.Name, created);
            else if (attribute?.IsWriteTime == true) record.Set(reader.Name, Time(now, attribute));
            else if (!Counter.TryReadAdd(reader.Value, out var amount)) record.Set(reader.Name, reader.Value);
            else if (RecordReader.TryFind(patched, reader.Name, out var counted)) record.Set(reader.Name, Counter.Sum(counted, [amount]));
            else record.SetNumber(reader.Name, amount);
        }
        var (after, expiry) = (record.Build(), ExpiryRule.Of(table));
        var inField = expiry.Field is null ? null : ExpiryRule.TimeIn(RowOverlay.Find(after, expiry.Field).Span);
        var kept = write.Mode is WriteMode.Put or WriteMode.Insert ? null : before?.ExpiresAt;
        return new VisibleRecord(write.Key, after, now, write.ExpiresAt ?? inField ?? now + expiry.LifeMs ?? kept);
    }

    private static ReadOnlySpan<byte> Time(double now, AttributeDefinition attribute)
    {
        var value = new ArrayBufferWriter<byte>(16);
        if (attribute.Type == "Date") new ValueWriter(value).Date(now);
        else new ValueWriter(value).Number(now);
        return value.WrittenSpan;
    }
}
