using System.Net;
using System.Net.ServerSentEvents;
using System.Net.WebSockets;
using System.Text;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Live;

/// <summary>The forms of server-sent events and WebSockets, who may go on reading them, and their place among the actors.</summary>
public sealed class EventStreamSpecs(LiveNode node) : IClassFixture<LiveNode>
{
    [Fact]
    public async Task Events_of_code_should_have_their_fields_and_texts_without_quotes()
    {
        using var answer = await node.SubscribeAsync("/Named");
        var blocks = (await RestOfAsync(answer)).Trim('\n').Split("\n\n");
        Assert.Equal(["event: tick\nid: 7\nretry: 500\ndata: one", "data: two\ndata: lines", """data: {"count":3}"""], blocks[..3]);
        Assert.Equal("""data: {"event":"tick","data":"four","more":true}""", blocks[3]);
        Assert.Matches("^event: error\n.*'event'.*line break", Assert.Single(blocks[4..]));
    }

    [Fact]
    public async Task A_long_reason_should_be_cut_to_what_a_close_frame_holds()
    {
        using var socket = await ConnectAsync("/Failing", "admin");
        Assert.Equal("", await RestOfAsync(socket));
        Assert.EndsWith("éé", socket.CloseStatusDescription, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("99", null, "version 13")]
    public async Task A_socket_that_this_node_does_not_speak_should_be_refused_by_name(string version, string? protocol, string reason)
    {
        using var answer = await node.SendAsync(
            "GET", "/Note/", null, 9926, "admin", ("Connection", "Upgrade"), ("Upgrade", "websocket"), ("Sec-WebSocket-Key", "AAAAAAAAAAAAAAAAAAAAAA=="),
            ("Sec-WebSocket-Version", version), ("Sec-WebSocket-Protocol", protocol));
        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        Assert.Contains(reason, await RestOfAsync(answer), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("dropped")]
    [InlineData("inactive")]
    [InlineData("password")]
    [InlineData("narrowed")]
    public async Task Every_kind_of_stream_should_end_before_its_next_event_when_its_user_loses_a_right(string user)
    {
        await node.CallAsync(new { operation = "add_role", role = user, permission = new { super_user = true } });
        await node.CallAsync(new { operation = "add_user", username = user, password = SecuredNode.Password, role = user, active = true });
        await node.DoAsync("PUT", "/Note/watched", new { text = "known" });
        var search = new { operation = "search_by_value", table = "Note", attribute = "id", value = "*", get_attributes = new[] { "*" } };
        HttpResponseMessage[] streams =
        [
            await node.SubscribeAsync("/Note/", user: user),
            await node.SubscribeAsync("/Scripted/", user: user),
            await node.SubscribeAsync("/Open", user: user),
            await node.SendAsync("POST", "/", search, 9925, user, ("Accept", "text/event-stream")),
            await node.SendAsync("GET", "/admin/events", null, 9925, user),
        ];
        Assert.All(streams, stream => Assert.Equal(HttpStatusCode.OK, stream.StatusCode));
        using var socket = await ConnectAsync("/Note/", user);
        await socket.ReceiveAsync(new byte[1], default);

        await node.CallAsync(user switch
        {
            "dropped" => new { operation = "drop_user", username = user },
            "inactive" => new { operation = "alter_user", username = user, active = false },
            "password" => new { operation = "alter_user", username = user, password = "Other1234!" },
            _ => (object)new { operation = "alter_role", id = user, permission = new { super_user = false } },
        });
        await node.DoAsync("PUT", "/Note/watched", new { text = "secret" });

        var rests = await Task.WhenAll(streams.Select(RestOfAsync).Append(RestOfAsync(socket)));
        Assert.All(rests, rest => Assert.DoesNotContain("secret", rest, StringComparison.Ordinal));
        Assert.Equal(3000, (int)socket.CloseStatus!);
    }

    [Fact]
    public async Task A_subscription_should_outlive_changes_of_other_users_and_have_an_actor_while_it_lasts()
    {
        await using var reader = new AppliedEvents();
        reader.Follow(await node.SubscribeAsync("/Old/?select(id)"));
        await node.CallAsync(new { operation = "add_role", role = "other", permission = new { super_user = false } });
        await node.DoAsync("PUT", "/Old/x", new { });
        await reader.UntilAsync("""["x"]""");

        await Wait.UntilAsync(IsShownAsync, "the subscription has an actor");
        await reader.LeaveAsync();
        await Wait.UntilAsync(async () => !await IsShownAsync(), "its actor has ended");

        async Task<bool> IsShownAsync() => (await node.DoAsync("GET", "/admin/actors", port: 9925)).Contains("\"data.Old\"", StringComparison.Ordinal);
    }

    private static async Task<string> RestOfAsync(HttpResponseMessage answer)
    {
        using (answer) return await answer.Content.ReadAsStringAsync().WaitAsync(Wait.Deadline);
    }

    [Fact]
    public async Task A_socket_that_is_cut_among_the_records_after_a_reset_should_get_another()
    {
        const string Top = "/Note/cut/?sort(rank)&limit(2)";
        foreach (var id in "ab") await node.DoAsync("PUT", $"/Note/cut/{id}", new { rank = 1 });
        var (_, last) = await ReadAsync(Top, null, 2);
        await node.DoAsync("PUT", "/Note/cut/c", new { rank = 0 });
        (var types, last) = await ReadAsync(Top, last, 2);
        await node.DoAsync("DELETE", "/Note/cut/c");

        Assert.Equal(("reset put", "reset put put"), (types, (await ReadAsync(Top, last, 3)).Types));
    }

    [Fact]
    public async Task A_message_that_a_limited_query_has_missed_should_come_once()
    {
        const string Top = "/Note/once/?limit(2)";
        await node.DoAsync("PUT", "/Note/once/a", new { rank = 1 });
        var (_, last) = await ReadAsync(Top, null, 1);
        foreach (var text in (string[])["one", "two"]) await node.DoAsync("POST", "/Note/once/a?publish()", new { text });
        (var first, last) = await ReadAsync(Top, last, 1);
        (var second, last) = await ReadAsync(Top, last, 1);

        var third = await ReadAsync(Top, last, 1, () => node.DoAsync("DELETE", "/Note/once/a"));

        Assert.Equal(("message", "message"), (first, second));
        Assert.NotEqual("message", third.Types);
    }

    [Fact]
    public async Task A_message_should_come_once_to_a_reader_that_is_cut_among_those_after_a_reset()
    {
        const string Top = "/Note/again/?limit(2)";
        await node.DoAsync("PUT", "/Note/again/a", new { rank = 1 });
        var (_, last) = await ReadAsync(Top, null, 1);
        foreach (var text in (string[])["one", "two"]) await node.DoAsync("POST", "/Note/again/a?publish()", new { text });
        await node.DoAsync("PUT", "/Note/again/a", new { rank = 2 });
        var (types, after) = await ReadAsync(Top, last, 2);

        Assert.Equal(("reset message", "reset message put"), (types, (await ReadAsync(Top, after, 3)).Types));
    }

    [Theory]
    [InlineData(1, "reset message message message put put")]
    [InlineData(2, "reset message message put put")]
    [InlineData(4, "reset message put put")]
    public async Task A_browser_that_is_cut_after_a_reset_should_get_each_message_once(int cutAfter, string rest)
    {
        var notes = $"/Note/browser{cutAfter}";
        var top = $"{notes}/?limit(2)";
        foreach (var id in "ab") await node.DoAsync("PUT", $"{notes}/{id}", new { rank = 1 });
        var (_, last) = await ReadAsBrowserAsync(top, null, 2);
        foreach (var text in (string[])["one", "two"]) await node.DoAsync("POST", $"{notes}/a?publish()", new { text });
        await node.DoAsync("PUT", $"{notes}/a", new { rank = 2 });
        (_, last) = await ReadAsBrowserAsync(top, last, cutAfter);
        await node.DoAsync("POST", $"{notes}/a?publish()", new { text = "three" });

        Assert.NotNull(last);
        Assert.Equal(rest, (await ReadAsBrowserAsync(top, last, rest.Split(' ').Length)).Types);
    }

    private async Task<(string Types, string? Last)> ReadAsBrowserAsync(string path, string? last, int count)
    {
        using var answer = await node.SubscribeAsync(path, last);
        var types = new List<string>();
        using var patience = new CancellationTokenSource(Wait.Deadline);
        await foreach (var happened in SseParser.Create(await answer.Content.ReadAsStreamAsync()).EnumerateAsync(patience.Token))
        {
            types.Add($"{System.Text.Json.Nodes.JsonNode.Parse(happened.Data)!["type"]}");
            last = happened.EventId is "" ? null : happened.EventId ?? last;
            if (types.Count == count) break;
        }
        return (string.Join(' ', types), last);
    }

    /// <summary>Reads so many events as a reader that keeps the last id which it was given.</summary>
    private async Task<(string Types, string? Last)> ReadAsync(string path, string? last, int count, Func<Task>? meanwhile = null)
    {
        using var socket = await ConnectAsync(last is null ? path : $"{path}&after({Uri.EscapeDataString(last)})", "admin");
        if (meanwhile is not null) await meanwhile();
        var (types, buffer) = (new List<string>(), new byte[4096]);
        while (types.Count < count)
        {
            var piece = await socket.ReceiveAsync(buffer, default).WaitAsync(Wait.Deadline);
            var happened = System.Text.Json.Nodes.JsonNode.Parse(buffer.AsSpan(0, piece.Count))!;
            types.Add($"{happened["type"]}");
            last = (string?)happened["event"] ?? last;
        }
        return (string.Join(' ', types), last);
    }

    private static async Task<string> RestOfAsync(ClientWebSocket socket)
    {
        var (rest, buffer) = (new StringBuilder(), new byte[4096]);
        while (await socket.ReceiveAsync(buffer, default).WaitAsync(Wait.Deadline) is { MessageType: not WebSocketMessageType.Close } piece)
            rest.Append(Encoding.UTF8.GetString(buffer, 0, piece.Count));
        return rest.ToString();
    }

    private async Task<ClientWebSocket> ConnectAsync(string path, string user)
    {
        var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Authorization", SecuredNode.Basic(user));
        await socket.ConnectAsync(new Uri($"ws://{node.Address}:9926{path}"), default);
        return socket;
    }
}
