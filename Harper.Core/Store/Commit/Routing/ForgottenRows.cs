using System.Buffers.Binary;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Routing;

/// <summary>Stores how far a node has removed the tombstones of a routed table. The entry lies behind the <see cref="KeeperCursor"/>.</summary>
internal static class ForgottenRows
{
    /// <summary>The version up to which tombstones may be gone; 0: none is.</summary>
    public static double Read(IOrderedStore store, int table)
    {
        var stored = new ByteBuilder(8);
        return store.TryGet(Family.Index, KeyOf(table), stored) && stored.Length == 8 ? BinaryPrimitives.ReadDoubleBigEndian(stored.Written) : 0;
    }

    public static void Raise(IOrderedStore store, IStoreBatch batch, int table, double version)
    {
        if (version <= Read(store, table)) return;
        Span<byte> newest = stackalloc byte[8];
        BinaryPrimitives.WriteDoubleBigEndian(newest, version);
        batch.Put(Family.Index, KeyOf(table), newest);
    }

    private static byte[] KeyOf(int table) => [.. KeeperCursor.KeyOf(table), 0];
}
