using System.Buffers;
using System.Collections.Concurrent;
using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Operations;
using Harper.Actors.Resources;
using Harper.Actors.Routing.Following;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Permissions;
using Harper.Core.Queries;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>What reads the log of a routed table, of which each node has only its share.</summary>
[Slow]
public sealed class RoutedSubscriberSpecs
{
    private static readonly int[] Dogs = [.. Enumerable.Range(0, 12)];

    [LongRunFact]
    public async Task A_subscriber_should_be_warned_if_a_node_has_not_sought_the_last_events_in_its_whole_log()
    {
        await using var cluster = await StreamingAsync(new { copies = 1 });
        await cluster[1].CallAsync(new { operation = "create_table", table = "bulk", primary_key = "id", replicate = false });
        await NameAsync(cluster[1], "far", [1]);
        await using (var early = await Reader.BeginAsync(cluster[0], previous: 2)) Assert.Null(early.Warning);
        var filler = new { operation = "publish", table = "bulk", messages = new[] { new { id = 1, value = new string('x', 257 << 10) } } };
        for (var i = 0; i < 260; i++) await cluster[1].CallAsync(filler);
        await NameAsync(cluster[1], "near", [1]);

        await using var content = await Reader.BeginAsync(cluster[0], previous: 1);
        await using var warned = await Reader.BeginAsync(cluster[0], previous: 2);
        Assert.Null(content.Warning);
        Assert.Contains("Only 1 of 2", warned.Warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_subscriber_should_be_told_each_change_of_every_record_once_and_go_on_at_another_node()
    {
        await using var cluster = await StreamingAsync(new { copies = 1 });
        await NameAsync(cluster[1], "first", Dogs);
        var reader = await Reader.BeginAsync(cluster[0]);
        foreach (var name in new[] { "a", "b", "c" }) await NameAsync(cluster[1], name, Dogs);
        await cluster[2].CallAsync(new { operation = "publish", table = "dog", messages = new[] { new { id = 3, value = new { name = "woof" } } } });
        await reader.UntilAsync(49);
        await reader.DisposeAsync();
        await Wait.UntilAsync(() => !FeedUse.Has(RoutedCluster.Routed(cluster[0])), "the feed has ended with its last reader");

        await NameAsync(cluster[0], "d", Dogs);
        await cluster[1].CallAsync(new { operation = "delete", table = "dog", ids = Dogs[..1] });
        await using var moved = await Reader.BeginAsync(cluster[2], reader.Place);
        await moved.UntilAsync(13);
        await NameAsync(cluster[1], "last", [1]);
        await moved.UntilAsync(14);

        Assert.Equal(["put first", "put a", "put b", "put c"], reader.Of(5));
        Assert.Contains("message woof", reader.Of(3));
        Assert.Equal(["put d", "put last"], moved.Of(1));
        Assert.Equal("delete ", moved.Of(0)[^1]);
        Assert.Equal((49, 14), (reader.Events.Count, moved.Events.Count));
        Assert.Contains(Dogs, id => RoutedCluster.Stored(cluster[2], id) is null);

        await using var late = await Reader.BeginAsync(cluster[0], previous: 3);
        await late.UntilAsync(3);
        Assert.Equal([11, 0, 1], late.Events.Select(each => each.Id));

        var entries = await RoutedAudit.ReadAsync(RoutedCluster.Routed(cluster[2]), 0, double.MaxValue, TestContext.Current.CancellationToken)
            .ToListAsync(TestContext.Current.CancellationToken);
        Assert.Equal([12, 12, 12, 12, 1, 12, 1, 1], entries.Select(entry => entry.Changes.Length));

        // A record that came and went at different nodes is told as it was.
        var before = moved.Place;
        await NameAsync(cluster[0], "brief", [20]);
        await moved.UntilAsync(15);
        await cluster[1].CallAsync(new { operation = "delete", table = "dog", ids = (int[])[20] });
        await late.UntilAsync(5);
        await using var back = await Reader.BeginAsync(cluster[0], before);
        await back.UntilAsync(2);
        Assert.Equal(["put brief", "delete "], back.Of(20));
    }

    /// <summary>A node outside hears late how far the holder has written, so its feed begins before that publish in most rounds.</summary>
    [Fact]
    public async Task A_new_feed_should_not_tell_a_retained_publish_that_its_first_records_have()
    {
        await using var cluster = await StreamingAsync(new { nodes = (string[])["127.0.0.1"], strict = true }, nodes: 2);
        foreach (var id in Enumerable.Range(0, 30))
        {
            using var session = cluster[0].Data.Open(new Caller(null, SuperUser: true));
            var (table, key) = (session.Table(DatabaseName.Data, new TableName("dog"), Grants.Update), KeyCodec.FromNumber(id));
            session.PutBytes(table, key, "woof"u8);
            session.Annotate(table, key, [1]);
            await session.CommitAsync(cancellation: TestContext.Current.CancellationToken);

            using var use = new FeedUse(RoutedCluster.Routed(cluster[1]));
            var start = use.Feed.End;
            await use.Feed.Ready;
            Assert.Empty(use.Feed.Read(start)!.Entries.SelectMany(entry => entry.Changes));
        }
    }

    [Fact]
    public async Task A_subscriber_should_go_on_while_a_node_is_away_and_while_a_new_one_takes_its_share()
    {
        await using var cluster = await StreamingAsync(new { copies = 2 });
        var early = await Reader.BeginAsync(cluster[0]);
        await early.DisposeAsync();
        await using var reader = await Reader.BeginAsync(cluster[0]);
        var gone = cluster[2];
        await gone.CallAsync(new { operation = "upsert", table = "dog", records = Dogs.Select(id => new { id, name = "a" }), replicatedConfirmation = 2 });
        await reader.UntilAsync(12);
        await cluster.StopAsync(gone);

        // What the stopped node has written lies in parts in the logs of the others.
        await using var moved = await Reader.BeginAsync(cluster[1], early.Place);
        await NameAsync(cluster[1], "b", Dogs);
        await Task.WhenAll(reader.UntilAsync(24), moved.UntilAsync(24));
        Assert.All(Dogs, id => Assert.Equal(["put a", "put b"], reader.Of(id)));
        Assert.All(Dogs, id => Assert.Equal("put b", moved.Of(id)[^1]));

        await using var fresh = await Reader.BeginAsync(cluster[0]);
        await cluster.StartAgainAsync(gone);
        await Wait.UntilAsync(() => fresh.Events.Any(each => each.Text == "reset "), "the reader that began without a node begins anew");
        await cluster.AddAsync();
        await cluster.UntilProvenAsync();
        await NameAsync(cluster[3], "c", Dogs);
        await Wait.UntilAsync(() => Dogs.All(id => reader.Of(id)[^1] == "put c" && moved.Of(id)[^1] == "put c"), "both have what the new node wrote");
        await moved.UntilAsync(36);
    }

    [Fact]
    public async Task A_subscriber_should_go_on_when_its_table_becomes_routed_and_begin_anew_when_it_returns()
    {
        await using var cluster = await StreamingAsync(null);
        await cluster[0].CallAsync(new { operation = "create_table", table = "dog", primary_key = "id" });
        await using var reader = await Reader.BeginAsync(cluster[0]);
        await NameAsync(cluster[0], "a", Dogs);
        await cluster[0].CallAsync(new { operation = "set_residency", table = "dog", residency = new { copies = 1 } });
        await cluster.UntilProvenAsync();
        await NameAsync(cluster[1], "b", Dogs);
        await reader.UntilAsync(24);
        Assert.All(Dogs, id => Assert.Equal(["put a", "put b"], reader.Of(id)));

        await cluster[0].CallAsync(new { operation = "set_residency", table = "dog", replicateTo = 0 });
        await reader.UntilAsync(37, resets: 1);
        Assert.Equal("reset ", reader.Events.ElementAt(24).Text);
        Assert.All(Dogs, id => Assert.Equal(["put a", "put b", "put b"], reader.Of(id)));
    }

    [Fact]
    public async Task A_listener_that_moves_within_a_transaction_should_miss_no_message_where_the_routed_writes_are_absent()
    {
        await using var cluster = await StreamingAsync(new { copies = 1 }, nodes: 2);
        var own = Dogs.Where(id => RoutedCluster.Routed(cluster[0]).Layout.Holds(new NodeName(cluster[0].Name), KeyCodec.FromNumber(id), null));
        var start = (await ListenAsync(cluster[0], null)).GetProperty("place").GetString();
        object[] operations =
        [
            new { operation = "upsert", table = "dog", records = own.Select(id => new { id }) },
            new { operation = "publish", table = "dog", messages = Dogs[..2].Select(id => new { id, value = new { id } }) },
        ];
        await cluster[0].CallAsync(new { operation = "transaction", operations });
        await Wait.UntilAsync(async () => (await ListenAsync(cluster[1], start)).GetProperty("messages").GetArrayLength() == 1, "the messages have come");

        var second = await ListenAsync(cluster[1], (await ListenAsync(cluster[0], start)).GetProperty("place").GetString());
        Assert.Equal(1, Assert.Single(second.GetProperty("messages").EnumerateArray()).GetProperty("id").GetInt32());

        static Task<JsonElement> ListenAsync(ClusterNode node, string? after) =>
            node.CallAsync(new { operation = "read_messages", table = "dog", after, limit = 1 });
    }

    [Fact]
    public async Task A_subscriber_with_a_limit_should_get_its_messages_from_any_log_and_be_told_when_none_has_them()
    {
        await using var cluster = await StreamingAsync(new { copies = 1 }, nodes: 2);
        string? place;
        await using (var first = await Reader.BeginAsync(cluster[0], limit: 1)) place = first.Place;
        var start = (await cluster[0].CallAsync(new { operation = "read_messages", table = "dog" })).GetProperty("place").GetString();
        await cluster[1].CallAsync(new { operation = "publish", table = "dog", messages = new[] { new { id = 1, value = new { name = "away" } } } });
        var read = new { operation = "read_messages", table = "dog", after = start };
        await Wait.UntilAsync(async () => (await cluster[0].CallAsync(read)).GetProperty("messages").GetArrayLength() == 1, "both logs have the message");

        await TrimAsync(cluster[0]);
        await using (var served = await Reader.BeginAsync(cluster[0], place, limit: 1))
        {
            await served.UntilAsync(1);
            Assert.Equal(["message away"], served.Of(1));
        }

        await TrimAsync(cluster[1]);
        await using var reset = await Reader.BeginAsync(cluster[0], place, limit: 1);
        await reset.UntilAsync(() => !reset.Resets.IsEmpty);
        await using var warned = await Reader.BeginAsync(cluster[0], previous: 1);
        Assert.Contains("Only 0 of 1", warned.Warning, StringComparison.Ordinal);

        static async Task TrimAsync(ClusterNode node)
        {
            var database = node.Databases.Find(DatabaseName.Data)!;
            await database.CommitAsync(new CommitRequest.TrimLog(database.Engine.Positions.Head));
        }
    }

    [Fact]
    public async Task A_subscriber_that_is_cut_among_the_messages_after_a_reset_should_get_the_rest_at_another_node()
    {
        await using var cluster = await StreamingAsync(new { copies = 1 }, nodes: 2);
        string? place;
        await using (var first = await Reader.BeginAsync(cluster[0], limit: 1)) place = first.Place;
        for (var id = 0; id < 4; id++)
            await cluster[id % 2].CallAsync(new { operation = "publish", table = "dog", messages = new[] { new { id, value = new { name = "away" } } } });
        await cluster[0].CallAsync(new { operation = "insert", table = "dog", records = new[] { new { id = 9, name = "new" } } });
        await using var whole = await Reader.BeginAsync(cluster[0], place, limit: 1);
        await whole.UntilAsync(6, resets: 1);
        var events = whole.Events.ToArray();

        Assert.Equal(5, whole.VoidIds.Count);
        foreach (var (cut, after) in whole.VoidIds.Index())
        {
            await using var rest = await Reader.BeginAsync(cluster[1], after, limit: 1);
            await rest.UntilAsync(() => rest.Of(9).Length > 0);
            Assert.Equal(events[(cut + 1)..].Prepend(events[0]).Order(), rest.Events.Order());
        }
    }

    /// <summary>While first copies run, a holder may get its row late, and a subscriber then begins anew. These specs count events, so they wait.</summary>
    private static async Task<RoutedCluster> StreamingAsync(object? residency, int nodes = 3)
    {
        var cluster = await RoutedCluster.StartAsync(nodes, null);
        try
        {
            await cluster.UntilStreamingAsync();
            if (residency is not null) await cluster.CreateAsync("dog", residency);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    private static Task<JsonElement> NameAsync(ClusterNode node, string name, int[] ids) =>
        node.CallAsync(new { operation = "upsert", table = "dog", records = ids.Select(id => new { id, name }) });

    internal sealed class Reader : IAsyncDisposable
    {
        private readonly CancellationTokenSource _closing = new();
        private Task _reading = Task.CompletedTask;

        public ConcurrentQueue<(int? Id, string Text)> Events { get; } = new();

        public string? Place { get; private set; }

        public string? Warning { get; private set; }

        public ConcurrentQueue<string> VoidIds { get; } = new();

        /// <summary>The reasons of the resets.</summary>
        public ConcurrentQueue<string> Resets { get; } = new();

        /// <summary>Returns when the reader has a place, or its first earlier event.</summary>
        public static async Task<Reader> BeginAsync(ClusterNode node, string? after = null, int previous = 0, int? limit = null)
        {
            var reader = new Reader();
            reader._reading = reader.ReadAsync(node, after, previous, new RecordQuery { Limit = limit });
            await reader.UntilAsync(() => reader.Place is not null);
            return reader;
        }

        public string[] Of(int id) => [.. Events.Where(each => each.Id == id).Select(each => each.Text)];

        /// <summary>A node that misses the deadline of a question makes its subscribers begin anew.</summary>
        public async Task UntilAsync(int events, int resets = 0)
        {
            await UntilAsync(() => Events.Count >= events);
            if (Resets.Count > resets) throw new MissedDeadlineException($"{string.Join(", ", Resets)}: {string.Join(", ", Events)}");
        }

        public async ValueTask DisposeAsync()
        {
            await _closing.CancelAsync();
            await _reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        public async Task UntilAsync(Func<bool> condition)
        {
            await Wait.UntilAsync(() => condition() || _reading.IsCompleted, "the events come", seen: () => string.Join(", ", Events));
            if (_reading.IsCompleted) await _reading;
        }

        private async Task ReadAsync(ClusterNode node, string? after, int previous, RecordQuery asked)
        {
            using var session = node.Data.Open(new Caller(null, SuperUser: true));
            var query = new SubscribedQuery(session, session.Table(DatabaseName.Data, new TableName("dog"), Grants.Read), asked);
            query.Warn = text => Warning = text;
            await foreach (var happened in new TableEvents(query, after) { PreviousCount = previous }.ReadAsync(_closing.Token))
            {
                Place = happened.Id ?? Place;
                if (happened.VoidId is { } voidId) VoidIds.Enqueue(voidId);
                if (happened.Write is null) continue;
                var bytes = new ArrayBufferWriter<byte>();
                using (var json = new Utf8JsonWriter(bytes))
                {
                    json.WriteStartObject();
                    happened.Write(json);
                    json.WriteEndObject();
                }

                var data = JsonElement.Parse(bytes.WrittenSpan);
                var name = data.TryGetProperty("value", out var value) ? value.GetProperty("name").GetString() : null;
                if (data.TryGetProperty("reason", out var reason)) Resets.Enqueue($"{reason}");
                Events.Enqueue((data.TryGetProperty("id", out var id) ? id.GetInt32() : null, $"{data.GetProperty("type")} {name}"));
            }
        }
    }
}
