using Harper.Actors.Membership;
using Harper.Actors.Node;
using Harper.Core.Identity;
using Xunit;
using static Harper.Tests.Core.Membership.MembershipFixtures;

namespace Harper.Tests.Actors;

public sealed class MemberPresenceSpecs
{
    /// <summary>Each peer has its own actor. One that rests does not report again, and settlement and trimming rely on its last word.</summary>
    [Fact]
    public void Peers_that_report_at_the_same_time_should_not_undo_each_others_reports()
    {
        var view = new MembershipView(Settings());
        var members = Enumerable.Range(3, 200).Select(number => Member($"127.0.0.{number}")).ToArray();
        view.Publish(view.Current with { Records = Records(members) });
        for (var round = 1; round <= 100; round++)
        {
            Parallel.ForEach(members, member => view.Report(new MemberPresence(member.Name, round, InStep: false)));
            Assert.Equal(members.Length, view.Of(DatabaseName.Data)!.Value.Count(member => member.AwaySinceMs == round));
        }
    }
}
