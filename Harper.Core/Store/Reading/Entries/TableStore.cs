using Harper.Core.Commit;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Reading;

/// <summary>One table in the snapshot of a view, for plans that read its entries and counts in place of its records.</summary>
/// <param name="Rows">About how many records it has.</param>
/// <param name="Commits">The snapshot has at least so many commits.</param>
internal sealed record TableStore(IOrderedStore Store, IStoreSnapshot Snapshot, TableState State, TableDefinition Table, long Rows, long Commits, double Now)
{
    /// <summary>No entry takes less in a file, however well it is compressed.</summary>
    private const int LeastEntryBytes = 4, UsualEntryBytes = 16;

    /// <summary>What the writer computes the entries of indexes with.</summary>
    public Search.IComputedValues? Computed { get; init; }

    public Constraints.IExpressionDialect? Dialect { get; init; }

    public IRowDictionary Names => State.ShapesUnder(Table);

    public Stretch AllRows => Stretch.OfRows(Table.Id, default);

    public Stretch Of(AttributeDefinition attribute, IndexRange range) => Stretch.OfIndex(attribute.Name, StoreKeys.Attribute(Table.Id, attribute.Id), range);

    /// <summary>The stored number of records, expired ones included until they are evicted. It moves in the same batch as the rows.</summary>
    public long StoredCount()
    {
        var (key, stored) = (new ByteBuilder(16), new ByteBuilder(64));
        MetaKeys.Write(key, MetaKind.RowCount, Table.Id);
        if (!Snapshot.TryGet(Family.Meta, key.Written, stored)) return 0;
        return MetaKeys.TryOpen(key.Written, stored.Written, out var value)
            ? new ByteParser(value).Number() : throw new StoreException(StoreFault.Corrupt, $"the count of table '{Table.Name}' is not what was written");
    }

    /// <summary>The sorted keys of the records that have expired but are still counted and indexed; null: there are too many to keep.</summary>
    public KeyList? Expired()
    {
        var (expired, prefix) = (new KeyList(), StoreKeys.Attribute(Table.Id, StoreKeys.ExpiryAttribute));
        using var cursor = Snapshot.Cursor(Family.Index);
        for (cursor.SeekPrefix(prefix); cursor.Valid && cursor.Key.StartsWith(prefix) && StoreKeys.TimeOf(cursor.Key) <= Now; cursor.Next())
        {
            if (expired.IsFull) return null;
            expired.Add(StoreKeys.KeyOfTimed(cursor.Key));
        }

        expired.Sort();
        return expired;
    }

    public long BytesOfIndexes(Func<DeclaredIndex, bool> isCounted)
    {
        var single = Table.Attributes.Where(one => one is { Indexed: true, IsPrimaryKey: false } && isCounted(DeclaredIndex.Of([one.Name])));
        return single.Select(attribute => StoreKeys.Attribute(Table.Id, attribute.Id))
            .Concat(Table.Indexes.Where(isCounted).Select(index => StoreKeys.Attribute(DeclaredIndex.SpaceOf(Table.Id), index.Id)))
            .Sum(prefix => Store.ApproximateBytes(Family.Index, prefix, StoreKeys.After(prefix)));
    }

    public bool HasExpiringRecords()
    {
        var prefix = StoreKeys.Attribute(Table.Id, StoreKeys.ExpiryAttribute);
        using var cursor = Snapshot.Cursor(Family.Index);
        cursor.SeekPrefix(prefix);
        return cursor.Valid && cursor.Key.StartsWith(prefix);
    }

    /// <summary>Guesses the entries of a stretch from its share of the bytes of its index. Deleted entries count until they are compacted away.</summary>
    public double Guess(Stretch stretch)
    {
        var part = Store.ApproximateBytes(stretch.Family, stretch.From, stretch.To);
        if (part <= 0) return part < 0 ? Rows / 3.0 : 0;

        // The share of a word in its index says nothing of its share of the records.
        if (stretch.IsOfWords) return Math.Min(Rows, (double)part / UsualEntryBytes);

        // Entries with the same value compress best.
        if (stretch.IsPartial) return Math.Min(Rows, (double)part / (stretch.IsPoint ? LeastEntryBytes : 2 * LeastEntryBytes));
        var whole = Math.Max(part, Store.ApproximateBytes(stretch.Family, stretch.Prefix, StoreKeys.After(stretch.Prefix)));
        return Math.Min((double)Rows * part / whole, (double)part / LeastEntryBytes);
    }
}
