using Harper.Tests.Components;
using Xunit;
using static Harper.Tests.Mqtt.MqttProbe;
using Events = Harper.Tests.RowRules.RuledSubscriberSpecs.Events;

namespace Harper.Tests.RowRules;

/// <summary>Subscribers gain and lose rows that have not changed themselves.</summary>
[Collection(nameof(Teams))]
public sealed class TeamSubscriberSpecs(Teams teams)
{
    private static double Soon => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() + 700;

    [Theory]
    [InlineData("Task", "a", "")]
    [InlineData("Task", "b", "?sort(id)&limit(5)")]
    [InlineData("Task", "c", "?select(id,team{owner})")]
    [InlineData("Task", "d", "1")]
    [InlineData("Far", "e", "")]
    public async Task A_membership_should_bring_and_take_the_rows_of_its_team_also_at_another_node(string table, string teamId, string query)
    {
        await teams.PutAsync(table, new { id = $"{teamId}/1", teamId }, new { id = $"{teamId}/2", teamId = "other" });
        await teams.PutAsync("Team", new { id = teamId, owner = "ann" });

        // Writes arrive in order. A row that arrived during the subscription could be sent for its own write too.
        await teams.Peer.UntilAsync($"/Team/{teamId}.owner", "200 \"ann\"");
        using var bob = await OpenAsync(teams.Peer, $"/{table}/{teamId}/{query}");
        await teams.PutAsync("Member", new { id = teamId, teamId, user = "bob" });
        Assert.Equal($"put {teamId}/1", await bob.NextAsync());
        await teams.PutAsync(table, new { id = $"{teamId}/2", n = 1 });
        await teams.DeleteAsync("Member", teamId);
        Assert.Equal($"delete {teamId}/1", await bob.NextAsync());
        await teams.PutAsync("Team", new { id = teamId, owner = "bob" });
        Assert.Equal($"put {teamId}/1", await bob.NextAsync());
        await teams.DeleteAsync(table, $"{teamId}/1");
        Assert.Equal($"delete {teamId}/1", await bob.NextAsync());
    }

    [Fact]
    public async Task A_path_that_no_index_serves_should_move_rows_too()
    {
        await teams.PutAsync("Big", new { id = "1", teamId = "growing" });
        using var bob = await OpenAsync(teams.Node, "/Big/");
        await teams.PutAsync("Team", new { id = "growing", size = 6 });
        Assert.Equal("put 1", await bob.NextAsync());
        await teams.DeleteAsync("Team", "growing");
        Assert.Equal("delete 1", await bob.NextAsync());
    }

    [Fact]
    public async Task Time_should_end_a_membership_and_publish_a_paper()
    {
        await teams.PutAsync("Team", new { id = "t", owner = "ann" });
        await teams.PutAsync("Task", new { id = "t/1", teamId = "t" });
        using Events bob = await OpenAsync(teams.Node, "/Task/t/"), anybody = await OpenAsync(teams.Node, "/Paper/t/", user: null);
        using var device = await ConnectAsync(teams.Node.Address, Hello(user: null));
        await device.SubscribeAsync("Paper/t/#");
        await teams.PutAsync("Paper", new { id = "t/0", state = "draft", due = 1 }, new { id = "t/1", state = "out", due = Soon });
        object[] records = [new { id = "t", teamId = "t", user = "bob" }];
        await teams.PutAsync("Member", records);
        Assert.Equal("put t/1", await bob.NextAsync());
        await teams.Node.DoAsync(new { operation = "upsert", table = "Member", records, expiresAt = Soon + 800 });
        Assert.Equal(("put t/1", "Paper/t/1"), (await anybody.NextAsync(), (await device.HearAsync()).Topic));
        Assert.StartsWith("200", await teams.AsAsync(null, "GET /Paper/t/1"));
        Assert.Equal("delete t/1", await bob.NextAsync());
    }

