using System.Text.Json;
using Harper.Core.Residency;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>
/// Four nodes with the same records in three tables: <c>whole</c> on every node, <c>dog</c> with two copies by key, and <c>cat</c> placed by its region.
/// </summary>
public sealed class RoutedKennel : IAsyncLifetime
{
    public const int Size = 300;

    private static readonly string[] Regions = ["north", "south", "west"];

    private readonly Dictionary<string, TransportFaults> _faults = [];

    internal RoutedCluster Cluster { get; private set; } = null!;

    /// <summary>The first and the third node hold the north, the others the south.</summary>
    public static object ByRegion => new
    {
        by = "region",
        copies = 2,
        places = new[] { new { value = "north", shard = 1 }, new { value = "south", shard = 0 } },
    };

    public static Dictionary<string, object?> Record(int id)
    {
        var record = new Dictionary<string, object?>
        {
            ["id"] = id,
            ["name"] = $"{(id % 5 == 0 ? "Rex" : "bello")} {id * 7 % 101}",
            ["region"] = Regions[id % 3],
            ["weight"] = id % 11 == 0 ? null : id * 37 % 64 / 4d,
            ["tags"] = new[] { $"t{id % 4}", $"t{id % 9}" },
            ["about"] = new { rank = id * 13 % 600 },
            ["story"] = Convert.ToBase64String([.. Enumerable.Range(0, 375).Select(at => (byte)StableHash.Mix((ulong)((id * 375) + at)))]),
        };
        if (id % 7 != 0) record["age"] = id % 13;
        if (id % 6 != 0) record["v"] = new double[] { id % 17, id % 19, id % 23 };
        return record;
    }

    /// <summary>The answer without what differs between tables with the same records.</summary>
    public static async Task<string> AnswerAsync(ClusterNode node, string request, string table) =>
        (await node.CallAsync(request.Replace("TABLE", table, StringComparison.Ordinal))).GetRawText();

    public static string Statement(string sql) => JsonSerializer.Serialize(new { operation = "sql", sql });

    public static string Search(string members, string select = """["id","name","age"]""") =>
        $$"""{"operation":"search_by_conditions","table":"TABLE","get_attributes":{{select}},{{members}}}""";

    public long ReceivedBy(ClusterNode node) => _faults[node.Name].Received;

    public async ValueTask InitializeAsync()
    {
        Cluster = await RoutedCluster.StartAsync(4, new { replicateTo = 1 }, options: given => given with { Faults = _faults[given.Name] = new() });
        await Cluster.CreateAsync("cat", ByRegion);
        await Cluster[0].CallAsync(new { operation = "create_table", table = "whole", primary_key = "id" });
        foreach (var table in new[] { "dog", "cat", "whole" })
        {
            await Cluster[0].CallAsync(new { operation = "insert", table, records = Enumerable.Range(0, Size + 20).Select(Record) });
            await Cluster[0].CallAsync(new { operation = "update", table, records = Enumerable.Range(0, 30).Select(id => new { id = id * 3, age = 20 }) });
            await Cluster[0].CallAsync(new { operation = "delete", table, ids = Enumerable.Range(Size, 20) });
        }

        await Wait.UntilAsync(() => Cluster.Nodes.TrueForAll(node => RoutedCluster.Stored(node, Size, "whole") is { Exists: false }), "all have the rest");
        await Cluster.UntilAttributesAgreeAsync();
        await UntilCalmAsync();
    }

    public Task UntilCalmAsync() => UntilCalmAsync(Cluster);

    internal static Task UntilCalmAsync(RoutedCluster cluster) => Wait.UntilAsync(
        () => cluster.Nodes.TrueForAll(node => node.Spread.All.All(table => table.Routed is { IsProven: true, IsBehind: false } && !HasPassingRows(table))),
        "the tables are calm");

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();

    private static bool HasPassingRows(Harper.Actors.Residency.SpreadTable table)
    {
        using var view = table.Database.OpenView();
        return view.PassingKeys(table.In(view.Catalog)!).Any();
    }
}
