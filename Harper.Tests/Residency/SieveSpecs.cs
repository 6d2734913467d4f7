using Harper.Core.Residency;
using Harper.Core.Search;
using Harper.Core.Values;
using Xunit;
using static Harper.Core.Search.SearchCondition;

namespace Harper.Tests.Residency;

/// <summary>A holder must never rule out a record that the search would find.</summary>
public sealed class SieveSpecs
{
    private static readonly Comparison Range = new(["name"], Comparator.Between, SearchOperand.Of("b"), SearchOperand.Of("d")) { IsOpenBelow = true };
    private static readonly Computed OnlyHere = new("title", record => record.Values, Range);

    [Theory]
    [InlineData("b", false)]
    [InlineData("d", true)]
    [InlineData("e", false)]
    public void A_holder_should_test_what_it_can_of_conditions_that_must_all_hold(string name, bool passes)
    {
        var record = new RecordBuilder(new ShapeCache());
        record.SetText("name", name);
        Assert.Equal(passes, Sieve.Read(Sieve.Of(new And([OnlyHere, Range]))!.Bytes).Passes(record.Build()));
    }

    [Fact]
    public void An_alternative_that_a_holder_cannot_test_should_leave_no_sieve() => Assert.Null(Sieve.Of(new Or([Range, OnlyHere])));

    [Fact]
    public void A_word_condition_of_release_0_3_0_should_be_left_to_the_querying_node()
    {
        var bytes = Sieve.Of(new Words(["name"], SoughtWords.Of(Comparator.Matches, "milk")))!.Bytes.ToArray();
        Assert.Equal(5, Sieve.Read(bytes).Bytes.Span[0]);
        bytes[0] = 4;
        Assert.Equal(Sieve.Unknown, Assert.Throws<InvalidDataException>(() => Sieve.Read(bytes)).Message);
    }

    [Fact]
    public void Bytes_that_are_cut_off_or_nested_without_end_should_be_refused()
    {
        var bytes = Sieve.Of(Range)!.Bytes;
        for (var length = 0; length < bytes.Length; length++) Assert.Throws<InvalidDataException>(() => Sieve.Read(bytes[..length]));
        Assert.Throws<InvalidDataException>(() => Sieve.Read(Enumerable.Repeat((byte)1, 30_000).ToArray()));
    }
}
