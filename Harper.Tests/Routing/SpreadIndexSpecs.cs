using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Permissions;
using Harper.Core.Queries;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Host.Schema;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>Composite and computed indexes, and those of words and of vectors, give a spread table the answers of a plain table without them.</summary>
[Slow]
public sealed class SpreadIndexSpecs(SpreadIndexSpecs.Shop shop) : IClassFixture<SpreadIndexSpecs.Shop>
{
    private const string Target = "'target':[3,4,5],'distance':'euclidean'";
    private const string OfKind = "'conditions':[{'attribute':'kind','value':'k1'}]", Near = "'sort':{'attribute':'v'," + Target + "}";
    private const string Newest = OfKind + ",'sort':{'attribute':'n','descending':true},'limit':5";

    private static readonly string[] Spread = ["keyed", "placed", "wished"];

    private ClusterNode _asker = shop.Cluster[0];

    private RoutedCluster Cluster => shop.Cluster;

    [Theory]
    [InlineData("index kind+n", Newest)]
    [InlineData("index kind+n", OfKind + ",'sort':{'attribute':'n'},'offset':3")]
    [InlineData("index kind+n", OfKind + ",'sort':{'attribute':'n','descending':true}")]
    [InlineData("index kind+n", "'conditions':[{'attribute':'kind','value':'k2'},{'attribute':'n','value':4}]")]
    [InlineData("index kind+n", "'conditions':[{'attribute':'kind','value':'k2'},{'attribute':'n','comparator':'less_than','value':2}]")]
    [InlineData("index twice", "'conditions':[{'attribute':'twice','comparator':'between','value':[10,14]}],'sort':{'attribute':'n'}")]
    [InlineData("index words(note, kind)", "'conditions':[{'attribute':'note','comparator':'matches_prefix','value':'N1'}],'offset':3,'limit':90")]
    [InlineData("index words(note, kind)", "'conditions':[{'attribute':'kind','comparator':'matches','value':'K1'}],'reverse':true")]
    [InlineData("index words(note, kind)", "'conditions':[{'attribute':'note','comparator':'matches','value':'n7 n99 n200'}],'sort':{'attribute':'n'}")]
    [InlineData("index words(note, kind)", "SELECT id FROM TABLE WHERE MATCHES_PREFIX(note, kind, 'k2 n2') AND id % 3 > 0 ORDER BY n DESC LIMIT 5")]
    [InlineData("index words(note, kind)", "SELECT COUNT(*) AS c FROM TABLE WHERE MATCHES_ALL(note, kind, 'k2 n22')")]
    [InlineData("vectors v", Near + ",'limit':7,'offset':2")]
    [InlineData("vectors v", Near + "," + OfKind)]
    [InlineData("vectors v", "'conditions':[{'attribute':'v','comparator':'lt','value':60," + Target + "}],'sort':{'attribute':'n'}")]
    [InlineData("index kind+n", "SELECT id, n FROM TABLE WHERE kind = 'k1' AND id % 3 > 0 ORDER BY n DESC LIMIT 30 OFFSET 4")]
    [InlineData("index kind+n", "SELECT id FROM TABLE WHERE kind = 'k3' ORDER BY n, id DESC LIMIT 40")]
    [InlineData("index kind+n", "SELECT COUNT(*) AS c, SUM(m) AS s FROM TABLE WHERE kind IN ('k1', 'k2') AND n > 5")]
    [InlineData("index twice", "SELECT id, twice FROM TABLE ORDER BY twice DESC LIMIT 6")]
    [InlineData("index twice", "SELECT COUNT(*) AS c FROM TABLE WHERE twice = 8")]
    [InlineData("vectors v", "SELECT id FROM TABLE WHERE id % 2 = 0 ORDER BY VECTOR_DISTANCE(v, '[3,4,5]', 'euclidean') LIMIT 110")]
    public async Task Replicas_should_answer_from_their_indexes(string index, string question)
    {
        foreach (var table in Spread)
        {
            await UntilPlanAsync(question, table, plan => plan.Contains($"{index} on the replicas") && !plan.Contains("given up"));
            Assert.Equal(await AskAsync(question, "plain"), await AskAsync(question, table));
        }
    }

    [Fact]
    public async Task A_page_should_read_only_its_records()
    {
        foreach (var table in Spread)
        {
            await UntilPlanAsync(Newest, table, plan => plan.Contains("\"records_read\":5,"));
            await UntilPlanAsync(Near + ",'limit':3", table, plan => plan.Contains("\"records_read\":3,"));
        }
    }

