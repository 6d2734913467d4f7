using Harper.Core.Storage;
using RocksDbSharp;

namespace Harper.Storage.Rocks;

/// <summary>Writes that are applied together.</summary>
internal sealed unsafe class RocksBatch(RocksStore store, IntPtr[] families) : IStoreBatch
{
    /// <summary>A batch that grew beyond this is not kept for the next commit.</summary>
    private const long MaxKeptBytes = 16 << 20;

    private IntPtr _handle = Native.Instance.rocksdb_writebatch_create();
    private long _largest;

    public IntPtr Handle => _handle != IntPtr.Zero ? _handle : throw new ObjectDisposedException(nameof(RocksBatch));

    public long Bytes { get; private set; }

    /// <summary>The length of the batch in the write-ahead log.</summary>
    public long LoggedBytes
    {
        get
        {
            Native.Instance.rocksdb_writebatch_data(Handle, out var length);
            return (long)length;
        }
    }

    public bool DeletesBlobs { get; private set; }

    /// <summary>Valid until the batch changes.</summary>
    public BatchPuts Puts(Family family)
    {
        var data = Native.Instance.rocksdb_writebatch_data(Handle, out var length);
        var id = Native.Instance.rocksdb_column_family_handle_get_id(families[(int)family]);
        return new BatchPuts(new ReadOnlySpan<byte>((void*)data, checked((int)length)), id);
    }

    public void Put(Family family, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        fixed (byte* keyBytes = key, valueBytes = value)
            Native.Instance.rocksdb_writebatch_put_cf(
                Handle, families[(int)family], keyBytes, (UIntPtr)key.Length, valueBytes, (UIntPtr)value.Length);
        Count(key.Length + value.Length);
    }

    public void Put(Family family, ReadOnlySpan<byte> key, ReadOnlySpan<byte> head, ReadOnlySpan<byte> rest)
    {
        fixed (byte* keyBytes = key, headBytes = head, restBytes = rest)
        {
            var keys = (IntPtr)keyBytes;
            var keyLength = (UIntPtr)key.Length;
            var values = stackalloc IntPtr[] { (IntPtr)headBytes, (IntPtr)restBytes };
            var lengths = stackalloc UIntPtr[] { (UIntPtr)head.Length, (UIntPtr)rest.Length };
            Native.Instance.rocksdb_writebatch_putv_cf(
                Handle, families[(int)family], 1, (IntPtr)(&keys), (IntPtr)(&keyLength), 2, (IntPtr)values, (IntPtr)lengths);
        }

        Count(key.Length + head.Length + rest.Length);
    }

    public void Delete(Family family, ReadOnlySpan<byte> key)
    {
        fixed (byte* keyBytes = key)
            Native.Instance.rocksdb_writebatch_delete_cf(Handle, families[(int)family], keyBytes, (UIntPtr)key.Length);
        Count(key.Length);
    }

    public void DeleteRange(Family family, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        fixed (byte* fromBytes = from, toBytes = to)
            Native.Instance.rocksdb_writebatch_delete_range_cf(
                Handle, families[(int)family], fromBytes, (UIntPtr)from.Length, toBytes, (UIntPtr)to.Length);
        DeletesBlobs |= family == Family.Blobs;
        Count(from.Length + to.Length);
    }

    public void Clear()
    {
        Native.Instance.rocksdb_writebatch_clear(Handle);
        (Bytes, DeletesBlobs) = (0, false);
    }

    /// <summary>
    /// Marks the batch in the write-ahead log as written without syncing. The inspection after a power loss looks for this: see <see cref="UnsyncedTag"/>.
    /// </summary>
    public void MarkUnsynced()
    {
        fixed (byte* tag = UnsyncedTag.Bytes) Native.Instance.rocksdb_writebatch_put_log_data(Handle, tag, (UIntPtr)UnsyncedTag.Bytes.Length);
    }

    public void Dispose()
    {
        if (_handle == IntPtr.Zero) return;
        if (_largest <= MaxKeptBytes) store.GiveBack(this);
        else Release();
    }

    internal void Release()
    {
        if (_handle == IntPtr.Zero) return;
        Native.Instance.rocksdb_writebatch_destroy(_handle);
        _handle = IntPtr.Zero;
    }

    private void Count(int bytes)
    {
        Bytes += bytes;
        _largest = Math.Max(_largest, Bytes);
    }
}
