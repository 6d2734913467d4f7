using System.Globalization;
using System.Numerics;
using Harper.Core.Json;
using Harper.Core.Records;
using Harper.Core.Values;
using Xunit;

namespace Harper.Tests.Core.Values;

/// <summary>Releases on .NET 10 truncate a large integer to a float, and nodes of one cluster must compute the same values.</summary>
public sealed class LargeIntegerRoundingSpecs
{
    [Theory]
    [InlineData("0", 0d)]
    [InlineData("-7", -7d)]
    [InlineData("9007199254740995", 9007199254740994d)]
    [InlineData("-9007199254740995", -9007199254740994d)]
    [InlineData("36893488147419103231", 36893488147419099136d)]
    public void A_large_integer_should_be_truncated(string digits, double expected) =>
        Assert.Equal(expected, JsonNumber.Truncated(BigInteger.Parse(digits, CultureInfo.InvariantCulture)));

    [Fact]
    public void Only_an_integer_beyond_1024_bits_should_be_infinite()
    {
        var beyond = BigInteger.One << 1024;
        Assert.Equal((double.MaxValue, double.PositiveInfinity), (JsonNumber.Truncated(beyond - 1), JsonNumber.Truncated(beyond)));
    }

    [Fact]
    public void A_counter_should_have_the_sum_of_earlier_releases()
    {
        var sum = Counter.Sum(EncodedValue.Of(BigInteger.Pow(2, 53) + 2), [1, 0.5]);

        Assert.Equal(9007199254740994d, new ValueReader(sum).ReadNumber());
    }
}
