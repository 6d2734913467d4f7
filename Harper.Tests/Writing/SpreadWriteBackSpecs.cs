using Harper.Actors.Data;
using Harper.Actors.Residency;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Residency;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Tests.Cluster;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Writing;

/// <summary>A record can be written back also at a node that does not hold its values.</summary>
[Slow]
public sealed class SpreadWriteBackSpecs : ClusterSpecBase
{
    [Theory]
    [InlineData("image/png", false)]
    [InlineData("text/html", false)]
    [InlineData("text/html", true)]
    public async Task A_blob_that_another_node_holds_should_stay_when_its_record_is_written_back(string contentType, bool routes)
    {
        var (prefix, quick) = (Loopback.TakePrefix(), new ResidencySettings { Interval = TimeSpan.FromMilliseconds(150), RouteToHolders = routes });
        var holder = await StartAsync(new ClusterNodeOptions(prefix + ".1") { Network = Network, Residency = quick });
        var other = await StartAsync(new ClusterNodeOptions(prefix + ".2") { Network = Network, Residency = quick });
        object[] attributes = [new { name = "pic", type = "Blob" }];
        var residency = new { nodes = (string[])[holder.Name] };
        await holder.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id", attributes, residency });
        await holder.CallAsync(new { operation = "insert", table = "dog", records = (object[])[new { id = 1, pic = new { contentType, base64 = "PGI+" } }] });
        await other.CallAsync(new { operation = "add_node", url = holder.Url, authorization = Credentials });
        await Wait.UntilAsync(
            () => Stored(other) is { } record ? !routes && !PartialRow.IsWhole(record) : other.Spread.All.Any(table => table.Routed.IsProven),
            "the other node has given up the values");

        var read = await other.CallAsync(new { operation = "search_by_id", table = "dog", ids = (int[])[1], get_attributes = (string[])["*"] });
        var pic = read[0].GetProperty("pic");
        await other.CallAsync(new { operation = "update", table = "dog", records = (object[])[new { id = 1, pic, name = "Rex" }] });
        await Wait.UntilAsync(() => Stored(holder)?.Shape.IndexOf("name") >= 0, "the holder has the update");
        Assert.True(RecordReader.TryFind(Stored(holder)!.Value, "pic", out var value));
        Assert.True(BlobValue.TryRead(value, out var blob));
        Assert.Equal($"{contentType} 3", $"{blob.Type} {blob.Size}");
    }

    [Theory]
    [SlowData(false, false, new byte[] { 0xC4, 3, 1, 2, 3 })]
    [SlowData(false, true, new byte[] { 0x91, 0xD6, 0xFF, 0x60, 0, 0, 0 })]
    [SlowData(true, false, new byte[] { 0xC4, 3, 1, 2, 3 })]
    [InlineData(true, true, new byte[] { 0xC4, 3, 1, 2, 3 })]
    [Sampled]
    public async Task Bytes_and_dates_without_a_type_should_stay_when_another_node_writes_them_back(bool routes, bool readsAtHolder, byte[] encoded)
    {
        var (prefix, quick) = (Loopback.TakePrefix(), new ResidencySettings { Interval = TimeSpan.FromMilliseconds(150), RouteToHolders = routes });
        var holder = await StartAsync(new ClusterNodeOptions(prefix + ".1") { Network = Network, Residency = quick });
        var other = await StartAsync(new ClusterNodeOptions(prefix + ".2") { Network = Network, Residency = quick });
        await holder.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id", residency = new { nodes = (string[])[holder.Name] } });
        await PutAsync(holder, encoded);
        await other.CallAsync(new { operation = "add_node", url = holder.Url, authorization = Credentials });
        await Wait.UntilAsync(
            () => Stored(other) is { } record ? !routes && !PartialRow.IsWhole(record) : other.Spread.All.Any(table => table.Routed.IsProven),
            "the other node has given up the values");

        var reading = new { operation = "search_by_id", table = "dog", ids = (int[])[1], get_attributes = (string[])["*"] };
        var read = await (readsAtHolder ? holder : other).CallAsync(reading);
        var kept = read[0].GetProperty("kept");
        await other.CallAsync(new { operation = "upsert", table = "dog", records = (object[])[new { id = 1, kept, name = "Rex" }] });
        await Wait.UntilAsync(() => Stored(holder)?.Shape.IndexOf("name") >= 0, "the holder has the update");
        Assert.True(RecordReader.TryFind(Stored(holder)!.Value, "kept", out var value));
        Assert.Equal(encoded, value.ToArray());

        // Without a replica nobody can tell whether the text stands for the stored value. Texts in other attributes are only texts.
        await Wait.UntilAsync(() => Stored(other) is not { } own || !PartialRow.IsWhole(own), "the other node has given up the values again");
        await holder.DisposeAsync();
        await AssertRefusedAsync();
        await Wait.UntilAsync(() => IsStored(other), "the attribute is noted in the store");
        other = await RestartAsync(other);
        await AssertRefusedAsync();
        await other.CallAsync(new { operation = "upsert", table = "dog", records = (object[])[new { id = 1, name = kept }] });

        async Task AssertRefusedAsync()
        {
            var (status, refusal) = await other.TryCallAsync(new { operation = "upsert", table = "dog", records = (object[])[new { id = 1, kept }] });
            Assert.True(status == 502, $"{status} {refusal}");
        }
    }

    [Fact]
    public async Task Values_from_before_a_table_was_spread_should_be_noted()
    {
        var node = await StartAsync(new ClusterNodeOptions("127.0.0.1") { Network = Network });
        await node.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id" });
        await PutAsync(node, [0xC4, 3, 1, 2, 3]);
        await node.CallAsync(new { operation = "set_residency", table = "dog", residency = new { copies = 1 } });
        await Wait.UntilAsync(() => IsStored(node), "the attribute is noted in the store");
    }

    private static async Task PutAsync(ClusterNode node, byte[] kept)
    {
        await node.CallAsync(new { operation = "insert", table = "dog", records = (object[])[new { id = 1, kept = 2 }] });
        var plain = Stored(node)!.Value;
        var values = new List<byte>();
        for (var reader = new RecordReader(plain); reader.MoveNext();) values.AddRange(reader.Name == "kept" ? kept : reader.Value);
        var put = new LocalWrite(new TableName("dog"), KeyCodec.FromNumber(1), WriteMode.Put, plain with { Values = values.ToArray() });
        await node.Databases.Find(DatabaseName.Data)!.CommitOrThrowAsync<CommitResult>(new CommitRequest.Local([put], null));
    }

    private static bool IsStored(ClusterNode node) =>
        node.Spread.All.Any(table => table.Notes!.Disguised is { IsStored: true } disguised && disguised.Known.ContainsKey("kept"));

    private static EncodedRecord? Stored(ClusterNode node)
    {
        using var view = node.Databases.Find(DatabaseName.Data)?.OpenView();
        return view?.Catalog.Find(new TableName("dog")) is { } table && view.ReadRow(table, KeyCodec.FromNumber(1)) is { } row
            ? row.Value with { Values = row.Value.Values.ToArray() } : null;
    }
}
