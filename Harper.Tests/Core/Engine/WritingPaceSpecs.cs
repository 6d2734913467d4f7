using Harper.Core.Commit;
using Xunit;

namespace Harper.Tests.Core.Engine;

/// <summary>Proves that the writer waits for clients only while they come back in time.</summary>
public sealed class WritingPaceSpecs
{
    [Theory, InlineData(0, 0), InlineData(1, 0), InlineData(4, 4), InlineData(500, WritingPace.MostAwaited)]
    public void The_next_group_should_wait_for_the_clients_of_the_last_unless_one_is_alone(int clients, int awaited) =>
        Assert.Equal(awaited, default(WritingPace).After(clients, beganInTime: false).Awaited);

    [Theory, InlineData(0, 0, 0.01), InlineData(0.6, 0, 0.03), InlineData(0.95, 0.7, 1), InlineData(1, 0.97, 1)]
    public void The_share_of_groups_that_wait_should_follow_how_often_waiting_pays(double pays, double least, double most)
    {
        const int Groups = 20_000;
        var (random, pace, waits) = (new Random(5), new WritingPace(0, Doubt: 16, Pause: 255), 0d);
        for (var group = 0; group < Groups; group++)
            if ((pace = pace.After(4, random.NextDouble() < pays)).Awaited > 0) waits++;
        Assert.InRange(waits / Groups, least, most);
    }
}
