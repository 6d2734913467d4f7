using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Permissions;
using Harper.Core.Queries;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Queries;

/// <summary>Proves that a query reads about what it returns, by the figures that it reports of itself.</summary>
public sealed class QueryCostSpecs(QueryCostSpecs.Items items) : IClassFixture<QueryCostSpecs.Items>
{
    private const int Rows = 3000;
    private const string Open = "{'attribute':'status','value':'open'}", Mail = "{'attribute':'email','value':'User1001'}";

    private QueryNode Node => items.Node;

    [Theory]
    [InlineData($"'conditions':[{Open},{Mail}]", "index email", 1, 1)]
    [InlineData($"'conditions':[{Mail},{Open}]", "index email", 1, 1)]
    [InlineData($"'conditions':[{Open},{{'attribute':'score','comparator':'lt','value':3}}]", "index score", 3, 3)]
    [InlineData($"'conditions':[{Open}],'sort':{{'attribute':'score','descending':true}},'limit':10", "index score", 10, 20)]
    [InlineData($"'conditions':[{Open}],'sort':{{'attribute':'score'}},'limit':10", "index score", 10, 20)]
    [InlineData("'conditions':[{'attribute':'score','comparator':'gt','value':99}],'sort':{'attribute':'id'},'limit':10", "whole table", 10, 30)]
    [InlineData($"'conditions':[{Open}],'offset':2000,'limit':5", "index status", 5, 5)]
    [InlineData("'conditions':[{'attribute':'a','value':1},{'attribute':'b','value':1}]", "index b and index a", 4, 4)]
    [InlineData("'conditions':[{'attribute':'score','comparator':'lt','value':900}],'get_attributes':['id','score']", "index score alone", 900, 0)]
    [InlineData("'conditions':[{'attribute':'twice','value':14}]", "index twice", 1, 1)]
    [InlineData("'conditions':[{'attribute':'kind','value':2}],'sort':{'attribute':'price','descending':true},'limit':3", "index kind+price", 3, 3)]
    public async Task A_search_should_read_about_what_it_returns(string members, string plan, int returned, int mostRead)
    {
        await ExplainAsync(members);
        var report = await ExplainAsync(members);
        Assert.StartsWith(plan, report.GetProperty("plan").GetString(), StringComparison.Ordinal);
        Assert.Equal(returned, report.GetProperty("returned").GetInt32());
        Assert.InRange(report.GetProperty("records_read").GetInt32(), 0, mostRead);
    }

    [Theory]
    [InlineData("SELECT MAX(score) FROM Item", "2999", 1)]
    [InlineData("SELECT id FROM Item ORDER BY email LIMIT 2", "0;1", 2)]
    [InlineData("SELECT id FROM Item ORDER BY rare LIMIT 4", "7;1007;2007;0", 4)]
    [InlineData("SELECT id FROM Item WHERE status = 'open' AND id IN (5, 6, 7)", "5;6", 3)]
    [InlineData("SELECT id FROM Item WHERE email LIKE 'uSER299_'", "2990;2991;2992;2993;2994;2995;2996;2997;2998;2999", 11)]
    [InlineData("SELECT id FROM Item ORDER BY id LIMIT 2 OFFSET 2900", "2900;2901", 110)]
    public async Task A_statement_should_read_about_what_it_returns(string sql, string rows, int mostRead)
    {
        Assert.Equal(rows, await Node.Sql.RunAsync(sql));
        var steps = (await Node.Sql.CallAsync($"EXPLAIN ANALYZE {sql}")).Body!;
        Assert.InRange(steps[0]!["read"]!.GetValue<double>(), 1, mostRead);
    }

    [Fact]
    public async Task An_early_end_that_does_not_come_should_be_given_up()
    {
        const string members = "'conditions':[{'attribute':'rare','comparator':'ge','value':2700}],'sort':{'attribute':'email'},'limit':2";
        await ExplainAsync(members);
        var report = await ExplainAsync(members);
        Assert.Contains("given up for index rare", report.GetProperty("plan").GetString(), StringComparison.Ordinal);
        Assert.InRange(report.GetProperty("records_read").GetInt32(), 300, Rows / 2);
        Assert.Equal("2700 2701", await Node.SearchAsync("Item", members));
    }

