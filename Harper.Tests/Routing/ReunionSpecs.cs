using System.Runtime.CompilerServices;
using Harper.Actors.Residency;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>A replica that is back answers questions before the changes that it has missed are there.</summary>
[Slow]
public sealed class ReunionSpecs
{
    [Fact]
    public async Task No_read_should_go_back_to_what_a_returning_replica_still_has()
    {
        await using var cluster = await RoutedCluster.StartAsync(3, new { copies = 2 }, options: options => options with { IsBrisk = true });
        var (writer, away, ids) = (cluster[0], cluster[2], Enumerable.Range(0, 24).ToArray());
        object[] places = [new { value = "old", nodes = new[] { away.Name } }, new { value = "new", nodes = new[] { writer.Name } }];
        await cluster.CreateAsync("placed", new { by = "home", copies = 1, places });
        await cluster.UntilStreamingAsync();
        await WriteAsync("insert", "dog", "old", 2);
        await WriteAsync("insert", "placed", "old", 1);
        await Wait.UntilAsync(() => ids.All(id => RoutedCluster.Stored(writer, id, "placed") is null), "the records have left their writer");
        await cluster.UntilAttributesAgreeAsync();

        await cluster.StopAsync(away);
        foreach (var node in cluster.Nodes) await node.CallAsync(new { operation = "pause_link", hostname = away.Name });
        await Wait.UntilAsync(() => cluster.Nodes.SelectMany(node => node.Spread.All).All(table => !table.Routed.IsPresent(new(away.Name))), "it is away");
        foreach (var node in cluster.Nodes) await TurnOfKeepers(node.Spread.Actors).WaitAsync(TestContext.Current.CancellationToken);
        await WriteAsync("update", "dog", "new", 0);
        await WriteAsync("insert", "placed", "new", 0);

        // Only the returning replica may have old rows.
        await Wait.UntilAsync(() => VersionOfWriterAt(cluster[1]) >= VersionOfWriterAt(writer), "the remaining replica has the writes");
        await cluster.StartAgainAsync(away);
        await Wait.UntilAsync(
            () => cluster.Nodes.SelectMany(node => node.Spread.All).Select(table => table.Routed)
                .All(routed => routed is { IsProven: true, IsBehind: false } && routed.Members.All(routed.IsPresent)),
            "it is back");

        var stale = new List<string>();
        foreach (var (node, table) in cluster.Nodes.SelectMany(node => new[] { (node, "dog"), (node, "placed") }))
        {
            object[] reads =
            [
                new { operation = "search_by_id", table, ids, get_attributes = (string[])["home"] },
                new { operation = "sql", sql = $"SELECT home FROM data.{table} WHERE home = 'old'" },
                new { operation = "sql", sql = $"SELECT home, COUNT(*) FROM data.{table} GROUP BY home" },
            ];
            foreach (var read in reads)
                if ((await node.CallAsync(read)).ToString().Contains("old", StringComparison.Ordinal)) stale.Add($"{node.Name} {read}");
        }

        Assert.True(stale.Count == 0, string.Join('\n', stale));
        foreach (var node in cluster.Nodes[..2])
        {
            TurnOfKeepers(node.Spread.Actors).Release();
            await node.CallAsync(new { operation = "resume_link", hostname = away.Name });
        }

        await Wait.UntilAsync(() => cluster.Nodes.SelectMany(node => node.Spread.All).All(table => table.Routed.Reunion.IsOver), "one answer is enough again");

        Task WriteAsync(string operation, string table, string home, int replicatedConfirmation) =>
            writer.CallAsync(new { operation, table, records = ids.Select(id => new { id, home }), replicatedConfirmation });

        double VersionOfWriterAt(ClusterNode node) => RoutedCluster.Routed(node).Table.Database.Engine.Positions.Through.GetValueOrDefault(new(writer.Name));
    }

    [Fact]
    public async Task A_count_should_not_rest_on_a_replica_whose_links_are_paused()
    {
        await using var cluster = await RoutedCluster.StartAsync(2, new { copies = 2 }, options: options => options with { IsBrisk = true });
        var (writer, paused) = (cluster[0], cluster[1]);

        // The keepers would hand the rows over after some seconds.
        foreach (var node in cluster.Nodes) await TurnOfKeepers(node.Spread.Actors).WaitAsync(TestContext.Current.CancellationToken);
        await paused.CallAsync(new { operation = "pause_link", hostname = "*" });
        await writer.CallAsync(new { operation = "insert", table = "dog", records = Enumerable.Range(0, 24).Select(id => new { id }) });
        var count = new { operation = "sql", sql = "SELECT COUNT(*) AS n FROM data.dog" };
        await Wait.UntilAsync(async () => $"{await paused.CallAsync(count)}" == """[{"n":24}]""", "all records are counted");
        Assert.Null(RoutedCluster.Stored(paused, 0));

        foreach (var node in cluster.Nodes) TurnOfKeepers(node.Spread.Actors).Release();
        await paused.CallAsync(new { operation = "resume_link", hostname = "*" });
        await Wait.UntilAsync(() => cluster.Nodes.TrueForAll(node => !RoutedCluster.Routed(node).Header().IsReturning), "one answer is enough again");
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_mover")]
    private static extern ref SemaphoreSlim TurnOfKeepers(PlacementActors actors);
}
