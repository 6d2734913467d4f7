using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Actors.Operations;
using Harper.Core.Permissions;
using Xunit;

namespace Harper.Tests.Queries;

/// <summary>What a search for near vectors means.</summary>
public sealed class NearVectorSpecs : IDisposable
{
    private const string Nearest = "'sort':{'attribute':'v','target':[1,0,0]}";

    private readonly QueryNode _node = new();

    public void Dispose() => _node.Dispose();

    [Theory]
    [InlineData(Nearest, "x xy y zero neg")]
    [InlineData(Nearest + ",'limit':2,'offset':1", "xy y")]
    [InlineData(Nearest + ",'conditions':[{'attribute':'kind','value':'b'}]", "y neg")]
    [InlineData(Nearest + ",'conditions':[{'attribute':'kind','value':'b'},{'attribute':'id','value':'x'}],'operator':'or'", "x y neg")]
    [InlineData(Nearest + ",'reverse':true", "neg zero y xy x")]
    [InlineData("'sort':{'attribute':'v','target':[1,0,0],'descending':true}", "neg y zero xy x")]
    [InlineData("'sort':{'attribute':'v','target':[1,0,0],'next':{'attribute':'id','descending':true}}", "x xy zero y neg")]
    [InlineData("'sort':{'attribute':'v','target':[1,0,0],'distance':'euclidean'}", "x xy zero neg y")]
    [InlineData("'sort':{'attribute':'v','target':[0,1],'distance':'dotProduct'},'limit':2", "y xy")]
    [InlineData("'conditions':[{'attribute':'v','comparator':'lt','value':1,'target':[0,1,0]}]", "y xy")]
    [InlineData("'conditions':[{'attribute':'v','comparator':'le','value':1,'target':[1,0,0]}]", "x xy y zero")]
    [InlineData("'conditions':[{'attribute':'v','comparator':'lt','value':1,'target':[0,1,0]}],'sort':{'attribute':'kind'}", "xy y")]
    public async Task A_target_should_give_the_same_records_with_an_index_and_without(string members, string expected)
    {
        await CreateAsync("indexed", "{'type':'HNSW'}");
        await CreateAsync("plain", "false");
        await CreateAsync("ordered", "true");
        foreach (var table in (string[])["indexed", "plain", "ordered"])
        {
            Assert.Equal(expected, await _node.QueryAsync(table, $"{{{members}}}"));
            Assert.Equal(expected, await _node.SearchAsync(table, members));
        }
    }

    [Theory]
    [InlineData("cosine", "[{'id':'x','$distance':0},{'id':'xy','$distance':0.29289321881345254}]")]
    [InlineData("euclidean", "[{'id':'x','$distance':0},{'id':'xy','$distance':1}]")]
    [InlineData("dotProduct", "[{'id':'x','$distance':-1},{'id':'xy','$distance':-1}]")]
    public async Task The_distance_should_be_selected_in_the_measure_of_the_index(string measure, string expected)
    {
        await CreateAsync("doc", $"{{'type':'HNSW','distance':'{measure}'}}");
        Assert.Equal(expected,
            await _node.CallAsync($"'operation':'search_by_conditions','table':'doc',{Nearest},'limit':2,'get_attributes':['id','$distance']"));
        Assert.Equal(expected, $"[{(await _node.QueryAsync("doc", $"{{{Nearest},'limit':2,'select':['id','$distance']}}")).Replace(' ', ',')}]");
        var described = await _node.Sql.Node.DoAsync("""{"operation":"describe_table","database":"data","table":"doc"}""");
        Assert.Equal($$"""{"type":"HNSW","distance":"{{measure}}"}""", described["attributes"]![2]!["indexed"]!.ToJsonString());
    }