    [Theory]
    [InlineData("", Rows)]
    [InlineData("status=open", 2100)]
    [InlineData("score=lt=500", 500)]
    public async Task A_count_should_read_no_record(string url, long count)
    {
        using var session = Node.Data.Open(OperationNode.Admin);
        var table = session.Table(DatabaseName.Data, new TableName("Item"), Grants.Read);
        var query = new QueryBinding(DatabaseName.Data, table.Definition, session).Bind(UrlQueryParser.Parse(url));
        for (var round = 0; round < 3; round++) Assert.Equal(count, await session.CountAsync(table, query, TestContext.Current.CancellationToken));
        Assert.Equal(0, session.LastSearch!.Looked);
    }

    [Fact]
    public async Task Counts_and_offsets_should_leave_out_records_that_have_expired_but_are_still_stored()
    {
        await Node.Sql.DeclareAsync("type Brief @table { id: Int @primaryKey n: Int @indexed until: Float @expiresAt }");
        var records = Enumerable.Range(0, 600).Select(id => $"{{'id':{id},'n':{id % 2},'until':{(id % 3 == 0 ? 5 : 8e15)}}}");
        await Node.FillAsync("Brief", $"[{string.Join(',', records)}]");
        for (var round = 0; round < 3; round++)
        {
            Assert.Equal("400", await Node.Sql.RunAsync("SELECT COUNT(*) FROM Brief"));
            Assert.Equal("200", await Node.Sql.RunAsync("SELECT COUNT(*) FROM Brief WHERE n = 1"));
            Assert.Equal(("598 599", "595 599"), (await Node.UrlAsync("Brief", "limit(398,900)"), await Node.UrlAsync("Brief", "n=1&limit(198,900)")));
        }
    }

    [Fact]
    public async Task What_was_learned_of_an_attribute_should_follow_later_writes()
    {
        await Node.FillAsync("loose", $"[{string.Join(',', Enumerable.Range(1, 900).Select(id => $"{{'id':{id},'v':{id}}}"))}]");
        const string first = "SELECT id FROM loose ORDER BY v LIMIT 2", last = "SELECT id FROM loose ORDER BY v DESC LIMIT 2";
        Assert.Equal(("1;2", "900;899"), (await Node.Sql.RunAsync(first), await Node.Sql.RunAsync(last)));
        await Node.FillAsync("loose", "[{'id':901},{'id':902,'v':[0,0.5]}]");
        Assert.Equal(("901;1", "902;900"), (await Node.Sql.RunAsync(first), await Node.Sql.RunAsync(last)));
    }

    private async Task<JsonElement> ExplainAsync(string members) =>
        JsonElement.Parse((await Node.CallAsync($"'operation':'search_by_conditions','table':'Item','explain':true,{members}")).Replace('\'', '"'))[0];

    public sealed class Items : IAsyncLifetime
    {
        internal QueryNode Node { get; } = new();

        public async ValueTask InitializeAsync()
        {
            await Node.Sql.DeclareAsync("""
                type Item @table @index(attributes: ["kind", "price"]) {
                  id: Int @primaryKey status: String @indexed email: String @indexed score: Int @indexed rare: Int @indexed a: Int @indexed b: Int @indexed
                  kind: Int price: Int twice: Int @computed(from: "score * 2") @indexed
                }
                """);
            await Node.FillAsync("Item", $"[{string.Join(',', Enumerable.Range(0, Rows).Select(Record))}]");
        }

        public ValueTask DisposeAsync()
        {
            Node.Dispose();
            return ValueTask.CompletedTask;
        }

        private static string Record(int id) => $"{{'id':{id},'status':'{(id % 10 < 7 ? "open" : "done")}','email':'User{id:0000}','score':{id * 7 % Rows},"
            + $"'rare':{(id % 1000 == 7 ? "null" : id)},'a':{id % 29},'b':{id % 31},'kind':{id % 5},'price':{id % 97}}}";
    }
}
