using System.Text.Json;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Interop;

/// <summary>
/// Proves R-DAT-01…04, R-TXN, R-NRP-01…12 and rules 2, 3, 4, 10 between both kinds of node: every way to change a record, transactions over several tables,
/// schema, users, and concurrent writes on both.
/// </summary>
[StartsProcesses]
public sealed class ChangeSpecs(MixedPair pair) : IClassFixture<MixedPair>
{
    private static Task<JsonElement> ChangeAsync(TestNode node, string operation, string table, params object[] records) =>
        node.CallAsync(new { operation, database = "data", table, records });

    [Fact]
    public async Task Local_constraints_should_be_refused_with_the_name_of_the_Harper_node()
    {
        var (_, answer) = await pair.Ours.RunAsync(new { operation = "sql", postgres = "ALTER DATABASE data SET harper.constraints = local" });

        Assert.Contains($"beside the Harper node {pair.Original.Address}", answer.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Inserts_updates_upserts_and_deletes_should_arrive(bool fromOriginal)
    {
        var (writer, reader) = pair.Direction(fromOriginal);
        var table = await pair.CreateTableAsync(writer, fromOriginal ? "changes1" : "changes2");
        await ChangeAsync(writer, "insert", table, new { id = 1, a = 1, b = "x" }, new { id = 2, a = 2 }, new { id = 3, a = 3 });
        await pair.AssertEqualAsync(table, 3);
        await ChangeAsync(writer, "update", table, new { id = 1, a = 7, c = new[] { 1, 2 } });
        await ChangeAsync(writer, "upsert", table, new { id = 2, z = "new" }, new { id = 4, a = 4 });
        await writer.CallAsync(new { operation = "delete", database = "data", table, ids = new[] { 3 } });
        await pair.Cluster.UntilAsync("all is there", async () => await MixedCluster.CountAsync(reader, "data", table) == 3 && await MixedCluster.ReadAsync(reader, "data", table, 4) is not null);

        // The other side goes on from there: what it changes comes back.
        await ChangeAsync(reader, "update", table, new { id = 1, d = "from the other" });
        await ChangeAsync(reader, "insert", table, new { id = 3, a = "again" });
        await pair.Cluster.UntilReadsAsync(writer, "data", table, 1, "d", "from the other");
        Assert.Equal(4, await pair.AssertEqualAsync(table, 4));
        var row = (await MixedPair.ReadAsync(pair.Ours, table, [1L])).Single();
        Assert.Equal("{a=7 b=\"x\" c=[1 2 ] d=\"from the other\" id=1 }", CborValue.Describe(row));
    }

    /// <summary>Rule 39.</summary>
    [Fact]
    public async Task What_the_cluster_has_decided_should_reach_the_original_and_a_write_there_should_raise_an_alarm()
    {
        await pair.Ours.CallAsync(new { operation = "create_table", database = "data", table = "seats", primary_key = "id", consistency = "cluster" });
        var current = new { operation = "sql", sql = "SELECT 1", consistency = "cluster" };
        await pair.Cluster.UntilAsync("our node leads", async () => (await pair.Ours.RunAsync(current)).Status == 200);
        await pair.Cluster.UntilAsync("the original has the table", async () => await MixedCluster.CountAsync(pair.Original, "data", "seats") >= 0);

        // The leader refuses writes while it takes a copy from the original.
        var insert = new { operation = "insert", table = "seats", records = new object[] { new { id = 1, sold = 1 }, new { id = 2 } } };
        await pair.Cluster.UntilAsync("our node takes the seats", async () =>
        {
            var (status, body) = await pair.Ours.RunAsync(insert);
            Assert.True(status == 200 || (status == 503 && $"{body}".Contains("is still copying", StringComparison.Ordinal)), $"{status}: {body}");
            return status == 200;
        });
        await ChangeAsync(pair.Ours, "update", "seats", new { id = 1, sold = new { __op__ = "add", value = 2 } });
        await pair.Cluster.UntilReadsAsync(pair.Original, "data", "seats", 1, "sold", 3);
        Assert.DoesNotContain("data.seats", await AlarmsAsync());

        await ChangeAsync(pair.Original, "update", "seats", new { id = 2, sold = 9 });
        var alarm = $"{pair.Original.Address} has written to 'data.seats'";
        await pair.Cluster.UntilAsync("the write is named", async () => (await AlarmsAsync()).Contains(alarm, StringComparison.Ordinal));
        await ChangeAsync(pair.Ours, "update", "seats", new { id = 2, sold = 10 });
        await pair.Cluster.UntilReadsAsync(pair.Original, "data", "seats", 2, "sold", 10);
        await pair.AssertEqualAsync("seats", 2);

        async Task<string> AlarmsAsync() => (await pair.Ours.CallAsync(new { operation = "cluster_status" })).TryGetProperty("alarms", out var alarms)
            ? string.Join('\n', alarms.EnumerateArray()) : "";
    }

    /// <summary>Rule 32. The original compresses a long record where it stores it.</summary>
    [Fact]
    public async Task Records_that_the_original_places_should_be_read_whole_from_their_holder()
    {
        var text = new string('x', 20_000);
        await pair.RestAsync(HttpMethod.Put, "/placed/there", new { home = pair.Original.Address, text, n = 1 });
        await pair.Cluster.UntilReadsAsync(pair.Ours, "data", "placed", "there", "text", text);
        var search = new { operation = "search_by_value", table = "placed", attribute = "n", value = 1, replicateFrom = true };
        Assert.Equal(1, (await pair.Ours.CallAsync(search)).GetArrayLength());
        Assert.Equal(0, (await pair.Ours.CallAsync(search with { replicateFrom = false })).GetArrayLength());

        await ChangeAsync(pair.Ours, "update", "placed", new { id = "there", n = new { __op__ = "add", value = 2 } });
        foreach (var node in pair.Cluster.Nodes) await pair.Cluster.UntilReadsAsync(node, "data", "placed", "there", "n", 3);
        await pair.RestAsync(HttpMethod.Patch, "/placed/there", new { text = "short" });
        await pair.Cluster.UntilReadsAsync(pair.Ours, "data", "placed", "there", "text", "short");
        await pair.Cluster.UntilReadsAsync(pair.Ours, "data", "placed", "there", "n", 3);
    }

    /// <summary>Rule 4. The operations API of the original does not increment (it stores the object); its REST port does.</summary>
    [Fact]
    public async Task Increments_of_both_kinds_should_add_up()
    {
        await pair.RestAsync(HttpMethod.Put, "/patched/counter", new { n = 10 });
        await pair.Cluster.UntilReadsAsync(pair.Ours, "data", "patched", "counter", "n", 10);
        for (var round = 1; round <= 10; round++)
            await Task.WhenAll(
                pair.RestAsync(HttpMethod.Patch, "/patched/counter", new { n = new { __op__ = "add", value = round } }),
                ChangeAsync(pair.Ours, "update", "patched", new { id = "counter", n = new { __op__ = "add", value = -1 } }));
        foreach (var node in pair.Cluster.Nodes) await pair.Cluster.UntilReadsAsync(node, "data", "patched", "counter", "n", 55);
    }

    /// <summary>R-DAT-07: an original keeps big integers that come to it, adds only big ones to them, and rounds what its own clients send as JSON.</summary>
    [Fact]
    public async Task Whole_numbers_beyond_2_to_the_53_should_be_the_same_records_on_both()
    {
        const long id = 12345678901234567;
        var table = await pair.CreateTableAsync(pair.Ours, "large");
        await ChangeAsync(pair.Ours, "insert", table, new { id, n = id }, new { id = id + 1, n = 1 }, new { id = long.MaxValue, list = new[] { id } });
        await pair.AssertEqualAsync(table, 3);
        await ChangeAsync(pair.Ours, "update", table, new { id, n = new { __op__ = "add", value = 2 } });
        await MixedPair.WriteAsync(pair.Original, "update", table, [new() { ["id"] = id, ["seen"] = true }]);
        await pair.Cluster.UntilReadsAsync(pair.Ours, "data", table, id, "seen", true);
        await pair.AssertEqualAsync(table, 3);
        Assert.Equal($"{{id=B{id} n=B{id + 2} seen=true }}", CborValue.Describe((await MixedPair.ReadAsync(pair.Ours, table, [id])).Single()));

        // What the original has rounded answers here to what its client sent.
        await ChangeAsync(pair.Original, "insert", table, new { id = 1234567890123456789, from = "the original" });
        await pair.Cluster.UntilReadsAsync(pair.Ours, "data", table, 1234567890123456789, "from", "the original");
        await ChangeAsync(pair.Ours, "update", table, new { id = 1234567890123456789, n = 5 });
        await pair.Cluster.UntilReadsAsync(pair.Original, "data", table, 1234567890123456789, "n", 5);
        await pair.AssertEqualAsync(table, 4);
    }

    /// <summary>Rules 35 and 36. All messages of the original to this record bear one version.</summary>
    [Fact]
    public async Task Messages_should_pass_both_ways_each_once_and_leave_the_record_alone()
    {
        await pair.RestAsync(HttpMethod.Put, "/patched/topic", new { a = 1 });
        await pair.Cluster.UntilReadsAsync(pair.Ours, "data", "patched", "topic", "a", 1);
        await SayAsync(new { n = 1 }, new { n = 1 }, "bare", new[] { 40, 2 }, new { n = new { deep = true } });
        string[] theirs = ["""{"n":1}""", """{"n":1}""", "\"bare\"", "[40,2]", """{"n":{"deep":true}}"""];
        await pair.Cluster.UntilAsync("their messages are here", async () => (await HereAsync()).Count >= theirs.Length);
        Assert.Equal(theirs, await HereAsync());

        object[] ours = [new { id = "topic", value = new { n = 2 } }, new { id = "topic", value = 50 }, new { id = "topic", base64 = "AQI=" }];
        await pair.Ours.CallAsync(new { operation = "publish", table = "patched", messages = ours });
        await pair.Cluster.UntilAsync("our messages are there", async () => (await SayAsync()).Count >= theirs.Length + ours.Length);
        Assert.Equal(
            ["""{"n":"number 2"}""", "\"number 50\"", """{"contentType":"string application/octet-stream","data":"bytes 0102"}"""],
            (await SayAsync())[theirs.Length..]);
        Assert.Equal(theirs.Length + ours.Length, (await HereAsync()).Count);
        foreach (var node in pair.Cluster.Nodes) Assert.Equal("{a=1 id=\"topic\" }", CborValue.Describe((await MixedPair.ReadAsync(node, "patched", ["topic"])).Single()));

        async Task<List<string>> SayAsync(params object[] values) =>
            [.. (await pair.RestAsync(HttpMethod.Post, "/says", new { id = "topic", values })).GetProperty("heard").EnumerateArray().Select(value => value.GetRawText())];

        async Task<List<string>> HereAsync() =>
        [
            .. (await pair.Ours.CallAsync(new { operation = "read_messages", table = "patched", id = "topic", previous_count = 100 }))
                .GetProperty("messages").EnumerateArray().Select(message => message.GetProperty("value").GetRawText()),
        ];
    }

    [Fact]
    public async Task A_patch_over_REST_should_change_only_what_it_names()
    {
        await pair.RestAsync(HttpMethod.Put, "/patched/p", new { a = 1, b = 2, n = 1 });
        await pair.Cluster.UntilReadsAsync(pair.Ours, "data", "patched", "p", "b", 2);
        await ChangeAsync(pair.Ours, "update", "patched", new { id = "p", b = 3 });
        await pair.Cluster.UntilReadsAsync(pair.Original, "data", "patched", "p", "b", 3);
        await pair.RestAsync(HttpMethod.Patch, "/patched/p", new { a = 9, n = new { __op__ = "add", value = 4 } });
        await pair.Cluster.UntilReadsAsync(pair.Ours, "data", "patched", "p", "n", 5);
        Assert.Equal("{a=9 b=3 id=\"p\" n=5 }", CborValue.Describe((await MixedPair.ReadAsync(pair.Ours, "patched", ["p"])).Single()));
        await pair.AssertEqualAsync("patched", 1);
    }

    /// <summary>R-TXN: the original writes two tables at once; here nobody ever sees one without the other.</summary>
    [Fact]
    public async Task A_transaction_over_two_tables_should_become_visible_whole()
    {
        const int rounds = 60;
        await pair.RestAsync(HttpMethod.Post, "/both", new { n = 1 });
        await pair.Cluster.UntilReadsAsync(pair.Ours, "data", "right", "1", "n", 1);
        var writing = Task.Run(async () =>
        {
            for (var n = 2; n <= rounds; n++) await pair.RestAsync(HttpMethod.Post, "/both", new { n });
        });
        long left, right = 0;
        await pair.Cluster.UntilAsync("the last round is here", async () =>
        {
            // What is read later is never behind what was read before.
            left = await NumberAsync("left");
            right = await NumberAsync("right");
            Assert.True(right >= left, $"left {left}, and afterwards right {right}");
            left = await NumberAsync("left");
            Assert.True(left >= right, $"right {right}, and afterwards left {left}");
            if (writing.IsFaulted) await writing;
            return right >= rounds;
        });

        await writing;
    }

    /// <summary>What is written here in one transaction is one message there: it is whole, and of many of them the last is what stays.</summary>
    [Fact]
    public async Task A_transaction_of_ours_over_two_tables_should_be_whole_on_the_original()
    {
        var (first, second) = (await pair.CreateTableAsync(pair.Ours, "debit", "n"), await pair.CreateTableAsync(pair.Ours, "credit", "n"));
        await ChangeAsync(pair.Ours, "insert", first, [.. Enumerable.Range(1, 40).Select(id => new { id, n = 0 })]);
        await pair.Cluster.UntilAsync("the rows are there", async () => await MixedCluster.CountAsync(pair.Original, "data", first) == 40);
        for (var n = 1; n <= 40; n++)
            await pair.Ours.CallAsync(new
            {
                operation = "transaction", database = "data", allow_skips = true,
                operations = new object[]
                {
                    new { operation = "upsert", table = first, records = new[] { new { id = "x", n }, new { id = $"y{n}", n } } },
                    new { operation = "upsert", table = second, records = new[] { new { id = "x", n } } },
                    new { operation = "delete", table = first, ids = new[] { n } },
                },
            });
        foreach (var table in (string[])[first, second]) await pair.Cluster.UntilReadsAsync(pair.Original, "data", table, "x", "n", 40);
        Assert.Equal(41, await pair.AssertEqualAsync(first, 41));
        Assert.Equal(1, await pair.AssertEqualAsync(second, 1));
    }

    [Fact]
    public async Task What_expires_there_should_expire_here_and_the_other_way_round()
    {
        await pair.RestAsync(HttpMethod.Put, "/fleeting/theirs", new { a = 1 });
        await pair.Ours.CallAsync(new { operation = "create_table", database = "data", table = "passing", primary_key = "id", expiration = 3 });
        await pair.Cluster.UntilAsync("the original has the table", async () => await MixedCluster.CountAsync(pair.Original, "data", "passing") >= 0);
        await ChangeAsync(pair.Ours, "insert", "passing", new { id = "ours", a = 1 });
        await pair.Cluster.UntilAsync("it is gone on all", async () =>
            await MixedCluster.ReadAsync(pair.Ours, "data", "fleeting", "theirs") is null && await MixedCluster.ReadAsync(pair.Ours, "data", "passing", "ours") is null
            && await MixedCluster.ReadAsync(pair.Original, "data", "fleeting", "theirs") is null
            && await MixedCluster.ReadAsync(pair.Original, "data", "passing", "ours") is null);
    }

    /// <summary>Rule 10: the original's table has an expiration of three seconds, which the record's own time outlasts.</summary>
    [Fact]
    public async Task A_patch_here_should_keep_the_time_of_a_record_there_too()
    {
        await pair.Cluster.UntilAsync("the table is here", async () => await MixedCluster.CountAsync(pair.Ours, "data", "fleeting") >= 0);
        await pair.Ours.CallAsync(new { operation = "insert", table = "fleeting", records = new[] { new { id = "lasting", a = 1 } }, expiresAt = 4e12 });
        await ChangeAsync(pair.Ours, "update", "fleeting", new { id = "lasting", a = 2 });
        await pair.Cluster.UntilReadsAsync(pair.Original, "data", "fleeting", "lasting", "a", 2);
        await pair.RestAsync(HttpMethod.Put, "/fleeting/later", new { a = 1 });
        await pair.Cluster.UntilAsync("a later record has expired", async () => await MixedCluster.ReadAsync(pair.Original, "data", "fleeting", "later") is null);
        foreach (var node in (TestNode[])[pair.Ours, pair.Original]) Assert.NotNull(await MixedCluster.ReadAsync(node, "data", "fleeting", "lasting"));
    }

    /// <summary>R-P2P-10, 11, R-NRP-01…08.</summary>
    [Fact]
    public async Task Schema_should_appear_on_the_other_side_and_drops_users_and_roles_should_stay_where_they_were_made()
    {
        var cluster = pair.Cluster;
        foreach (var (writer, reader, mark) in new (TestNode, TestNode, string)[] { (pair.Original, pair.Ours, "theirs"), (pair.Ours, pair.Original, "ours") })
        {
            await writer.CallAsync(new { operation = "create_database", database = $"{mark}db" });
            await writer.CallAsync(new { operation = "create_table", database = $"{mark}db", table = "things", primary_key = "key" });
            await cluster.UntilAsync("database and table are there", async () => await MixedCluster.CountAsync(reader, $"{mark}db", "things") >= 0);
            await writer.CallAsync(new { operation = "create_attribute", database = $"{mark}db", table = "things", attribute = "declared" });
            await writer.CallAsync(new { operation = "insert", database = $"{mark}db", table = "things", records = new[] { new { key = "k", written = 1 } } });
            await cluster.UntilReadsAsync(reader, $"{mark}db", "things", "k", "written", 1);
            await cluster.UntilAsync("both attributes are there", async () => await AttributesAsync(reader, $"{mark}db") is var names && names.Contains("declared") && names.Contains("written"));

            await writer.CallAsync(new { operation = "add_role", role = $"{mark}role", permission = new { super_user = true } });
            await writer.CallAsync(new { operation = "add_user", username = $"{mark}user", password = "Abc1234!", role = $"{mark}role", active = true });

            // An original takes a dropped attribute back from any announcement, and indexes it anew. A drop of the table meanwhile fails the commit of both.
            // So the attribute leaves another table, and a row that goes there and back shows that no copy and no announcement is on its way.
            var database = $"{mark}db";
            await writer.CallAsync(new { operation = "create_table", database, table = "kept", primary_key = "key" });
            foreach (var (from, to) in new[] { (writer, reader), (reader, writer) })
            {
                await from.CallAsync(new { operation = "insert", database, table = "kept", records = new[] { new { key = from.Address, written = 1 } } });
                await cluster.UntilReadsAsync(to, database, "kept", from.Address, "written", 1);
            }

            await writer.CallAsync(new { operation = "drop_table", database, table = "things" });
            await writer.CallAsync(new { operation = "drop_attribute", database, table = "kept", attribute = "written" });
        }

        // Only here: an original that dropped a table stumbles over rows of it that still come, and stops applying the database.
        await pair.Original.CallAsync(new { operation = "insert", database = "oursdb", table = "things", records = new[] { new { key = "after", written = 2 } } });

        // A row written last on each side has crossed: whatever would have come with or before it is here too.
        var table = await pair.CreateTableAsync(pair.Ours, "last");
        await ChangeAsync(pair.Ours, "insert", table, new { id = 1 });
        await ChangeAsync(pair.Original, "insert", table, new { id = 2 });
        await pair.AssertEqualAsync(table, 2);
        Assert.Equal(1, await MixedCluster.CountAsync(pair.Ours, "theirsdb", "things"));
        Assert.Equal(2, await MixedCluster.CountAsync(pair.Original, "oursdb", "things"));
        Assert.Contains("written", await AttributesAsync(pair.Ours, "theirsdb", "kept"));
        Assert.Equal(-1, await MixedCluster.CountAsync(pair.Ours, "oursdb", "things"));
        Assert.DoesNotContain("theirsuser", await NamesAsync(pair.Ours, "list_users", "username"));
        Assert.DoesNotContain("theirsrole", await NamesAsync(pair.Ours, "list_roles", "role"));
        Assert.DoesNotContain("oursuser", await NamesAsync(pair.Original, "list_users", "username"));
        Assert.DoesNotContain("oursrole", await NamesAsync(pair.Original, "list_roles", "role"));
    }

    /// <summary>R-P2P-04: upserts of the same keys on both kinds at once: puts there, patches of every attribute here.</summary>
    [Fact]
    public async Task Concurrent_writes_on_both_kinds_should_end_in_the_same_rows()
    {
        const int keys = 1_000, rounds = 20;
        var table = await pair.CreateTableAsync(pair.Ours, "contested", "by", "round", "value");
        for (var round = 0; round < rounds; round++)
        {
            var now = round;
            await Task.WhenAll(pair.Cluster.Nodes.Select(node => Task.Run(async () =>
            {
                // Each in an order of its own, so that most keys are written at different moments and some at the same.
                var order = new Random((now * 2) + (node is LocalNode ? 1 : 0));
                foreach (var ids in Enumerable.Range(0, keys).OrderBy(_ => order.Next()).Chunk(250).ToList())
                    await ChangeAsync(node, "upsert", table, [.. ids.Select(id => new { id, by = node.Address, round = now, value = order.Next() })]);
            })));
        }

        Assert.Equal(keys, await pair.AssertEqualAsync(table, keys));
    }

    /// <summary>Whole records and deletes of the same keys on both at once. The last one counts, whichever comes first.</summary>
    [Fact]
    public async Task Concurrent_deletes_and_puts_on_both_kinds_should_end_in_the_same_rows()
    {
        const int keys = 200, rounds = 10;
        var table = await pair.CreateTableAsync(pair.Ours, "fought", "by", "round");
        for (var round = 0; round < rounds; round++)
        {
            var now = round;
            await Task.WhenAll(pair.Cluster.Nodes.Select(node => Task.Run(async () =>
            {
                var order = new Random((now * 2) + (node is LocalNode ? 1 : 0));
                foreach (var ids in Enumerable.Range(0, keys).OrderBy(_ => order.Next()).Chunk(20).ToList())
                {
                    await node.CallAsync(new { operation = "delete", database = "data", table, ids });
                    if (order.Next(3) > 0) await ChangeAsync(node, "insert", table, [.. ids.Select(id => new { id, by = node.Address, round = now })]);
                }
            })));
        }

        await ChangeAsync(pair.Ours, "upsert", table, new { id = keys, by = "", round = 0 });
        await pair.Cluster.UntilAsync("the last is there", async () => await MixedCluster.ReadAsync(pair.Original, "data", table, keys) is not null);
        await ChangeAsync(pair.Original, "upsert", table, new { id = keys + 1, by = "", round = 0 });
        await pair.Cluster.UntilAsync("and back", async () => await MixedCluster.ReadAsync(pair.Ours, "data", table, keys + 1) is not null);
        await pair.AssertEqualAsync(table, 2);
    }

    private async Task<long> NumberAsync(string table) => (await MixedCluster.ReadAsync(pair.Ours, "data", table, "1"))!.Value.GetProperty("n").GetInt64();

    private static async Task<List<string>> AttributesAsync(TestNode node, string database, string table = "things")
    {
        var described = await node.CallAsync(new { operation = "describe_table", database, table });
        return [.. described.GetProperty("attributes").EnumerateArray().Select(attribute => attribute.GetProperty("attribute").GetString()!)];
    }

    private static async Task<List<string>> NamesAsync(TestNode node, string operation, string name) =>
        [.. (await node.CallAsync(new { operation })).EnumerateArray().Select(each => each.GetProperty(name).GetString()!)];
}
