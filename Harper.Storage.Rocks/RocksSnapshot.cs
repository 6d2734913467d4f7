using System.Buffers;
using Harper.Core.Storage;
using RocksDbSharp;

namespace Harper.Storage.Rocks;

/// <summary>A database at one moment. Its cursors must be disposed before it.</summary>
internal sealed class RocksSnapshot : IStoreSnapshot
{
    /// <summary>The options of the last snapshot that this thread closed. New ones would each need the finalizer.</summary>
    [ThreadStatic]
    private static ReadOptions? _spare;

    private readonly RocksStore _store;
    private readonly ReadOptions _options;
    private readonly IntPtr _database;
    private IntPtr _snapshot;

    public RocksSnapshot(RocksStore store, IntPtr database)
    {
        (_store, _database, _snapshot) = (store, database, Native.Instance.rocksdb_create_snapshot(database));
        (_options, _spare) = (_spare ?? new ReadOptions(), null);
        Native.Instance.rocksdb_readoptions_set_snapshot(_options.Handle, _snapshot);
    }

    public bool TryGet(Family family, ReadOnlySpan<byte> key, IBufferWriter<byte> value)
    {
        ObjectDisposedException.ThrowIf(_snapshot == 0, this);
        return _store.Get(_options.Handle, family, key, value);
    }

    public IStoreCursor Cursor(Family family)
    {
        ObjectDisposedException.ThrowIf(_snapshot == 0, this);
        return _store.Cursor(family, _options);
    }

    IStoreCursor IStoreSnapshot.SweepingCursor(Family family)
    {
        ObjectDisposedException.ThrowIf(_snapshot == 0, this);
        // The options are not shared, because a helper of a scan calls this on another thread. An iterator copies them.
        var options = new ReadOptions().SetFillCache(false);
        Native.Instance.rocksdb_readoptions_set_snapshot(options.Handle, _snapshot);
        var cursor = _store.Cursor(family, options);
        GC.KeepAlive(options);
        return cursor;
    }

    public void Dispose()
    {
        var snapshot = Interlocked.Exchange(ref _snapshot, 0);
        if (snapshot == 0) return;
        Native.Instance.rocksdb_release_snapshot(_database, snapshot);
        _spare = _options;
        _store.Leave();
    }
}
