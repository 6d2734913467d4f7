using System.Text.Json;
using Harper.Actors.Operations;
using Harper.Core.Permissions;
using Xunit;

namespace Harper.Tests.Queries;

/// <summary>Proves that a condition in a URL or in JSON finds what its writer meant, or is refused with its cause.</summary>
public sealed class ConditionMeaningSpecs(ConditionMeaningSpecs.Pantry pantry) : IClassFixture<ConditionMeaningSpecs.Pantry>
{
    private readonly QueryNode _node = pantry.Node;

    [Theory]
    [InlineData("name=Ann+Lee", "1")]
    [InlineData("name=Ann%2BLee", "2")]
    [InlineData("name==Ann+*", "1")]
    [InlineData("at=2020-01-05T12:00:00+02:00", "1")]
    [InlineData("note=2020-01-05T12:00:00+02:00", "1")]
    [InlineData("grams=gt=+600", "2")]
    [InlineData("name=plum%20(old)", "3")]
    [InlineData("(name=plum+(old)|grams=500)&sort(+id)", "1 3")]
    [InlineData("(grams=500|name=:()&on=true", "1")]
    [InlineData("on=True", "1")]
    [InlineData("on!=False", "1")]
    [InlineData("on=0", "2")]
    [InlineData("any!=False", "1")]
    [InlineData("name=ct=null", "")]
    [InlineData("lid.zip=12345", "1")]
    [InlineData("size.big=true", "2")]
    [InlineData("grams=500&", "1")]
    public async Task A_url_should_find_what_it_means(string query, string ids) => Assert.Equal(ids, await _node.UrlAsync("Jar", query));

    [Theory]
    [InlineData("()", "a group has no condition")]
    [InlineData("[]", "a group has no condition")]
    [InlineData("grams=500&(())", "a group has no condition")]
    [InlineData("on=banana", "expecting Boolean")]
    [InlineData("grams=gt=null", "null")]
    [InlineData("(name[x)", "unexpected '['")]
    public async Task A_url_that_means_nothing_should_be_refused(string query, string cause) => AssertRefused(cause, await _node.UrlAsync("Jar", query));

    [Theory]
    [InlineData("'conditions':[{'attribute':['shelf','name'],'value':'top'}]", "1")]
    [InlineData("'conditions':[{'attribute':'kilos','comparator':'gt','value':0.6}]", "2")]
    [InlineData("'conditions':[{'attribute':'grams','comparator':'gt','value':0}],'sort':{'attribute':'kilos','descending':true}", "2 1")]
    [InlineData("'conditions':[{'attribute':'grams','comparator':'gt','value':0}],'sort':[{'attribute':['shelf','name']}]", "2 1")]
    [InlineData("'conditions':[{'attribute':'grams','comparator':'gt','value':0}],'sort':{'attribute':'grams'},'reverse':true", "2 1")]
    [InlineData("'conditions':[{'attribute':'on','comparator':'ne','value':'False'}]", "1")]
    [InlineData("'conditions':[{'attribute':'name','comparator':'contains','value':{'a':1}}]", "")]
    [InlineData("'conditions':[{'attribute':'loud','value':'ANN LEE','comparator':null}]", "1")]
    [InlineData("'conditions':[{'attribute':'later','value':1}]", "")]
    [InlineData("'conditions':[{'attribute':'grams','value':500}],'allowFullScan':true,'enforceExecutionOrder':true,'explain':false", "1")]
    [InlineData("'conditions':[{'id':1,'conditions':[{'id':2,'label':'Light','attribute':'grams','value':500,'negate':false}]}]", "1")]
    [InlineData("'conditions':[{'attribute':'grams','value':500}],'sort':false", "1")]
    [InlineData("'conditions':[{'attribute':'grams','value':500}],'sort':{'attribute':'grams','descending':'','next':''}", "1")]
    public async Task A_condition_in_json_should_find_the_same_as_query_and_as_operation(string members, string ids)
    {
        Assert.Equal(ids, await _node.QueryAsync("Jar", $"{{{members}}}"));
        Assert.Equal(ids, await _node.SearchAsync("Jar", members));
    }

    [Theory]
    [InlineData("'conditions':[],'operator':'or'", "at least 1")]
    [InlineData("'conditions':[{'conditions':[]}]", "at least 1")]
    [InlineData("'conditions':[{'attribute':'grams','value':1}],'operator':'xor'", "'operator'")]
    [InlineData("'conditions':[{'attribute':'grams','value':1},{'attribute':'grams','value':2}],'operator':true", "'operator'")]
    [InlineData("'conditions':[{'attribute':'grams','operator':'gt','value':1}]", "'comparator'")]
    [InlineData("'conditions':[{'attribute':'grams','comparator':5,'value':1}]", "comparator")]
    [InlineData("'conditions':[{'attribute':'grams','value':1,'negate':true}]", "negate")]
    [InlineData("'conditions':[{'attribute':'grams','value':1,'conditions':[{'attribute':'grams','value':2}]}]", "attribute")]
    [InlineData("'conditions':[{'attribute':'grams','comparator':'lt','value':0.5,'target':[1,0]}]", "no list of numbers")]
    [InlineData("'conditions':[{'attribute':'grams','value':1}],'sort':{'attribute':'grams','target':[1,0]}", "no list of numbers")]
    [InlineData("'conditions':[{'attribute':'grams','value':1}],'sort':{'attribute':'grams','order':'desc'}", "order")]
    [InlineData("'conditions':[{'attribute':'grams','value':1}],'sort':{'attribute':'grams','descending':'yes'}", "descending")]
    [InlineData("'conditions':[{'attribute':'grams','value':1}],'sort':'grams'", "'sort'")]
    [InlineData("'conditions':[{'attribute':'name','comparator':'starts_with','value':null}]", "a text")]
    [InlineData("'conditions':[{'attribute':'on','comparator':'ne','value':'banana'}]", "expecting Boolean")]
    [InlineData("'conditions':[{'attribute':'at','comparator':'lt','value':'yesterday'}]", "expecting Date")]
    public async Task A_condition_in_json_that_is_not_served_should_be_refused_by_name(string members, string cause)
    {
        AssertRefused(cause, await _node.QueryAsync("Jar", $"{{{members}}}"));
        AssertRefused(cause, await _node.SearchAsync("Jar", members));
    }

