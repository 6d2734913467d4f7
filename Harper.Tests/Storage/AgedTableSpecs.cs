using System.Buffers;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Memory;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Storage.Rocks;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Storage;

/// <summary>What a table costs in steps and bytes once it is large, or many of its rows were deleted.</summary>
[Slow]
public sealed class AgedTableSpecs : IDisposable
{
    private const int Jobs = 6000;

    /// <summary>A scan that extends a cached range passes some 150 keys three times, and each counts as up to four steps.</summary>
    private const int MaxSteps = 2000;

    private readonly TemporaryFolder _folder = new();
    private readonly RocksStoreFactory _factory = new(new RocksSettings { BlockCacheBytes = 256 << 10 });
    private readonly TestDatabase _database;

    public AgedTableSpecs()
    {
        _database = new TestDatabase(_factory.Open(_folder.Path), EngineSettings.Default with { Sync = false }, withTable: false);
        _database.CreateTable(
            TestDatabase.Dogs, spec => spec with { Attributes = spec.Attributes.Add(new AttributeDefinition(0, "n", Indexed: true)) });
    }

    [Theory]
    [InlineData(false, false, false)]
    [InlineData(false, false, true)]
    [InlineData(false, true, false)]
    [InlineData(true, false, false)]
    [InlineData(true, true, false)]
    public void The_head_of_a_queue_should_cost_the_same_at_any_age(bool byIndex, bool descending, bool settles)
    {
        const int Batch = 20;
        _database.Write([.. Numbers(0).Select(job => Insert(Id(job), ("n", job)))]);
        for (var done = Batch; done < Jobs; done += Batch)
        {
            _database.Write([.. Numbers(done).Select(job => Insert(Id(job), ("n", job)))]);
            _database.Write([.. Numbers(done - Batch).Select(job => Delete(Id(job)))]);
            if (settles) _database.Commit(new CommitRequest.Settle(_database.Engine.Positions.Head));
            AssertCheap([Numbers(done).First()], byIndex, descending, limit: 1);
        }

        IEnumerable<int> Numbers(int first) => Enumerable.Range(first, Batch).Select(job => descending ? Jobs - job : job);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_skipped_tombstone_should_stop_an_older_write_and_let_a_newer_one_show(bool byIndex)
    {
        _database.Write([.. Enumerable.Range(0, Jobs + 1).Select(job => Insert(Id(job), ("n", job)))]);
        _database.Write([.. Enumerable.Range(1, Jobs - 1).Select(job => Delete(Id(job)))]);
        Assert.InRange(RocksCounters.Steps(() => Scan(byIndex, descending: false, limit: 9)), Jobs, long.MaxValue);
        AssertCheap([0, Jobs], byIndex);

        _database.Receive(new NodeName("late"), _database.Now - 1000, null, Put(Id(1000), ("n", 1000)));
        _database.Receive(new NodeName("peer"), _database.Now + 1000, null, Patch(Id(2000), ("n", 2000)));
        _database.Write(Delete(Id(0)));
        Assert.Equal(2, Scan(byIndex, descending: false, limit: 9).Count);
        AssertCheap([2000, Jobs], byIndex);
    }

    [Fact]
    public void An_indexed_counter_should_cost_the_same_however_often_it_was_raised()
    {
        for (var n = 1; n < 3000; n++)
        {
            _database.Write(Upsert(Id(1), ("n", n)));
            if (n % 10 == 0) AssertCheap([1], byIndex: true);
        }
    }

    [Fact]
    public async Task Deleted_rows_should_leave_the_disk_before_their_tombstones_do_unless_it_is_full()
    {
        var (random, free) = (new Random(1), 0L);
        var deleted = new DeletedData(_database.Engine, _database.Store, () => free);
        _database.Write([.. Enumerable.Range(0, 100).Select(row => Insert(Id(row), ("body", random.GetHexString(60_000))))]);
        _database.Store.Compact();
        _database.Write([.. Enumerable.Range(1, 99).Select(row => Delete(Id(row)))]);
        await (deleted.Poll() ?? Task.CompletedTask);
        Assert.InRange(_database.Store.ApproximateBytes(Family.Rows), 3_000_000, long.MaxValue);

        free = 1 << 30;
        await deleted.Poll()!;
        Assert.InRange(_database.Store.ApproximateBytes(Family.Rows), 1, 200_000);
        Assert.NotNull(_database.Read(Id(0)));
        Assert.False(_database.Row(Id(1))!.Alive);
    }

    [Fact]
    public async Task A_full_vacuum_should_free_what_is_too_little_for_the_background_unless_the_disk_is_full()
    {
        var (random, free) = (new Random(1), 0L);
        var deleted = new DeletedData(_database.Engine, _database.Store, () => free);
        _database.Write([.. Enumerable.Range(0, 30).Select(row => Insert(Id(row), ("body", random.GetHexString(60_000))))]);
        _database.Store.Compact();
        _database.Write([.. Enumerable.Range(1, 29).Select(row => Delete(Id(row)))]);
        Assert.False(await deleted.VacuumAsync(_database.Table.Id, TestContext.Current.CancellationToken));

        free = 1 << 30;
        Assert.True(await deleted.VacuumAsync(_database.Table.Id, TestContext.Current.CancellationToken));
        Assert.InRange(_database.Store.ApproximateBytes(Family.Rows), 1, 200_000);
        Assert.NotNull(_database.Read(Id(0)));
    }

    [Fact]
    public async Task A_file_of_deleted_keys_should_be_compacted_without_further_writes()
    {
        _database.Write([.. Enumerable.Range(0, Jobs).Select(job => Insert(Id(job), ("n", job)))]);
        _database.Write([.. Enumerable.Range(0, Jobs).Select(job => Delete(Id(job)))]);
        _database.Store.Compact();
        _database.Commit(new CommitRequest.Settle(_database.Engine.Positions.Head));
        _database.Store.Rest();
        await Wait.UntilAsync(
            () => _database.Store.ApproximateBytes(Family.Rows) + _database.Store.ApproximateBytes(Family.Index) < 10_000, "the keys are gone");
    }

    [Fact]
    public void A_lookup_should_read_a_few_blocks_when_the_filter_is_larger_than_the_cache()
    {
        const int Rows = 200_000, Lookups = 100;
        using (var batch = _database.Store.CreateBatch())
        {
            for (var row = 0; row < Rows; row++) batch.Put(Family.Rows, KeyOf(row), "value"u8);
            _database.Store.Write(batch, sync: false);
        }

        _database.Store.Compact();
        var read = RocksCounters.BytesRead(() =>
        {
            for (var row = 0; row < Rows; row += Rows / Lookups)
                Assert.True(_database.Store.TryGet(Family.Rows, KeyOf(row), new ArrayBufferWriter<byte>()));
        });
        Assert.InRange(read / Lookups, 1, 16 << 10);

        static byte[] KeyOf(int row) => [9, (byte)(row >> 16), (byte)(row >> 8), (byte)row];
    }

    [Theory]
    [InlineData(512, 64, 1_000_000, 17, 2, 512)]
    [InlineData(1024, 2, 1_000_000, 32, 2, 512)]
    [InlineData(8192, 8, 1024, 928, 4, 512)]
    [InlineData(65_536, 64, 1_000_000, 8096, 8, 16_384)]
    public void The_store_should_be_sized_by_its_container(long mebibytes, int cores, long fileLimit, long cache, int threads, int files)
    {
        var plan = new MemoryPlan((mebibytes << 20) / 4 * 3, mebibytes << 20);
        Assert.Equal((cache, threads, files), (plan.BlockCacheOf(32 << 20) >> 20, plan.CompactionThreads(cores), plan.OpenFiles(fileLimit)));
    }

    public void Dispose()
    {
        _database.Dispose();
        _factory.Dispose();
        _folder.Dispose();
    }

    private static string Id(int number) => $"job{number:00000}";

    private void AssertCheap(int[] expected, bool byIndex, bool descending = false, int limit = int.MaxValue)
    {
        List<RecordKey> found = [];
        var steps = RocksCounters.Steps(() => found = Scan(byIndex, descending, limit));
        Assert.Equal(expected.Select(job => KeyCodec.FromText(Id(job))), found);
        Assert.InRange(steps, 1, MaxSteps);
    }

    private List<RecordKey> Scan(bool byIndex, bool descending, int limit)
    {
        var table = _database.Table;
        using var view = _database.Engine.OpenView(_database.Now);
        using var records = byIndex ? view.ScanIndex(table, table.Find("n")!, default, descending) : view.Scan(table, null, descending);
        var keys = new List<RecordKey>();
        while (keys.Count < limit && records.MoveNext()) keys.Add(new RecordKey(records.Current.Key.Span.ToArray()));
        return keys;
    }
}
