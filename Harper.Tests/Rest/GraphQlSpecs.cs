using System.Text;
using System.Text.Json;
using Harper.Client;
using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Rest;

/// <summary>A node with a kennel, which serves GraphQL, and HTTP/2 on its secure ports.</summary>
public sealed class Kennel : IAsyncLifetime
{
    private const string Schema = """
        type Address { city: String zip: Int }
        type Breed @table @export { id: ID @primaryKey name: String @indexed dogs: [Dog] @relationship(to: "breedId") }
        type Dog @table @export {
          id: ID @primaryKey name: String @indexed age: Int chip: String home: Address notes: Any born: Date
          looks: [Float] @indexed(type: "HNSW", distance: "euclidean")
          breedId: ID @indexed breed: Breed @relationship(from: "breedId") months: Int @computed(from: "age * 12")
        }
        type Plan @table @export(name: "price/plan") { id: Int @primaryKey limit: Int text: String }
        type Visit @table { id: ID @primaryKey by: String }
        type Hidden @table { id: ID @primaryKey }
        """;

    private const string Code = """
        export class Visit extends tables.Visit {
          search(query) {
            return super.search({ ...query, conditions: [...(query.conditions ?? []), { attribute: 'by', value: this.getCurrentUser().username }] });
          }
        }
        export class Alike extends Resource {
          get() { return tables.Dog.search({ sort: { attribute: 'looks', target: new Float32Array([0, 1]) }, select: ['id', '$distance'], limit: 1 }); }
        }
        """;

    internal ComponentNode Node { get; } = new(
        $"{Loopback.TakePrefix()}.1", "--HTTP_SECUREPORT=9927", "--HTTP_PORT=9926", "--HTTP_HTTP2=true",
        "--OPERATIONSAPI_NETWORK_SECUREPORT=9924", "--OPERATIONSAPI_NETWORK_PORT=9925", "--OPERATIONSAPI_NETWORK_HTTP2=true");

    public async ValueTask InitializeAsync()
    {
        TestNode.GiveKey(Node.Folder.Below("hdb"));
        await Node.StartAsync();
        Assert.Equal("404 Not found", await Node.AskAsync("/graphql?query={__typename}"));
        var config = "graphql: true\ngraphqlSchema:\n  files: schema.graphql\njsResource:\n  files: resources.js\n";
        var application = new Application { ["config.yaml"] = config, ["schema.graphql"] = Schema, ["resources.js"] = Code };
        Assert.Null((await Node.DoAsync(application.Deployment("kennel")))["warnings"]);
        await InsertAsync("Breed", "[{'id':'lab','name':'Lab'},{'id':'pug','name':'Pug'}]");
        await InsertAsync("Visit", "[{'id':'1','by':'admin'},{'id':'2','by':'walker'}]");
        await InsertAsync("Dog", """
            [{'id':'rex','name':'Rex','age':4,'chip':'c1','breedId':'lab','looks':[1,0],'home':{'city':'Oslo'},'notes':{'toy':{'kind':'ball'},'n':1},
              'born':'2020-01-02T00:00:00Z'},
             {'id':'bo','name':'Bo','age':9,'breedId':'lab','looks':[0,2]},{'id':'mo','name':'Mo','age':1,'breedId':'pug'}]
            """);
        var plans = Enumerable.Range(1, 1000).Select(id => new { id, limit = id % 500, text = new string('x', 99) });
        await Node.DoAsync(new { operation = "insert", table = "Plan", records = plans });
        var dog = new { read = true, insert = false, update = false, delete = false, attribute_permissions = new[] { Readable("name"), Readable("breed") } };
        var visit = new { read = true, insert = false, update = false, delete = false, attribute_permissions = Array.Empty<object>() };
        await Node.DoAsync(new { operation = "add_role", role = "walker", permission = new { data = new { tables = new { Dog = dog, Visit = visit } } } });
        await Node.DoAsync(new { operation = "add_user", role = "walker", username = "walker", password = SecuredNode.Password, active = true });

        static object Readable(string name) => new { attribute_name = name, read = true, insert = false, update = false };
    }

    public ValueTask DisposeAsync() => Node.DisposeAsync();

    private async Task InsertAsync(string table, string records) =>
        await Node.DoAsync(new { operation = "insert", table, records = JsonElement.Parse(records.Replace('\'', '"')) });
}

/// <summary>The classes that share one <see cref="Kennel"/>.</summary>
[CollectionDefinition(nameof(Kennel))]
public sealed class KennelUsers : ICollectionFixture<Kennel>;

