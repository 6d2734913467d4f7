using Harper.Core.Constraints;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>Computes the keys that a row has in a <see cref="TypedIndex"/>. One thread at a time may use it.</summary>
internal interface IIndexKeyWriter
{
    /// <summary>Adds what stands between the index and the primary key in each entry of the row.</summary>
    /// <returns>False if a value has no key, as when it is too long.</returns>
    bool TryAddKeys(in EncodedRecord row, KeyList keys);
}

/// <summary>Maintains the entries of one <see cref="TypedIndex"/>.</summary>
internal sealed class TypedEntries(TypedIndex index, byte[] prefix, Func<TypedIndex, IIndexKeyWriter?> bind)
{
    /// <summary>The key of a null that sorts last.</summary>
    public const byte NullLast = 0xFE;

    private readonly Lazy<IIndexKeyWriter?> _writer = new(() => bind(index));
    private readonly KeyList _before = new(), _after = new();
    private readonly ByteBuilder _entry = new(128);

    /// <summary>Adds the entries in which two versions of a row differ. Null stands for no row.</summary>
    public void Add(RecordKey key, EncodedRecord? before, EncodedRecord? after, IndexWriting entries)
    {
        if (before is { } old && after is { } current && HaveSameColumns(old, current)) return;
        Compute(before, _before);
        Compute(after, _after);
        AddEach(_before, except: _after, isDelete: true);
        AddEach(_after, except: _before, isDelete: false);

        void AddEach(KeyList keys, KeyList except, bool isDelete)
        {
            for (var at = 0; at < keys.Count; at++)
            {
                if (except.IndexOf(keys[at].Span) >= 0) continue;
                entries.Add(_entry.Clear().Bytes(prefix).Bytes(keys[at].Span).Bytes(key.Span).Written, isDelete);
            }
        }
    }

    private bool HaveSameColumns(in EncodedRecord one, in EncodedRecord other)
    {
        foreach (var column in index.Columns)
            if (!StoredValues.In(one, column).Span.SequenceEqual(StoredValues.In(other, column).Span)) return false;
        return true;
    }

    private void Compute(EncodedRecord? row, KeyList keys)
    {
        keys.Clear();
        if (row is { } record && !TryCompute(record, keys))
        {
            keys.Clear();
            keys.Add(DeclaredIndex.Odd);
        }

        keys.Sort();
    }

    private bool TryCompute(in EncodedRecord row, KeyList keys)
    {
        try
        {
            if (!index.IsOfNulls) return _writer.Value?.TryAddKeys(row, keys) == true;
            if (StoredValues.IsNull(StoredValues.In(row, index.Columns[0]))) keys.Add([NullLast, 0, 0]);
            return true;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            // The write may be committed on other nodes, so it must not fail. Every scan of the index tests such a row itself.
            return false;
        }
    }
}
