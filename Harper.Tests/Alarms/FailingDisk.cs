using System.Buffers;
using Harper.Core.Storage;

namespace Harper.Tests.Alarms;

/// <summary>Makes the writes of its stores fail for a while. Like RocksDB, the stores stay readable and recover.</summary>
internal sealed class FailingDisk
{
    public bool Fails { get; set; }

    public IOrderedStore Wrap(IOrderedStore store) => new Store(this, store);

    private sealed class Store(FailingDisk disk, IOrderedStore inner) : IOrderedStore
    {
        public bool Recovers => true;

        public bool TryRecover() => !disk.Fails;

        public void Write(IStoreBatch batch, bool sync)
        {
            if (disk.Fails) throw new StoreException(StoreFault.Failed, "the disk fails");
            inner.Write(batch, sync);
        }

        public bool TryGet(Family family, ReadOnlySpan<byte> key, IBufferWriter<byte> value) => inner.TryGet(family, key, value);

        public IStoreSnapshot Snapshot() => inner.Snapshot();

        public IStoreBatch CreateBatch() => inner.CreateBatch();

        public IStoreCursor Cursor(Family family) => inner.Cursor(family);

        public long ApproximateBytes(Family family) => inner.ApproximateBytes(family);

        public void Dispose() => inner.Dispose();
    }
}
