using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Constraints;

/// <summary>
/// Searches a unique index of digests for two rows with equal values. Their entries are adjacent, so no other row is read.
/// </summary>
internal sealed class DuplicateKeyScan(TableName name, UniqueKey key, IExpressions expressions)
{
    private byte[]? _resumeAt;
    private byte[] _digest = [];

    /// <summary>An earlier row with the current digest.</summary>
    private RecordKey? _candidate;

    public bool HasDuplicates { get; private set; }

    /// <summary>Reads the next entries. Each batch may use a new view, so that a large index holds no snapshot for long.</summary>
    /// <returns>False if the scan has ended.</returns>
    public bool Advance(IReadView view, int entries)
    {
        if (view.Catalog.Find(name) is not { } table || view.StoreOf(table) is not { } store) return false;
        if (table.Indexes.FirstOrDefault(one => one.Id > 0 && one.Recipe == key.Lookup.Recipe) is not { } index) return false;
        var prefix = StoreKeys.Attribute(DeclaredIndex.SpaceOf(table.Id), index.Id);
        var digest = new ByteBuilder(32);
        using var cursor = store.Snapshot.Cursor(Family.Index);
        for (cursor.Seek(_resumeAt ?? prefix); !HasDuplicates && cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
        {
            if (entries-- == 0)
            {
                _resumeAt = cursor.Key.ToArray();
                return true;
            }
            var row = new RecordKey(IndexKeys.Split(cursor.Key, digest.Clear()).ToArray());
            if (_candidate is { } earlier && digest.Length > 0 && digest.Written.SequenceEqual(_digest) && IdentityOf(earlier) is { } taken)
                HasDuplicates = IdentityOf(row) == taken;
            else
                (_digest, _candidate) = (digest.Written.ToArray(), row);
        }
        return false;

        // The index also has the rows with nulls, and those outside its predicate.
        RecordKey? IdentityOf(RecordKey row)
        {
            if (!view.TryRead(table, row, out var found) || key.ValuesOf(found.Record, expressions) is not { } values) return null;
            return key.Lookup.IdentityOf(values);
        }
    }
}
