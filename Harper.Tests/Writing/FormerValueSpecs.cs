using System.Text.Json;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Host.Schema;
using Harper.Tests.Routing;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Writing;

/// <summary>A table whose types have changed answers like its twin, which has had the new types from the start.</summary>
[Slow]
public sealed class FormerValueSpecs
{
    private const string Before = "id: ID @primaryKey  n: String #  day: String #  on: String #  word: Int #  list: [String] #  home: Any  tag: Int";
    private const string After = "id: Int @primaryKey  n: Float #  day: Date #  on: Boolean #  word: String #  list: [Int] #  home: Home  tag: Int";

    private static readonly string[] Statements =
    [
        .. from test in (string[])
           [
               "id = 5", "id <> 5", "id > 17", "9 >= id", "id IN (3, 4, 30)", "n = 7.5", "n <> 7.5", "n BETWEEN 8 AND 12", "n NOT IN (1.5, 3)", "n > id", "n BETWEEN '3' AND tag * 2",
               "day > '2024-01-20'", "day = '2024-01-04'", "`on`", "`on` = false", "word = '5'", "word > '2'", "word LIKE '1%'", "home->zip < 11",
               "home->open = true", "n IN (SELECT id FROM T)", "EXISTS (SELECT 1 FROM T o WHERE o.id = a.n)",
           ]
           select $"SELECT tag FROM T a WHERE {test} ORDER BY tag",
        .. from order in (string[])["id", "id DESC", "n DESC", "day", "word", "`on`, id"] select $"SELECT tag FROM T ORDER BY {order} LIMIT 12",
        "SELECT MIN(n), MAX(n), MAX(id), MIN(day), MAX(word), SUM(n), COUNT(DISTINCT `on`) FROM T",
        "SELECT `on`, COUNT(*) FROM T GROUP BY `on` ORDER BY 1",
        "SELECT id, tag FROM T GROUP BY id ORDER BY id",
        "SELECT a.tag, b.tag FROM T a JOIN T b ON b.id = a.n ORDER BY 1",
        "SELECT tag FROM (SELECT * FROM T) s WHERE n < 9 ORDER BY n",
    ];

    private static readonly (object Attribute, string Comparator, object Value)[] Tests =
    [
        ("id", "greater_than", 17), ("id", "not_equal", 5), ("n", "equals", 7.5), ("n", "between", new[] { 8, 12 }), ("n", "not_equal", 7.5),
        ("day", "less_than", "2024-01-09"), ("on", "equals", true), ("word", "starts_with", "1"), ("word", "less_than", "2"), ("list", "equals", 7),
        ("list", "greater_than", 20), (new[] { "home", "zip" }, "less_than", 11),
    ];

    [Theory]
    [InlineData("", "", 1)]
    [InlineData("@indexed", "", 1)]
    [InlineData("@indexed", "@residency(copies: 1)", 3)]
    public async Task Searches_sorts_and_statements_should_take_old_values_in_their_new_type(string index, string residency, int nodes)
    {
        await using var cluster = await RoutedCluster.StartAsync(nodes, null);
        await DeclareAsync(cluster[0], "changed", residency, Before.Replace("#", index));
        await DeclareAsync(cluster[0], "twin", residency, After.Replace("#", index));
        if (nodes > 1) await Task.WhenAll(cluster.UntilProvenAsync("changed"), cluster.UntilProvenAsync("twin"));
        var ids = Enumerable.Range(0, 24).ToList();

        // The new types could overtake the rows. The replicas would then report no old values, and correct that only later.
        await InsertAsync(cluster[0], "changed", ids.Where(id => id % 2 == 1).Select(Old), replicatedConfirmation: nodes - 1);
        await DeclareAsync(cluster[0], "changed", residency, After.Replace("#", index));
        await InsertAsync(cluster[0], "changed", ids.Where(id => id % 2 == 0).Select(New));
        await InsertAsync(cluster[0], "twin", ids.Select(New));
        foreach (var node in cluster.Nodes)
        {
            await Wait.UntilAsync(
                async () => Definition(node, "changed")?.KeyType == "Int" && await CountAsync(node, "changed") + await CountAsync(node, "twin") == 48, "all came");
            foreach (var sql in Statements) await CompareAsync(node, table => new { operation = "sql", sql = sql.Replace(" T", $" data.{table}") });
            foreach (var (attribute, comparator, value) in Tests) await CompareAsync(node, table => Search(table, "tag", new { attribute, comparator, value }));
            foreach (var sort in (object[])["id", "n", "day", "word", new[] { "home", "zip" }])
                await CompareAsync(node, table => Search(table, sort, new { attribute = "n", comparator = "greater_than", value = 2 }));
        }

        var shown = await cluster[0].CallAsync(new { operation = "sql", sql = "SELECT id, n FROM data.changed WHERE id = 5" });
        Assert.Equal("""[{"id":"5","n":"7.50"}]""", shown.GetRawText());
        await cluster[0].CallAsync(new { operation = "sql", sql = "UPDATE data.changed SET n = n, day = day, `on` = `on`, word = word, list = list, home = home" });
        await Wait.UntilAsync(() => cluster.Nodes.TrueForAll(node => Doubted(node, "changed") is ["id"]), "only the keys are old");
        await cluster[0].CallAsync(new { operation = "sql", sql = "DELETE FROM data.changed WHERE id <> 5" });
        await Wait.UntilAsync(async () => await CountAsync(cluster[0], "changed") == 1, "one record is left");
    }

