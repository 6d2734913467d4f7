using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Routing;
using Harper.Core.Storage;
using Harper.Core.Storage.Memory;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>Replicas lose writes that they had confirmed, as on a disk that was put back or that lies about its syncs (rule 47).</summary>
public sealed class SetBackReplicaSpecs
{
    private const string Folders = "/databases", Gone = "Records may be gone for good";

    private static readonly int[] Ids = [.. Enumerable.Range(0, 50)];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Records_should_come_back_from_the_other_replica_or_raise_an_alarm(int setBack)
    {
        var disks = new Dictionary<string, MemoryStoreFactory>();
        await using var cluster = await RoutedCluster.StartAsync(3, new { nodes = (string[])["127.0.0.1", "127.0.0.2"] }, options: options =>
        {
            disks[options.Name] = options.Stores;
            return options with { IsBrisk = true };
        });
        await cluster.UntilStreamingAsync();
        var writer = cluster[2];
        var images = cluster.Nodes[..setBack].ConvertAll(replica => ImageOf(disks[replica.Name]));
        await writer.CallAsync(new { operation = "insert", table = "dog", records = Ids.Select(id => new { id }) });
        var log = writer.Databases.Find(DatabaseName.Data)!;
        var written = log.Engine.Positions.Through[new NodeName(writer.Name)];
        await Wait.UntilAsync(
            () => Array.TrueForAll(Ids, id => RoutedCluster.Stored(writer, id) is null)
                && log.Engine.Positions.Confirmed.Values.Count(position => position >= written) == 2,
            "the writer has given its rows up");
        foreach (var node in cluster.Nodes) await node.Databases.Find(DatabaseName.Data)!.CommitAsync(new CommitRequest.TrimLog(double.MaxValue));

        // Each meets the writer alone, because a copy from the other replica would hide the loss.
        var stopped = cluster.Nodes[..2];
        foreach (var replica in stopped) await cluster.StopAsync(replica);
        foreach (var (at, image) in images.Index())
        {
            var again = stopped[at] = await cluster.StartAgainAsync(stopped[at], options => options with { Stores = image });
            await Wait.UntilAsync(
                () => again.Databases.Find(DatabaseName.Data)?.Engine.Positions.Through.GetValueOrDefault(new NodeName(writer.Name)) >= written, "its copy");
            await cluster.StopAsync(again);
        }

        foreach (var replica in stopped) await cluster.StartAgainAsync(replica);
        if (setBack == 1)
        {
            await Wait.UntilAsync(() => Array.TrueForAll(Ids, id => RoutedCluster.Stored(cluster[0], id) is not null), "the replica has its share");
            Assert.DoesNotContain(Gone, await StatusAsync(writer), StringComparison.Ordinal);
            return;
        }

        await UntilAlarmAsync(writer, isRaised: true);
        await cluster.UntilProvenAsync();
        await writer.CallAsync(new { operation = "set_residency", table = "dog", residency = new { nodes = (string[])["127.0.0.1", "127.0.0.2"] } });
        foreach (var node in cluster.Nodes) await UntilAlarmAsync(node, isRaised: false);
    }

    [Fact]
    public async Task A_replica_should_begin_anew_once_more_when_the_next_one_turns_out_to_lack_the_same_writes()
    {
        await using var cluster = await RoutedCluster.StartAsync(2, new { copies = 2 });
        var (first, second, lost) = (new NodeName(cluster[0].Name), new NodeName(cluster[1].Name), new SetBackReplicas());
        var routed = RoutedCluster.Routed(cluster[0]);
        var (table, catalog) = (routed.Table.Definition!, routed.Table.Database.Engine.Catalog);

        lost.Note(first, after: 10, upTo: 20, catalog);
        var told = RoutingReport.Read((routed.Steering.Report() with { SetBack = lost.Of(table) }).Write());
        Assert.Equal(20, told.SetBack[first]);
        lost.Hear(first, table, told with { Routing = table.Routing! with { Joined = 20 } });
        Assert.Empty(lost.Of(table));

        lost.Note(second, after: 15, upTo: 20, catalog);
        Assert.Equal((Math.BitIncrement(20d), 20d), (lost.Of(table)[first], lost.Of(table)[second]));
    }

    private static Task UntilAlarmAsync(ClusterNode node, bool isRaised) => Wait.UntilAsync(
        async () => (await StatusAsync(node)).Contains(Gone, StringComparison.Ordinal) == isRaised, $"{node.Name} has the alarm: {isRaised}",
        ask: () => StatusAsync(node));

    private static async Task<string> StatusAsync(ClusterNode node) => (await node.CallAsync(new { operation = "residency_status" })).ToString();

    private static MemoryStoreFactory ImageOf(MemoryStoreFactory disk)
    {
        var image = new MemoryStoreFactory();
        foreach (var folder in disk.FindFolders(Folders).Select(name => Path.Combine(Folders, name)))
        {
            var (from, to) = (disk.Find(folder).Copy(), image.Open(folder));
            using var batch = to.CreateBatch();
            foreach (var family in Enum.GetValues<Family>())
            {
                using var cursor = from.Cursor(family);
                for (cursor.Seek([]); cursor.Valid; cursor.Next()) batch.Put(family, cursor.Key, cursor.Value);
            }

            to.Write(batch, sync: true);
        }

        return image;
    }
}