    [Theory]
    [InlineData("'sort':{'attribute':'v','target':'near'}", "list of 1 to 65536 numbers")]
    [InlineData("'sort':{'attribute':'v','target':[]}", "list of 1 to 65536 numbers")]
    [InlineData("'sort':{'attribute':'v','target':[1e200]}", "list of 1 to 65536 numbers")]
    [InlineData("'sort':{'attribute':'v','target':[1],'distance':'manhattan'}", "no measure of distance")]
    [InlineData("'sort':{'attribute':'v','distance':'cosine'}", "needs a 'target'")]
    [InlineData("'sort':{'attribute':'kind','target':[1]}", "no list of numbers")]
    [InlineData("'conditions':[{'attribute':'v','comparator':'gt','value':1,'target':[1]}]", "lt or le")]
    [InlineData("'select':['$distance']", "needs a sort or a condition with a 'target'")]
    public async Task A_search_that_measures_nothing_should_be_refused_with_its_cause(string members, string cause)
    {
        await CreateAsync("doc", "{'type':'HNSW'}");
        var answer = await _node.QueryAsync("doc", $"{{{members}}}");
        Assert.StartsWith("400 ", answer, StringComparison.Ordinal);
        Assert.Contains(cause, answer, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ORDER BY VECTOR_DISTANCE(v, '[1, 0]') LIMIT 2 OFFSET 1", "xy y", true)]
    [InlineData("ORDER BY VECTOR_DISTANCE(v, ARRAY[1, 0]), id LIMIT 9", "x xy y zero neg none void", true)]
    [InlineData("WHERE LENGTH(id) > 1 ORDER BY VECTOR_DISTANCE(v, '[1]', 'cosine') LIMIT 2", "xy zero", true)]
    [InlineData("WHERE VECTOR_DISTANCE(v, '[1]') < 1 ORDER BY VECTOR_DISTANCE(v, '[1]') LIMIT 9", "x xy", true)]
    [InlineData("ORDER BY VECTOR_DISTANCE(v, '[1]') NULLS FIRST LIMIT 3", "none void x", false)]
    [InlineData("ORDER BY VECTOR_DISTANCE(v, '[1]', 'euclidean') DESC LIMIT 2", "y neg", false)]
    public async Task SQL_should_sort_by_distance_through_the_index_where_that_gives_the_same_rows(string rest, string expected, bool isIndexed)
    {
        await CreateAsync("near", "{'type':'HNSW'}");
        await CreateAsync("plain", "false");
        foreach (var table in (string[])["near", "plain"])
            Assert.Equal(expected, string.Join(' ', (await SqlAsync($"SELECT id FROM {table} {rest}")).AsArray().Select(row => row!["id"])));
        Assert.Equal(isIndexed, (await SqlAsync($"EXPLAIN SELECT id FROM near {rest}")).ToJsonString().Contains("vectors v", StringComparison.Ordinal));

        Task<JsonNode> SqlAsync(string sql) => _node.Sql.Node.DoAsync(JsonSerializer.Serialize(new { operation = "sql", sql }));
    }

    [Theory]
    [InlineData(true, "[{'id':'x','$distance':0}]")]
    [InlineData(false, "403 ")]
    public async Task A_role_should_search_only_by_vectors_that_it_may_read(bool mayRead, string expected)
    {
        await CreateAsync("doc", "{'type':'HNSW'}");
        var rights =
            $$"""{"data":{"tables":{"doc":{"read":true,"attribute_permissions":[{"attribute_name":"{{(mayRead ? "v" : "kind")}}","read":true}]} } } }""";
        var reader = new Caller("reader", SuperUser: false) { Role = RolePermissionReader.Read(JsonElement.Parse(rights)) };
        var answer = await _node.CallAsync($"'operation':'search_by_conditions','table':'doc',{Nearest},'limit':1,'get_attributes':['id','$distance']", reader);
        Assert.StartsWith(expected, answer, StringComparison.Ordinal);
    }

    private async Task CreateAsync(string table, string index)
    {
        await DoAsync($"'operation':'create_table','table':'{table}','primary_key':'id','attributes':[{{'name':'id'}},"
            + $"{{'name':'kind','type':'String','indexed':true}},{{'name':'v','type':'[Float]','indexed':{index}}}]");
        await DoAsync($"'operation':'insert','table':'{table}','records':[{{'id':'x','kind':'a','v':[1,0,0]}},{{'id':'xy','kind':'a','v':[1,1]}},"
            + "{'id':'y','kind':'b','v':[0,2,0]},{'id':'neg','kind':'b','v':[-1,0,0]},{'id':'zero','v':[]},{'id':'none','kind':'b'},{'id':'void','v':null}]");
    }

    private Task<JsonNode> DoAsync(string members) => _node.Sql.Node.DoAsync($"{{{members.Replace('\'', '"')}}}");
}
