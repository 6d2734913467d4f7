using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>What a row has in a declared index. <see cref="DeclaredIndex.Loose"/> says what a loose entry is.</summary>
internal enum EntryForm { Values, Loose, None }

/// <summary>
/// Makes the entries of indexes over several attributes and over computed ones. A record has one entry in each: its values one after the other, each as in
/// <see cref="IndexKeys"/>, and its key. If one of the values has no sure place in an index, the entry has a single empty value instead.
/// </summary>
internal sealed class DeclaredEntries(IComputedValues? computed)
{
    /// <summary>Expired rows keep their entries until they are evicted.</summary>
    private readonly VisibleRecords _visible = new(double.NegativeInfinity);

    private readonly ByteBuilder _before = new(128), _after = new(128), _value = new(128);

    public void Add(TableState table, DeclaredIndex index, RecordKey key, Row? stored, Row? current, IndexWriting entries)
    {
        Write(_before, table, index, key, stored);
        Write(_after, table, index, key, current);
        if (_before.Written.SequenceEqual(_after.Written)) return;
        if (_before.Length > 0) entries.Add(_before.Written, isDelete: true);
        if (_after.Length > 0) entries.Add(_after.Written, isDelete: false);
    }

    /// <summary>Appends what stands between the index and the key in the entry of a whole record.</summary>
    public void WriteValues(ByteBuilder entry, TableDefinition table, DeclaredIndex index, in EncodedRecord record)
    {
        var start = entry.Length;
        if (TryWriteValues(entry, table, index, record)) return;
        entry.Truncate(start);
        entry.Bytes(DeclaredIndex.Odd);
    }

    private void Write(ByteBuilder entry, TableState table, DeclaredIndex index, RecordKey key, Row? row)
    {
        entry.Clear();
        if (row is null or { IsPassing: true } || !_visible.TrySee(table.Definition, key, row, out var record)) return;
        var form = table.Rules.EntryOf(table.Definition, index, row);
        if (form == EntryForm.None) return;
        StoreKeys.IndexStart(entry, DeclaredIndex.SpaceOf(table.Id), index.Id);
        if (form == EntryForm.Loose) entry.Bytes(DeclaredIndex.Loose);
        else WriteValues(entry, table.Definition, index, record.Record);
        entry.Bytes(key.Span);
    }

    private bool TryWriteValues(ByteBuilder entry, TableDefinition table, DeclaredIndex index, in EncodedRecord record)
    {
        try
        {
            foreach (var name in index.Attributes)
            {
                var value = table.Derived.Find(name) is { } derived
                    ? DeclaredForm.Of(computed!.Compute(table, derived, record), derived).Span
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
