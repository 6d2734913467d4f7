using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Mending;

/// <summary>
/// Keeps a second copy of the definitions of tables, shapes and origins, because no row can be read without them. The copies lie in the index family, before
/// all index entries, and are written one commit later. So they are in other files than the definitions, and in another record of the write-ahead log. Only
/// mending reads them.
/// </summary>
internal static class DefinitionCopies
{
    /// <summary>The prefix of the copies. No table has the id 0.</summary>
    private static readonly byte[] Prefix = StoreKeys.Table(0);

    public static bool Is(MetaKind kind) => kind is MetaKind.Format or MetaKind.Table or MetaKind.Origin or MetaKind.Shape;

    /// <param name="key">The key of the definition.</param>
    /// <param name="stored">The definition with its checksum.</param>
    public static void Put(IStoreBatch batch, ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored) => batch.Put(Family.Index, [.. Prefix, .. key], stored);

    /// <summary>
    /// Finds definitions that have no copy or an older one: those that an earlier version of this program wrote, and those of the last commit.
    /// </summary>
    public static List<(byte[] Key, byte[] Stored)> Missing(IOrderedStore store)
    {
        var missing = new List<(byte[], byte[])>();
        using var definitions = store.Cursor(Family.Meta);
        using var copies = store.Cursor(Family.Index);
        copies.Seek(Prefix);
        for (definitions.Seek([]); definitions.Valid; definitions.Next())
        {
            if (!Is(MetaKeys.Kind(definitions.Key))) continue;
            while (IsCopy(copies) && copies.Key[Prefix.Length..].SequenceCompareTo(definitions.Key) < 0) copies.Next();
            if (IsCopy(copies) && copies.Key[Prefix.Length..].SequenceEqual(definitions.Key) && copies.Value.SequenceEqual(definitions.Value)) continue;
            missing.Add((definitions.Key.ToArray(), definitions.Value.ToArray()));
        }

        return missing;
    }

    /// <summary>Restores missing and damaged definitions from their copies. A readable definition stays, since it is never older than its copy.</summary>
    public static void Restore(IOrderedStore store)
    {
        using var batch = store.CreateBatch();
        var value = new ByteBuilder();
        using (var copies = store.Cursor(Family.Index))
        {
            for (copies.Seek(Prefix); IsCopy(copies); copies.Next())
            {
                var key = copies.Key[Prefix.Length..];
                if (!store.TryGet(Family.Meta, key, value.Clear()) || !MetaKeys.TryOpen(key, value.Written, out _)) batch.Put(Family.Meta, key, copies.Value);
            }
        }

        if (batch.Bytes > 0) store.Write(batch, sync: true);
    }

    private static bool IsCopy(IStoreCursor cursor) => cursor.Valid && cursor.Key.StartsWith(Prefix);
}
