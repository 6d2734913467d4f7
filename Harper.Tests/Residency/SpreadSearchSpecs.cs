using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Actors.Operations;
using Harper.Actors.Residency;
using Harper.Actors.Resources;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Residency;
using Harper.Core.Rest;
using Harper.Core.Schema;
using Harper.Tests.Cluster;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Residency;

/// <summary>A search of a spread table is complete or fails, fetches in batches, and waits for holders without a thread.</summary>
[Slow]
public sealed class SpreadSearchSpecs : ClusterSpecBase
{
    private const int Rows = 120;

    private static readonly ResidencySettings Quick = new() { Interval = TimeSpan.FromMilliseconds(150), RepairAfter = TimeSpan.FromMilliseconds(500) };

    private readonly List<TransportFaults> _faults = [];

    [Fact]
    public async Task A_search_should_not_leave_out_records_that_went_to_a_node_which_the_searcher_cannot_reach()
    {
        var (a, b, c, d) = (await JoinAsync(), await JoinAsync(), await JoinAsync(), await JoinAsync());
        await a.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id", replicateTo = 1 });
        await a.CallAsync(new { operation = "insert", table = "dog", records = Enumerable.Range(0, Rows).Select(id => new { id, age = 3 }) });

        // There are two copies of everything also while the insert has reached only two nodes.
        await Wait.UntilAsync(() => Nodes.TrueForAll(node => CopiesOn("dog", node).Sum() > 0), "the insert has reached every node");
        await Wait.UntilAsync(() => CopiesOn("dog", a, b, c, d).All(copies => copies == 2), "each record has two copies");
        foreach (var node in new[] { a, b, c }) await Task.WhenAll(node.Faulty!.CutAsync(d.Name), d.Faulty!.CutAsync(node.Name));
        await Wait.UntilAsync(() => CopiesOn("dog", a, b, c).All(copies => copies == 2) && TableOf(b).Status is { IsChecking: false }, "it is repaired");

        foreach (var node in new[] { a, c })
        {
            node.Faulty!.Mend(d.Name);
            d.Faulty!.Mend(node.Name);
        }

        await Wait.UntilAsync(() => CopiesOn("dog", a, b).Contains(0), "some record lies only on the other two");
        await c.DisposeAsync();
        var search = new { operation = "search_by_value", table = "dog", attribute = "age", value = 3, get_attributes = new[] { "id" } };
        try
        {
            Assert.Equal(Rows, (await b.CallAsync(search)).GetArrayLength());
        }
        catch (OperationError incomplete)
        {
            Assert.Equal(502, incomplete.Status);
        }
    }

    [Theory]
    [SlowData(false)]
    [InlineData(true)]
    [Sampled]
    public async Task Every_way_to_read_should_answer_as_the_holder_does_without_blocking_a_thread(bool isRouted)
    {
        var (reader, holder) = (await JoinAsync(isRouted), await JoinAsync(isRouted));
        await DeclareAsync(reader, holder);
        await Wait.UntilAsync(
            () => !isRouted || Nodes.SelectMany(node => node.Spread.All).All(table => table.Routed is { IsProven: true, Routing.Filters: true }),
                "it is routed");
        (string Table, string Key, string Query)[] reads =
        [
            ("breed", "", "limit(100)"), ("breed", "", "id=7"), ("breed", "", "id=ge=7&id=le=50&sort(-id)"), ("breed", "", "id=3|id=5|size=2"),
            ("breed", "", "sort(-size)"), ("breed", "", "dogs.name=dog%209"), ("breed", "", "size=1&select(id,dogs{name,breed{size}})"),
            ("dog", "", "select(name,breed{name})&limit(100)"), ("dog", "", "breed.size=2&select(id)"), ("dog", "", "id=lt=40&breed.name=breed%205"),
            ("dog", "", "sort(breed.name)&limit(5)"), ("dog", "", "breed.size=1|name=dog%202"), ("dog", "4", "select(breed{name})"), ("dog", "4.breed", ""),
            ("toy", "", "dog.breed.size=3"), ("dog", "", "id=lt=9&select(id,toys{name})"), ("dog", "", "toys.name=toy%201"),
        ];
        foreach (var (table, key, query) in reads)
        {
            var expected = await ReadAsync(holder, table, key, query);
            Assert.NotEqual("[]", expected);
            Assert.Equal(expected, await ReadAsync(reader, table, key, query));
            Assert.True(reader.Data.Spread.BlockedReads == 0, $"{table}/{key}?{query} has blocked a thread");
        }

        var before = await AskedAsync();
        await ReadAsync(reader, "dog", "", "select(name,breed{name})");
        await ReadAsync(reader, "dog", "", "id=ge=0&breed.name=none");
        Assert.InRange(await AskedAsync() - before, 2, Rows / 2);

        _faults[0].Stalls = () => true;
        var failures = await Task.WhenAll(new[] { reads[0], reads[1], reads[2], reads[7], reads[10], reads[12] }
            .Select(read => Assert.ThrowsAsync<OperationError>(() => ReadAsync(reader, read.Table, read.Key, read.Query))));
        _faults[0].Stalls = null;
        Assert.All(failures, failure => Assert.Equal(502, failure.Status));
        Assert.Equal(0, reader.Data.Spread.BlockedReads);

        // The count includes the few questions by which nodes watch each other.
        async Task<long> AskedAsync() => (long)(await reader.Running.Admin.FindAsync("node/peers/~residency", Wait.Deadline, default))!
            .Children.Single().Figures.Single(figure => figure.Key == "asked").Value!;
    }

