using RocksDbSharp;

namespace Harper.Storage.Rocks;

/// <summary>
/// An open instance of RocksDB. It calls the lower layer of RocksDbSharp, because the class <see cref="RocksDb"/> uses <c>dynamic</c>, for which every start
/// would load the binder of C#.
/// </summary>
internal sealed unsafe class RocksDatabase : IDisposable
{
    private readonly IntPtr[] _all;

    public RocksDatabase(DbOptions options, string folder, ColumnFamilies families)
    {
        string[] names = [.. families.Names];
        _all = new IntPtr[names.Length];
        using var path = new RocksSafePath(folder);
        Deletes.UseFor(options);
        try
        {
            Handle = Native.Instance.rocksdb_open_column_families(options.Handle, path.Handle, names.Length, names, [.. families.OptionHandles], _all);
        }
        catch (RocksDbException)
        {
            Deletes.Dispose();
            throw;
        }
        // A finalizer would free the options while RocksDB copies them.
        GC.KeepAlive(options);
        GC.KeepAlive(families);
        Families = _all[1..];
    }

    public IntPtr Handle { get; }

    public SpacedDeletes Deletes { get; } = new();

    /// <summary>All families but the default one, which stays empty.</summary>
    public IntPtr[] Families { get; }

    public long Figure(string property, IntPtr family)
    {
        var value = 0L;
        return Native.Instance.rocksdb_property_int_cf(Handle, family, "rocksdb." + property, (IntPtr)(&value)) == 0 ? value : 0;
    }

    public void Flush(bool wait)
    {
        var options = new FlushOptions().SetWaitForFlush(wait);
        foreach (var family in Families) Native.Instance.rocksdb_flush_cf(Handle, options.Handle, family);
        GC.KeepAlive(options);
    }

    public void SaveCheckpoint(string folder)
    {
        using var checkpoint = new Checkpoint(Native.Instance.rocksdb_checkpoint_object_create(Handle));
        checkpoint.Save(folder);
    }

    public void Dispose()
    {
        foreach (var family in _all) Native.Instance.rocksdb_column_family_handle_destroy(family);
        Native.Instance.rocksdb_close(Handle);
        Deletes.Dispose();
    }
}
