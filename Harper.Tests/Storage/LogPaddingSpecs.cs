using System.Buffers.Binary;
using Harper.Core.Storage;
using Harper.Storage.Rocks;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Storage;

/// <summary>Zeros that stand ahead of the writes in a write-ahead log lose nothing and hide nothing: after a kill, a stop, a backup or damage.</summary>
[Slow]
public sealed class LogPaddingSpecs : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly RocksStoreFactory _factory = new(RocksSettings.Default);
    private readonly Random _random = new(5);
    private readonly IOrderedStore _store;
    private int _written;

    public LogPaddingSpecs()
    {
        _store = _factory.Open(_folder.Below("live"));
        while (_written < 1000 || Zeros("live") < 1000)
        {
            Assert.True(_written < 2000, "zeros are written after many small commits");
            Write(100, mostBytes: 50);
        }
    }

    public void Dispose()
    {
        _store.Dispose();
        _factory.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void Every_write_should_be_there_after_a_kill_or_a_stop_wherever_the_zeros_end()
    {
        for (var kill = 0; kill < 12; kill++)
        {
            // A flush begins a new log. The last writes are larger than what is left of the zeros.
            if (kill == 6) _store.SaveTo(_folder.Below("flushed"));
            Write(kill < 10 ? _random.Next(1, 60) : 2, mostBytes: kill < 10 ? 9000 : 400_000);
            Assert.Equal(_written, Rows(Killed($"killed{kill}")));
        }

        _store.Dispose();
        Assert.Equal(_written, Rows("live"));
    }

    [Fact]
    public async Task A_backup_beside_the_writes_should_hold_them_without_a_gap()
    {
        for (var backup = 0; backup < 4; backup++)
        {
            var (before, name) = (_written, $"backup{backup}");
            var saving = Task.Run(() => _store.SaveTo(_folder.Below(name)), TestContext.Current.CancellationToken);
            while (!saving.IsCompleted) Write(10, mostBytes: 9000);
            await saving;
            Assert.InRange(Rows(name), before, _written);
        }
    }

    [Fact]
    public void A_torn_last_write_should_be_gone_alone_and_zeros_in_the_place_of_earlier_ones_be_damage()
    {
        Erase(Killed("torn"), beforeEnd: 5, count: 5);
        Assert.Equal(_written - 1, Rows("torn"));
        Erase(Killed("end"), beforeEnd: 2000, count: 2000);
        Assert.Equal(StoreFault.Corrupt, Assert.Throws<StoreException>(() => Rows("end")).Fault);
        Erase(Killed("middle"), beforeEnd: 20_000, count: 4096);
        Assert.Equal(StoreFault.Corrupt, Assert.Throws<StoreException>(() => Rows("middle")).Fault);
    }

    private void Write(int commits, int mostBytes)
    {
        var key = new byte[4];
        for (var i = 0; i < commits; i++)
        {
            using var batch = _store.CreateBatch();
            BinaryPrimitives.WriteInt32BigEndian(key, _written++);
            batch.Put(Family.Rows, key, Enumerable.Repeat((byte)7, _random.Next(10, mostBytes)).ToArray());
            _store.Write(batch, sync: true);
        }
    }

    private string Killed(string name)
    {
        TemporaryFolder.CopyFiles(_folder.Below("live"), _folder.Below(name));
        return name;
    }

    /// <summary>Counts the rows of a store, and fails if one is missing between them.</summary>
    private int Rows(string name)
    {
        using var store = _factory.Open(_folder.Below(name));
        using var cursor = store.Cursor(Family.Rows);
        var rows = 0;
        for (cursor.Seek([]); cursor.Valid; cursor.Next()) Assert.Equal(rows++, BinaryPrimitives.ReadInt32BigEndian(cursor.Key));
        return rows;
    }

    private void Erase(string name, int beforeEnd, int count)
    {
        var bytes = File.ReadAllBytes(Log(name));
        Array.Clear(bytes, bytes.Length - Zeros(name) - beforeEnd, count);
        File.WriteAllBytes(Log(name), bytes);
    }

    private int Zeros(string name) => File.ReadAllBytes(Log(name)) is var bytes ? bytes.Length - bytes.AsSpan().TrimEnd((byte)0).Length : 0;

    private string Log(string name) => Directory.EnumerateFiles(_folder.Below(name), "*.log").Max(StringComparer.Ordinal)!;
}
