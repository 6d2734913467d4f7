using System.Buffers;
using Harper.Core.Mending;
using Harper.Core.Storage;
using Harper.Core.Storage.Memory;

namespace Harper.Tests.Simulation;

/// <summary>A store in memory that can be full, fail a read, or lose a range of rows.</summary>
internal sealed class SimulatedDisk(MemoryStore files) : IOrderedStore
{
    public MemoryStore Files => files;

    public bool IsFull { get; set; }

    /// <summary>The read at which this count reaches zero fails.</summary>
    public int ReadsUntilError { get; set; }

    /// <summary>Set while the writer or a stream runs, so that the reads of the oracles never fail.</summary>
    public bool MayFailReads { get; set; }

    /// <summary>A failure after a write leaves the outcome of a client's write unknown, and the oracles need its version.</summary>
    public bool StopsFailingAfterWrite { get; set; }

    public bool Recovers => true;

    IStoreFolders? IOrderedStore.Folders => files.Folders;

    public bool TryRecover() => !IsFull;

    public bool TryGet(Family family, ReadOnlySpan<byte> key, IBufferWriter<byte> value) => Read().TryGet(family, key, value);

    public IStoreSnapshot Snapshot() => Read().Snapshot();

    public IStoreCursor Cursor(Family family) => Read().Cursor(family);

    public IStoreBatch CreateBatch() => files.CreateBatch();

    public void Write(IStoreBatch batch, bool sync)
    {
        if (IsFull) throw new StoreException(StoreFault.DiskFull, "the disk is full");
        files.Write(batch, sync);
        MayFailReads &= !StopsFailingAfterWrite;
    }

    public long ApproximateBytes(Family family) => files.ApproximateBytes(family);

    long IOrderedStore.ApproximateBytes(Family family, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) =>
        ((IOrderedStore)files).ApproximateBytes(family, from, to);

    /// <summary>Deletes neighbouring rows, as the loss of a block does.</summary>
    public LostStretch LoseRows(Random random)
    {
        List<byte[]> keys = [[]];
        using (var cursor = files.Cursor(Family.Rows))
            for (cursor.Seek([]); cursor.Valid; cursor.Next()) keys.Add(cursor.Key.ToArray());

        var (before, count) = (random.Next(keys.Count), random.Next(1, 20));
        using var batch = files.CreateBatch();
        foreach (var key in keys.Skip(before + 1).Take(count)) batch.Delete(Family.Rows, key);
        files.Write(batch, sync: true);
        return new LostStretch(Family.Rows, keys[before], keys.ElementAtOrDefault(before + count + 1), new StoreDamage("rows", "bad block"));
    }

    public void Dispose() => files.Dispose();

    private MemoryStore Read() =>
        MayFailReads && --ReadsUntilError == 0 ? throw new StoreException(StoreFault.Failed, "input/output error") : files;
}
