using System.Collections.Concurrent;
using Harper.Actors.Callers;
using Harper.Actors.Routing;
using Harper.Actors.Routing.Keeping;
using Harper.Core;
using Harper.Core.Callers;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Sql.Sharing;
using Harper.Core.Values;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>What holders add up has each record once, also one that lies in two places, and a session learns what it has shown.</summary>
[Collection(typeof(Alone))]
[Slow]
public sealed class HolderSumSpecs : IAsyncLifetime, IThresholdTrial
{
    private const int Dogs = 20;
    private const string Sum = "SELECT COUNT(*) AS c, SUM(n) AS s FROM dog";
    private const string Join = "SELECT COUNT(*) AS c, SUM(d.n * k.id) AS s FROM dog d JOIN kind k ON k.id = d.n";

    private readonly Dictionary<string, TransportFaults> _faults = [];
    private RoutedCluster _cluster = null!;
    private Way _way;

    public enum Way
    {
        Records,
        Blocks,
        Join,
    }

    private ClusterNode North => _cluster[0];

    private ClusterNode South => _cluster[1];

    private ClusterNode Outside => _cluster[2];

    public async ValueTask InitializeAsync()
    {
        _cluster = await RoutedCluster.StartAsync(3, null, options: given => given with { Faults = _faults[given.Name] = new() });
        var places = new[] { new { value = "north", nodes = new[] { North.Name } }, new { value = "south", nodes = new[] { South.Name } } };
        await _cluster.CreateAsync("dog", new { by = "region", copies = 1, places });
        await _cluster.UntilStreamingAsync();
        await North.CallAsync(new { operation = "create_table", table = "kind", primary_key = "id" });
        await North.CallAsync(new { operation = "insert", table = "kind", records = new[] { new { id = 1 } }, replicatedConfirmation = 2 });
        var records = Enumerable.Range(1, Dogs).Select(id => new { id, region = "north", n = 1 });
        await North.CallAsync(new { operation = "insert", table = "dog", records });
        await Wait.UntilAsync(
            () => RoutedCluster.Routed(North).Table.Status.Followed >= RoutedCluster.Stored(North, 1)!.Latest.Version
                && RoutedCluster.Routed(Outside).Table.Definition!.Find("n") is not null,
            "the keeper has looked at the records, and the asker knows their attributes");
        Thresholds.Trial = this;
    }

    public ValueTask DisposeAsync()
    {
        Thresholds.Trial = null;
        return _cluster.DisposeAsync();
    }

    int? IThresholdTrial.ValueOf(Threshold threshold) => threshold switch
    {
        Threshold.RowsForBlocks when _way != Way.Records => 0,
        Threshold.RowsForKeyFilters when _way == Way.Join => 0,
        _ => null,
    };

    void IThresholdTrial.Crossed(Threshold threshold)
    {
    }

    /// <summary>The old holder hears nothing of such a put, as it does not of one whose writer dies between two deliveries.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_record_should_count_once_that_a_blind_put_has_moved(bool isWrittenByHolder)
    {
        await UntilHoldersAddAsync(Dogs);
        HoldKeepers();
        await PutBlindAsync(isWrittenByHolder ? South : Outside, id: 1);
        await AssertEachCountsOnceAsync();
    }

    [Fact]
    public async Task A_record_should_count_once_whose_giver_has_not_dropped_its_former_row()
    {
        await UntilHoldersAddAsync(Dogs);
        HoldKeepers();
        await HandOverAsync();
        await AssertEachCountsOnceAsync();
    }

    [Fact]
    public async Task A_holder_should_settle_a_row_that_it_has_taken_without_its_giver()
    {
        await HandOverAsync();
        await UntilHoldersAddAsync(Dogs);
        Assert.Null(RoutedCluster.Stored(North, 1));
    }

    [Fact]
    public async Task A_new_record_should_leave_the_sums_with_the_holders_before_a_keeper_has_looked_at_it()
    {
        await UntilHoldersAddAsync(Dogs);
        HoldKeepers();
        await PutBlindAsync(South, id: Dogs + 1);
        await UntilHoldersAddAsync(Dogs + 1);
    }

    [Fact]
    public async Task A_session_should_learn_what_the_holders_have_added_up()
    {
        var shown = new SessionMark(SessionMark.KeyOf(DatabaseName.Data, new NodeName(North.Name)), RoutedCluster.Stored(North, 1)!.Latest.Version);
        var marks = await UntilHoldersAddAsync(Dogs);
        Assert.Equal(Enum.GetValues<Way>(), marks.Keys.Where(way => marks[way].Any(mark => mark.Key == shown.Key && mark.Version >= shown.Version)));
    }

