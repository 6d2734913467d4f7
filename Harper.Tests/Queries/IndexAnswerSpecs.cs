using Harper.Core.Identity;
using Harper.Core.Permissions;
using Harper.Core.Queries;
using Harper.Core.Search;
using Harper.Core.Values;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Queries;

/// <summary>Proves that an index changes neither which records a search finds nor the order that it asks for.</summary>
public sealed class IndexAnswerSpecs : IAsyncLifetime
{
    private static readonly string Long = new('x', 254), Longer = new('y', 5000);

    private readonly QueryNode _node = new();

    public async ValueTask InitializeAsync() => await _node.Sql.DeclareAsync("""
        type Indexed @table { id: Int @primaryKey v: Any @indexed n: Int @indexed up: Up @relationship(from: "v") }
        type Plain @table { id: Int @primaryKey v: Any n: Int up: Up @relationship(from: "v") }
        type Up @table { id: Int @primaryKey indexed: [Indexed] @relationship(to: "v") plain: [Plain] @relationship(to: "v") }
        """);

    [Theory]
    [InlineData("[1,9]|[5]|[9,0]", "sort(v)", "0 1 2")]
    [InlineData("[1,9]|[5]|[9,0]", "sort(-v)", "2 1 0")]
    [InlineData("[9]|null|1|{'k':1}|2", "sort(-v)", "4 2 3 0 1")]
    [InlineData("{'k':1}|[]|null|[null]", "v!=null", "0 1 3")]
    [InlineData("'Lb'|'La'|'Lc'", "sort(v)&limit(2)", "1 0")]
    [InlineData("'Mb'|'Ma'", "v=Ma", "1")]
    [InlineData("1|2|2|2|1", "sort(-v)&limit(4)", "1 2 3 0")]
    [InlineData("5|'5'|6", "up.id=5&sort(id)", "0 1")]
    public async Task A_hard_value_should_have_one_place(string values, string query, string ids)
    {
        await _node.FillAsync("Up", "[{'id':5}]");
        await FillAsync(Spelled(values).Split('|'));
        Assert.Equal((ids, ids), (await _node.UrlAsync("Plain", Spelled(query)), await _node.UrlAsync("Indexed", Spelled(query))));
    }

    [Fact]
    public async Task Any_search_should_answer_alike_with_an_index_and_without()
    {
        var random = new Random(28);
        var singles = Spelled(@"0|-0.0|1|1|1|5|1.5|true|false|''|'a'|'ab'|'L'|'La'|'Lb'|'Ma'|'Mb'"
            + @"|'x\u0000'|'x\u0002L'|'x\u0003'|'\u0001'|'\u0000L'").Split('|');
        string[] comparators = ["equals", "ne", "lt", "le", "gt", "ge", "starts_with", "contains"];
        string Single() => singles[random.Next(singles.Length)];
        string Value() => random.Next(12) switch
        {
            0 => "null",
            1 => $"{{'k':{Single()}}}",
            2 or 3 => $"[{string.Join(',', Enumerable.Range(0, random.Next(4)).Select(_ => Single()))}]",
            4 or 5 or 6 or 7 => "1",
            _ => Single(),
        };
        string Condition() => random.Next(6) switch
        {
            0 => $"{{'attribute':'v','comparator':'{comparators[random.Next(2)]}','value':{Value()}}}",
            1 => $"{{'attribute':'n','comparator':'{comparators[random.Next(6)]}','value':{random.Next(3)}}}",
            _ => $"{{'attribute':'v','comparator':'{comparators[random.Next(comparators.Length)]}','value':{Single()}}}",
        };
        await FillAsync([.. Enumerable.Range(0, 330).Select(_ => Value())]);

        for (var round = 0; round < 250; round++)
        {
            var (by, isDown, limit) = (random.GetItems(["v", "v", "v", "n", "id"], 1)[0], random.Next(2) == 0, random.GetItems([3, 90, 400], 1)[0]);
            var members = $"'conditions':[{string.Join(',', Enumerable.Range(0, 1 + random.Next(2)).Select(_ => Condition()))}],"
                + $"'operator':'{(random.Next(3) == 0 ? "or" : "and")}','sort':{{'attribute':'{by}','descending':{(isDown ? "true" : "false")}}},"
                + $"'limit':{limit},'offset':{random.Next(4)},'reverse':{(random.Next(4) == 0 ? "true" : "false")}";
            var sql = $"WHERE v >= {random.Next(2)} AND n < {random.Next(4)} ORDER BY {by} {(isDown ? "DESC" : "")} LIMIT {limit}";
            await AssertAlikeAsync(members, table => _node.SearchAsync(table, members));
            await AssertAlikeAsync(members, table => _node.QueryAsync(table, $"{{{members}}}"));
            if (round % 5 != 0) continue;
            await AssertAlikeAsync(by, table => _node.UrlAsync(table, $"sort({(isDown ? "-" : "")}{by})&limit({limit})"));
            await AssertAlikeAsync(sql, table => _node.Sql.RunAsync($"SELECT id FROM {table} {sql}"));
        }
    }

