using System.Buffers;
using System.Globalization;
using Harper.Core.Storage;
using Harper.Storage.Rocks;
using Harper.Tests.Support;
using RocksDbSharp;
using Xunit;

namespace Harper.Tests.Storage;

/// <summary>The store on disk, and what it says when it cannot be opened.</summary>
public sealed class RocksStoreSpecs : OrderedStoreSpecs
{
    private readonly TemporaryFolder _folder = new();
    private readonly RocksStoreFactory _factory = new(RocksSettings.Default);
    private readonly IOrderedStore _store;

    public RocksStoreSpecs() => _store = _factory.Open(_folder.Below("data"));

    protected override IOrderedStore Store => _store;

    [Fact]
    public void A_folder_that_is_in_use_should_be_refused_with_what_to_do()
    {
        var refused = Assert.Throws<StoreException>(() => _factory.Open(_folder.Below("data")));
        Assert.Equal(StoreFault.Locked, refused.Fault);
        Assert.Contains(_folder.Below("data"), refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_folder_that_cannot_be_made_should_be_refused_with_the_reason()
    {
        File.WriteAllText(_folder.Below("file"), "in the way");
        var refused = Assert.Throws<StoreException>(() => _factory.Open(_folder.Below("file/data")));
        Assert.Contains("cannot be made", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_store_that_closes_with_large_write_buffers_should_leave_no_log_to_replay()
    {
        var (folder, value) = (_folder.Below("closed"), new byte[3 << 20]);
        Family[] families = [Family.Rows, Family.Log];
        using (var store = _factory.Open(folder))
        using (var batch = store.CreateBatch())
        {
            foreach (var family in families) batch.Put(family, "key"u8, value);
            store.Write(batch, sync: true);
        }

        Assert.Equal(0, Directory.GetFiles(folder, "*.log").Sum(log => new FileInfo(log).Length));
        using var again = _factory.Open(folder);
        Assert.All(families, family => Assert.True(again.TryGet(family, "key"u8, new ArrayBufferWriter<byte>())));
    }

    [Fact]
    public void Damaged_files_should_be_reported_and_not_read_as_an_empty_database()
    {
        var folder = _folder.Below("damaged");
        _factory.Open(folder).Dispose();
        var manifest = Directory.EnumerateFiles(folder, "MANIFEST-*").Single();
        var bytes = File.ReadAllBytes(manifest);
        for (var i = 0; i < bytes.Length; i++) bytes[i] ^= 0x5A;
        File.WriteAllBytes(manifest, bytes);
        var refused = Assert.Throws<StoreException>(() => _factory.Open(folder));
        Assert.Equal(StoreFault.Corrupt, refused.Fault);
    }

    [Fact]
    public void Lookups_in_a_file_of_many_rows_should_not_read_its_filter_again_and_again()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Linux counts what a thread reads");
        var folder = _folder.Below("many");
        _factory.Open(folder).Dispose();

        // With ten times the usual bits, the file has the filter of 600,000 rows.
        var filtered = new ColumnFamilyOptions().SetBlockBasedTableFactory(new BlockBasedTableOptions().SetFilterPolicy(BloomFilterPolicy.Create(100, false)));
        var families = new ColumnFamilies();
        foreach (var name in RocksDb.ListColumnFamilies(new DbOptions(), folder)) families.Add(name, filtered);
        using (var raw = RocksDb.Open(new DbOptions(), folder, families))
        {
            using var batch = new WriteBatch();
            for (var i = 0; i < 60_000; i++) batch.Put(BitConverter.GetBytes(i), BitConverter.GetBytes(i), raw.GetColumnFamily("rows"));
            raw.Write(batch);
            raw.CompactRange((byte[]?)null, null, raw.GetColumnFamily("rows"));
        }

        using var store = _factory.Open(folder);
        var before = BytesRead();
        for (var i = 0; i < 100; i++) Assert.True(store.TryGet(Family.Rows, BitConverter.GetBytes(i), new ArrayBufferWriter<byte>()));
        Assert.InRange(BytesRead() - before, 0, 5 << 20);

        static long BytesRead() => long.Parse(File.ReadLines("/proc/thread-self/io").First()["rchar:".Length..], CultureInfo.InvariantCulture);
    }

    [Fact]
    public void A_factory_should_find_the_folders_that_hold_stores_and_remove_them()
    {
        _factory.Open(_folder.Below("other")).Dispose();
        Directory.CreateDirectory(_folder.Below("no-store"));
        Assert.Equal(["data", "other"], _factory.FindFolders(_folder.Path));
        _factory.Remove(_folder.Below("other"));
        Assert.Equal(["data"], _factory.FindFolders(_folder.Path));
        Assert.Empty(_factory.FindFolders(_folder.Below("nowhere")));
    }

    [Fact]
    public async Task Closing_should_wait_for_readers_and_refuse_new_ones()
    {
        Write(("a", "1"));
        var cursor = _store.Cursor(Family.Rows);
        var closing = Task.Run(_store.Dispose, TestContext.Current.CancellationToken);
        await Wait.UntilAsync(() => IsRefused(_store), "nobody new is let in");
        Assert.False(closing.IsCompleted);
        cursor.Seek([]);
        Assert.True(cursor.Valid);
        cursor.Dispose();
        await closing.WaitAsync(Wait.Deadline, TestContext.Current.CancellationToken);
    }

    [Fact]
    public void A_store_that_failed_to_open_again_should_refuse_readers_and_open_once_it_can()
    {
        Write(("a", "1"));
        var current = Path.Combine(_folder.Below("data"), "CURRENT");
        var right = File.ReadAllText(current);
        File.WriteAllText(current, "nothing that was written");
        Assert.False(_store.TryRecover());
        Assert.Throws<StoreException>(_store.Snapshot);
        File.WriteAllText(current, right);
        Assert.True(_store.TryRecover());
        _store.Snapshot().Dispose();
    }

    public override void Dispose()
    {
        base.Dispose();
        _factory.Dispose();
        _folder.Dispose();
    }

    private static bool IsRefused(IOrderedStore store)
    {
        try
        {
            store.Cursor(Family.Rows).Dispose();
            return false;
        }
        catch (StoreException)
        {
            return true;
        }
    }
}
