using Harper.Core.Storage;
using Harper.Core.Storage.Memory;

namespace Harper.Tests.Support;

/// <summary>A store whose batches run out of memory after some entries.</summary>
internal sealed class ScarceStore : IOrderedStore
{
    private readonly MemoryStore _store = new();

    public int Room { get; set; } = int.MaxValue;

    public bool TryGet(Family family, ReadOnlySpan<byte> key, System.Buffers.IBufferWriter<byte> value) => _store.TryGet(family, key, value);

    public IStoreSnapshot Snapshot() => _store.Snapshot();

    public IStoreBatch CreateBatch() => new ScarceBatch(_store.CreateBatch(), Room);

    public void Write(IStoreBatch batch, bool sync) => _store.Write(((ScarceBatch)batch).Inner, sync);

    public IStoreCursor Cursor(Family family) => _store.Cursor(family);

    public long ApproximateBytes(Family family) => _store.ApproximateBytes(family);

    public void Dispose() => _store.Dispose();

    private sealed class ScarceBatch(IStoreBatch inner, int room) : IStoreBatch
    {
        private int _entries;

        public IStoreBatch Inner => inner;

        public long Bytes => inner.Bytes;

        public void Put(Family family, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
        {
#pragma warning disable CA2201 // The runtime's own exception is what this stands for.
            if (++_entries > room) throw new OutOfMemoryException();
#pragma warning restore CA2201
            inner.Put(family, key, value);
        }

        public void Delete(Family family, ReadOnlySpan<byte> key) => inner.Delete(family, key);

        public void DeleteRange(Family family, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) => inner.DeleteRange(family, from, to);

        public void Clear() => inner.Clear();

        public void Dispose() => inner.Dispose();
    }
}
