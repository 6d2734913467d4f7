using System.Text.Json;
using Harper.Tests.Components;
using Harper.Tests.Model.Expected;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Buckets.TestBucket;

namespace Harper.Tests.Buckets;

/// <summary>An undo looks at what has become of its table before it writes, and says where it stands if it stops all the same.</summary>
[Slow]
public sealed class UndoCheckSpecs : BucketNodes
{
    private const string Sales = "SELECT id, owner FROM data.Sale ORDER BY id", Agreed = """(consistency: "cluster")""";

    private LocalNode _node = null!;

    /// <summary>The keys are written by hand, as earlier versions have generated them twice.</summary>
    [Theory]
    [InlineData("drop_table")]
    [InlineData("drop_database")]
    public async Task An_undo_should_keep_the_new_records_of_a_table_that_was_made_anew(string drop)
    {
        await StartAsync("owner: String");
        await WriteAsync(_node, "INSERT INTO data.Sale (id, owner) VALUES (1, 'first'), (2, 'second')");
        var until = await FollowedAsync();
        await ReachAsync(_node);
        await _node.CallAsync(new { operation = drop, database = "data", table = "Sale" });
        await DeployAsync("owner: String");
        await WriteAsync(_node, "INSERT INTO data.Sale (id, owner) VALUES (1, 'late')");

        foreach (var preview in (bool[])[true, false])
            Assert.Contains("1 records restored, 0 reverted, 0 unchanged, 0 newer ones kept; 1 records not restored", await UndoAsync(until, new { preview }));
        Assert.Equal("1:late 2:second", await SqlAsync(_node, Sales));
        await UndoAsync(until, new { into = "Past" });
        Assert.Equal("1:first 2:second", await SqlAsync(_node, Sales.Replace("Sale", "Past")));
        Assert.Contains("1 of the reverted keys belonged to new records", await UndoAsync(until, new { delete_newer = true }));
        Assert.Equal("1:first 2:second", await SqlAsync(_node, Sales));
    }

    [Fact]
    public async Task An_undo_that_meets_a_newer_rule_should_write_nothing_and_name_the_record_and_the_ways_on()
    {
        const string Changed = "SELECT COUNT(*) FROM data.Sale WHERE mail = 'x'";
        await StartAsync("mail: String");
        await UpsertAsync(Enumerable.Range(1, 600).Select(id => id == 517 ? new { id } : (object)new { id, mail = "ann@example.com" }));
        var until = await FollowedAsync();
        await WriteAsync(_node, "UPDATE data.Sale SET mail = 'x'");
        await DeployAsync("mail: String!");

        foreach (var preview in (bool[])[true, false])
            Assert.Matches("^1 record breaks .* 517 .*mail.*Nothing was written.*former schema.*--into", await UndoAsync(until, new { preview }, "ERROR"));
        Assert.Equal("600", await SqlAsync(_node, Changed));
        Assert.Contains("600 records restored", await UndoAsync(until, new { into = "Past" }));
        await DeployAsync("mail: String");
        Assert.Contains("600 reverted", await UndoAsync(until, new { }));
    }

    [Fact]
    public async Task An_undo_should_bring_back_what_the_table_tolerates_as_it_was()
    {
        const string All = "SELECT id, zip, mail FROM data.Sale ORDER BY id";
        await StartAsync("zip: String mail: String");
        await UpsertAsync([new { id = 1, zip = "01067", mail = "a" }, new { id = 2, zip = "10000" }]);
        await DeployAsync("zip: String mail: String!");

        // The lag counts only transactions, so the bucket surely has the new schema once it has a later write.
        await UpsertAsync([new { id = 1, mail = "b" }]);
        var (before, until) = (await SqlAsync(_node, All), await FollowedAsync());
        await WriteAsync(_node, "DELETE FROM data.Sale");
        await DeployAsync("zip: Int mail: String!");

        Assert.Contains("2 records restored", await UndoAsync(until, new { }));
        Assert.Contains("2 unchanged", await UndoAsync(until, new { }));
        Assert.Equal("2", await SqlAsync(_node, "SELECT id FROM data.Sale WHERE zip = 10000"));
        await _node.CallAsync(new { operation = "drop_table", table = "Sale" });
        Assert.Contains("2 records restored", await UndoAsync(until, new { }));
        Assert.Equal(before, await SqlAsync(_node, All));
    }

    [Fact]
    public async Task An_undo_should_look_for_taken_values_first_and_say_how_far_it_came_if_it_stops_all_the_same()
    {
        await StartAsync("chip: Int @unique owner: String", Agreed);
        await UpsertAsync(Enumerable.Range(1, 1001).Select(id => new { id, chip = id, owner = "ann" }));
        var until = await FollowedAsync();
        await WriteAsync(_node, "UPDATE data.Sale SET owner = 'x'");
        await UpsertAsync([new { id = 502, chip = -1 }]);
        await UpsertAsync([new { id = 2000, chip = 502 }]);

        Assert.Matches("^The record 502 cannot come back, because the record 2000 .*chip. Nothing was written", await UndoAsync(until, new { }, "ERROR"));
        Assert.Equal("0", await SqlAsync(_node, "SELECT COUNT(*) FROM data.Sale WHERE owner = 'ann'"));

        // The value would be free in the end, but not yet in the batch that needs it.
        await WriteAsync(_node, "DELETE FROM data.Sale WHERE id = 2000");
        await UpsertAsync([new { id = 1001, chip = 502 }]);
        Assert.Matches("^The undo stopped at the record 502: .* 501 records were written. .*the same undo again", await UndoAsync(until, new { }, "ERROR"));
        await UpsertAsync([new { id = 1001, chip = -2 }]);
        Assert.Contains("500 reverted, 501 unchanged", await UndoAsync(until, new { }));
    }

    private async Task StartAsync(string attributes, string options = "")
    {
        _node = await Node([("STORAGE_BUCKET_URL", Bucket.Url), .. Bucket.Secrets]).StartAndWaitAsync();
        await DeployAsync(attributes, options);
    }

    private Task<JsonElement> DeployAsync(string attributes, string options = "") =>
        _node.CallAsync(new Application { ["schema.graphql"] = $"type Sale @table{options} {{ id: Int @primaryKey {attributes} }}" }.Deployment("shop"));

    private Task<JsonElement> UpsertAsync(IEnumerable<object> records) => _node.CallAsync(new { operation = "upsert", table = "Sale", records });

    private async Task<double> FollowedAsync()
    {
        await UntilFollowingAsync(_node);
        return await MomentAsync();
    }

    private async Task<string> UndoAsync(double until, object options, string ending = "COMPLETE")
    {
        var request = Json.Of(new { operation = "undo_table", table = "Sale", until }).ToValues().SetItems(Json.Of(options).ToValues());
        return $"{(await JobAsync(_node, request, ending)).Member("message")}";
    }
}
