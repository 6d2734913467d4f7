using Xunit;

namespace Harper.Tests.Queries;

/// <summary>A condition on a field of a nested type goes by its declared type. Record 3 was stored before that type, so its values are texts.</summary>
public sealed class NestedConditionSpecs(NestedConditionSpecs.Orders orders) : IClassFixture<NestedConditionSpecs.Orders>
{
    private readonly QueryNode _node = orders.Node;

    [Theory]
    [InlineData("to.since=2021-01-01T00:00:00.000Z", "1 3")]
    [InlineData("to.since!=2021-01-01T00:00:00.000Z", "2")]
    [InlineData("to.since=lt=2021-06-01", "1 3")]
    [InlineData("to.since=gt=2021-06-01", "2")]
    [InlineData("to.zip=001", "1")]
    [InlineData("to.open=0", "2")]
    [InlineData("past.since=lt=2020-01-01", "2")]
    [InlineData("same.since=lt=2021-06-01", "1 3")]
    [InlineData("same.since=gt=2021-06-01", "2")]
    [InlineData("same.since!=2021-01-01T00:00:00.000Z", "2")]
    [InlineData("same.zip=001", "1")]
    [InlineData("former.since=lt=2020-01-01", "2")]
    [InlineData("same.zip!=x", "400 Invalid value for attribute same.zip: \"x\", expecting Int")]
    [InlineData("to.zip!=x", "400 Invalid value for attribute to.zip: \"x\", expecting Int")]
    public async Task A_url_should_go_by_the_type(string query, string ids) => Assert.Equal(ids, await _node.UrlAsync("Order", query));

    [Theory]
    [InlineData("since", "less_than", "'2021-06-01T00:00:00Z'", "1 3")]
    [InlineData("since", "between", "['2021-06-01','2023-01-01']", "2")]
    [InlineData("zip", "ne", "'2'", "1")]
    [InlineData("floor", "between", "['8','9']", "2 3")]
    public async Task A_condition_in_json_should_go_by_the_type(string field, string comparator, string value, string ids) => Assert.Equal(
        ids, await _node.SearchAsync("Order", $"'conditions':[{{'attribute':['to','{field}'],'comparator':'{comparator}','value':{value}}}]"));

    [Theory]
    [InlineData("`to`->since < '2021-06-01'", "1;3")]
    [InlineData("`to`->since <> '2021-01-01T00:00:00.000Z'", "2")]
    [InlineData("past->0->since < '2020-01-01'", "2")]
    [InlineData("`to`->zip <> '2'", "1")]
    [InlineData("'1' < `to`->zip", "2")]
    [InlineData("`to`->zip IN ('1', 7)", "1")]
    [InlineData("`to`->`open` <> 'false'", "1")]
    [InlineData("`to`->code <> 10", "2")]
    [InlineData("`to`->ref = '5'", "1")]
    [InlineData("`to`->since >= '2022'", "2")]
    [InlineData("`to`->floor BETWEEN '8' AND '9'", "2;3")]
    [InlineData("NOT `to`->floor < '8'", "2;3")]
    [InlineData("`to`->floor < '8'", "1")]
    public async Task A_statement_should_go_by_the_type(string condition, string ids) =>
        Assert.Equal(ids, await _node.Sql.RunAsync($"SELECT id FROM `Order` WHERE {condition}"));

    [Theory]
    [InlineData("zip", "Int")]
    [InlineData("since", "Date")]
    public async Task A_text_that_cannot_have_the_type_should_delete_nothing(string field, string type) =>
        Assert.Contains($"which has the type {type}", (await _node.Sql.CallAsync($"DELETE FROM `Order` WHERE `to`->{field} <> 'x'")).Error);

    public sealed class Orders : IAsyncLifetime
    {
        internal QueryNode Node { get; } = new();

        public async ValueTask InitializeAsync()
        {
            await Node.Sql.DeclareAsync("type Order @table { id: Int @primaryKey to: Any }");
            await Node.FillAsync("Order", "[{'id':3,'to':{'since':'2021-01-01T00:00:00.000Z','floor':'8'}}]");
            await Node.Sql.DeclareAsync("""
                type Address { zip: Int since: Date open: Boolean code: String ref: ID floor: Int }
                type Order @table { id: Int @primaryKey to: Address past: [Address]
                    same: Address @computed(from: "to") former: [Address] @computed(from: "past") }
                """);
            await Node.FillAsync("Order", """
                [{'id':1,'to':{'zip':1,'since':'2021-01-01T00:00:00Z','open':true,'code':'10','ref':5,'floor':7}},
                 {'id':2,'to':{'zip':2,'since':'2022-01-01T00:00:00Z','open':false,'code':'11','floor':9},'past':[{'since':'2019-01-01'}]}]
                """);
        }

        public ValueTask DisposeAsync()
        {
            Node.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
