using System.Buffers.Binary;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Commit;

/// <summary>
/// Keeps the version of a row's last addition once settlement has taken its stamp away. Without it the record would seem unchanged since an earlier date.
/// A table with a time of update needs none of these entries. They name their rows by a hash, so that they tell of no key.
/// </summary>
internal static class SumDates
{
    /// <summary>No table has this id.</summary>
    public const int Owner = int.MaxValue - 100;

    public static byte[] PrefixOf(int table) => [.. StoreKeys.Table(Owner), .. StoreKeys.Table(table)];

    public static void Load(DatabaseState state)
    {
        var all = StoreKeys.Table(Owner);
        using var cursor = state.Store.Cursor(Family.Index);
        for (cursor.Seek(all); cursor.Valid && cursor.Key.StartsWith(all);)
        {
            var table = BinaryPrimitives.ReadInt32BigEndian(cursor.Key[all.Length..]);
            state.ById.GetValueOrDefault(table)?.HasSumDates = true;
            cursor.Seek(StoreKeys.After(PrefixOf(table)));
        }
    }

    /// <param name="settled">Null: the row is removed.</param>
    public static void OnSettled(CommitGroup group, PendingRow row, Row before, Row? settled)
    {
        if (settled is null && row.Table.HasSumDates) group.Batch.Delete(Family.Index, KeyOf(row.Table.Id, row.Key));
        if (settled is not { Exists: true } || settled.Latest.Version >= before.Latest.Version) return;
        group.Batch.Put(Family.Index, KeyOf(row.Table.Id, row.Key), new ByteBuilder(8).Double(before.Latest.Version).Written);
        row.Table.HasSumDates = true;
    }

    /// <summary>When a row has last changed whose stamps give this version.</summary>
    public static double Of(IOrderedStore store, TableState table, RecordKey key, double version) =>
        table.HasSumDates && new ByteBuilder(8) is var value && store.TryGet(Family.Index, KeyOf(table.Id, key), value)
            ? Math.Max(version, new ByteParser(value.Written).Double()) : version;

    private static byte[] KeyOf(int table, RecordKey key) => [.. PrefixOf(table), .. BitConverter.GetBytes(StableHash.Of(key.Span))];
}
