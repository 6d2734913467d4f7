using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Rest;
using Harper.Core.Schema;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Rest;

public sealed class RecordDateSpecs
{
    private static readonly NodeName Here = new("here"), There = new("there");
    private static readonly TableDefinition Table = new() { Id = 1, Name = new("T"), PrimaryKey = "id", Incarnation = Guid.Empty, Attributes = [] };

    [Theory]
    [InlineData("text", false, true, true, true)]
    [InlineData("text", true, false, true, true)]
    [InlineData("text", true, true, false, false)]
    [InlineData(7, false, true, false, true)]
    [InlineData(7, false, false, true, false)]
    public void A_version_should_vouch_for_a_row_unless_a_late_change_or_a_settled_addition_may_be_in_it(
        object value, bool isPatched, bool hasPeer, bool isSettled, bool vouches)
    {
        var row = new Row(new Stamp(10, Here), true, Records.Record(("v", value)), isPatched ? [new("v", new Stamp(20, Here))] : [], [], null);
        var positions = new ReplicationPositions { Incarnation = Guid.Empty, Head = 30, SettledTo = isSettled ? 30 : 0 };
        positions = positions with { Through = positions.Through.SetItem(Here, 20).SetItem(hasPeer ? There : Here, 20) };
        Assert.Equal(vouches, RecordDates.ShowsEveryChange(row, Table, positions));
    }
}
