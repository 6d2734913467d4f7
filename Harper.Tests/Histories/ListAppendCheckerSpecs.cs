using System.Globalization;
using Xunit;

namespace Harper.Tests.Histories;

public sealed class ListAppendCheckerSpecs
{
    /// <param name="history">Transactions with their start, end, outcome and steps. <c>x+1</c> appends 1, and <c>x=12</c> reads 1 and 2.</param>
    [Theory]
    [InlineData("0 1 C x+1 x=1; 2 3 C x+2 y+3; 4 5 C x=12 y=3", null)]
    [InlineData("0 3 C x+1; 1 4 C x=; 1 2 C x=1", null)]
    [InlineData("0 1 U x+1; 2 3 C x=; 4 5 C x=1", null)]
    [InlineData("0 1 U x+1; 0 1 A x+2; 2 3 C x=", null)]
    [InlineData("0 1 C x+1; 2 3 C y=; 4 5 C x=; 6 7 C x=1", "cycle")] // stale read
    [InlineData("0 1 C x+1; 2 3 C x+2; 4 5 C x=2", "cycle")] // lost append
    [InlineData("0 1 C x= y+1; 0 1 C y= x+2", "cycle")] // write skew
    [InlineData("0 1 U x+1 y+2; 0 1 C x=1 y=", "cycle")] // read skew
    [InlineData("0 1 C x+1 x+2; 0 1 C x=1", "cycle")] // intermediate read
    [InlineData("0 1 C x+1 y+2; 0 1 C x+3 y+4; 2 3 C x=13 y=42", "cycle")] // dirty write
    [InlineData("0 1 C x+1; 0 1 C y+2; 0 1 C x=1 y=; 0 1 C x= y=2", "cycle")] // long fork
    [InlineData("0 1 A x+1; 0 1 C x=1", "aborted")]
    [InlineData("0 1 C x+1; 2 3 C x=11", "duplicate")]
    [InlineData("0 1 C x+1; 0 1 C x+2; 2 3 C x=12; 2 3 C x=21", "incompatible")]
    [InlineData("0 1 C x+1 x=", "wrong")]
    public void The_checker_should_find_exactly_the_planted_anomalies(string history, string? anomaly)
    {
        var found = ListAppendChecker.FindAnomaly([.. history.Split("; ").Select(text => TransactionOf(text.Split(' ')))]);
        Assert.Equal(anomaly, found?.Split(' ', ':')[0]);
    }

    private static ListTransaction TransactionOf(string[] words) => new(
        int.Parse(words[0], CultureInfo.InvariantCulture), int.Parse(words[1], CultureInfo.InvariantCulture),
        words[2] switch { "C" => TransactionOutcome.Committed, "A" => TransactionOutcome.Aborted, _ => TransactionOutcome.Unknown },
        [.. words.Skip(3).Select(StepOf)]);

    private static ListStep StepOf(string word) =>
        word[1] == '+' ? new(word[0], word[2] - '0') : new(word[0], null, [.. word.Skip(2).Select(digit => digit - '0')]);
}
