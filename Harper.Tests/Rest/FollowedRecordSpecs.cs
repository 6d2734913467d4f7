using System.Net;
using System.Text;
using Harper.Client;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Rest;

/// <summary>A subscriber follows the records that a read would show, or hears that it cannot.</summary>
[Slow]
public sealed class FollowedRecordSpecs
{
    private const string Schema = "type Dog @table @export { id: Any @primaryKey  name: String }";

    [Fact]
    public async Task A_subscriber_should_follow_the_record_that_a_read_of_its_url_shows()
    {
        await using var node = await StartAsync();
        await node.Server.CallAsync(new { operation = "insert", table = "Dog", records = (object[])[new { id = "123" }, new { id = "rex" }] });
        foreach (var (path, id) in ((string, string)[])[("/Dog/123", "123"), ("/Dog/rex.json", "rex")])
        {
            await using var events = await EventReader.OpenAsync(node, path, null);
            Assert.Equal(id, (string)(await events.NextAsync())["id"]!);
            await node.Server.CallAsync(new { operation = "update", table = "Dog", records = new[] { new { id, name = "Bo" } } });
            Assert.Equal("Bo", (string)(await events.NextAsync())["value"]!["name"]!);
        }
    }

    [Theory]
    [InlineData("drop_table")]
    [InlineData("drop_database")]
    [InlineData("drop_attribute")]
    public async Task A_subscriber_should_begin_anew_if_its_records_have_gone_without_a_delete_before_a_restart(string operation)
    {
        await using var node = await StartAsync();
        object create = new { operation = "create_table", database = "farm", table = "cat", primary_key = "id" };
        await node.Server.CallAsync(create);
        await InsertAsync("old");
        using var client = new HarperClient($"http://{node.Server.Address}:9925", "admin", "Abc1234!");
        var cats = client.Table<Cat>("cat", "farm");
        var place = (await cats.SubscribeAsync().FirstAsync(change => change.Kind == ChangeKind.Loaded)).Place;

        await node.Server.CallAsync(new { operation, database = "farm", table = "cat", attribute = "name" });
        if (operation != "drop_attribute")
        {
            await node.Server.CallAsync(create);
            await InsertAsync("new");
        }

        await RestartAsync(node);
        Assert.Equal(ChangeKind.Reset, (await cats.SubscribeAsync(place).FirstAsync()).Kind);

        place = (await cats.SubscribeAsync().FirstAsync(change => change.Kind == ChangeKind.Loaded)).Place;
        await InsertAsync("next");
        Assert.Equal("next", (await cats.SubscribeAsync(place).FirstAsync()).Key);

        Task InsertAsync(string id) => node.Server.CallAsync(
            new { operation = "insert", database = "farm", table = "cat", records = new[] { id == "old" ? new { id, name = "Tom" } : (object)new { id } } });
    }

    [Theory]
    [InlineData("event: error\ndata: lasting\n\n", true)]
    [InlineData("", false)]
    public async Task The_client_should_give_up_on_an_error_that_follows_each_resume_but_not_on_a_quiet_stream_that_is_cut(string end, bool fails)
    {
        var url = $"http://{Loopback.TakePrefix()}.2:9925/";
        using var server = new HttpListener { Prefixes = { url } };
        server.Start();
        _ = ServeAsync();
        using var client = new HarperClient(new HarperClientOptions { Urls = [url], LearnMembers = false, ResumeTimeout = TimeSpan.FromMilliseconds(200) });
        var failure = await Record.ExceptionAsync(async () => await client.Table<Cat>("cat").SubscribeAsync("here").FirstAsync());
        Assert.Equal(fails, failure?.Message.Contains("lasting", StringComparison.Ordinal) == true);

        async Task ServeAsync()
        {
            for (var streams = 0; await server.GetContextAsync() is var context;)
            {
                var isStream = context.Request.AcceptTypes?.Contains("text/event-stream") == true;
                var events = isStream && ++streams == 12 ? "data: {\"type\":\"reset\"}\n\n" : $"id: here\n\n{end}";
                context.Response.ContentType = isStream ? "text/event-stream" : "application/json";
                context.Response.Close(Encoding.UTF8.GetBytes(isStream ? events : "{}"), willBlock: true);
            }
        }
    }

    [Fact]
    public async Task A_dated_write_should_notice_an_addition_that_has_been_settled()
    {
        await using var node = await StartAsync();
        await node.DoAsync("PUT", "/Dog/a", """{"n":1}""");
        var database = ((LocalNode)node.Server).Databases.Find(DatabaseName.Data)!;
        var date = await LastModifiedAsync();
        await Wait.UntilAsync(() => DateTimeOffset.UtcNow > DateTimeOffset.Parse(date).AddSeconds(1), "the second has passed");
        await node.DoAsync("PATCH", "/Dog/a", """{"n":{"__op__":"add","value":1}}""");
        await database.CommitAsync(new CommitRequest.Settle(database.Engine.Positions.Head));
        await RestartAsync(node);
        Assert.Equal(412, await WriteAsync(date));
        Assert.Equal(204, await WriteAsync(await LastModifiedAsync()));

        async Task<string> LastModifiedAsync() => (await node.SendAsync("GET", "/Dog/a")).Header("Last-Modified")!;

        async Task<int> WriteAsync(string since) => (await node.SendAsync("PUT", "/Dog/a", """{"n":5}""", headers: ("If-Unmodified-Since", since))).Status;
    }

    private static Task<RestNode> StartAsync() => RestNode.StartAsync(Loopback.TakePrefix() + ".2", Schema);

    private static async Task RestartAsync(RestNode node)
    {
        await node.Server.StopAsync();
        await ((LocalNode)node.Server).StartAndWaitAsync();
    }

    public sealed record Cat(string Id);
}
