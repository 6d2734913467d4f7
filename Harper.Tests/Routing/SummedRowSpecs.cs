using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Routing;
using Harper.Core.Values;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>How the sums of a counter reach a node that keeps the rows of a routed table (rule 53).</summary>
public sealed class SummedRowSpecs
{
    private static readonly NodeName Hub = new("hub"), Shop = new("shop");
    private static readonly CounterAdd Sum = new("n", new Stamp(9, Hub), 50) { IsSum = true }, Late = new("n", new Stamp(5, Shop), 1000);

    [Fact]
    public void A_row_whose_blob_travels_apart_should_count_its_sums_once_and_take_a_late_addition()
    {
        byte[] blob = [0xC7, 8, 0x0B, 0x93, 0xDE, 0, 0, 0, 0xA2, .. "1f"u8];
        var hubs = new Row(new Stamp(1, Hub), true, Records.Record(("n", 7), ("pic", blob)), [], [Sum], null);
        var copied = SummedRows.Copied(new TableName("dog"), KeyCodec.FromNumber(1), hubs);
        Assert.Equal([true, false, false], copied.Select(each => BlobValue.Files(each.Change.Value) is not null));

        // The receiver has added 20 of the 50 into its value.
        var own = hubs with { Value = Records.Record(("n", 27), ("pic", blob)), Adds = [] };
        var united = SummedRows.Unite(own, SummedRows.RowOf([.. copied[1..]], default)!, default);
        var late = copied[1].Change with { Value = Records.Record(("n", Counter.EncodeAdd(Late.Amount))) };
        Assert.Equal(1057, CountOf(RowMerge.Apply(united, late, Late.Stamp, null).Row));
        Assert.NotNull(BlobValue.Files(united.Value));
    }

    [Fact]
    public void The_one_value_for_an_earlier_version_should_have_its_own_additions_once()
    {
        var row = new Row(new Stamp(1, Hub), true, Records.Record(("n", 7)), [], [Sum], null);
        Assert.Equal(1057, CountOf(SummedRows.AsSet(SummedRows.With(SummedRows.With(row, [Late]), [Late]))));
    }

    private static double CountOf(Row? row) => new ValueReader(Counter.Visible(row!, "n").Span).ReadNumber();
}
