using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Records;
using Xunit;

namespace Harper.Tests.Security;

/// <summary>What a node does with the changes of a user that were made for all nodes.</summary>
public sealed class SharedAccountSpecs
{
    private static readonly SharedAccount Nothing = SharedAccount.Nothing(AccountKind.User, "ann");

    [Fact]
    public void Changes_should_leave_the_same_user_in_whatever_order_they_come()
    {
        var random = new Random(1);
        for (var round = 0; round < 500; round++)
        {
            var (changes, expected) = (new List<SharedAccount>(), (string?)null);
            for (var time = 1; time <= 5; time++)
            {
                var (change, password) = expected is null ? (Add(time), $"p{time}") : random.Next(2) == 0 ? (Alter(time), $"p{time}") : (Drop(time), null);
                changes.Add(change);
                expected = password;
            }

            var (known, here) = (Nothing, (string?)null);
            foreach (var change in changes.OrderBy(_ => random.Next()))
            {
                var merged = known.Merge(SharedAccountJson.Read(JsonSerializer.SerializeToElement(SharedAccountJson.Write(change))));
                var step = known.StepTo(merged, here is null ? null : 100);
                here = step.Action == AccountAction.Remove ? null : step.Fields.Contains("password") ? merged.Fields["password"].Value.GetString() : here;
                known = merged;
            }

            Assert.Equal(expected, here);
        }
    }

    [Fact]
    public void A_user_of_the_node_itself_should_be_altered_and_dropped_but_not_be_replaced()
    {
        Assert.Equal(AccountAction.Set, Nothing.StepTo(Alter(5), createdHere: 1).Action);
        Assert.Equal(AccountAction.Remove, Nothing.StepTo(Drop(5), createdHere: 1).Action);
        Assert.Equal(AccountAction.NameIsTaken, Nothing.StepTo(Add(5), createdHere: 1).Action);
        Assert.Equal(AccountAction.Replace, Nothing.StepTo(Drop(5).Merge(Add(6)), createdHere: 1).Action);
    }

    [Fact]
    public void Old_changes_should_not_reach_a_user_that_was_made_on_the_node_since()
    {
        Assert.Equal(AccountAction.IsYounger, Nothing.StepTo(Alter(5), createdHere: 9).Action);
        Assert.Equal(AccountAction.IsYounger, Nothing.StepTo(Drop(5), createdHere: 9).Action);
    }

    [Theory]
    [InlineData("7")]
    [InlineData("""{"kind":"user","name":"ann","added":{"time":1,"node":"a"},"fields":{}}""")]
    [InlineData("""{"kind":"user","name":"ann","fields":{"active":{"at":{"time":1,"node":"a"},"value":"yes"}}}""")]
    [InlineData("""{"kind":"user","name":"ann","fields":{"refresh_token":{"at":{"time":1,"node":"a"},"value":"x"}}}""")]
    [InlineData("""{"kind":"role","name":"ann","dropped":5,"fields":{}}""")]
    public void What_is_no_whole_account_should_be_refused(string json) =>
        Assert.Equal(400, Assert.Throws<OperationError>(() => SharedAccountJson.Read(JsonElement.Parse(json))).Status);

    private static Stamp At(int time) => new(time, new NodeName($"node{time % 2}"));

    private static SharedAccount With(SharedAccount account, string name, object value, int time) =>
        account with { Fields = account.Fields.Add(name, new SharedField(At(time), JsonSerializer.SerializeToElement(value))) };

    private static SharedAccount Alter(int time) => With(Nothing, "password", $"p{time}", time);

    private static SharedAccount Add(int time) => With(With(Alter(time), "role", "clerk", time), "active", true, time) with { Added = At(time) };

    private static SharedAccount Drop(int time) => Nothing with { Dropped = At(time) };
}