    [Fact]
    public async Task A_record_without_a_place_in_the_index_should_be_found_in_its_order()
    {
        const string question = "SELECT id FROM TABLE WHERE m = 3 ORDER BY note LIMIT 4";
        foreach (var table in Spread.Prepend("plain"))
        {
            await Cluster[0].CallAsync(new { operation = "update", table, records = new[] { new { id = 3, note = "n13" + new string('x', 300) } } });
            Assert.Equal("""[{"id":123},{"id":3},{"id":163},{"id":203}]""", await AskAsync(question, table));
        }

        await UntilPlanAsync("'conditions':[{'attribute':'m','value':3}],'sort':{'attribute':'note'}", "keyed", plan => plan.Contains("no place in its order"));
    }

    [Fact]
    public async Task A_search_should_give_each_record_once_although_the_replicas_lose_its_index_on_the_way()
    {
        string[] attributes = ["n", "m"];
        foreach (var table in Spread)
        {
            const string question = "'conditions':[{'attribute':'n','comparator':'greater_than','value':0}],'sort':{'attribute':'n','next':{'attribute':'m'}}";
            foreach (var node in Cluster.Nodes) await node.CallAsync(new { operation = "create_index", table, attributes });
            await UntilPlanAsync(question + ",'limit':100", table, plan => plan.Contains("n+m on the replicas\""));
            var (wanted, _) = await ReadAsync("plain", () => Task.CompletedTask);
            var (found, plan) = await ReadAsync(table, async () =>
            {
                foreach (var node in Cluster.Nodes.Skip(1)) await node.CallAsync(new { operation = "drop_index", table, attributes });
            });
            Assert.Equal(wanted, found);
            Assert.Contains("given up", plan);
            const string sums = "SELECT COUNT(*) AS c, SUM(m) AS s FROM TABLE WHERE n = 2 AND m < 9";
            Assert.Equal(await AskAsync(sums, "plain"), await AskAsync(sums, table));
            await Cluster[0].CallAsync(new { operation = "drop_index", table, attributes });
        }

        async Task<(List<string> Keys, string Plan)> ReadAsync(string table, Func<Task> afterFirst)
        {
            using var session = Cluster[0].Data.Open(OperationNode.Admin);
            var (access, keys) = (session.Table(DatabaseName.Data, new TableName(table), Grants.Read), new List<string>());
            var query = new QueryBinding(access.DatabaseName, access.Definition, session).Bind(UrlQueryParser.Parse("n=gt=0&sort(n,m)"));
            using var records = session.Search(access, query with { Offset = 2, Limit = 100, MissingLast = false }, TestContext.Current.CancellationToken);
            while (await records.MoveNextAsync())
            {
                keys.Add(Convert.ToHexString(records.Current.Key.Span));
                if (keys.Count == 1) await afterFirst();
            }

            return (keys, records.Describe());
        }
    }

    [Fact]
    public async Task A_node_should_find_its_patch_of_a_partial_row_before_the_replicas_have_it()
    {
        const string question = "'conditions':[{'attribute':'kind','value':'k1'},{'attribute':'n','value':77}]";
        await UntilPlanAsync(Newest, "wished", shown => shown.Contains("kind+n on the replicas") && !shown.Contains("given up"));
        var id = Enumerable.Range(0, Shop.Size).First(id => id % 4 == 1 && !PartialRow.IsWhole(RoutedCluster.Stored(Cluster[0], id, "wished")!.Value));
        await Cluster[0].CallAsync(new { operation = "pause_link", hostname = "*" });
        await PatchAsync("wished");
        var (found, plan) = (await AskAsync(question, "wished"), await AskAsync(question + ",'explain':true", "wished"));
        await Cluster[0].CallAsync(new { operation = "resume_link", hostname = "*" });
        foreach (var table in (string[])["plain", "keyed", "placed"]) await PatchAsync(table);
        await Wait.UntilAsync(() => Cluster.Nodes.SelectMany(node => node.Spread.All).All(table => !table.Routed.Header().IsReturning), "the pause is over");
        Assert.Equal($$"""[{"id":{{id}},"n":77}]""", found);
        Assert.Contains("kind+n on the replicas", plan);

        Task PatchAsync(string table) => Cluster[0].CallAsync(new { operation = "update", table, records = new[] { new { id, n = 77 } } });
    }

