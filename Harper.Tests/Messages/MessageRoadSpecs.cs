using System.Net.Http.Json;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Client;
using Harper.Tests.Rest;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Messages;

/// <summary>Messages are published and heard on every road, within the rights of a role.</summary>
public sealed class MessageRoadSpecs(MessageNode node) : IClassFixture<MessageNode>
{
    private const string Narrow = $"narrow:{SecuredNode.Password}";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task What_each_road_publishes_should_reach_a_subscriber_in_order_and_leave_the_record_alone()
    {
        await node.Rest.DoAsync("PUT", "/Chat/door", """{"text":"kept"}""");
        var before = await node.Rest.DoAsync("GET", "/Chat/door");
        await using var reader = await EventReader.OpenAsync(node.Rest, "/Chat/door", null);
        Assert.Equal("put", (string)(await reader.NextAsync())["type"]!);

        Assert.Equal(204, (await node.Rest.DoAsync("POST", "/Chat/door?publish()", """{"text":"http"}""")).Status);
        Assert.Equal(400, (await node.Rest.SendAsync("PUT", "/Chat/door?publish()", """{"text":"put"}""")).Status);
        await node.Rest.SendAsync("POST", "/Chat/door?publish()", "hi", contentType: "text/plain");
        Assert.Equal("published 2 of 2 messages", (await node.PublishAsync("door", new { text = "operation" }, 7)).GetProperty("message").GetString());
        await node.PublishAsync("window", new { text = "elsewhere" });
        Assert.Equal(400, (await node.Rest.SendAsync("POST", "/Say", """{"id":"door","values":["undone"],"fails":true}""")).Status);
        await node.Rest.DoAsync("POST", "/Say", """{"id":"door","values":[{"text":"code"},"bare","bytes"]}""");

        string[] expected =
        [
            """{"text":"http"}""", """{"contentType":"text/plain","data":"aGk="}""", """{"text":"operation"}""", "7", """{"text":"code"}""", "\"bare\"",
            """{"contentType":"application/octet-stream","data":"AQI="}""",
        ];
        Assert.Equal(expected, await MessagesAsync(reader, expected.Length));
        var after = await node.Rest.DoAsync("GET", "/Chat/door");
        Assert.Equal((before.Text, before.Header("ETag")), (after.Text, after.Header("ETag")));
        Assert.Equal(404, (await node.Rest.SendAsync("GET", "/Chat/window")).Status);
        var log = await node.CallAsync(
            new { operation = "read_audit_log", database = "data", table = "Chat", search_type = "hash_value", search_values = new[] { "window" } });
        Assert.Equal("message", log.GetProperty("window")[0].GetProperty("operation").GetString());
    }

    [Theory]
    [InlineData("/Chat/room/?level=gt=1&select(id,text)", """{"id":"room/1","text":"loud"}""")]
    [InlineData("/Chat/room/?level=gt=1&limit(1)", """{"text":"loud","level":2}""")]
    public async Task A_query_should_choose_among_messages_and_a_reader_should_get_those_that_it_missed(string path, string expected)
    {
        string? place;
        await using (var first = await EventReader.OpenAsync(node.Rest, path, null))
        {
            await node.PublishAsync("room/1", new { text = "loud", level = 2 });
            Assert.Equal([expected], await MessagesAsync(first, 1));
            place = first.Place;
        }

        await node.PublishAsync("room/2", new { text = "soft", level = 1 }, new { text = "loud", level = 2 });
        await node.PublishAsync("hall", new { text = "far", level = 2 });
        await using var again = await EventReader.OpenAsync(node.Rest, path, place);
        Assert.Equal("room/2", (string)(await again.NextAsync())["id"]!);
        await node.PublishAsync("room/3", new { text = "loud", level = 2 });
        Assert.Equal("room/3", (string)(await again.NextAsync())["id"]!);
    }

