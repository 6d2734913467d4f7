using Harper.Core.Records;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Commit;

/// <summary>Counts the rows of tables whose stored count cannot be read, because searches give that count as exact.</summary>
internal static class RowRecount
{
    public static void Mend(DatabaseState state, IEnumerable<(MetaKind Kind, int First)> unreadable)
    {
        foreach (var (kind, id) in unreadable)
        {
            if (kind != MetaKind.RowCount || !state.ById.TryGetValue(id, out var table)) continue;
            var prefix = StoreKeys.Table(id);
            using (var rows = state.Store.Cursor(Family.Rows))
            {
                for (rows.Seek(prefix); rows.Valid && rows.Key.StartsWith(prefix); rows.Next())
                    if (RowCodec.Read(rows.Value.ToArray(), table.Shapes).IsListed) table.Rows++;
            }

            var (key, count) = (new ByteBuilder(16), new ByteBuilder(16).Number(table.Rows));
            MetaKeys.Write(key, MetaKind.RowCount, id);
            table.KeyMarks.Write(count);
            using var batch = state.Store.CreateBatch();
            MetaKeys.Put(batch, key.Written, count);
            state.Store.Write(batch, sync: true);
        }
    }
}
