using Harper.Core.Agreement;
using Harper.Core.Constraints;
using Harper.Core.Schema;
using Harper.Core.Values;
using Xunit;

namespace Harper.Tests.Agreement;

/// <summary>A reserve gives no value twice, whatever else moves the stored counter.</summary>
public sealed class SequenceReserveSpecs
{
    private static readonly SequenceDeclaration Sequence = new("s", "id");
    private static readonly SequenceReserve Reserve = SequenceReserve.None(Sequence, 0).Filled(At(100), 50).Without(10, 0);

    [Theory]
    [InlineData(150, 110, 60)]
    [InlineData(151, 151, 20)]
    [InlineData(7, 7, 20)]
    public void A_reserve_should_grow_only_by_values_that_follow_it(long stored, long given, int left)
    {
        var filled = Reserve.Filled(At(stored), 20);
        Assert.Equal((At(given), left), (filled.Given, filled.Left));
    }

    [Theory]
    [InlineData(150, true)]
    [InlineData(151, false)]
    public void A_reserve_should_be_given_back_only_if_it_ends_at_the_stored_counter(long stored, bool isGivenBack) =>
        Assert.Equal(isGivenBack, Reserve.GivingBack().Condition!.Holds(At(stored).ToRecord(Sequence, new ShapeCache()), 0));

    private static SequenceCounter At(long last) => new(last, IsGiven: true);
}
