using Harper.Core.Identity;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Commit;

/// <summary>When rows of a table were last healed, or deleted on this node alone. No log has that, so a replay must say that it leaves it out.</summary>
internal sealed record UnloggedChange(TableName Table, bool IsDelete, double At)
{
    /// <summary>No table has this id. The entries outlast their tables, because a replay brings dropped tables back.</summary>
    public const int Owner = int.MaxValue - 90;

    public static void Note(CommitGroup group, TableName table, bool isDelete) => group.Batch.Put(
        Family.Index, new ByteBuilder().UInt32(Owner).Text(table.Value).Number(isDelete ? 1 : 0).Written, new ByteBuilder(8).Double(group.Now).Written);

    public static List<UnloggedChange> Read(IOrderedStore store)
    {
        var (prefix, found) = (StoreKeys.Table(Owner), new List<UnloggedChange>());
        using var cursor = store.Cursor(Family.Index);
        for (cursor.SeekPrefix(prefix); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
        {
            var key = new ByteParser(cursor.Key[prefix.Length..]);
            found.Add(new UnloggedChange(new TableName(key.Name()), key.Number() == 1, new ByteParser(cursor.Value).Double()));
        }

        return found;
    }
}
