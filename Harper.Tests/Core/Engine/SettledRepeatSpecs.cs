using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Core.Engine;

/// <summary>A repeat that no member can judge must not replace a write between its attempts, also when the row has forgotten that (ADR 16).</summary>
public sealed class SettledRepeatSpecs
{
    [Theory]
    [InlineData("adds", "id=k n=6")]
    [InlineData("deletes", null)]
    [InlineData("adds to another attribute", "id=k m=5 n=1")]
    [InlineData("adds to another record", "id=k n=1")]
    public void A_repeat_should_leave_a_settled_write_as_it_is(string between, string? left)
    {
        using var database = new TestDatabase();
        var name = new WriteName("w", (long)database.Now, IsInDoubt: true);
        database.Write(Upsert("k", ("n", 1)));
        database.Now += 1000;
        var addition = Patch(between == "adds to another record" ? "l" : "k", (between == "adds to another attribute" ? "m" : "n", Add(5)));
        if (between == "deletes") database.Write(Delete("k"));
        else database.Receive(new NodeName("peer"), database.Now, 0, addition);
        database.Commit(new CommitRequest.Settle(database.Engine.Positions.Head));

        var answer = database.Commit(new CommitRequest.Local([Upsert("k", ("n", 1))], null) { Name = name });
        Assert.Equal((left, between is "adds" or "deletes"), (database.Read("k"), answer is CommitResult.Rejected));
    }
}