    private static EncodedRecord Southern() => RoutedCluster.Record(("region", "south"), ("n", 1d));

    private static string Answer(int count) => $$"""[{"c":{{count}},"s":{{count}}}]""";

    private void HoldKeepers()
    {
        foreach (var faults in _faults.Values)
            faults.Loses = question => question.Topic == HolderTopic.Routed
                && RoutedQuestion.Read(question.Body).Topic is HandOver.Prints or HandOver.PrintsWithRun;
    }

    private async Task PutBlindAsync(ClusterNode writer, int id)
    {
        await RoutedCluster.PutBlindAsync(writer, "dog", id, Southern());
        await Wait.UntilAsync(() => RoutedCluster.Stored(South, id) is not null, "the new holder has the record");
    }

    /// <summary>Gives the first record to its new holder, and does no more.</summary>
    private Task<Handling[]> HandOverAsync()
    {
        var (routed, former) = (RoutedCluster.Routed(South), RoutedCluster.Stored(North, 1)!);
        var moved = former with { Base = new Stamp(former.Base.Version + 1, former.Base.Origin), Value = Southern() };
        return KeeperAnswers.TakeAsync(routed, routed.Layout, [(KeyCodec.FromNumber(1), moved)], null, TestContext.Current.CancellationToken);
    }

    private async Task AssertEachCountsOnceAsync()
    {
        var answers = new List<string>();
        foreach (var way in Enum.GetValues<Way>()) answers.Add((await AskAsync(way, null)).Answer);
        var size = await RoutedTally.SizeAsync(ReaderOf(Outside), TestContext.Current.CancellationToken);
        Assert.Equal([Answer(Dogs), Answer(Dogs), Answer(Dogs), $"{Dogs}"], answers.Append($"{size ?? Dogs}"));
        Assert.All([North, South], node => Assert.NotNull(RoutedCluster.Stored(node, 1)));

        static RoutedReader ReaderOf(ClusterNode node) => new(RoutedCluster.Routed(node), RoutedCluster.Routed(node).Table.Definition!, 0);
    }

    /// <summary>A node that is busy for a moment makes the asker take another way.</summary>
    /// <returns>What a session learns in each way.</returns>
    private async Task<Dictionary<Way, SessionMark[]>> UntilHoldersAddAsync(int count)
    {
        var marks = new Dictionary<Way, SessionMark[]>();
        foreach (var way in Enum.GetValues<Way>())
        {
            var last = "";
            await Wait.UntilAsync(
                async () =>
                {
                    var seen = new SessionReads(null);
                    var (answer, ways) = await AskAsync(way, seen);
                    Assert.Equal(Answer(count), answer);
                    (marks[way], last) = (seen.Marks((_, _) => true), string.Join(", ", ways));
                    return ways is [var only] && only == way;
                },
                $"the holders add up by {way}", seen: () => last);
        }

        return marks;
    }

    /// <summary>Also gives the ways in which the holders were asked; null: for rows.</summary>
    private async Task<(string Answer, List<Way?> Ways)> AskAsync(Way way, SessionReads? seen)
    {
        var ways = new ConcurrentQueue<Way?>();
        (_way, _faults[Outside.Name].Answered) = (way, Note);
        var (_, answer) = await Outside.TryCallAsync(RoutedKennel.Statement(way == Way.Join ? Join : Sum), OperationNode.Admin with { Seen = seen });
        _faults[Outside.Name].Answered = null;
        return (answer.GetRawText(), [.. ways.Distinct()]);

        void Note(HolderQuestion question, int bytes)
        {
            if (question.Topic == HolderTopic.Joined) ways.Enqueue(Way.Join);
            if (question.Topic == HolderTopic.Watched) ways.Enqueue(null);
            if (question.Topic != HolderTopic.Routed) return;
            var (topic, body) = RoutedQuestion.Read(question.Body) is var routed ? (routed.Topic, routed.Body) : default;
            if (topic == ReadAnswers.Sum) ways.Enqueue(Way.Records);
            if (topic == ReadAnswers.Stretch) ways.Enqueue(null);
            if (topic == ReadAnswers.Blocks) ways.Enqueue(ShareQuestion.Read(body).IsTally ? Way.Blocks : null);
        }
    }
}
