using Harper.Actors.Operations;
using Harper.Core.Identity;
using Harper.Core.Permissions;
using Harper.Core.Queries;
using Harper.Core.Search;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Queries;

/// <summary>Proves that the work of a search is in proportion to its size, and that it ends at its limits.</summary>
public sealed class SearchBoundSpecs
{
    private const string Schema = """
        type T @table {
          id: Int @primaryKey k: Int @indexed name: String list: [Int] @indexed bossId: Int @indexed loose: Int
          boss: T @relationship(from: "bossId") staff: [T] @relationship(to: "bossId")
          listed: [T] @relationship(from: "list") kin: [T] @relationship(to: "loose")
          total: Int @computed(from: "list.reduce((sum, n) => sum + n, 0)")
          endless: Int @computed(from: "(() => { for (;;); })()")
          deep: Int @computed(from: "(function down(n) { return down(n + 1) + 1; })(0)")
          when: Date @computed(from: "new Date(name)")
        }
        """;

    /// <summary>Reading a record allocates its bytes, so the allocations of a search that never leaves its thread count what it reads.</summary>
    [Theory]
    [InlineData("list=ge=0")]
    [InlineData("staff.k=ge=HALF")]
    [InlineData("listed.k=ge=HALF")]
    [InlineData("kin.k=ge=HALF")]
    [InlineData("select(kin{id})")]
    [InlineData("id=0&staff.boss.staff.name=nobody")]
    public async Task Ten_times_the_records_should_cost_at_most_fifteen_times_the_work(string query)
    {
        var work = new List<long>();
        foreach (var size in (int[])[100, 100, 1000])
        {
            using var node = await StartAsync(size, new OperationSettings { ReadSlice = TimeSpan.FromHours(1) });
            var before = GC.GetAllocatedBytesForCurrentThread();
            var finding = node.UrlAsync("T", query.Replace("HALF", $"{size / 2}", StringComparison.Ordinal));
            work.Add(GC.GetAllocatedBytesForCurrentThread() - before);
            Assert.True(finding.IsCompleted);
            Assert.DoesNotMatch("[A-Za-z]{3}", await finding);
        }

        Assert.InRange(work[2], 1, 15 * work[1]);
    }

    [Fact]
    public async Task Each_branch_of_a_choice_should_be_tested_once_for_its_record()
    {
        using var node = await StartAsync(300);
        var tests = 0;
        var counted = new SearchCondition.Computed("k", _ => new byte[] { (byte)(++tests > 0 ? 0xC3 : 0xC2) }, Equal("k", "true"));
        var branches = Enumerable.Range(0, 300).Select(k => new SearchCondition.And([counted, Equal("k", $"{k}")]));
        using var session = node.Data.Open(OperationNode.Admin);
        var table = session.Table(DatabaseName.Data, new TableName("T"), Grants.Read);
        using var records = session.Search(table, new SearchQuery(new SearchCondition.Or([.. branches])), TestContext.Current.CancellationToken);

        var found = 0;
        while (await records.MoveNextAsync()) found++;

        Assert.Equal((300, 300), (found, tests));
    }