    [Fact]
    public async Task A_reader_with_a_limit_should_begin_anew_if_the_log_has_lost_its_messages_although_its_records_are_the_same()
    {
        const string Path = "/Brief/limit/?limit(1)";
        await node.Rest.DoAsync("PUT", "/Brief/limit/kept", "{}");
        string? place;
        await using (var first = await EventReader.OpenAsync(node.Rest, Path, null))
        {
            await first.NextAsync();
            place = first.Place;
        }

        await node.PublishAndTrimAsync("limit/lost");
        await using var again = await EventReader.OpenAsync(node.Rest, Path, place);
        Assert.Contains("does not reach back", (string?)(await again.NextAsync())["reason"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_reader_of_the_last_messages_should_be_warned_only_if_a_trim_may_have_taken_some()
    {
        var read = new { operation = "read_messages", database = "brief", table = "Brief", id = "last", previous_count = 2 };
        await node.PublishAndTrimAsync("last");
        await node.Rest.DoAsync("POST", "/Brief/last?publish()", "1");
        await node.CallAsync(new { operation = "create_table", database = "brief", table = "young", primary_key = "id" });

        Assert.Contains("Only 1 of 2", $"{await node.CallAsync(read)}", StringComparison.Ordinal);
        Assert.False((await node.CallAsync(read with { previous_count = 1 })).TryGetProperty("warning", out _));
        Assert.False((await node.CallAsync(read with { table = "young" })).TryGetProperty("warning", out _));

        List<string> notices = [];
        using var client = new HarperClient(new HarperClientOptions
        {
            Urls = [$"http://{node.Rest.Server.Address}:9925"],
            Username = "admin",
            Password = SecuredNode.Password,
            OnNotice = notices.Add,
        });
        foreach (var count in (int[])[1, 2]) await client.Table<Chat>("Brief", "brief").ListenAsync<int>("last", null, count, Cancellation);
        Assert.Matches("HARPER005.*Only 1 of 2", Assert.Single(notices));

        using var request = new HttpRequestMessage(HttpMethod.Post, "") { Content = JsonContent.Create(read) };
        request.Headers.Authorization = TestNode.Basic("admin", SecuredNode.Password);
        request.Headers.Accept.ParseAdd("text/event-stream");
        using var answer = await node.Rest.Server.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancellation);
        using var lines = new StreamReader(await answer.Content.ReadAsStreamAsync(Cancellation));
        var line = "";
        while (!line.StartsWith("data: ", StringComparison.Ordinal)) line = (await lines.ReadLineAsync(Cancellation))!;
        Assert.Contains("Only 1 of 2", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_role_should_publish_and_hear_only_its_attributes()
    {
        await using var reader = await EventReader.OpenAsync(node.Rest, "/Chat/role", null, user: "narrow");
        foreach (var body in (string[])["""{"secret":"x"}""", "3"])
        {
            Assert.Equal(403, (await node.Rest.SendAsync("POST", "/Chat/role?publish()", body, Narrow)).Status);
            using var client = node.ClientOf("narrow");
            var refused = await Assert.ThrowsAsync<HarperException>(() => client.Table<Chat>().PublishAsync("role", JsonElement.Parse(body), Cancellation));
            Assert.Equal(403, refused.Status);
        }

        Assert.Equal(403, (await node.Rest.SendAsync("POST", "/Chat/role?publish()", "x", Narrow, "text/plain")).Status);
        Assert.Equal(403, (await node.Rest.SendAsync("POST", "/other?publish()", "{}", Narrow)).Status);
        await node.PublishAsync("role", "hidden", new { text = "shown", secret = "hidden", unknown = "hidden" });
        await node.Rest.SendAsync("POST", "/Chat/role?publish()", """{"text":"own"}""", Narrow);
        Assert.Equal(["""{"text":"shown"}""", """{"text":"own"}"""], await MessagesAsync(reader, 2));
    }

    [Fact]
    public async Task A_socket_should_publish_only_if_it_says_so_and_never_past_the_checks_of_a_class()
    {
        using var socket = await ConnectAsync("/Chat/socket?publish()");
        foreach (var text in (string[])["""{"text":"first"}""", "no json", """{"level":"high"}"""])
            await socket.SendAsync(Encoding.UTF8.GetBytes(text), WebSocketMessageType.Text, true, Cancellation);
        await UntilClosedAsync(socket);
        Assert.Contains("level", socket.CloseStatusDescription, StringComparison.Ordinal);
        var read = await node.CallAsync(new { operation = "read_messages", table = "Chat", id = "socket", previous_count = 5 });
        Assert.Equal(
            ["""{"text":"first"}""", """{"contentType":"application/octet-stream","data":"bm8ganNvbg=="}"""],
            ValuesOf(read));

        using var guarded = await ConnectAsync("/Guarded/socket?publish()");
        await UntilClosedAsync(guarded);
        Assert.Contains("rules of its own", guarded.CloseStatusDescription, StringComparison.Ordinal);
        Assert.Equal(403, (await node.Rest.SendAsync("POST", "/Guarded/x?publish()", """{"text":"rude"}""")).Status);
        Assert.Equal(204, (await node.Rest.SendAsync("POST", "/Guarded/x?publish()", """{"text":"kind"}""")).Status);
        Assert.Equal(405, (await node.Rest.SendAsync("POST", "/Chat/x", "{}")).Status);
    }

    [Fact]
    public async Task A_class_should_publish_the_same_bytes_as_its_table_and_ask_for_the_same_rights()
    {
        Assert.Equal(204, (await node.Rest.SendAsync("POST", "/Own/class?publish()", "hi", contentType: "text/plain")).Status);
        Assert.Equal(204, (await node.Rest.SendAsync("POST", "/Own/class?publish()", "a,b", contentType: "text/csv")).Status);
        Assert.Equal(400, (await node.Rest.SendAsync("POST", "/Own/class?publish()", "")).Status);
        Assert.Equal(403, (await node.Rest.SendAsync("POST", "/Own/class?publish()", "null", Narrow)).Status);
        Assert.Equal(
            ["""{"contentType":"text/plain","data":"aGk="}""", """{"contentType":"text/csv","data":"YSxi"}"""],
            ValuesOf(await node.CallAsync(new { operation = "read_messages", table = "Chat", id = "class", previous_count = 5 })));
    }

    [Fact]
    public async Task A_table_that_is_made_again_should_not_have_the_messages_of_the_dropped_one()
    {
        const string Table = "again";
        await node.CallAsync(new { operation = "create_table", table = Table, primary_key = "id" });
        var place = (await node.CallAsync(new { operation = "read_messages", table = Table })).GetProperty("place").GetString();
        await node.CallAsync(new { operation = "publish", table = Table, messages = new[] { new { id = 1, value = 1 } } });
        await node.CallAsync(new { operation = "drop_table", table = Table });
        await node.CallAsync(new { operation = "create_table", table = Table, primary_key = "id" });
        await node.CallAsync(new { operation = "publish", table = Table, messages = new[] { new { id = 1, value = 2 } } });

        Assert.Equal(["2"], ValuesOf(await node.CallAsync(new { operation = "read_messages", table = Table, previous_count = 5 })));
        Assert.Equal(["2"], ValuesOf(await node.CallAsync(new { operation = "read_messages", table = Table, after = place })));
    }

    [LongRunFact]
    public async Task A_reader_should_be_told_that_the_last_messages_were_not_sought_in_the_whole_log()
    {
        var (read, large) = (new { operation = "read_messages", table = "Chat", id = "far", previous_count = 2 }, new string('x', 4 << 20));
        await node.PublishAsync("far", new { text = "a" });
        Assert.False((await node.CallAsync(read)).TryGetProperty("warning", out _));
        for (var i = 0; i < 17; i++) await node.CallAsync(new { operation = "publish", table = "Topic", messages = new[] { new { id = "x", value = large } } });
        await node.PublishAsync("far", new { text = "b" });

        Assert.Single(ValuesOf(await node.CallAsync(read)));
        Assert.Contains("Only 1 of 2", $"{await node.CallAsync(read)}", StringComparison.Ordinal);
        Assert.False((await node.CallAsync(read with { previous_count = 1 })).TryGetProperty("warning", out _));
    }

    [Fact]
    public async Task Code_should_begin_with_the_last_events()
    {
        await node.PublishAsync("last", new { text = "a" }, new { text = "b" });
        await node.Rest.DoAsync("PUT", "/Chat/last", """{"text":"c"}""");
        await node.PublishAsync("other", new { text = "x" });
        await node.PublishAsync("last", new { text = "d" });
        Assert.Equal("""["message b","put c","message d"]""", (await node.Rest.DoAsync("POST", "/Last", """{"id":"last","previousCount":3}""")).Text);
        Assert.Equal(400, (await node.Rest.SendAsync("POST", "/Last", """{"id":"last","previousCount":1e9}""")).Status);
    }

    [Fact]
    public async Task A_program_should_hear_messages_apart_from_its_records_and_go_on_after_a_place()
    {
        using var client = node.ClientOf("admin");
        var chat = client.Table<Chat>();
        await using var records = chat.Where(one => one.Text == "typed").SubscribeAsync(cancellation: Cancellation).GetAsyncEnumerator(Cancellation);
        Assert.True(await records.MoveNextAsync());
        var messages = await chat.ListenAsync<Chat>("program", cancellation: Cancellation);

        await chat.PublishAsync("program", new Chat(null, "typed"), Cancellation);
        var undone = client.BeginTransaction().Publish(chat, "program", new Chat(null, "undone")).Delete(chat, "nobody");
        await Assert.ThrowsAsync<HarperException>(() => undone.CommitAsync(Cancellation));
        await client.BeginTransaction().Publish(chat, "program", new Chat(null, "with")).Insert(chat, new Chat("made", "typed")).CommitAsync(Cancellation);
        await chat.PublishAsync(null, new MessageBytes(new byte[] { 9 }, "x/y"), Cancellation);

        var heard = await messages.Take(2).ToListAsync(Cancellation);
        Assert.Equal(["typed", "with"], heard.Select(message => message.Value!.Text));
        var rest = await chat.ListenAsync<MessageBytes>(after: heard[1].Place, cancellation: Cancellation);
        var bytes = await rest.FirstAsync(Cancellation);
        Assert.Equal((null, "x/y", 9), (bytes.Key, bytes.Value!.ContentType, bytes.Value.Data.Span[0]));
        Assert.True(await records.MoveNextAsync());
        Assert.Equal("made", records.Current.Key);
    }

    [Fact]
    public async Task Messages_should_be_read_in_pages()
    {
        var place = (await node.CallAsync(new { operation = "read_messages", table = "Chat" })).GetProperty("place").GetString();
        await node.PublishAsync("page/1", 1, 2, 3);
        await node.PublishAsync("page/2", 4, 5);
        var numbers = new List<int>();
        for (var more = true; more;)
        {
            var page = await node.CallAsync(new { operation = "read_messages", table = "Chat", prefix = "page/", after = place, limit = 2 });
            numbers.AddRange(page.GetProperty("messages").EnumerateArray().Select(message => message.GetProperty("value").GetInt32()));
            (place, more) = (page.GetProperty("place").GetString(), page.GetProperty("more").GetBoolean());
        }

        Assert.Equal([1, 2, 3, 4, 5], numbers);
    }

    [Fact]
    public async Task Retained_bytes_should_be_answered_as_they_are_by_the_table_without_a_name()
    {
        // {"contentType": "text/html", "data": h'6869'}
        var record = Convert.FromHexString("a26b636f6e74656e745479706569746578742f68746d6c6464617461426869");
        Assert.Equal(204, (await node.Rest.SendAsync("PUT", "/plant/7", record, $"admin:{SecuredNode.Password}", "application/cbor")).Status);

        var bytes = await node.Rest.DoAsync("GET", "/plant/7");
        Assert.Equal(("hi", "text/html", "sandbox"), (bytes.Text, bytes.Header("Content-Type"), bytes.Header("Content-Security-Policy")));
        Assert.Equal(304, (await node.Rest.SendAsync("GET", "/plant/7", headers: ("If-None-Match", bytes.Header("ETag")!))).Status);
        Assert.Equal("aGk=", (string)(await node.Rest.SendAsync("GET", "/plant/7", headers: ("Accept", "application/json"))).Json!["data"]!);
        Assert.NotNull((await node.Rest.DoAsync("GET", "/openapi")).Json!["paths"]!["/{id}"]);
    }

    private static IEnumerable<string> ValuesOf(JsonElement read) =>
        read.GetProperty("messages").EnumerateArray().Select(message => message.GetProperty("value").GetRawText());

    private static async Task<List<string>> MessagesAsync(EventReader reader, int count)
    {
        var events = new List<JsonNode>();
        while (events.Count < count) events.Add(await reader.NextAsync());
        Assert.All(events, happened => Assert.Equal("message", (string)happened["type"]!));
        return events.ConvertAll(happened => happened["value"]!.ToJsonString());
    }

    private static async Task UntilClosedAsync(ClientWebSocket socket)
    {
        using var patience = new CancellationTokenSource(Wait.Deadline);
        while (socket.State == WebSocketState.Open) await socket.ReceiveAsync(new byte[4096], patience.Token);
    }

    private async Task<ClientWebSocket> ConnectAsync(string path)
    {
        var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Authorization", SecuredNode.Basic("admin"));
        await socket.ConnectAsync(new Uri($"ws://{node.Rest.Server.Address}:9926{path}"), Cancellation);
        return socket;
    }

    private sealed record Chat(string? Id, string? Text);
}
