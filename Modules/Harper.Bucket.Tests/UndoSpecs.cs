using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Tests.Components;
using Harper.Tests.Model.Expected;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Buckets.TestBucket;

namespace Harper.Tests.Buckets;

/// <summary>An undo gives records back as readers had them, with their attributes and their times of expiry.</summary>
[Slow]
public sealed class UndoSpecs : BucketNodes
{
    [Fact]
    public async Task An_undo_should_bring_back_the_attributes_of_its_moment_and_no_others()
    {
        var node = await StartAsync();
        await CreateAsync(node, "dog");
        await WriteAsync(node, "INSERT INTO data.dog (id, chip, breed) VALUES (1, 'a', 'pug'), (2, 'b', 'mutt')");
        await node.CallAsync(new { operation = "drop_attribute", table = "dog", attribute = "chip" });
        var until = await FollowedAsync(node);
        await WriteAsync(node, "DELETE FROM data.dog WHERE id = 1");
        await node.CallAsync(new { operation = "drop_attribute", table = "dog", attribute = "breed" });

        Assert.Equal((1, 1, 0), await UndoAsync(node, "dog", until));
        Assert.Equal("1:pug 2:mutt", await SqlAsync(node, "SELECT id, breed FROM data.dog ORDER BY id"));
        Assert.DoesNotContain("chip", $"{await node.CallAsync(new { operation = "describe_table", table = "dog" })}", StringComparison.Ordinal);
        Assert.Equal((0, 0, 2), await UndoAsync(node, "dog", until));
    }

    [Fact]
    public async Task An_undo_should_give_a_record_the_expiry_that_it_had()
    {
        var (node, own) = (await StartAsync(), Math.Floor(Now) + 7_200_000);
        await node.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id", expiration = 3600 });
        await WriteAsync(node, "INSERT INTO data.dog (id) VALUES (1), (2)");
        await UpsertAsync(3, own);
        var until = await FollowedAsync(node);
        await WriteAsync(node, "DELETE FROM data.dog WHERE id = 1");
        foreach (var id in (int[])[2, 3]) await UpsertAsync(id, Now + 600_000);

        Assert.Equal((1, 2, 0), await UndoAsync(node, "dog", until));
        Assert.Equal((0, 0, 3), await UndoAsync(node, "dog", until));
        var patched = Now;
        await WriteAsync(node, "UPDATE data.dog SET name = 'Rex'");
        using var view = node.Running.Bucket.Parts.Node.Databases.Find(DatabaseName.Data)!.OpenView();
        var times = Enumerable.Range(1, 3).Select(id => view.ReadRow(view.Catalog.Find(new TableName("dog"))!, KeyCodec.FromNumber(id))!.ExpiresAt).ToList();
        Assert.All(times[..2], time => Assert.InRange(time!.Value, patched + 3_599_999, own - 1));
        Assert.Equal(own, times[2]);

        Task UpsertAsync(int id, double expiresAt) => node.CallAsync(new { operation = "upsert", table = "dog", records = new[] { new { id } }, expiresAt });
    }

    [Fact]
    public async Task An_undo_should_keep_values_under_the_names_of_times_that_the_table_does_not_assign()
    {
        var node = await StartAsync();
        await node.CallAsync(new Application { ["schema.graphql"] = "type Cat @table { id: ID @primaryKey }" }.Deployment("cats", replicated: false));
        await node.CallAsync(new { operation = "insert", table = "Cat", records = new[] { new { id = "a", __createdtime__ = 5, __updatedtime__ = 6 } } });
        var read = new { operation = "search_by_id", table = "Cat", ids = (string[])["a"], get_attributes = (string[])["*"] };
        var (before, until) = ($"{await node.CallAsync(read)}", await FollowedAsync(node));
        await WriteAsync(node, "DELETE FROM data.Cat");

        Assert.Equal((1, 0, 0), await UndoAsync(node, "Cat", until));
        Assert.Equal(before, $"{await node.CallAsync(read)}");
    }

    [Fact]
    public async Task An_undo_and_a_restore_should_bring_back_a_declared_attribute_with_its_rules()
    {
        var node = await StartAsync();
        await CreateAsync(node, "first");
        await UntilFollowingAsync(node);
        var attributes = new[] { new { name = "age", type = "Int", indexed = true } };
        await node.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id", attributes });
        await WriteAsync(node, "INSERT INTO data.dog (id, age) VALUES (1, 3)");
        var until = await FollowedAsync(node);
        await node.CallAsync(new { operation = "drop_attribute", table = "dog", attribute = "age" });
        await UntilAsync(node, "SELECT * FROM data.dog", "1");

        await UndoAsync(node, "dog", until);
        string[] questions = ["SELECT age FROM data.dog WHERE age = 3", "INSERT INTO data.dog (id, age) VALUES (2, 'old')"];
        Assert.Matches(@"^3 \| 400", $"{await SqlAsync(node, questions[0])} | {await SqlAsync(node, questions[1])}");
        await StopAsync(node);
        Assert.Matches(@"^3 \| 400", await RestoredAsync(until, questions));
    }

