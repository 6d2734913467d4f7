using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// Makes the entries of indexes over several attributes and over computed ones. A record has one entry in each: its values one after the other, each as in
/// <see cref="IndexKeys"/>, and its key. If one of the values has no sure place in an index, the entry has a single empty value instead.
/// </summary>
internal sealed class DeclaredEntries(IComputedValues? computed)
{
    /// <summary>Expired rows keep their entries until they are evicted.</summary>
    private readonly VisibleRecords _visible = new(double.NegativeInfinity);

    private readonly ByteBuilder _before = new(128), _after = new(128), _value = new(128);

    public void Add(TableDefinition table, DeclaredIndex index, RecordKey key, Row? stored, Row? current, IndexWriting entries)
    {
        Write(_before, table, index, key, stored);
        Write(_after, table, index, key, current);
        if (_before.Written.SequenceEqual(_after.Written)) return;
        if (_before.Length > 0) entries.Add(_before.Written, isDelete: true);
        if (_after.Length > 0) entries.Add(_after.Written, isDelete: false);
    }

    private void Write(ByteBuilder entry, TableDefinition table, DeclaredIndex index, RecordKey key, Row? row)
    {
        entry.Clear();
        if (row is null or { IsPassing: true } || !_visible.TrySee(table, key, row, out var record)) return;
        StoreKeys.IndexStart(entry, DeclaredIndex.SpaceOf(table.Id), index.Id);
        if (!TryWriteValues(entry, table, index, record.Record))
        {
            entry.Truncate(StoreKeys.IndexPrefix);
            entry.UInt16(0);
        }

        entry.Bytes(key.Span);
    }

    private bool TryWriteValues(ByteBuilder entry, TableDefinition table, DeclaredIndex index, in EncodedRecord record)
    {
        try
        {
            foreach (var name in index.Attributes)
            {
                var value = table.Derived.Find(name) is { } derived ? computed!.Compute(table, derived, record).Span
                    : RecordReader.TryFind(record, name, out var found) ? found : default;
                var kinds = AttributeSurvey.KindOf(value);
                if (kinds == ValueKinds.Missing) entry.Byte(DeclaredIndex.Missing);
                else if (kinds.HasFlag(ValueKinds.Others) || kinds == (ValueKinds.Texts | ValueKinds.Unsure)) return false;
                else if (!KeyCodec.FromValue(value, _value.Clear()) || _value.Length >= IndexKeys.MaxValueBytes) return false;
                else IndexKeys.Escape(entry, _value.Written);
                entry.UInt16(0);
            }

            return true;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // No write may fail for an index. A search tests such a record itself, and meets the error then.
            return false;
        }
    }
}
