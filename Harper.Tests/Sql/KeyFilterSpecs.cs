using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Running;
using Harper.Core.Sql.Syntax;
using Xunit;

namespace Harper.Tests.Sql;

public sealed class KeyFilterSpecs
{
    private const int Room = 1 << 20;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_parts_of_a_key_should_share_their_room_and_be_counted_while_they_grow(bool areTexts)
    {
        var (held, most) = (0L, 0L);
        var parts = Enumerable.Repeat<(CellFormula, Expression)>((new CellFormula.Slot(0), new Field(0, 1, 1, "k", null)), 20);
        var keys = new JoinKeys(parts, Room, bytes => most = Math.Max(most, held += bytes));
        for (var key = 0d; key < Room / 16; key++) keys.Add([areTexts ? Cell.Unbox($"{key,100}") : Cell.Of(key)]);
        Assert.InRange(most, Room / 4, Room);
        Assert.Empty(keys.Close());
        Assert.Equal(0, held);
    }

    [Theory]
    [InlineData(5, 1000, false)]
    [InlineData(6000, 3, false)]
    [InlineData(6000, 1_000_003, false)]
    [InlineData(6000, 3, true)]
    public void A_filter_that_has_travelled_should_pass_its_keys_and_few_others(int count, double step, bool areTexts)
    {
        var filter = new KeyFilter(Room);
        for (var key = 0; key < count; key++) filter.Add(Of(key * step));
        var read = KeyFilter.Read(filter.Close()!.Written);
        Assert.Equal(count, Enumerable.Range(0, count).Count(key => read.Passes(Of(key * step).AsStored())));
        Assert.InRange(Enumerable.Range(0, count).Count(key => read.Passes(Of((key * step) + 1))), 0, count / 20);

        Cell Of(double key) => areTexts ? Cell.Unbox($"key {key}") : Cell.Of(key);
    }

    [Fact]
    public void A_filter_that_is_given_up_should_keep_nothing()
    {
        var filter = new KeyFilter(Room);
        for (var key = 0d; key < Room / 8; key++) filter.Add(Cell.Of(key));
        Assert.Equal((0, null), (filter.Bytes, filter.Close()));
    }
}