    [Fact]
    public async Task Every_node_should_know_of_the_one_old_value_that_a_single_holder_has()
    {
        await using var cluster = await RoutedCluster.StartAsync(3, null);
        await DeclareAsync(cluster[0], "dog", "@residency(copies: 1)", "id: Int @primaryKey  n: String");
        await cluster.UntilProvenAsync();
        await InsertAsync(cluster[0], "dog", [new { id = 1, n = "7" }]);
        await DeclareAsync(cluster[0], "dog", "@residency(copies: 1)", "id: Int @primaryKey  n: Int");
        await Wait.UntilAsync(() => cluster.Nodes.TrueForAll(node => Definition(node, "dog")!.Find("n")!.Type == "Int"), "all follow");
        await Wait.UntilAsync(() => cluster.Nodes.Count(node => !Definition(node, "dog")!.Former.Here.IsEmpty) == 1, "one node has the record");
        foreach (var node in cluster.Nodes) await Wait.UntilAsync(async () => await CountAsync(node, "dog WHERE n > 5") == 1, $"{node.Name} finds it");

        await cluster[0].CallAsync(new { operation = "update", table = "dog", records = new[] { new { id = 1, n = 7 } } });
        await Wait.UntilAsync(() => cluster.Nodes.TrueForAll(node => Doubted(node, "dog") is []), "no doubt is left");
    }

    [Fact]
    public async Task An_old_value_that_a_peer_sends_later_should_be_found()
    {
        await using var cluster = await RoutedCluster.StartAsync(2, null);
        await DeclareAsync(cluster[0], "dog", "", "id: Int @primaryKey  n: String @indexed");
        await DeclareAsync(cluster[1], "dog", "", "id: Int @primaryKey  n: Int @indexed");
        Assert.Empty(Doubted(cluster[1], "dog"));
        await InsertAsync(cluster[0], "dog", [new { id = 1, n = "7" }]);
        await Wait.UntilAsync(() => cluster[1].Has("dog", 1), "it has come");
        await Wait.UntilAsync(async () => await CountAsync(cluster[1], "dog WHERE n > 5") == 1, "it is found");
    }

    [Fact]
    public async Task A_large_table_should_be_looked_through_after_a_change_and_after_an_upgrade()
    {
        await using var cluster = await RoutedCluster.StartAsync(1, null);
        await DeclareAsync(cluster[0], "dog", "", "id: Int @primaryKey  n: Any  m: Any");
        await InsertAsync(cluster[0], "dog", Enumerable.Range(0, 9000).Select(id => new { id, n = id < 8999 ? id : (object)"9000", m = id }));
        await DeclareAsync(cluster[0], "dog", "", "id: Int @primaryKey  n: Int  m: Int");
        Assert.Equal(1, await CountAsync(cluster[0], "dog WHERE n > 8999"));
        await Wait.UntilAsync(() => Doubted(cluster[0], "dog") is ["n"], "m is found to fit");

        var node = await cluster.StartAgainAsync(cluster[0], options =>
        {
            using var store = options.Stores.Open("/databases/data");
            using var batch = store.CreateBatch();
            batch.DeleteRange(Family.Meta, [(byte)MetaKind.FormerValues], [(byte)MetaKind.FormerValues + 1]);
            store.Write(batch, sync: true);
            return options;
        });
        await Wait.UntilAsync(() => Definition(node, "dog")!.Former is { IsUnsearched: false, Seen: ["n"] }, "the rows were looked through");
        Assert.Equal(1, await CountAsync(node, "dog WHERE n > 8999"));
    }

