using Harper.Client;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Mqtt;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Real;
using Harper.Tests.Mqtt;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Agreement.BoxOffice;

namespace Harper.Tests.Agreement;

/// <summary>Agreed tables as their users meet them, on three nodes that reach each other.</summary>
public sealed class AgreedTableSpecs(BoxOffice office) : IClassFixture<BoxOffice>
{
    [Fact]
    public async Task Of_three_nodes_that_create_one_key_or_take_one_value_exactly_one_should_succeed()
    {
        await Task.WhenAll(Enumerable.Range(0, 15).Select(async race =>
        {
            var byKey = await RaceAsync(node => SendAsync(node, "PUT", $"/Seat/key{race}", new { sold = (int)node.Name }, ("If-None-Match", "*")), 412);
            if (byKey is not null) Assert.Equal(byKey.Name, (await ReadCurrentAsync(office.Nodes[0], $"/Seat/key{race}")).Record.Member("sold").GetInt32());
            await RaceAsync(node => SendAsync(node, "POST", "/Book", new { id = $"value{race}{node.Name}", holder = $"racer {race}" }), 409);
        }));

        async Task<RealNode?> RaceAsync(Func<RealNode, Task<int>> send, int refusal)
        {
            var statuses = await Task.WhenAll(office.Nodes.Select(send));
            Assert.All(statuses, status => Assert.Contains(status, (int[])[200, 204, refusal, 503]));
            Assert.InRange(statuses.Count(status => status < 300), statuses.Contains(503) ? 0 : 1, 1);
            return office.Nodes.ElementAtOrDefault(Array.FindIndex(statuses, status => status < 300));
        }
    }

    [Fact]
    public async Task Writes_with_a_condition_and_additions_on_all_nodes_should_each_count_once()
    {
        await PutAsync(office.Nodes[0], "/Seat/count", new { sold = 0 });
        var statuses = await Task.WhenAll(office.Nodes.SelectMany(node => Enumerable.Range(0, 6).Select(async turn =>
        {
            if (turn % 2 == 0) return await SendAsync(node, "PATCH", "/Seat/count", new { sold = new { __op__ = "add", value = 1 } });
            while (true)
            {
                var (seat, tag) = await ReadCurrentAsync(node, "/Seat/count");
                var status = await SendAsync(node, "PUT", "/Seat/count", new { sold = seat.Member("sold").GetInt32() + 1 }, ("If-Match", tag));
                if (status != 412) return status;
            }
        })));

        Assert.All(statuses, status => Assert.Contains(status, (int[])[204, 503]));
        foreach (var node in office.Nodes)
            Assert.InRange((await ReadCurrentAsync(node, "/Seat/count")).Record.Member("sold").GetInt32(), statuses.Count(status => status == 204), 18);
    }

    [Fact]
    public async Task A_unique_value_should_be_refused_on_every_road()
    {
        var (node, record) = (office.Nodes[1], new { id = "second", holder = "Ann" });
        await PutAsync(office.Nodes[0], "/Seat/first", new { holder = "Ann" });

        // A connection that repeats a request takes the short way.
        for (var i = 0; i < 5; i++) await AnswerAsync(() => node.DoAsync(Upsert(new { id = "second", holder = $"Bob {i}" })), 200);
        await AnswerAsync(() => node.DoAsync(Upsert(record)), 409);
        await AnswerAsync(() => node.DoAsync(new { operation = "transaction", operations = new[] { Upsert(new { id = "third" }), Upsert(record) } }), 409);
        await AnswerAsync(() => node.DoAsync(new { operation = "sql", sql = "UPDATE data.Seat SET holder = 'Ann' WHERE id = 'second'" }), 409);
        await AnswerAsync(() => node.RestAsync("PATCH", "/Seat/second", record), 409);
        await AnswerAsync(() => node.RestAsync("POST", "/Book", new { id = "third", holder = "Ann" }), 409);
        await AnswerAsync(() => node.Client.Table<Seat>().UpsertAsync(new Seat("second", "Ann")), 409);
        var data = "id,holder\nthird,Ann\n";
        var load = await Assert.ThrowsAsync<Refusal>(() => node.JobAsync(new { operation = "csv_data_load", table = "Seat", data }));
        Assert.Matches("unique attribute|lead|majority", load.Answer);
        using var device = await MqttProbe.ConnectAsync(node.Address);
        Assert.NotEqual(MqttReason.Success, await device.PublishAsync(MqttProbe.Message("Seat/third", """{"holder":"Ann"}""", retain: true)));
        await Wait.UntilAsync(
            async () => await device.PublishAsync(MqttProbe.Message("Seat/fourth", """{"holder":"Cy"}""", retain: true)) == MqttReason.Success, "MQTT writes");

        Assert.Equal("Bob 4", (await ReadCurrentAsync(office.Nodes[2], "/Seat/second")).Record.Member("holder").GetString());
        Assert.True((await ReadCurrentAsync(office.Nodes[2], "/Seat/third")).Record.IsNull());
        Assert.Equal("Cy", (await ReadCurrentAsync(office.Nodes[2], "/Seat/fourth")).Record.Member("holder").GetString());
    }