    [Fact]
    public async Task A_leaf_without_a_share_should_use_the_indexes_of_the_replicas()
    {
        await using var own = new Shop();
        await own.InitializeAsync();
        _asker = await own.Cluster.AddAsync(options => options with { Hubs = [own.Cluster[0].Name] });
        await Wait.UntilAsync(
            async () => _asker.Has("plain", Shop.Size - 1) && await _asker.AnswersAsync(RoutedKennel.Statement("SELECT id FROM plain"))
                && await _asker.AnswersAsync(RoutedKennel.Statement("SELECT id FROM keyed")),
            "the leaf reads the tables");
        foreach (var question in (string[])[Newest, Near + ",'limit':5"])
        {
            await UntilPlanAsync(question, "keyed", plan => plan.Contains("on the replicas\""));
            Assert.Equal(await AskAsync(question, "plain"), await AskAsync(question, "keyed"));
        }
    }

    private static bool IsSql(string question) => question[0] != '\'';

    private async Task<string> AskAsync(string question, string table)
    {
        var request = IsSql(question) ? RoutedKennel.Statement(question) : RoutedKennel.Search(question.Replace('\'', '"'), """["id","n"]""");
        return (await RoutedKennel.AnswerAsync(_asker, request, table)).Replace("\\u002B", "+", StringComparison.Ordinal);
    }

    /// <summary>An index serves once the last writes have settled, and its sketches are made.</summary>
    private Task UntilPlanAsync(string question, string table, Func<string, bool> isWanted)
    {
        var (explained, plan) = (IsSql(question) ? $"EXPLAIN {question}" : $"{question},'explain':true", "");
        return Wait.UntilAsync(async () => isWanted(plan = await AskAsync(explained, table)), $"{table} has the wanted plan", seen: () => plan);
    }

    /// <summary>The same records in a plain table without indexes, in two routed ones, and in one with partial rows.</summary>
    public sealed class Shop : IAsyncLifetime
    {
        public const int Size = 240;

        internal RoutedCluster Cluster { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            var computed = new ComputedExpressions();
            Cluster = await RoutedCluster.StartAsync(3, null, options: given => given with { Computed = computed, IsBrisk = true });
            await Cluster.UntilStreamingAsync();
            const string fields = """id: Int @primaryKey kind: String n: Int m: Int note: String twice: Int @computed(from: "m * 2")""";
            const string indexed = $$"""
                @index(attributes: ["kind", "n"]) @index(attributes: ["m", "note"])
                { {{fields}} @indexed v: [Float] @indexed(type: "HNSW", distance: "euclidean")
                  search: FullText @fullText(fields: [{ name: "note" }, { name: "kind" }]) }
                """;
            var schema = new GraphQlSchemaReader().Read($$"""
                type plain @table { {{fields}} v: [Float] }
                type keyed @table @residency(copies: 2) {{indexed}}
                type placed @table @residency(by: "m", copies: 2) {{indexed}}
                type wished @table {{indexed}}
                """);
            Assert.Empty(schema.Problems);
            var edits = schema.Tables.Select(table => new SchemaEdit.EnsureTable(table.Spec, Declared: true));
            await Cluster[0].Databases.Find(DatabaseName.Data)!.CommitAsync(new CommitRequest.Schema([.. edits]));
            await Task.WhenAll(Cluster.UntilProvenAsync("keyed"), Cluster.UntilProvenAsync("placed"));
            var records = Enumerable.Range(0, Size).Select(id => new
            {
                id,
                kind = $"k{id % 4}",
                n = id % 11 == 0 ? (int?)null : id % 7,
                m = id % 40,
                note = $"n{id}",
                v = id % 6 == 0 ? null : new[] { id % 17, id % 5, id % 13 },
            });
            foreach (var table in (string[])["plain", "keyed", "placed"]) await Cluster[0].CallAsync(new { operation = "insert", table, records });
            await Cluster[0].CallAsync(new { operation = "insert", table = "wished", records, replicateTo = 1 });
            await Wait.UntilAsync(
                () => Cluster.Nodes.TrueForAll(node => node.Spread.All.Any(table => table is { Name.Value: "wished", Status.Released: > Size / 5 })),
                "the values have left the nodes that do not hold them");
        }

        public ValueTask DisposeAsync() => Cluster.DisposeAsync();
    }
}
