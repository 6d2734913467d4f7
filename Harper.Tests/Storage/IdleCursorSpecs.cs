using System.Buffers.Binary;
using Harper.Core.Storage;
using Harper.Storage.Rocks;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Storage;

/// <summary>A cursor that stays open keeps its snapshot, but not the memtables that were current when it was opened.</summary>
public sealed class IdleCursorSpecs : IDisposable
{
    private const int Keys = 1000, Megabyte = 1 << 20;

    private readonly TemporaryFolder _folder = new();
    private readonly RocksStoreFactory _factory = new(RocksSettings.Default with { WriteBufferBytes = Megabyte });
    private readonly IOrderedStore _store;

    public IdleCursorSpecs() => _store = _factory.Open(_folder.Below("data"));

    [Theory]
    [InlineData(Family.Rows)]
    [InlineData(Family.Index)]
    public async Task Idle_cursors_should_release_memtables_and_continue_in_their_snapshots(Family family)
    {
        List<IStoreCursor> cursors = [];
        try
        {
            for (byte version = 0; version < 30; version++)
            {
                Write(family, version, Keys, valueBytes: 1000);
                cursors.Add(_store.Cursor(family));
                cursors[^1].Seek(Key(500));
            }

            await Wait.UntilAsync(() => _store.ReadFigures()!.WriteBufferBytes < 12 * Megabyte, "the flushed memtables are freed");
            foreach (var (version, cursor) in cursors.Index())
            {
                AssertAt(cursor, 500, version);
                if (version % 2 == 0) cursor.Next();
                else cursor.Previous();
                AssertAt(cursor, version % 2 == 0 ? 501 : 499, version);
            }
        }
        finally
        {
            cursors.ForEach(cursor => cursor.Dispose());
        }
    }

    /// <summary>The newer versions of the first keys make a reopened iterator skip many entries.</summary>
    [Fact]
    public async Task A_scan_should_be_complete_while_another_thread_closes_its_iterator()
    {
        Write(Family.Index, version: 0, Keys, valueBytes: 10);
        using var cursor = _store.Cursor(Family.Index);
        var writing = Task.Run(() =>
        {
            for (var round = 0; round < 3000; round++)
            {
                if (round < 300) Write(Family.Index, version: 1, keys: 50, valueBytes: 10);
                if (round % 100 == 0 || round > 300) _store.Rest();
            }
        });
        do
        {
            var key = 0;
            for (cursor.Seek([]); cursor.Valid; cursor.Next()) AssertAt(cursor, key++, version: 0);
            Assert.Equal(Keys, key);
            for (cursor.SeekToLast(); cursor.Valid; cursor.Previous()) AssertAt(cursor, --key, version: 0);
            Assert.Equal(0, key);
        }
        while (!writing.IsCompleted);
        await writing;
    }

    public void Dispose()
    {
        _store.Dispose();
        _factory.Dispose();
        _folder.Dispose();
    }

    private static byte[] Key(int key) => [(byte)(key >> 8), (byte)key];

    private static void AssertAt(IStoreCursor cursor, int key, int version) =>
        Assert.True(BinaryPrimitives.ReadInt16BigEndian(cursor.Key) == key && cursor.Value[^1] == version && cursor.Value.StartsWith(cursor.Key));

    private void Write(Family family, byte version, int keys, int valueBytes)
    {
        using var batch = _store.CreateBatch();
        for (var key = 0; key < keys; key++) batch.Put(family, Key(key), [.. Key(key), .. new byte[valueBytes], version]);
        _store.Write(batch, sync: false);
    }
}
