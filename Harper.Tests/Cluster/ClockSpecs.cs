using System.Text.Json;
using Harper.Actors.Peers;
using Harper.Core.Identity;
using Harper.Core.Time;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Cluster;

/// <summary>Proves of rules 8, 24 and 28 what an operator sees of clocks that differ: in cluster_status and in a comparison.</summary>
[Slow]
public sealed class ClockSpecs : ClusterSpecBase
{
    private static readonly NodeName Self = new("here"), Peer = new("there");

    [Theory]
    [InlineData(3_600_000, "The clock of there is 60 min ahead of the clock of this node (here): what there writes is set aside on here until the clock there has reached its time")]
    [InlineData(-7_200_000, "The clock of there is 2 h behind the clock of this node (here): what here writes is set aside on there until the clock there has reached its time")]
    [InlineData(20_000, "The clock of there is 20 s ahead of the clock of this node (here): from 60 s on, what there writes is set aside on here")]
    [InlineData(4_000, null)]
    public void A_difference_should_be_told_with_what_follows_from_it(double ahead, string? said)
    {
        var reading = new ClockReading(1_000_000_000, 1_000_000_200, 1_000_000_100 + ahead);
        Assert.Equal(said is not null, reading.IsWorthAWord);
        if (said is not null) Assert.StartsWith(said, reading.Describe(Self, Peer, 60_000), StringComparison.Ordinal);

        // An answer that took half a minute proves little.
        Assert.Equal(Math.Abs(ahead) > 40_000, new ClockReading(1_000_000_000, 1_000_070_000, 1_000_035_000 + ahead).IsWorthAWord);
    }

    /// <summary>OrderBy counts a concurrent dictionary and then copies it, which fails when it has grown in between.</summary>
    [Fact]
    public async Task Readings_should_be_listed_while_others_are_added()
    {
        var clocks = new PeerClocks();
        var changing = Task.Run(() =>
        {
            for (var round = 0; round < 300_000; round++)
            {
                clocks.Show(Peer, default);
                clocks.Forget(Peer);
            }
        }, TestContext.Current.CancellationToken);
        clocks.Show(Self, default);

        while (!changing.IsCompleted) Assert.Equal(Self, clocks.All[0].Peer);
        await changing;
    }

    [Fact]
    [RaisesAlarm("The clock of X is ... the clock of this node", "here until ..., because the clock of X was ahead", "is not the same on X")]
    public async Task Rows_that_are_held_back_by_a_clock_should_be_named_until_they_are_there()
    {
        var right = await StartAsync(2, 0);
        var fast = await StartAsync(3, 600_000);
        await fast.CallAsync(new { operation = "add_node", hostname = right.Name, authorization = Credentials });
        await right.InsertAsync("dog", 1, "in time");
        await Wait.UntilAsync(() => fast.Has("dog", 1), "it arrives");
        await fast.InsertAsync("dog", 2, "from the future");
        await Wait.UntilAsync(() => right.Databases.Find(DatabaseName.Data)!.Engine.Statistics.QuarantinedTransactions > 0, "it is set aside");

        // The status gives no lag while it shows a copy.
        await Wait.UntilAsync(
            () => right.Board.All.Single().Databases["data"] is { Connected: true, Sending.Connected: true, IsCopying: false }, "the copies have ended");
        var status = await right.CallAsync(new { operation = "cluster_status" });
        Assert.Contains(status.GetProperty("alarms").EnumerateArray(), alarm => alarm.GetString()!.StartsWith("1 transaction of 127.0.0.3 in data (dog) waits here until ", StringComparison.Ordinal));
        var socket = status.GetProperty("connections")[0].GetProperty("database_sockets").EnumerateArray().First(each => each.GetProperty("database").GetString() == "data");
        Assert.True(socket.GetProperty("pendingTransactions").GetInt32() >= 1);
        Assert.True(socket.GetProperty("lagMs").GetDouble() > 0);
        foreach (var node in Nodes)
        {
            var verdict = (await node.CallAsync(new { operation = "verify_database" })).GetProperty("tables")[0];
            Assert.Equal("differs", verdict.GetProperty("state").GetString());
            Assert.Contains("waits here until", verdict.GetProperty("error").GetString(), StringComparison.Ordinal);
        }

        Assert.Contains("Table data.dog is not the same on 127.0.0.2", await StatusOfFastAsync(), StringComparison.Ordinal);
        foreach (var (node, words) in new[] { (right, "127.0.0.3 is 10 min ahead of the clock of this node (127.0.0.2)"), (fast, "127.0.0.2 is 10 min behind the clock of this node (127.0.0.3)") })
            await Wait.UntilAsync(
                async () => (await node.CallAsync(new { operation = "cluster_status" })).TryGetProperty("alarms", out var alarms)
                    && alarms.EnumerateArray().Any(alarm => alarm.GetString()!.Contains(words, StringComparison.Ordinal)), "the clock is named");

        // A row may be a minute ahead.
        right.MoveClock(540_000);
        await Wait.UntilAsync(() => right.Has("dog", 2), "its time has come");
        Assert.Equal("equal", (await right.CallAsync(new { operation = "verify_database" })).GetProperty("tables")[0].GetProperty("state").GetString());
        await fast.CallAsync(new { operation = "verify_database" });
        Assert.DoesNotContain("is not the same", await StatusOfFastAsync(), StringComparison.Ordinal);

        async Task<string> StatusOfFastAsync() => (await fast.CallAsync(new { operation = "cluster_status" })).ToString();
    }

    private Task<ClusterNode> StartAsync(int number, double ahead) =>
        StartAsync(new ClusterNodeOptions($"127.0.0.{number}") { Network = Network, ClockAheadMs = ahead, ClockInterval = TimeSpan.FromMilliseconds(100) });
}
