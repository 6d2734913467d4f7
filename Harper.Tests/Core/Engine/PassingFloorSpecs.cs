using Harper.Core.Routing;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Storage.Memory;
using Xunit;

namespace Harper.Tests.Core.Engine;

/// <summary>Where a search for passing rows begins. Each row's key is its version.</summary>
public sealed class PassingFloorSpecs : IDisposable
{
    private const int Table = 1;

    private readonly MemoryStore _store = new();
    private readonly PassingFloor _floor = new();
    private readonly SortedSet<byte> _stored = [];
    private long _commits;

    public void Dispose() => _store.Dispose();

    [Fact]
    public void Once_all_rows_have_passed_a_search_should_not_read_the_store()
    {
        _floor.Lower(5, _commits + 1);
        Toggle(5);
        Assert.Equal([5], Read());
        Toggle(5);
        Assert.Empty(Read());
        Assert.Empty(Read(() => Assert.Fail("The store was read.")));
    }

    [Fact]
    public void A_search_should_find_every_row_whatever_was_written_during_earlier_searches()
    {
        var (dice, begun) = (new Random(1), default(byte?));
        for (var round = 0; round < 5000; round++)
        {
            Steps();
            Read(Steps);
            Assert.Equal(_stored, Read());
        }

        // A commit lowers the floor in one step, and reaches the store in the next.
        void Steps()
        {
            for (var steps = dice.Next(5); steps > 0; steps--)
            {
                if (begun is { } written) Toggle(written);
                begun = begun is null ? (byte)dice.Next(1, 5) : null;
                if (begun is { } version && !_stored.Contains(version)) _floor.Lower(version, _commits + 1);
            }
        }
    }

    /// <param name="meanwhile">Runs behind the back of each cursor.</param>
    private List<byte> Read(Action? meanwhile = null)
    {
        return [.. _floor.Keys(Open, Table, _commits).Select(key => key.Span[0])];

        IStoreCursor Open()
        {
            var cursor = _store.Cursor(Family.Index);
            meanwhile?.Invoke();
            return cursor;
        }
    }

    private void Toggle(byte version)
    {
        var entry = new ByteBuilder(16);
        StoreKeys.Timed(entry, PassingIndex.SpaceOf(Table), PassingIndex.Attribute, version, [version]);
        using var batch = _store.CreateBatch();
        _stored.SymmetricExceptWith([version]);
        if (_stored.Contains(version)) batch.Put(Family.Index, entry.Written, []);
        else batch.Delete(Family.Index, entry.Written);
        _store.Write(batch, sync: false);
        _commits++;
    }
}