    [Fact]
    public async Task Related_records_that_are_too_large_to_be_kept_should_still_be_read_whole()
    {
        var (reader, holder) = (await JoinAsync(), await JoinAsync());
        await DeclareAsync(reader, holder);
        var large = Enumerable.Range(0, 12).Select(id => new { id, name = new string('x', 1 << 20), dogId = 100 });
        await holder.CallAsync(new { operation = "update", table = "toy", records = large });
        await holder.InsertAsync("later", 1, "");
        await Wait.UntilAsync(() => reader.Has("later", 1) && CopiesOn("toy", reader).Sum() == 0, "the large values have left");

        foreach (var (table, query) in new[] { ("dog", "id=100&select(toys{id})"), ("toy", "dog.name=dog%20100&select(id)"), ("dog", "toys.name=toy%20119") })
            Assert.Equal(await ReadAsync(holder, table, "", query), await ReadAsync(reader, table, "", query));
    }

    private static SpreadTable TableOf(ClusterNode node) => node.Data.Spread.All.Single();

    private static int[] CopiesOn(string table, params ClusterNode[] nodes)
    {
        var copies = new int[Rows];
        foreach (var node in nodes)
        {
            using var view = node.Databases.Find(DatabaseName.Data)?.OpenView();
            if (view?.Catalog.Find(new TableName(table)) is not { } definition) continue;
            for (var id = 0; id < Rows; id++)
                copies[id] += view.ReadRow(definition, KeyCodec.FromNumber(id)) is { } row && PartialRow.IsWhole(row.Value) ? 1 : 0;
        }

        return copies;
    }

    private static async Task<string> ReadAsync(ClusterNode node, string table, string key, string query)
    {
        using var session = node.Data.With(new OperationSettings { ReadDeadline = Wait.Deadline * 2 }).Open(OperationNode.Admin);
        var request = new ResourceRequest { Method = "GET", Target = new ResourceTarget(key, query), Data = session, Body = GivenBody.Empty };
        var definition = node.Databases.Find(DatabaseName.Data)!.Engine.Catalog.Find(new TableName(table))!;
        var answer = await new TableResource(DatabaseName.Data, definition).RunAsync(request, default);
        using var bytes = new MemoryStream();
        await using (var json = new Utf8JsonWriter(bytes))
        {
            if (answer.Stream is { } stream) await stream(json, default);
            else answer.Value!(json);
        }

        return JsonNode.Parse(bytes.ToArray())!.ToJsonString();
    }

    /// <summary>Dogs lie everywhere, their breeds and toys only on the holder.</summary>
    private static async Task DeclareAsync(ClusterNode reader, ClusterNode holder)
    {
        var elsewhere = new TableResidency(ResidencyRule.Parse($$"""{"nodes":["{{holder.Name}}"]}"""));
        TableSpec[] tables =
        [
            Table("dog", "breedId", One("breed", "breedId"), Many("toy", "dogId")),
            Table("breed", "size", Many("dog", "breedId")) with { Residency = elsewhere },
            Table("toy", "dogId", One("dog", "dogId")) with { Residency = elsewhere },
        ];
        foreach (var node in new[] { holder, reader })
        {
            var (database, _) = await node.Databases.CreateAsync(DatabaseName.Data);
            await database.CommitAsync(new CommitRequest.Schema([.. tables.Select(table => new SchemaEdit.EnsureTable(table, Declared: true))]));
        }

        var ids = Enumerable.Range(0, Rows);
        await holder.CallAsync(new { operation = "insert", table = "dog", records = ids.Select(id => new { id, name = $"dog {id}", breedId = id }) });
        await holder.CallAsync(new { operation = "insert", table = "breed", records = ids.Select(id => new { id, name = $"breed {id}", size = id % 7 }) });
        await holder.CallAsync(new { operation = "insert", table = "toy", records = ids.Select(id => new { id, name = $"toy {id}", dogId = id / 2 }) });
        await holder.InsertAsync("later", 0, "");
        await Wait.UntilAsync(
            () => reader.Has("later", 0) && CopiesOn("breed", reader).Sum() + CopiesOn("toy", reader).Sum() == 0, "the values have left");

        static TableSpec Table(string name, string indexed, params DerivedAttribute[] derived) =>
            new(new TableName(name), "id", [new(0, "id", "Int", IsPrimaryKey: true), new(1, "name", "String"), new(2, indexed, "Int", Indexed: true)])
            {
                SchemaDefined = true,
                Derived = new DerivedAttributes([.. derived]),
            };

        static DerivedAttribute One(string table, string from) => new(table, table) { Relationship = new(DatabaseName.Data, new TableName(table), from, null) };

        static DerivedAttribute Many(string table, string to) =>
            new($"{table}s", table, true) { Relationship = new(DatabaseName.Data, new(table), null, to) };
    }

    private async Task<ClusterNode> JoinAsync(bool isRouted = false)
    {
        _faults.Add(new TransportFaults());
        var node = await StartAsync(new($"127.0.0.{Nodes.Count + 2}")
        {
            Network = Network,
            Residency = Quick with { RouteToHolders = isRouted },
            Faults = _faults[^1]
        });
        if (Nodes.Count > 1) await node.CallAsync(new { operation = "add_node", url = Nodes[0].Url, authorization = Credentials });
        await Wait.UntilAsync(() => Nodes.TrueForAll(each => each.Connected.Length == Nodes.Count - 1), "all are connected");
        return node;
    }
}