/// <summary><c>/graphql</c>. Queries and answers are written with single quotes.</summary>
[Collection(nameof(Kennel))]
public sealed class GraphQlSpecs(Kennel kennel)
{
    [Theory]
    [InlineData("{ Dog(breed: {name: 'Pug'}) { name breed { name } } }", "{'Dog':[{'name':'Mo','breed':{'name':'Pug'}}]}")]
    [InlineData("{ a: Dog(id: 'rex') { n: name months born } b: Dog(id: 'nobody') { id } }",
        "{'a':[{'n':'Rex','months':48,'born':'2020-01-02T00:00:00.000Z'}],'b':[]}")]
    [InlineData("{ Breed(id: 'lab') { __typename ...F dogs { age } } } fragment F on Breed { dogs { id } }",
        "{'Breed':[{'__typename':'Breed','dogs':[{'id':'bo','age':9},{'id':'rex','age':4}]}]}")]
    [InlineData("query ($no: Boolean = false) { Dog(age: 1) { id @skip(if: true) name @include(if: $no) ... { chip } } }", "{'Dog':[{'chip':null}]}")]
    [InlineData("{ Dog(sort: {age: DESC}, limit: 1, offset: 1) { id } }", "{'Dog':[{'id':'rex'}]}")]
    [InlineData("{ Dog(sort: [{breed: {name: DESC}}, {age: ASC}]) { id } }", "{'Dog':[{'id':'mo'},{'id':'rex'},{'id':'bo'}]}")]
    [InlineData("{ Dog(where: {age: {gt: 1, le: 9}, or: [{name: {startsWith: 'R'}}, {id: {in: ['mo', 'x']}}]}) { id } }", "{'Dog':[{'id':'rex'}]}")]
    [InlineData("{ none: Dog(where: {id: {in: []}}) { id } all: Breed(where: {or: [{}], name: null}) { id } }",
        "{'none':[],'all':[{'id':'lab'},{'id':'pug'}]}")]
    [InlineData("{ Dog(home: {city: 'Oslo'}, notes: {toy: {kind: 'ball'}}) { home { zip } notes { toy { k: kind } } all: notes } }",
        "{'Dog':[{'home':{'zip':null},'notes':{'toy':{'k':'ball'}},'all':{'toy':{'kind':'ball'},'n':1}}]}")]
    [InlineData("{ Dog(id: 'rex') { notes { n } notes { toy { kind } } } }", "{'Dog':[{'notes':{'n':1,'toy':{'kind':'ball'}}}]}")]
    [InlineData("{ Dog(sort: {looks: {target: [0, 1]}}) { id _distance } }", "{'Dog':[{'id':'bo','_distance':1},{'id':'rex','_distance':2}]}")]
    [InlineData("{ Dog(where: {looks: {target: [1, 1], distance: cosine, lt: 0.5}}, age: 4) { looks } }", "{'Dog':[{'looks':[1,0]}]}")]
    [InlineData("{ price_plan(limit: 7, limit_: 1) { id } }", "{'price_plan':[{'id':7}]}")]
    [InlineData("{ Dog(age: 1, home: {}) { id } Dog(home: { }, age: 1) { name } }", "{'Dog':[{'id':'mo','name':'Mo'}]}")]
    [InlineData("{ ...Top } fragment Top on Any { Dog(age: 1) { ...Key breed { ...Key ... on Any { name } } } } fragment Key on Any { id }",
        "{'Dog':[{'id':'mo','breed':{'id':'pug','name':'Pug'}}]}")]
    [InlineData("query ($breed: Any = {name: 'Pug'}) { Dog(breed: $breed) { id } }", "{'Dog':[{'id':'mo'}]}")]
    [InlineData("{ Visit { id } }", "{'Visit':[{'id':'1'}]}")]
    public async Task A_query_should_answer_with_what_it_selects(string query, string data) => Assert.Equal($"200 {{'data':{data}}}", await AskAsync(query));

    [Fact]
    public async Task Variables_and_the_name_of_the_operation_should_be_taken_from_the_URL_too()
    {
        var query = Uri.EscapeDataString("query A { Breed { id } } query B($age: Int, $name: String) { Dog(age: $age, name: $name) { id } }");
        Assert.Equal("""200 {"data":{"Dog":[{"id":"bo"}]}}""",
            await kennel.Node.AskAsync($"/graphql?query={query}&operationName=B&variables=%7B%22age%22:9%7D"));
    }