    [Fact]
    public async Task An_id_should_be_found_as_the_number_or_the_text_that_it_was_written_as()
    {
        await using var cluster = await RoutedCluster.StartAsync(1, null);
        await DeclareAsync(cluster[0], "dog", "", "id: Int @primaryKey  owner: ID @indexed");
        await InsertAsync(cluster[0], "dog", [new { id = 5, owner = 5 }, new { id = 6, owner = "6" }]);
        Assert.Equal(1, await CountAsync(cluster[0], "dog a JOIN data.dog b ON b.id = a.owner"));
        await DeclareAsync(cluster[0], "dog", "", "id: ID @primaryKey  owner: ID @indexed");
        await InsertAsync(cluster[0], "dog", [new { id = "7", owner = "x" }]);
        Assert.False(FormerValues.NeedLook(Definition(cluster[0], "dog")!));
        foreach (var (test, count) in ((string, int)[])
            [("owner = 5", 1), ("owner IN ('5', 6)", 2), ("owner <> 5", 2), ("NOT owner < 6", 2), ("id = '5'", 1), ("id <> 5", 2), ("id BETWEEN 6 AND 7", 2),
             ("owner <> -(-5)", 2), ("owner IN (5, +6, (SELECT 'q'))", 2)])
            Assert.Equal((test, count), (test, await CountAsync(cluster[0], $"dog WHERE {test}")));
        var below = new { attribute = "owner", comparator = "less_than", value = 7 };
        Assert.Equal(2, (await cluster[0].CallAsync(new { operation = "search_by_conditions", table = "dog", conditions = new[] { below } })).GetArrayLength());
    }

    private static object Old(int id) => new
    {
        id = $"{id}",
        n = $"{id * 1.5:F2}",
        day = $"2024-01-{id + 1:00}",
        on = id % 3 == 0 ? "true" : "false",
        word = id,
        list = new[] { $"{id}", "7" },
        home = new { zip = $"{id}", open = id % 3 == 0 ? "true" : "false" },
        tag = id,
    };

    private static object New(int id) => new
    {
        id,
        n = id * 1.5,
        day = $"2024-01-{id + 1:00}",
        on = id % 3 == 0,
        word = $"{id}",
        list = new[] { id, 7 },
        home = new { zip = id, open = id % 3 == 0 },
        tag = id,
    };

    private static object Search(string table, object sort, object condition) =>
        new { operation = "search_by_conditions", table, conditions = new[] { condition }, sort = new { attribute = sort }, get_attributes = new[] { "tag" } };

    private static async Task CompareAsync(ClusterNode node, Func<string, object> question)
    {
        var (twin, changed) = (await node.CallAsync(question("twin")), await node.CallAsync(question("changed")));
        Assert.True(twin.GetArrayLength() > 0 && twin.GetRawText() == changed.GetRawText(), $"{JsonSerializer.Serialize(question("t"))}\n{twin}\n{changed}");
    }

    private static async Task DeclareAsync(ClusterNode node, string table, string directive, string fields)
    {
        var schema = new GraphQlSchemaReader().Read($"type {table} @table {directive} {{ {fields} }}  type Home {{ zip: Int  open: Boolean }}");
        var (database, _) = await node.Databases.CreateAsync(DatabaseName.Data);
        Assert.IsType<CommitResult.SchemaChanged>(
            await database.CommitAsync(new CommitRequest.Schema([new SchemaEdit.EnsureTable(schema.Tables.Single().Spec, Declared: true)])));
    }

    private static Task<JsonElement> InsertAsync(ClusterNode node, string table, IEnumerable<object> records, int replicatedConfirmation = 0) =>
        node.CallAsync(new { operation = "insert", table, records, replicatedConfirmation });

    private static async Task<int> CountAsync(ClusterNode node, string from) =>
        (await node.CallAsync(new { operation = "sql", sql = $"SELECT COUNT(*) AS n FROM data.{from}" }))[0].GetProperty("n").GetInt32();

    private static TableDefinition? Definition(ClusterNode node, string table) => node.Databases.Find(DatabaseName.Data)?.Engine.Catalog.Find(new TableName(table));

    private static List<string> Doubted(ClusterNode node, string table) =>
        Definition(node, table)?.Former is { } former ? [.. former.Here.Union(former.OnPeers)] : [];
}