    [Fact]
    public async Task A_delete_with_a_query_should_spare_a_record_that_another_write_has_taken_out_of_it()
    {
        for (var race = 1; race <= 5; race++)
        {
            var path = $"/Seat/swept{race}";
            await PutAsync(office.Nodes[0], path, new { sold = -race });
            var sweep = SendAsync(office.Nodes[race % 3], "DELETE", $"/Seat/?sold=-{race}", null);
            await Task.Delay(race);
            var taken = await SendAsync(office.Nodes[1], "PUT", path, new { sold = 1 }, ("If-Match", "*"));

            Assert.Contains(await sweep, (int[])[200, 412, 503]);
            if (taken != 503) Assert.Equal(taken == 412, (await ReadCurrentAsync(office.Nodes[0], path)).Record.IsNull());
        }

        await PutAsync(office.Nodes[0], "/Seat/swept", new { sold = -9 });

        // A query finds what its node has, and a write reaches the other nodes after its answer.
        await ReadCurrentAsync(office.Nodes[2], "/Seat/swept");
        await AnswerAsync(() => office.Nodes[2].RestAsync("DELETE", "/Seat/?sold=-9"), 200);
        Assert.True((await ReadCurrentAsync(office.Nodes[0], "/Seat/swept")).Record.IsNull());
    }

    [Theory]
    [InlineData("""{"operation":"drop_table","table":"Seat"}""", "The cluster agrees on")]
    [InlineData("""{"operation":"drop_table","table":"Seat","replicated":null}""", "The cluster agrees on")]
    [InlineData("""{"operation":"drop_attribute","table":"Seat","attribute":"holder"}""", "The cluster agrees on")]
    [InlineData("""{"operation":"drop_database","schema":"data","table":"Visit"}""", "The cluster agrees on")]
    [InlineData("""{"operation":"create_attribute","table":"Seat","attribute":"phone","unique":true}""", "'unique' is not served")]
    public async Task What_would_break_a_promise_should_be_refused_by_name(string operation, string cause)
    {
        var refusal = await Assert.ThrowsAsync<Refusal>(() => office.Nodes[0].DoAsync(System.Text.Json.JsonElement.Parse(operation)));

        Assert.Equal(400, refusal.Status);
        Assert.Contains(cause, refusal.Answer);
    }

    [Fact]
    public async Task A_node_should_not_give_a_key_again_after_its_record_was_deleted()
    {
        var keys = new List<string>();
        foreach (var node in office.Nodes.Concat(office.Nodes))
        {
            await AnswerAsync(async () => keys.Add(await node.RestAsync("POST", "/Ticket/", new { note = "one" })), 200);
            await AnswerAsync(() => node.RestAsync("DELETE", $"/Ticket/{keys[^1]}"), 200);
        }

        Assert.Equal(6, keys.Distinct().Count());
    }

    [Fact]
    public async Task A_transaction_that_writes_both_kinds_of_table_should_be_refused_whole()
    {
        var (status, text, _) = await office.Nodes[0].TryRestAsync("POST", "/Book", new { id = "mixed", visit = true });

        Assert.Equal(400, status);
        Assert.Contains("cannot write both 'Seat'", text);
        foreach (var path in new[] { "/Seat/mixed", "/Visit/mixed" }) Assert.True((await ReadCurrentAsync(office.Nodes[0], path)).Record.IsNull());
    }

