using Harper.Core.Storage;
using RocksDbSharp;

namespace Harper.Storage.Rocks;

/// <summary>Walks one family. It throws when an error ends the walk, because damaged files must not look like the end of the data.</summary>
internal sealed unsafe class RocksCursor(RocksStore store, IntPtr iterator) : IStoreCursor
{
    private IntPtr _iterator = iterator;

    public bool Valid { get; private set; }

    public ReadOnlySpan<byte> Key => new((void*)Native.Instance.rocksdb_iter_key(Current, out var length), (int)length);

    public ReadOnlySpan<byte> Value => new((void*)Native.Instance.rocksdb_iter_value(Current, out var length), (int)length);

    private IntPtr Current => _iterator != 0 ? _iterator : throw new ObjectDisposedException(nameof(RocksCursor));

    public void Seek(ReadOnlySpan<byte> key)
    {
        fixed (byte* bytes = key) Native.Instance.rocksdb_iter_seek(Current, bytes, (UIntPtr)key.Length);
        Settle();
    }

    public void SeekForPrevious(ReadOnlySpan<byte> key)
    {
        fixed (byte* bytes = key) Native.Instance.rocksdb_iter_seek_for_prev(Current, bytes, (UIntPtr)key.Length);
        Settle();
    }

    public void SeekToLast()
    {
        Native.Instance.rocksdb_iter_seek_to_last(Current);
        Settle();
    }

    public void Next()
    {
        if (!Valid) return;
        Native.Instance.rocksdb_iter_next(Current);
        Settle();
    }

    public void Previous()
    {
        if (!Valid) return;
        Native.Instance.rocksdb_iter_prev(Current);
        Settle();
    }

    public void Dispose()
    {
        var open = Interlocked.Exchange(ref _iterator, 0);
        if (open == 0) return;
        Valid = false;
        Native.Instance.rocksdb_iter_destroy(open);
        store.Leave();
    }

    private void Settle()
    {
        Valid = Native.Instance.rocksdb_iter_valid(Current) != 0;
        if (Valid) return;
        try
        {
            Native.Instance.rocksdb_iter_get_error(Current);
        }
        catch (RocksDbException exception)
        {
            // When the first step of a new scan fails, the caller never gets the cursor and cannot dispose it. The store would then never close.
            Dispose();
            throw store.Failure(exception);
        }
    }
}