    [Theory]
    [InlineData("{'condition':[{'attribute':'grams','value':1}]}", "condition")]
    [InlineData("{'label':'Light'}", "label")]
    [InlineData("{'select':[{'name':'shelf','sort':{'attribute':'name'}}]}", "sort")]
    public async Task A_query_with_an_unknown_member_should_be_refused(string query, string cause) =>
        AssertRefused(cause, await _node.QueryAsync("Jar", query));

    [Fact]
    public async Task An_empty_name_should_select_nothing() => Assert.Equal("{}", await _node.QueryAsync("Jar", "{'select':[''],'limit':1}"));

    [Theory]
    [InlineData("'operation':'search_by_id','ids':[1,3],'get_attributes':['id','kilos','loud','shelf']",
        "[{'id':1,'kilos':0.5,'loud':'ANN LEE','shelf':{'id':'s','name':'top'}},{'id':3,'kilos':null,'loud':'PLUM (OLD)','shelf':null}]")]
    [InlineData("'operation':'search_by_value','attribute':'kilos','value':0.5,'get_attributes':['id','kilos']", "[{'id':1,'kilos':0.5}]")]
    [InlineData("'operation':'search_by_value','attribute':['shelf','name'],'value':'t*','get_attributes':['id']", "[{'id':1}]")]
    public async Task The_operations_should_know_relationships_and_computed_attributes(string members, string answer) =>
        Assert.Equal(answer, await _node.CallAsync($"'table':'Jar',{members}"));

    [Theory]
    [InlineData("'operation':'search_by_id','ids':[1],'get_attributes':['shelf']")]
    [InlineData("'operation':'search_by_value','attribute':['shelf','name'],'value':'top'")]
    [InlineData("'operation':'search_by_value','attribute':'id','value':'*','sort':{'attribute':['shelf','name']}")]
    public async Task An_operation_should_not_follow_a_relationship_into_a_forbidden_table(string members)
    {
        var role = RolePermissionReader.Read(JsonElement.Parse("""
            {"data":{"tables":{"Jar":{"read":true,"insert":false,"update":false,"delete":false,"attribute_permissions":[]}}}}
            """));
        Assert.StartsWith("403", await _node.CallAsync($"'table':'Jar',{members}", new Caller("sue", false) { Role = role }), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_description_should_have_the_computed_attributes_if_it_is_asked_for_them()
    {
        var table = await _node.Sql.Node.DoAsync("""{"operation":"describe_table","table":"Jar","include_computed":true}""");
        Assert.Contains("""{"attribute":"kilos","type":"Float","computed":true}""", table.ToJsonString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unknown_kind_of_index_with_a_measure_should_be_refused_by_name()
    {
        var answer = await _node.Sql.Node.CallAsync("""
            {"operation":"create_table","table":"doc","primary_key":"id","attributes":[{"name":"v","type":"[Float]","indexed":{"type":"IVF","distance":"cosine"}}]}
            """);
        AssertRefused("IVF", $"{answer.Status} {answer.Error}");
    }

    private static void AssertRefused(string cause, string answer)
    {
        Assert.StartsWith("400 ", answer, StringComparison.Ordinal);
        Assert.Contains(cause, answer, StringComparison.Ordinal);
    }

    public sealed class Pantry : IAsyncLifetime
    {
        internal QueryNode Node { get; } = new();

        public async ValueTask InitializeAsync()
        {
            await Node.Sql.DeclareAsync("""
                type Shelf @table { id: ID @primaryKey name: String @indexed }
                type Jar @table {
                  id: Int @primaryKey name: String @indexed grams: Int on: Boolean at: Date note: String any: Any lid: Any
                  shelfId: ID @indexed shelf: Shelf @relationship(from: "shelfId")
                  kilos: Float @computed(from: "grams / 1000") loud: String @computed(from: "name.toUpperCase()")
                  size: Any @computed(from: "({ big: grams > 600 })") later: Int @computed
                }
                """);
            await Node.FillAsync("Shelf", "[{'id':'s','name':'top'},{'id':'t','name':'low'}]");
            await Node.FillAsync("Jar", """
                [{'id':1,'name':'Ann Lee','grams':500,'on':true,'any':true,'at':'2020-01-05T10:00:00Z','note':'2020-01-05T12:00:00+02:00',
                  'shelfId':'s','lid':{'zip':'12345'}},
                 {'id':2,'name':'Ann+Lee','grams':700,'on':false,'any':false,'shelfId':'t'},{'id':3,'name':'plum (old)'},{'id':4}]
                """);
        }

        public ValueTask DisposeAsync()
        {
            Node.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