    [Fact]
    public async Task A_table_that_an_operation_makes_should_be_agreed_on_every_node()
    {
        var attributes = new[] { new { name = "email", type = "String", unique = true } };
        object Create(string consistency) =>
            new { operation = "create_table", database = "club", table = "Member", primary_key = "id", consistency, attributes };
        await AnswerAsync(() => office.Nodes[2].DoAsync(Create("strong")), 400);
        await AnswerAsync(() => office.Nodes[2].DoAsync(Create("eventual")), 400);
        await office.Nodes[2].DoAsync(Create("cluster"));
        await AnswerAsync(() => office.Nodes[2].DoAsync(Member(1)), 200);

        foreach (var node in office.Nodes)
        {
            var table = Json.Null;
            await Wait.UntilAsync(
                async () => !(table = (await node.DoAsync(new { operation = "describe_all" })).Member("club").Member("Member")).IsNull(), "the table comes");
            Assert.Equal("cluster", table.Member("consistency").GetString());
            Assert.True(table.Member("attributes")[1].Member("unique").GetBoolean());
            await AnswerAsync(() => node.DoAsync(Member(2)), 409);
        }

        static object Member(int id) => new { operation = "upsert", database = "club", table = "Member", records = new[] { new { id, email = "a@b" } } };
    }

    [Fact]
    public async Task The_client_should_make_an_agreed_table_of_a_marked_type_and_take_no_ordinary_one_for_it()
    {
        var (client, cancellation) = (office.Nodes[0].Client, TestContext.Current.CancellationToken);
        var guests = await client.EnsureTableAsync<Guest>(cancellation: cancellation);
        await client.EnsureTableAsync<Guest>(cancellation: cancellation);
        await AnswerAsync(() => guests.UpsertAsync(new Guest("a", "a@b")), 200);
        await AnswerAsync(() => guests.UpsertAsync(new Guest("b", "a@b")), 409);

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => client.EnsureTableAsync<Guest>("Visit", cancellation: cancellation));
        Assert.Contains("ordinary table", refusal.Message);
    }

    [Fact]
    [RaisesAlarm("without the agreement of the cluster")]
    public async Task A_write_that_a_node_has_made_without_asking_should_be_named_in_an_alarm_wherever_it_comes()
    {
        var (database, elder) = (office.Nodes[0].Data!, new NodeName("elder"));
        var change = Records.Put("past") with { Table = new TableName("Seat") };
        Assert.IsType<CommitResult.Applied>(await database.CommitAsync(TestDatabase.Remote(elder, database.Now + 1000, 0, change)));

        foreach (var node in office.Nodes)
        {
            await Wait.UntilAsync(
                async () => (await StatusAsync(node)).Member("alarms").ToString() is var alarms
                    && alarms.Contains("elder has written to 'data.Seat'", StringComparison.Ordinal) && alarms.Contains("past", StringComparison.Ordinal),
                $"{node.Name} raises the alarm");
        }
    }

    [Fact]
    public async Task The_rounds_of_a_database_should_be_shown_among_the_actors()
    {
        await PutAsync(office.Nodes[0], "/Seat/shown", new { });
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.DefaultRequestHeaders.Add("Authorization", SecuredNode.Basic("admin"));

        var actors = await http.GetStringAsync(new Uri($"http://{office.Nodes[0].Address}:9925/admin/actors"), TestContext.Current.CancellationToken);
        Assert.Matches("(?s)agreement/data.*\"rounds\"", actors);
    }

    private static object Upsert(object record) => new { operation = "upsert", table = "Seat", records = new[] { record } };

    /// <summary>Repeats a request that does no harm twice, until the cluster has an outcome for it.</summary>
    private static async Task AnswerAsync(Func<Task> request, int expected)
    {
        var (status, text) = (0, "");
        await Wait.UntilAsync(
            async () =>
            {
                var failure = await Record.ExceptionAsync(request);
                (status, text) = (failure switch { null => 200, Refusal one => one.Status, HarperException one => one.Status, _ => 0 }, $"{failure}");
                return status != 503 && failure is not HarperException { Status: HarperException.NoAnswer };
            },
            "the request has an outcome", seen: () => text);
        Assert.True(status == expected, $"{status} {text}");
    }

    private sealed record Seat(string Id, string Holder);

    [Agreed]
    private sealed record Guest(string Id, [Unique] string Email);
}