    [Theory]
    [InlineData("{ Dog { colour } }", "colour")]
    [InlineData("{ Hidden { id } }", "Hidden")]
    [InlineData("{ Dog { ...F } } fragment F on Any { colour }", "colour")]
    [InlineData("{ Dog { ...F } } fragment F on Any { id ...G } fragment G on Any { ...F }", "within itself")]
    [InlineData("{ Dog(age: 'old') { id } }", "age")]
    [InlineData("{ Dog { name { first } } }", "name")]
    [InlineData("{ Breed { dogs(limit: 1) { id } } }", "limit")]
    [InlineData("{ Dog { ...F } } fragment F on Dog { breed { dogs { ...F } } }", "within itself")]
    [InlineData("{ Dog { a: id ...F } } fragment F on Dog { a: name }", "cannot both be answered as 'a'")]
    [InlineData("{ Dog(age: 1) { id } Dog(age: 4) { id } }", "cannot both be answered as 'Dog'")]
    [InlineData("{ Dog { breed { a: id } } Dog { breed { a: name } } }", "cannot both be answered as 'a'")]
    [InlineData("{ Dog { id ", "cannot be read")]
    [InlineData("mutation { put }", "A mutation is not served")]
    [InlineData("subscription { Dog { id } }", "A subscription is not served")]
    [InlineData("query A { Dog { id } } query B { Dog { id } }", "operation")]
    public async Task A_query_that_cannot_run_should_be_refused_by_name(string query, string cause)
    {
        var (plain, strict) = (await AskAsync(query), await AskAsync(query, accept: "application/graphql-response+json"));
        Assert.StartsWith("200 {'errors':[", plain, StringComparison.Ordinal);
        Assert.Contains(cause, plain, StringComparison.Ordinal);
        Assert.DoesNotContain("'data'", plain, StringComparison.Ordinal);
        Assert.Equal("400" + plain[3..], strict);
    }

    [Fact]
    public async Task A_field_that_fails_should_be_null_beside_the_others() => Assert.Equal(
        "200 {'errors':[{'message':''limit' must be a whole number, 0 or more','locations':[{'line':1,'column':3}],'path':['Dog'],"
            + "'extensions':{'status':400}}],'data':{'Dog':null,'Breed':[{'id':'lab'}]}}",
        await AskAsync("{ Dog(limit: -1) { id } Breed(limit: 1) { id } }"));

    [Fact]
    public async Task A_role_should_see_only_what_it_may_read_in_introspection_too()
    {
        var schema = await AskAsync("{ __schema { types { name fields { name args { name } } inputFields { name } } } }", "walker");
        Assert.Contains("'DogFilter'", schema, StringComparison.Ordinal);
        Assert.All((string[])["chip", "Breed", "breed", "looks", "Address", "plan"], name => Assert.DoesNotContain(name, schema, StringComparison.Ordinal));
        Assert.Equal("200 {'data':{'Dog':[{'name':'Bo'}],'Visit':[{'id':'2'}]}}", await AskAsync("{ Dog(id: 'bo') { name } Visit { id } }", "walker"));
        Assert.DoesNotContain("'data'", await AskAsync("{ Dog(chip: 'c1') { name } }", "walker"), StringComparison.Ordinal);
        Assert.Contains("Cannot query field 'chip'", await AskAsync("{ Dog { chip } }", "walker"), StringComparison.Ordinal);
        Assert.Equal("401 {'errors':[{'message':'Must login'}]}", await AskAsync("{ __typename }", user: null));
    }

