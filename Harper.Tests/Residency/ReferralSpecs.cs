using System.Text.Json.Nodes;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Core.Wire.Control;
using Harper.Tests.Cluster;
using Harper.Tests.Support;
using Harper.Tests.V5;
using Xunit;

namespace Harper.Tests.Residency;

/// <summary>Proves rule 32 with scripted nodes of v5. <c>Interop/ChangeSpecs</c> has the same with 4.7.</summary>
[Slow]
public sealed class ReferralSpecs : ClusterSpecBase
{
    private const string Here = "127.23.0.1", Later = "127.23.0.2", Holder = "127.23.0.5", Other = "127.23.0.6";

    private readonly V5Node _holder = new(Holder), _other = new(Other);

    [Fact]
    public async Task A_record_that_an_original_keeps_should_be_read_and_found_whole_and_take_writes()
    {
        var node = await StartWithReferralsAsync();
        Assert.Equal("""[{"name":"dog 1","age":1},{"name":"dog 2","age":2}]""", await ReadAsync(node, 1, 2));
        var found = await node.CallAsync(new { operation = "search_by_value", table = "dog", attribute = "name", value = "dog 2", get_attributes = new[] { "*" } });
        Assert.Equal("""[{"id":2,"age":2,"name":"dog 2"}]""", found.GetRawText());

        await node.CallAsync(new { operation = "update", table = "dog", records = new[] { new { id = 1, age = new { __op__ = "add", value = 5 } } } });
        Assert.Equal("""[{"name":"dog 1","age":6}]""", await ReadAsync(node, 1));
        Assert.Equal("""[{"name":"dog 1","age":6}]""", await ReadAsync(await RestartAsync(node), 1));
    }

    [Fact]
    public async Task The_remains_of_a_record_should_be_an_error_until_another_node_has_it_whole()
    {
        var node = await StartWithReferralsAsync();
        var moved = ChangeOf(1, 0x11, new JsonObject { ["name"] = "moved" });
        _holder.Merge(moved);
        await FailsAsync(node, 1, $"{Holder} (it does not have the record whole)");

        _other.Merge(moved with { Table = _other.Table("dog"), Value = new JsonObject { ["id"] = 1, ["name"] = "moved", ["age"] = 9 } });
        Assert.Equal("""[{"name":"moved","age":9}]""", await ReadAsync(node, 1));

        Network.StopListening($"{Holder}:9933");
        foreach (var socket in _holder.Sockets.Keys) await socket.CutAsync();
        await FailsAsync(node, 2, Holder);
    }