    [Theory]
    [InlineData("id=0&staff.name=nobody")]
    [InlineData("id=0&select(staff{id})")]
    [InlineData("id=0&select(total)")]
    public async Task A_search_should_end_at_its_deadline_and_with_its_client(string query)
    {
        using var late = await StartAsync(100, new OperationSettings { ReadDeadline = TimeSpan.Zero, ReadSlice = TimeSpan.Zero });
        Assert.StartsWith("504", await late.UrlAsync("T", query), StringComparison.Ordinal);

        using var left = await StartAsync(100, new OperationSettings { ReadSlice = TimeSpan.Zero });
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => left.FindAsync("T", () => UrlQueryParser.Parse(query), new CancellationToken(true)));
    }

    [Fact]
    public async Task A_search_should_end_at_its_deadline_among_deleted_rows()
    {
        using var late = await StartAsync(100, new OperationSettings { ReadDeadline = TimeSpan.Zero, ReadSlice = TimeSpan.Zero });
        await late.Sql.Node.DoAsync($$"""{"operation":"delete","table":"T","ids":[{{string.Join(',', Enumerable.Range(0, 100))}}]}""");
        Assert.StartsWith("504", await late.UrlAsync("T", "name=nobody"), StringComparison.Ordinal);
    }

    /// <summary>A script that leaves an inner loop early cancels that search, which has the session of the outer one.</summary>
    [Theory]
    [InlineData("total=ge=0", true)]
    [InlineData("total=ge=0", false)]
    [InlineData("k=ge=0&loose=ge=0", true)]
    public async Task A_search_should_go_on_when_another_of_its_session_is_cancelled(string query, bool isClosed)
    {
        using var node = await StartAsync(100, new OperationSettings { ReadSlice = TimeSpan.Zero });
        using var session = node.Data.Open(OperationNode.Admin);
        var table = session.Table(DatabaseName.Data, new TableName("T"), Grants.Read);
        var search = new QueryBinding(table.DatabaseName, table.Definition, session).Bind(UrlQueryParser.Parse(query));
        using var outer = session.Search(table, search, TestContext.Current.CancellationToken);
        var inner = session.Search(table, search, new CancellationToken(true));
        if (isClosed) inner.Dispose();

        var found = 0;
        while (await outer.MoveNextAsync()) found++;

        if (!isClosed) inner.Dispose();
        Assert.Equal(100, found);
    }

    [Fact]
    public async Task A_path_or_an_order_beyond_its_limit_should_be_refused()
    {
        using var node = await StartAsync(2);
        var path = string.Join('.', Enumerable.Repeat("boss", 64));
        Assert.Equal("0 1", await node.UrlAsync("T", $"{path[5..]}.id=0&sort(id)"));
        Assert.Equal("400 A path has at most 64 steps", await node.UrlAsync("T", $"{path}.id=0"));
        Assert.Equal("400 A path has at most 64 steps", await node.UrlAsync("T", $"sort({path}.id)"));
        Assert.Equal("400 A sort has at most 32 attributes", await node.UrlAsync("T", $"sort({string.Join(',', Enumerable.Repeat('k', 33))})"));
    }

    [Fact]
    public async Task A_record_whose_related_records_multiply_should_be_refused()
    {
        using var node = await StartAsync(50);
        await node.FillAsync("T", $"[{{'id':99,'bossId':0,'name':'{new string('n', 1 << 20)}'}}]");
        Assert.StartsWith("413 One record with its related", await node.UrlAsync("T", "id=0&select(staff{boss{staff{name}}})"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_computed_value_should_be_whole_or_an_error()
    {
        using var node = await StartAsync(1);
        await node.FillAsync("T", $"[{{'id':7,'name':'no date','list':[{string.Join(',', Enumerable.Repeat(1, 20_000))}]}}]");

        Assert.Equal("20000", await node.Sql.RunAsync("SELECT SUM(total) FROM T"));
        Assert.Equal("{}", await node.UrlAsync("T", "id=7&select(when,)"));
        Assert.StartsWith("422 The computed attribute T.endless", await node.UrlAsync("T", "id=7&select(endless)"), StringComparison.Ordinal);
        Assert.StartsWith("422 The computed attribute T.deep", await node.UrlAsync("T", "deep=1"), StringComparison.Ordinal);
    }

    private static SearchCondition.Comparison Equal(string attribute, string json) =>
        new([attribute], Comparator.Equals, SearchOperand.Of(System.Text.Json.JsonElement.Parse(json), null));

    /// <summary>Record 0 is the boss of all, and lists all.</summary>
    private static async Task<QueryNode> StartAsync(int size, OperationSettings? settings = null)
    {
        var node = new QueryNode(settings);
        await node.Sql.DeclareAsync(Schema);
        var records = Enumerable.Range(0, size).Select(id =>
            $"{{'id':{id},'k':{id},'bossId':0,'loose':{id},'list':[{(id == 0 ? string.Join(',', Enumerable.Range(0, size)) : "")}]}}");
        await node.FillAsync("T", $"[{string.Join(',', records)}]");
        return node;
    }
}