    [Fact]
    public async Task A_preview_should_be_refused_where_its_undo_is()
    {
        var node = await StartAsync();
        Task DeployAsync(string more) => node.CallAsync(
            new Application { ["schema.graphql"] = $"type Cat @table @sealed {{ id: ID @primaryKey {more} }}" }.Deployment("cats", replicated: false));
        await DeployAsync("age: Int");
        await WriteAsync(node, "INSERT INTO data.Cat (id, age) VALUES ('a', 3)");
        var until = await FollowedAsync(node);
        await WriteAsync(node, "DELETE FROM data.Cat");
        await DeployAsync("age: Boolean");

        foreach (var preview in (bool[])[true, false])
        {
            var job = await JobAsync(node, new { operation = "undo_table", table = "Cat", until, preview }, "ERROR");
            Assert.Contains("age", $"{job.Member("message")}", StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_preview_should_name_the_unique_attributes_that_it_cannot_check()
    {
        var node = await StartAsync();
        const string Schema = """type Cat @table(consistency: "cluster") { id: ID @primaryKey chip: Int @unique }""";
        await node.CallAsync(new Application { ["schema.graphql"] = Schema }.Deployment("cats", replicated: false));
        await WriteAsync(node, "INSERT INTO data.Cat (id, chip) VALUES ('a', 3)");
        var until = await FollowedAsync(node);
        await WriteAsync(node, "DELETE FROM data.Cat");
        await WriteAsync(node, "INSERT INTO data.Cat (id, chip) VALUES ('b', 3)");

        var preview = await JobAsync(node, new { operation = "undo_table", table = "Cat", until, preview = true }, "COMPLETE");
        var undo = await JobAsync(node, new { operation = "undo_table", table = "Cat", until }, "ERROR");

        Assert.All([preview.Member("result").Member("notes"), undo.Member("message")], said => Assert.Contains("chip", $"{said}", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_undo_should_revert_a_record_that_later_writes_have_kept_alive_or_made_anew()
    {
        var node = await StartAsync();
        await node.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id", expiration = 5 });
        await CreateAsync(node, "cat");
        await WriteAsync(node, "INSERT INTO data.cat (id) VALUES (1)");
        await UntilFollowingAsync(node);
        await WriteAsync(node, "INSERT INTO data.dog (id, name) VALUES (1, 'good'), (2, 'gone')");
        var (until, created) = (await MomentAsync(), await SqlAsync(node, "SELECT __createdtime__ FROM data.cat"));
        await Wait.UntilAsync(async () => await SqlAsync(node, "SELECT id FROM data.dog WHERE id = 2") == "", "the other record has expired");
        await node.CallAsync(new { operation = "upsert", table = "dog", records = new[] { new { id = 1, name = "bad" } }, expiresAt = Now + 600_000 });
        await WriteAsync(node, "DELETE FROM data.cat");
        await WriteAsync(node, "INSERT INTO data.cat (id) VALUES (1)");

        Assert.Equal((0, 1, 0), await UndoAsync(node, "dog", until));
        Assert.Equal((0, 1, 0), await UndoAsync(node, "cat", until));
        Assert.Equal(created, await SqlAsync(node, "SELECT __createdtime__ FROM data.cat"));
        Assert.Equal((0, 0, 1), await UndoAsync(node, "cat", until));
    }

    [Fact]
    public async Task A_bucket_that_is_given_up_should_get_the_last_writes()
    {
        var node = await Node(("STORAGE_BUCKET_INTERVAL", "60000")).StartAndWaitAsync();
        await CreateAsync(node, "dog");
        await node.CallAsync(Bucket.Naming);
        await UntilFollowingAsync(node);
        await WriteAsync(node, "INSERT INTO data.dog (id) VALUES (1)");
        await node.CallAsync(new { operation = "set_bucket", url = "none" });

        Assert.Equal("1", await RestoredAsync(null, "SELECT id FROM data.dog"));
    }

    private static async Task<(int Restored, int Reverted, int Unchanged)> UndoAsync(LocalNode node, string table, double until)
    {
        var counts = (await JobAsync(node, new { operation = "undo_table", table, until })).Member("result").Member("counts");
        return (counts.Member("restored").GetInt32(), counts.Member("reverted").GetInt32(), counts.Member("unchanged").GetInt32());
    }

    private static async Task<double> FollowedAsync(LocalNode node)
    {
        await UntilFollowingAsync(node);
        return await MomentAsync();
    }

    private Task<LocalNode> StartAsync() => Node([("STORAGE_BUCKET_URL", Bucket.Url), .. Bucket.Secrets]).StartAndWaitAsync();
}
