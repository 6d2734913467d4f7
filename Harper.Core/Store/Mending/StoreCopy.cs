using Harper.Core.Storage;

namespace Harper.Core.Mending;

/// <summary>Copies the readable entries of a store, and returns the ranges that could not be read.</summary>
internal static class StoreCopy
{
    private const long BatchBytes = 4 << 20;

    public static List<LostStretch> Take(IOrderedStore from, IOrderedStore to)
    {
        var lost = new List<LostStretch>();
        foreach (var family in Enum.GetValues<Family>()) Take(from, to, family, lost);
        return lost;
    }

    private static void Take(IOrderedStore from, IOrderedStore to, Family family, List<LostStretch> lost)
    {
        byte[] last = [];
        byte[]? next = [];
        while (next is not null)
        {
            try
            {
                Copy(from, to, family, next, ref last);
                return;
            }
            catch (StoreException damaged) when (damaged.Fault == StoreFault.Corrupt)
            {
                var stuck = next.AsSpan().SequenceCompareTo(last) > 0 ? next : last;
                next = ReadableKeys.After(stuck, key => Reaches(from, family, key));
                var first = next is null ? null : FirstAt(from, family, next);
                lost.Add(new LostStretch(family, last, first, damaged.Damage.Count > 0 ? damaged.Damage[0] : new StoreDamage("", damaged.Message)));
            }
        }
    }

    private static void Copy(IOrderedStore from, IOrderedStore to, Family family, byte[] start, ref byte[] last)
    {
        using var batch = to.CreateBatch();
        using var cursor = from.Cursor(family);
        try
        {
            for (cursor.Seek(start); cursor.Valid; cursor.Next())
            {
                batch.Put(family, cursor.Key, cursor.Value);
                last = cursor.Key.ToArray();
                if (batch.Bytes < BatchBytes) continue;
                to.Write(batch, sync: false);
                batch.Clear();
            }
        }
        finally
        {
            if (batch.Bytes > 0) to.Write(batch, sync: true);
        }
    }

    private static bool Reaches(IOrderedStore store, Family family, byte[] key)
    {
        try
        {
            using var cursor = store.Cursor(family);
            cursor.Seek(key);
            return true;
        }
        catch (StoreException damaged) when (damaged.Fault == StoreFault.Corrupt)
        {
            return false;
        }
    }

    private static byte[]? FirstAt(IOrderedStore store, Family family, byte[] key)
    {
        using var cursor = store.Cursor(family);
        cursor.Seek(key);
        return cursor.Valid ? cursor.Key.ToArray() : null;
    }
}