    [Fact]
    [RaisesAlarm("An original has placed some records on")]
    public async Task A_referral_should_reach_ours_as_one_and_no_original_at_all()
    {
        var node = await StartWithReferralsAsync();
        var later = await StartAsync(new ClusterNodeOptions(Later) { Network = Network, Databases = ["data"] }.With(Here));
        await using var dialled = new V5Receiving(_other, new NodeName(Here), await Network.DialAsync(Other, Here));
        await dialled.AskAsync(0);
        await Wait.UntilAsync(() => later.Has("dog", 2) && dialled.All<ControlFrame.CopyComplete>().Any(), "both have their copy");
        Place(3);
        await Wait.UntilAsync(() => later.Has("dog", 3), "the stream brings one too");
        await node.InsertAsync("dog", 4, "after");
        await Wait.UntilAsync(() => _other.Row("dog", 4) is not null, "the stream to the original has passed it");

        for (var id = 1; id <= 3; id++)
        {
            Assert.Null(_other.Row("dog", id));
            await FailsAsync(later, id, $"{Holder} (this node does not take the table from it)");
        }

        await Wait.UntilAsync(
            async () => (await later.CallAsync(new { operation = "cluster_status" })).GetRawText().Contains($"placed some records on {Holder}", StringComparison.Ordinal),
            "an alarm says that the holder is no peer");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_last_holder_of_a_record_should_be_removed_only_by_force(bool force)
    {
        var node = await StartWithReferralsAsync();
        await node.WriteNodeRecordAsync($$"""{"name":"{{Holder}}","url":"ws://{{Holder}}:9933","replicates":true}""");
        await Wait.UntilAsync(() => node.Members.Contains(Holder), "the holder is a member");
        var (status, body) = await node.TryCallAsync(new { operation = "remove_node", hostname = Holder });
        Assert.True(status == 409 && body.GetRawText().Contains("placed records of data.dog", StringComparison.Ordinal), $"{status} {body}");
        Assert.Equal("""[{"name":"dog 1","age":1}]""", await ReadAsync(node, 1));

        if (!force) await node.CallAsync(new { operation = "delete", table = "dog", ids = (int[])[1, 2] });
        await node.CallAsync(new { operation = "remove_node", hostname = Holder, force });
    }

    [Fact]
    public async Task An_invalidated_entry_of_a_cache_should_be_absent_until_it_is_put_again()
    {
        var node = await StartWithReferralsAsync();
        _holder.Log(ChangeOf(0, 0x24, new JsonObject { ["name"] = "stale" }));
        await Wait.UntilAsync(() => !node.Has("dog", 0), "the entry is gone");
        _holder.Put("dog", 0, new JsonObject { ["id"] = 0 });
        await Wait.UntilAsync(() => node.Has("dog", 0), "the entry is back");
        Assert.Equal(0, node.Databases.Find(DatabaseName.Data)!.Engine.Statistics.QuarantinedTransactions);
    }

    /// <param name="arrivals">Whole puts, patches and referrals, each with its version.</param>
    [Theory]
    [InlineData("w1 r1", Other, true, 1)]
    [InlineData("r1 w1", Other, true, 1)]
    [InlineData("w1 r2", Other, false, 2)]
    [InlineData("r2 w1", Other, false, 2)]
    [InlineData("w1 r2 p2", Holder, true, 1)]
    [InlineData("w1 p2 r2", Holder, true, 1)]
    [InlineData("r2 w1 p2", Holder, true, 1)]
    public void A_referral_should_not_take_the_place_of_the_values_that_it_refers_to(string arrivals, string self, bool isWhole, double baseVersion)
    {
        var (holder, shapes) = (new NodeName(Holder), new ShapeCache());
        var values = new RecordBuilder(shapes);
        values.SetText("name", "rex");
        var (whole, referral) = (values.Build(), Referral.To([holder], EncodedRecord.Empty, shapes));

        var row = arrivals.Split(' ').Aggregate((Row?)null, (before, arrival) => Referral.Merge(
            before, new Change(default, default, arrival[0] == 'p' ? ChangeKind.Patch : ChangeKind.Put, arrival[0] == 'r' ? referral : whole),
            new Stamp(arrival[1] - '0', holder), default, new NodeName(self)).Row)!;

        Assert.Equal((isWhole, baseVersion), (PartialRow.IsWhole(row.Value), row.Base.Version));
    }

    private static async Task<string> ReadAsync(ClusterNode node, params int[] ids) =>
        (await node.CallAsync(new { operation = "search_by_id", table = "dog", ids, get_attributes = new[] { "name", "age" } })).GetRawText();

    private static async Task FailsAsync(ClusterNode node, int id, string reason)
    {
        var error = await Assert.ThrowsAsync<OperationError>(() => ReadAsync(node, id));
        Assert.Equal(502, error.Status);
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }

    private async Task<ClusterNode> StartWithReferralsAsync()
    {
        _holder.Listen(Network).Put("dog", 0, new JsonObject { ["id"] = 0, ["age"] = 0 });
        _other.Listen(Network);
        var node = await StartAsync(new ClusterNodeOptions(Here) { Network = Network, Databases = ["data"] }.With(Holder, Other, Later));
        await Wait.UntilAsync(
            () => node.Has("dog", 0) && node.Databases.Find(DatabaseName.Data)!.Engine.Positions is { Copy: null, Cursors.Count: 2 }, "the copies have ended");
        Place(1);
        Place(2);
        await Wait.UntilAsync(() => node.Has("dog", 2), "the referrals are here");
        return node;
    }

    /// <summary>The holder stores the record, and sends its indexed attribute.</summary>
    private void Place(int id)
    {
        var put = ChangeOf(id, 0x11, new JsonObject { ["id"] = id, ["name"] = $"dog {id}", ["age"] = id });
        _holder.Merge(put);
        _holder.Log(put with { Action = 0x224, Value = new JsonObject { ["name"] = $"dog {id}" }, Holders = [Holder] });
    }

    private V5Change ChangeOf(int id, uint action, JsonObject value) => new(_holder.Tick(), _holder.Name, _holder.Table("dog"), V5Node.KeyOf(id), action, value);
}