    /// <summary>The scans of a spread table give equal values only in the direction of the scan.</summary>
    [Fact]
    public async Task Equal_values_should_come_in_the_order_of_their_keys_also_where_the_scan_gives_them_backwards()
    {
        await FillAsync([.. Enumerable.Range(0, 150).Select(id => id % 50 == 0 ? "[2,1]" : id % 10 == 0 ? "3" : id < 100 ? "2" : "1")]);
        using var session = _node.Data.Open(OperationNode.Admin);
        var table = session.Table(DatabaseName.Data, new TableName("Indexed"), Grants.Read).Definition;
        var query = new QueryBinding(DatabaseName.Data, table, session).Bind(UrlQueryParser.Parse("sort(-v)"));
        var plan = SearchPlanner.Plan(table, query) with { TurnsTies = false };
        using var order = new IndexOrder(((IQueryScope)session).View(DatabaseName.Data), plan, plan.Order!, () => new SearchSort(query.Sort, null, 1 << 20));

        var ids = new List<double>();
        while (!order.HasEnded)
        {
            if (order.MoveNext()) order.Add(order.Current);
            else order.End();
            while (order.TryTake(out var record)) ids.Add(RecordReader.TryFind(record.Record, "id", out var id) ? new ValueReader(id).ReadNumber() : -1);
        }

        Assert.Equal(await _node.UrlAsync("Plain", "sort(-v)"), string.Join(' ', ids));
    }

    [Theory]
    [InlineData("SELECT n, COUNT(*) c FROM T WHERE v > 0 GROUP BY n ORDER BY c LIMIT 2", "0,1;1,1")]
    [InlineData("SELECT DISTINCT n FROM T WHERE v > 0 LIMIT 2", "0;1")]
    [InlineData("SELECT FIRST(id), LAST(id), GROUP_CONCAT(id), ARRAY(id) FROM T WHERE v > 0", "0,2,'0,1,2',[0,1,2]")]
    public async Task Groups_and_their_rows_should_come_in_the_order_of_keys(string sql, string rows)
    {
        await FillAsync(["3", "2", "1"]);
        foreach (var table in (string[])["Plain", "Indexed"])
            Assert.Equal(rows, await _node.Sql.RunAsync(sql.Replace(" T ", $" {table} ", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Related_records_should_be_the_same_with_an_index_and_without()
    {
        await _node.FillAsync("Up", "[{'id':5},{'id':6},{'id':7},{'id':8}]");
        await FillAsync(["5", "[5,6,5]", "'5'", "7", "null"]);
        Assert.Equal(await _node.UrlAsync("Up", "select(plain{id})"), await _node.UrlAsync("Up", "select(indexed{id})"));
        Assert.Equal(("5 6", "5 6"), (await _node.UrlAsync("Up", "plain.id=1&sort(id)"), await _node.UrlAsync("Up", "indexed.id=1&sort(id)")));
    }

    public ValueTask DisposeAsync()
    {
        _node.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>L stands for a text as long as an index holds, M for one that is far longer.</summary>
    private static string Spelled(string text) => text.Replace("L", Long, StringComparison.Ordinal).Replace("M", Longer, StringComparison.Ordinal);

    private static async Task AssertAlikeAsync(string question, Func<string, Task<string>> ask)
    {
        var (plain, indexed) = (await ask("Plain"), await ask("Indexed"));
        var shown = question.Replace(Long, "L", StringComparison.Ordinal).Replace(Longer, "M", StringComparison.Ordinal);
        Assert.True(plain == indexed && !plain.Any(char.IsLetter), $"{shown}\n{plain}\n{indexed}");
    }

    private async Task FillAsync(string[] values)
    {
        var records = $"[{string.Join(',', values.Select((value, id) => $"{{'id':{id},'v':{value},'n':{id % 3}}}"))}]";
        await _node.FillAsync("Plain", records);
        await _node.FillAsync("Indexed", records);
    }
}