    [Fact]
    public async Task Introspection_should_answer_all_that_the_standard_has()
    {
        var answer = await AskAsync("""
            { __schema { description
                directives { name isRepeatable locations args(includeDeprecated: true) { ...Input } }
                types { name specifiedByURL isOneOf inputFields(includeDeprecated: true) { ...Input } enumValues(includeDeprecated: true) { isDeprecated }
                  fields(includeDeprecated: true) { name args(includeDeprecated: true) { ...Input } } } } }
            fragment Input on __InputValue { name defaultValue isDeprecated deprecationReason }
            """);
        Assert.StartsWith("200 {'data':{'__schema':{'description':", answer, StringComparison.Ordinal);
        Assert.Contains("{'name':'DogFilter','specifiedByURL':null,'isOneOf':false,", answer, StringComparison.Ordinal);
        Assert.Contains("{'name':'Date','specifiedByURL':null,'isOneOf':null,", answer, StringComparison.Ordinal);
        Assert.Contains("'args':[{'name':'if','defaultValue':null,'isDeprecated':false,'deprecationReason':null}]", answer, StringComparison.Ordinal);
        Assert.Contains("{'name':'specifiedByURL','args':[]}", answer, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_query_beyond_a_limit_should_be_refused_with_that_limit()
    {
        var deep = "{ Dog " + string.Concat(Enumerable.Repeat("{ breed { dogs ", 10)) + "{ id " + new string('}', 22);
        Assert.Contains("at most 20 levels", await AskAsync(deep), StringComparison.Ordinal);
        var doubling = "{ Dog { ...F0 } } fragment F40 on Dog { id } "
            + string.Concat(Enumerable.Range(0, 40).Select(n => $"fragment F{n} on Dog {{ ...F{n + 1} ...F{n + 1} }} "));
        Assert.Contains("at most 1000 fields", await AskAsync(doubling), StringComparison.Ordinal);
        var repeated = $"{{ price_plan {{ {new string('a', 40_000)}: id }} }}";
        Assert.StartsWith("413 {'errors':[{'message':'An answer has at most", await AskAsync(repeated), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Arguments_that_no_search_can_hold_should_be_refused_with_their_cause()
    {
        var deep = string.Concat(Enumerable.Repeat("{or: [{age: {eq: 1}}, ", 33)) + "{}" + string.Concat(Enumerable.Repeat("]}", 33));
        Assert.Contains("deeper than the 64 levels", await AskAsync($"{{ Dog(where: {deep}) {{ id }} }}"), StringComparison.Ordinal);
        Assert.Equal("""400 {"errors":[{"message":"A number of the request is too large"}]}""",
            await kennel.Node.AskAsync("/graphql", "POST", """{"query": "query ($n: Any) { Dog(notes: $n) { id } }", "variables": {"n": 1e999}}"""));
    }

    [Fact]
    public async Task A_query_with_very_many_mistakes_should_be_refused_with_the_first()
    {
        var answer = await AskAsync($"{{ Dog {{ id {string.Concat(Enumerable.Range(0, 10_000).Select(n => $"@d{n} "))} }} }}");
        Assert.StartsWith("200 {'errors':[{'message':'Unknown directive 'd0'", answer, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("search_by_id", "'ids':['rex']")]
    [InlineData("search_by_value", "'attribute':'months','value':48")]
    [InlineData("search_by_conditions", "'conditions':[{'attribute':['breed','name'],'value':'Lab'}],'sort':{'attribute':'months'},'limit':1")]
    public async Task Operations_should_select_computed_attributes_and_parts_of_related_records_as_GraphQL_does(string operation, string members)
    {
        var body = $"{{'operation':'{operation}','table':'Dog',{members},'get_attributes':['months',{{'name':'breed','select':['name']}}]}}".Replace('\'', '"');
        Assert.Equal("""200 [{"months":48,"breed":{"name":"Lab"}}]""", await kennel.Node.AskAsync("/", "POST", body, port: 9925));
        Assert.StartsWith("403 ", await kennel.Node.AskAsync("/", "POST", body, "walker", 9925), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_search_for_near_vectors_without_conditions_should_be_answered_however_often_it_comes()
    {
        var sort = new { attribute = "looks", target = (int[])[0, 1] };
        var search = new { operation = "search_by_conditions", table = "Dog", sort, limit = 1, get_attributes = (string[])["id"] };
        using var connection = new HttpClient(new SocketsHttpHandler { MaxConnectionsPerServer = 1 });
        connection.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"admin:{SecuredNode.Password}")));
        for (var time = 0; time < 10; time++)
        {
            using var body = new StringContent(JsonSerializer.Serialize(search), Encoding.UTF8, "application/json");
            using var answer = await connection.PostAsync($"http://{kennel.Node.Address}:9925", body, TestContext.Current.CancellationToken);
            Assert.Equal("""[{"id":"bo"}]""", await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
        }
    }

    [Fact]
    public async Task JavaScript_should_find_near_vectors() => Assert.Equal("""200 [{"id":"bo","$distance":1}]""", await kennel.Node.AskAsync("/Alike/"));

    [Fact]
    public async Task The_client_should_find_near_vectors_with_their_distances()
    {
        using var client = new HarperClient($"http://{kennel.Node.Address}:9925", "admin", SecuredNode.Password);
        var (dogs, cancellation) = (client.Table<Dog>("Dog"), TestContext.Current.CancellationToken);
        var nearest = await dogs.Nearest(dog => dog.Looks, [0f, 1f]).Take(5).WithDistances().ToListAsync(cancellation);
        Assert.Equal([("bo", 1.0), ("rex", 2.0)], nearest.Select(near => (near.Record.Id, near.Distance)));
        Assert.Equal("rex", (await dogs.Where(dog => dog.Age < 9).Within(dog => dog.Looks, [0.0, 1.0], 2).SingleAsync(cancellation)).Id);
    }

    private async Task<string> AskAsync(string query, string? user = "admin", string accept = "application/json") =>
        (await kennel.Node.AskAsync("/graphql", "POST", JsonSerializer.Serialize(new { query = query.Replace('\'', '"') }), user, 9926, ("Accept", accept)))
        .Replace('"', '\'');

    private sealed record Dog(string Id, int Age, float[]? Looks);
}
