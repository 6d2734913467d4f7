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
    [InlineData(false, new byte[] { 0xC4, 3, 1, 2, 3 })]
    [InlineData(false, new byte[] { 0x91, 0xD6, 0xFF, 0x60, 0, 0, 0 })]
    [InlineData(true, new byte[] { 0xC4, 3, 1, 2, 3 })]
    public async Task Bytes_and_dates_without_a_type_should_stay_when_another_node_writes_them_back(bool routes, byte[] encoded)
    {
        var (prefix, quick) = (Loopback.TakePrefix(), new ResidencySettings { Interval = TimeSpan.FromMilliseconds(150), RouteToHolders = routes });
        var holder = await StartAsync(new ClusterNodeOptions(prefix + ".1") { Network = Network, Residency = quick });
        var other = await StartAsync(new ClusterNodeOptions(prefix + ".2") { Network = Network, Residency = quick });
        await holder.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id", residency = new { nodes = (string[])[holder.Name] } });
        await holder.CallAsync(new { operation = "insert", table = "dog", records = (object[])[new { id = 1, kept = 2 }] });
        var plain = Stored(holder)!.Value;
        var values = new List<byte>();
        for (var reader = new RecordReader(plain); reader.MoveNext();) values.AddRange(reader.Name == "kept" ? encoded : reader.Value);
        var put = new LocalWrite(new TableName("dog"), KeyCodec.FromNumber(1), WriteMode.Put, plain with { Values = values.ToArray() });
        await holder.Databases.Find(DatabaseName.Data)!.CommitOrThrowAsync<CommitResult>(new CommitRequest.Local([put], null));
        await other.CallAsync(new { operation = "add_node", url = holder.Url, authorization = Credentials });
        await Wait.UntilAsync(
            () => Stored(other) is { } record ? !routes && !PartialRow.IsWhole(record) : other.Spread.All.Any(table => table.Routed.IsProven),
            "the other node has given up the values");

        var read = await holder.CallAsync(new { operation = "search_by_id", table = "dog", ids = (int[])[1], get_attributes = (string[])["*"] });
        var kept = read[0].GetProperty("kept");
        await other.CallAsync(new { operation = "upsert", table = "dog", records = (object[])[new { id = 1, kept, name = "Rex" }] });
        await Wait.UntilAsync(() => Stored(holder)?.Shape.IndexOf("name") >= 0, "the holder has the update");
        Assert.True(RecordReader.TryFind(Stored(holder)!.Value, "kept", out var value));
        Assert.Equal(encoded, value.ToArray());

        // Without a replica nobody can tell whether the text stands for the stored value. Texts in other attributes are only texts.
        await Wait.UntilAsync(() => Stored(other) is not { } own || !PartialRow.IsWhole(own), "the other node has given up the values again");
        await holder.DisposeAsync();
        var (status, refusal) = await other.TryCallAsync(new { operation = "upsert", table = "dog", records = (object[])[new { id = 1, kept }] });
        Assert.True(status == 502, $"{status} {refusal}");
        await other.CallAsync(new { operation = "upsert", table = "dog", records = (object[])[new { id = 1, name = kept }] });
    }

    private static EncodedRecord? Stored(ClusterNode node)
    {
        using var view = node.Databases.Find(DatabaseName.Data)?.OpenView();
        return view?.Catalog.Find(new TableName("dog")) is { } table && view.ReadRow(table, KeyCodec.FromNumber(1)) is { } row
            ? row.Value with { Values = row.Value.Values.ToArray() } : null;
    }
}
