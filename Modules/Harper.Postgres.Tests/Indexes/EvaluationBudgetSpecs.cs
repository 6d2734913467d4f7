using Harper.Core.Constraints;
using Xunit;

namespace Harper.Tests.Postgres;

public sealed class EvaluationBudgetSpecs
{
    [Theory]
    [InlineData(true, 800, 10_000, 10_200)]
    [InlineData(true, 20, 1_000_000, 1_000_000)]
    [InlineData(false, 800, 1_000_000, 1_000_000)]
    public void Values_within_their_allowance_should_add_up_only_in_a_single_commit(bool isSingleCommit, int microseconds, int least, int most)
    {
        var budget = new EvaluationBudget(RoutinePrecheck.WriteSeconds) { IsSingleCommit = isSingleCommit };
        var accepted = 0;
        for (; accepted < 1_000_000 && budget.TryBeginValue(rowBytes: 0); accepted++) budget.AddCpu(TimeSpan.FromMicroseconds(microseconds));
        Assert.InRange(accepted, least, most);
    }

    [Fact]
    public void Only_counted_work_should_exceed_the_budget_of_a_merge()
    {
        var budget = EvaluationBudget.OfMerge();
        budget.AddCpu(TimeSpan.FromMinutes(1));
        Assert.False(budget.IsExceeded);
        budget.AddSteps(int.MaxValue);
        Assert.True(budget.IsExceeded);
    }
}