    [Fact]
    public async Task A_subscriber_that_comes_back_should_get_what_a_membership_has_brought_and_drop_what_it_has_taken()
    {
        await teams.PutAsync("Team", new { id = "r1", owner = "bob" }, new { id = "r2", owner = "ann" });
        await teams.PutAsync("Task", new { id = "r/1", teamId = "r1" }, new { id = "r/2", teamId = "r2" });
        using var first = await OpenAsync(teams.Node, "/Task/r/");
        Assert.Equal("put r/1", await first.NextAsync());
        await teams.PutAsync("Member", new { id = "r", teamId = "r2", user = "bob" });
        using var second = await OpenAsync(teams.Node, "/Task/r/", after: first.Place);
        Assert.Equal("put r/2", await second.NextAsync());
        await teams.DeleteAsync("Member", "r");
        using var third = await OpenAsync(teams.Node, "/Task/r/", after: second.Place);
        Assert.Equal(("reset ", "put r/1"), (await third.NextAsync(), await third.NextAsync()));
    }

    [Fact]
    public async Task Subscribers_should_end_with_their_rows_while_memberships_and_tasks_change_quickly()
    {
        var (dice, members, tasks) = (new Random(3), new HashSet<int>(), new SortedDictionary<string, (int Team, int N)>(StringComparer.Ordinal));
        await teams.PutAsync("Team", [.. Enumerable.Range(0, 3).Select(team => new { id = $"q{team}", owner = "ann" })]);
        using Events here = await OpenAsync(teams.Node, "/Task/q/"), there = await OpenAsync(teams.Peer, "/Task/q/");
        for (var n = 0; n < Support.LongRun.Amount(80, 3000); n++)
        {
            var (team, id) = (dice.Next(3), $"q/{dice.Next(8)}");
            if (dice.Next(2) == 0) await teams.PutAsync("Task", new { id, teamId = $"q{(tasks[id] = (team, n)).Team}", n });
            else if (members.Remove(team)) await teams.DeleteAsync("Member", $"q{team}");
            else if (members.Add(team)) await teams.PutAsync("Member", new { id = $"q{team}", teamId = $"q{team}", user = "bob" });
        }
        await teams.PutAsync("Team", new { id = "qz", owner = "bob" });
        await teams.PutAsync("Task", new { id = "q/z", teamId = "qz", n = 0 });
        var own = tasks.Where(task => members.Contains(task.Value.Team)).Select(task => KeyValuePair.Create(task.Key, (int?)task.Value.N))
            .Append(new("q/z", 0)).ToList();
        foreach (var events in (Events[])[here, there])
            while (!events.Held.SequenceEqual(own)) await events.NextAsync();
    }

    [Theory]
    [InlineData("Task")]
    [InlineData("Far")]
    public async Task A_session_of_MQTT_should_gain_and_lose_rows_also_while_it_is_away(string table)
    {
        var (teamId, topic) = ($"mq{table}", $"{table}/mq/1");
        await teams.PutAsync("Team", new { id = teamId, owner = "ann" });
        await teams.PutAsync(table, new { id = "mq/1", teamId }, new { id = "mq/2", teamId = "other" });
        using var first = await ConnectAsync(teams.Node.Address, Hello(teamId, "bob", expiry: 600));
        await first.SubscribeAsync($"{table}/mq/#");
        await InviteAsync();
        Assert.Equal(topic, (await first.HearAsync()).Topic);
        await teams.DeleteAsync("Member", teamId);

        // The row can arrive more than once: as a retained record, with the membership, and when its own write is replicated to this node.
        List<string> heard;
        do heard = await first.HearAsync(1);
        while (heard[0] == $$"""{{topic}} {"id":"mq/1","teamId":"{{teamId}}"}""");
        Assert.Equal([$"{topic} null"], heard);
        await InviteAsync();
        Assert.Equal(topic, (await first.HearAsync()).Topic);
        await first.LeaveAsync();
        await teams.DeleteAsync("Member", teamId);
        using var second = await ConnectAsync(teams.Node.Address, Hello(teamId, "bob", expiry: 600));
        Assert.Equal([$"{topic} null"], await second.HearAsync(1));

        Task InviteAsync() => teams.PutAsync("Member", new { id = teamId, teamId, user = "bob" });
    }

    private static Task<Events> OpenAsync(NodeAt node, string path, string? user = "bob", string? after = null) =>
        Events.OpenAsync(node, path, user, after, ownsAll: false);
}
