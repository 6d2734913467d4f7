using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Core.Engine;

/// <summary>What the only writer does for a record of many attributes grows with their number, not with its square.</summary>
public sealed class WideRecordSpecs
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Ten_times_the_attributes_should_take_at_most_fifteen_times_the_memory(bool adds) =>
        Assert.InRange(Allocated(5000, adds), 0, 15 * Allocated(500, adds));

    private static long Allocated(int width, bool adds)
    {
        using var database = new TestDatabase(withTable: false);
        database.CreateTable(TestDatabase.Dogs, table => table with { SchemaDefined = true });
        var (put, patch) = (Wide(WriteMode.Put, width, [1]), Wide(WriteMode.Patch, 2 * width, adds ? Add(2) : [2]) with { HasAdds = adds });
        var before = GC.GetAllocatedBytesForCurrentThread();
        database.Write(put);
        database.Write(patch);
        database.Write(patch, patch);
        var changes = RowChanges.Of(TestDatabase.Dogs, put.Key, database.Row("k")!);
        database.Commit(new Harper.Core.Commit.CommitRequest.Settle(double.MaxValue));
        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;

        Row? reversed = null;
        foreach (var (change, stamp) in changes.Reverse()) reversed = RowMerge.Apply(reversed, change, stamp, null).Row;
        foreach (var record in new[] { database.Row("k")!.Value, Counter.Visible(reversed!) })
        {
            Assert.Equal(2 * width, record.Shape.Count);
            Assert.Equal(adds ? ("7", "6") : ("2", "2"), (Text(RowOverlay.Find(record, "a0").Span), Text(RowOverlay.Find(record, $"a{width}").Span)));
        }

        return allocated;
    }

    private static LocalWrite Wide(WriteMode mode, int width, byte[] value) => Local(mode, "k") with
    {
        Value = new EncodedRecord(
            new Shape([.. Enumerable.Range(0, width).Select(i => $"a{i}")]), Enumerable.Repeat(value, width).SelectMany(bytes => bytes).ToArray()),
    };
}
