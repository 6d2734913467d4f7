using System.Text.Json.Nodes;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Components;

/// <summary>Adds, changes and removes each directive of a schema file on a table that already holds records.</summary>
[Slow]
public sealed class RedeployedSchemaSpecs(OneNode fixture) : IClassFixture<OneNode>
{
    private const string Key = "id: ID @primaryKey", Agreed = "@table(consistency: 'cluster') @export", Ordinary = "@table @export";

    private static int _tables;

    private readonly string _table = $"T{Interlocked.Increment(ref _tables)}";
    private ComponentNode _node = fixture.Node;

    [Theory]
    [InlineData(Ordinary, "Int", "Int")]
    [InlineData(Ordinary, "Int @indexed", "Int @indexed")]
    [InlineData(Ordinary, "Int", "Float! @indexed")]
    [InlineData(Ordinary + " @sealed", "Int! @default(value: 5)", "Int! @default(value: 5)")]
    [InlineData(Agreed, "Int @unique", "Int @unique")]
    public async Task A_renamed_attribute_should_keep_its_values(string type, string before, string after)
    {
        await DeployAsync($"{Key} score: {before}", type);
        await PutAsync("a", "{'score':1}");
        for (var round = 0; round < 2; round++)
        {
            Assert.Equal("", await DeployAsync($"{Key} grade: {after} @renamed(from: 'score')", type));
            await ReadsAsync("?grade=1", "[{'id':'a','grade':1}]");
        }

        await PutAsync("b", "{'grade':2}");
        Assert.Equal("", await DeployAsync($"{Key} grade: {after}", type));
        Assert.Equal("", await DeployAsync($"{Key} mark: {after} @renamed(from: 'grade')", type));
        await ReadsAsync("?mark=gt=0&sort(-mark)&select(mark)", "[2,1]");
        await PutAsync("c", "{'mark':1}", type == Agreed ? 409 : 204);
        Assert.Equal("", await DeployAsync($"{Key} rank: {after} @renamed(from: 'score')", type));
        await ReadsAsync("?rank=2", "[{'id':'b','rank':2}]");
    }

    [Fact]
    public async Task Keys_and_attributes_that_other_directives_name_should_be_renamed()
    {
        string Fields(int n)
        {
            string From(string name) => n == 1 ? "" : $"@renamed(from: '{name}1')";
            return $"key{n}: ID @primaryKey {From("key")} title{n}: String {From("title")} up{n}: ID @indexed {From("up")} "
                + $"v{n}: [Float] @indexed(type: 'HNSW') {From("v")} made{n}: Float @createdTime {From("made")} "
                + $"price{n}: Decimal @decimal(precision: 20, scale: 2) {From("price")} file{n}: Blob {From("file")} "
                + $"parent: {_table} @relationship(from: 'up{n}') loud: String @computed(from: 'title{n} + 1') @indexed "
                + $"search: FullText @fullText(fields: [{{name: 'title{n}'}}])";
        }

        await DeployAsync(Fields(1), Ordinary + " @index(attributes: ['up1', 'title1'])");
        await PutAsync("a", "{'title1':'milk','v1':[1,0],'price1':'1.5','file1':'text'}");
        await PutAsync("b", "{'title1':'tea','up1':'a','v1':[0,1]}");
        var made = await GetAsync("a?select(made1)");
        Assert.Equal("", await DeployAsync(Fields(2), Ordinary + " @index(attributes: ['up2', 'title2'])"));
        foreach (var query in (string[])["search=matches=tea", "loud=tea1", "up2=a&title2=tea", "parent.title2=milk", "key2=b"])
            await ReadsAsync($"?{query}&select(key2)", "['b']");
        await ReadsAsync("a?select(price2,file2)", "{'price2':'1.50','file2':'text'}");
        const string nearest = """{"sort":{"attribute":"v2","target":[0,1]},"limit":1,"select":["key2"]}""";
        Assert.Equal("""200 [{"key2":"b"}]""", await _node.AskAsync($"/{_table}/", "QUERY", nearest));
        await PutAsync("a", "{'title2':'cream'}");
        await ReadsAsync("a?select(made2)", made);
        await ReadsAsync("?search=matches=milk", "[]");
    }

    [Fact]
    public async Task A_forgotten_directive_should_take_effect_when_it_is_added_later()
    {
        await DeployAsync($"{Key} score: Int");
        await PutAsync("a", "{'score':1}");
        await PutAsync("b", "{'score':7}");
        await DeployAsync($"{Key} grade: Int @indexed");
        await _node.AskAsync($"/{_table}/b", "PATCH", """{"grade":2}""");
        Assert.Contains("has no attribute 'scroe'", await DeployAsync($"{Key} grade: Int @indexed @renamed(from: 'scroe')"), StringComparison.Ordinal);
        await DeployAsync($"{Key} grade: Int @indexed @renamed(from: 'score')");
        await ReadsAsync("?grade=gt=0", "[{'id':'a','grade':1},{'id':'b','grade':2}]");
    }

    [Fact]
    public async Task A_rename_should_outlast_a_failed_deployment_and_an_earlier_file_and_both_should_say_so()
    {
        await DeployAsync($"{Key} score: Int");
        await PutAsync("a", "{'score':1}");
        var renaming = Files($"{Key} grade: Int @renamed(from: 'score')", Ordinary);
        await _node.RefusesAsync(Files($"{Key} score: Int grade: Int @renamed(from: 'score')", Ordinary).Deployment(_table), 400, "choose another");
        await _node.RefusesAsync(renaming.With("roles.yaml", "r: {data: {Missing: {read: true}}}").Deployment(_table), 400, "Missing");
        await ReadsAsync("a", "{'id':'a','score':1}");

        var badRecord = renaming.With("config.yaml", "dataLoader: {files: d.json}")
            .With("d.json", $$"""{"table":"{{_table}}","records":[{"id":"x","grade":"many"}]}""");
        await _node.RefusesAsync(badRecord.Deployment(_table), 400, "keeps its new name");
        Assert.Contains("was renamed to 'grade'", await DeployAsync($"{Key} score: Int"), StringComparison.Ordinal);
        await ReadsAsync("a", "{'id':'a','grade':1}");
        await PutAsync("b", "{'grade':'many'}", 400);
    }

    [Fact]
    public async Task A_rename_should_reach_all_nodes_and_survive_their_restarts()
    {
        var prefix = Loopback.TakePrefix();
        await using ComponentNode first = new($"{prefix}.1"), second = new($"{prefix}.2");
        await Task.WhenAll(first.StartAsync(), second.StartAsync());
        await second.JoinAsync(_node = first);
        await first.UntilInStepAsync(1);
        await first.DoAsync(Files($"{Key} score: Int @indexed", Ordinary).Deployment(_table, replicated: true));
        await PutAsync("a", "{'score':1}");
        await FoundAsync("score");
        await first.DoAsync(Files($"{Key} grade: Int @indexed @renamed(from: 'score')", Ordinary).Deployment(_table, replicated: true));
        await FoundAsync("grade");

        await second.StopAsync();
        await first.DoAsync(Files($"{Key} mark: Int @indexed @renamed(from: 'grade')", Ordinary).Deployment(_table, replicated: true));
        await Task.WhenAll(first.StartAsync(), second.StartAsync());
        await FoundAsync("mark");
        await Wait.UntilAsync(async () => (bool)(await first.StatusAsync(_table))["in_step"]!, "both run the last version");

        Task FoundAsync(string name) =>
            Task.WhenAll(new[] { first, second }.Select(node => node.UntilAsync($"/{_table}/?{name}=1", $$"""200 [{"id":"a","{{name}}":1}]""")));
    }

    [Fact]
    public async Task Indexes_and_derived_fields_should_follow_the_file()
    {
        const string stored = $"{Key} a: String b: String";
        await DeployAsync(stored);
        await PutAsync("x", "{'a':'y','b':'x'}");
        await PutAsync("y", "{'a':'x','b':'y'}");
        foreach (var (source, found) in new[] { ("a", "['y']"), ("b", "['x']") })
        {
            await DeployAsync(
                $"{Key} a: String @indexed b: String c: String @computed(from: '{source}') @indexed @enumerable "
                + $"r: {_table} @relationship(from: '{source}') s: FullText @fullText(fields: [{{name: '{source}'}}])",
                $"{Ordinary} @index(attributes: ['{source}', 'c'])");
            foreach (var query in (string[])["c=x", "r.id=x", "s=matches=x", $"{source}=x&c=x"]) await ReadsAsync($"?{query}&select(id)", found);
            Assert.Contains("'c':", await GetAsync("x"), StringComparison.Ordinal);
        }

        await DeployAsync($"{Key} a: String @computed(from: 'a + b') b: String");
        await ReadsAsync("?a=yx&select(id)", "['x']");
        await DeployAsync($"{stored} c: String @indexed r: Int s: Int");
        await ReadsAsync("?a=y", "[{'id':'x','a':'y','b':'x'}]");
        await PutAsync("z", "{'c':'x','r':1,'s':2}");
        await ReadsAsync("?c=x&select(id)", "['z']");
    }

    [Fact]
    public async Task A_vector_index_should_follow_its_distance()
    {
        await DeployAsync($"{Key} v: [Float] @indexed");
        await PutAsync("far", "{'v':[9,0]}");
        await PutAsync("near", "{'v':[1,1]}");
        foreach (var (distance, id) in new[] { ("cosine", "far"), ("euclidean", "near") })
        {
            await DeployAsync($"{Key} v: [Float] @indexed(type: 'HNSW', distance: '{distance}')");
            const string nearest = """{"sort":{"attribute":"v","target":[1,0]},"limit":1,"select":["id"]}""";
            Assert.Equal($$"""200 [{"id":"{{id}}"}]""", await _node.AskAsync($"/{_table}/", "QUERY", nearest));
        }

        await DeployAsync($"{Key} v: [Float] @indexed");
        await ReadsAsync("?v=9&select(id)", "['far']");
    }

    [Theory]
    [InlineData("n: Int m: Int!", Ordinary)]
    [InlineData("n: Boolean", Ordinary)]
    [InlineData("n: [Int]", Ordinary)]
    [InlineData("n: Color", Ordinary)]
    [InlineData("n: Place", Ordinary)]
    [InlineData("n: Decimal @decimal(precision: 2, scale: 1)", Ordinary)]
    [InlineData("m: Int", Ordinary + " @sealed")]
    public async Task A_stricter_rule_should_name_stored_records_and_hold_until_it_is_removed(string fields, string type)
    {
        await DeployAsync($"{Key} n: Int");
        await PutAsync("a", "{'n':70}");
        Assert.Contains("1 record does not follow", await DeployAsync($"{Key} {fields}", type), StringComparison.Ordinal);
        await ReadsAsync("a", "{'id':'a','n':70}");
        await PutAsync("b", "{'n':70}", 400);
        Assert.Equal("", await DeployAsync($"{Key} n: Int"));
        await PutAsync("b", "{'n':70}");
        await ReadsAsync("?n=70&select(id)", "['a','b']");
    }

    [Theory]
    [InlineData("String", "'9'", "'10'", "Int", "[9,10]")]
    [InlineData("Int", "9", "10", "String", "['10','9']")]
    [InlineData("Int", "9", "10", "BigInt", "[9,10]")]
    [InlineData("Float", "9.5", "10", "Decimal @decimal(precision: 20, scale: 2)", "['9.50','10.00']")]
    [InlineData("Decimal @decimal(precision: 20, scale: 2)", "9.5", "10", "Float", "[9.5,10]")]
    [InlineData("String", "'2024-01-02'", "'2023-01-02'", "Date", "['2023-01-02T00:00:00.000Z','2024-01-02T00:00:00.000Z']")]
    public async Task The_update_of_the_guide_should_convert_values_of_a_former_type(string before, string one, string other, string after, string sorted)
    {
        await DeployAsync($"{Key} n: {before} @indexed");
        await PutAsync("a", $"{{'n':{one}}}");
        await PutAsync("b", $"{{'n':{other}}}");
        await DeployAsync($"{Key} n: {after} @indexed");
        await ReadsAsync($"?n={one.Trim('\'')}&select(id)", "['a']");
        await _node.DoAsync(new { operation = "sql", sql = $"UPDATE data.{_table} SET n = n" });
        await ReadsAsync("?sort(n)&select(n)", sorted);
    }

    [Fact]
    public async Task Defaults_and_times_should_apply_to_later_writes_only()
    {
        foreach (var (id, directive) in new[] { ("a", ""), ("b", "@default(value: 1)"), ("c", "@default(value: 2)"), ("d", "") })
        {
            await DeployAsync($"{Key} n: Float {directive}");
            await PutAsync(id, "{}");
        }

        await ReadsAsync("", "[{'id':'a'},{'id':'b','n':1},{'id':'c','n':2},{'id':'d'}]");
        foreach (var (id, directive) in new[] { ("e", "@createdTime"), ("f", "@updatedTime"), ("g", "@expiresAt"), ("h", "") })
        {
            await DeployAsync($"{Key} n: Float {directive}");
            await PutAsync(id, id == "e" ? "{}" : "{'n':3}");
        }

        await ReadsAsync("?n=gt=1000&select(id)", "['e','f']");
        await ReadsAsync("?n=ge=1&n=le=3&select(id)", "['b','c','h']");
        await DeployAsync(Key, "@table(expiration: 0.01) @export");
        await PutAsync("i", "{}");
        await DeployAsync(Key);
        await PutAsync("j", "{}");
        await _node.UntilAsync($"/{_table}/?select(id)", """200 ["a","b","c","d","e","f","h","j"]""");
    }

    [Fact]
    public async Task A_unique_constraint_should_cover_stored_records_until_it_is_removed()
    {
        await DeployAsync($"{Key} n: Int");
        await PutAsync("a", "{'n':1}");
        await DeployAsync($"{Key} n: Int @unique", Agreed);
        await PutAsync("b", "{'n':1}", 409);
        await DeployAsync($"{Key} n: Int", Agreed);
        await PutAsync("b", "{'n':1}");
        Assert.Contains("unique", await _node.TryAsync(Files($"{Key} n: Int @unique", Agreed).Deployment(_table)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Records_should_stay_when_the_path_or_the_type_of_the_key_changes()
    {
        await DeployAsync(Key);
        await PutAsync("7", "{}");
        await DeployAsync(Key, $"@table @export(name: 'other{_table}')");
        Assert.Equal("""200 {"id":"7"}""", await _node.AskAsync($"/other{_table}/7"));
        await PutAsync("7", "{}", 404);
        await DeployAsync(Key, "@table");
        Assert.StartsWith("404", await _node.AskAsync($"/other{_table}/7"), StringComparison.Ordinal);
        await DeployAsync("id: Int @primaryKey");
        await ReadsAsync("7", "{'id':'7'}");
        await _node.RefusesAsync(Files("code: ID @primaryKey", Ordinary).Deployment(_table), 400, "cannot become");
    }

    [Fact]
    public async Task A_rule_by_row_should_hide_the_same_records_after_a_rename()
    {
        const string ruled = Ordinary + " @rows(read: 'secret IS NULL')", fields = $"{Key} secret: Int locked: Int";
        await DeployAsync(fields);
        foreach (var (id, record) in new[] { ("a", "{}"), ("b", "{'secret':1}"), ("c", "{'locked':1}") }) await PutAsync(id, record);
        var role = $"{_table}: {{data: {{{_table}: {{read: true, rows: {{read: locked IS NULL}}}}}}}}";
        await _node.DoAsync(Files(fields, ruled).With("roles.yaml", role).Deployment(_table));
        await _node.DoAsync(new { operation = "add_user", username = _table, password = SecuredNode.Password, role = _table, active = true });
        await SeesAsync("""["a"]""");

        await _node.DoAsync(new { operation = "rename_attribute", table = _table, attribute = "locked", to = "closed" });
        await SeesAsync("""["a"]""");
        await DeployAsync($"{Key} hidden: Int @renamed(from: 'secret')", Ordinary + " @rows(read: 'hidden IS NULL')");
        await SeesAsync("""["a"]""");
        await DeployAsync(fields, ruled);
        await SeesAsync("""["a"]""");
        await DeployAsync(fields);
        await SeesAsync("""["a","b"]""");

        async Task SeesAsync(string ids) => Assert.Equal($"200 {ids}", await _node.AskAsync($"/{_table}/?select(id)", user: _table));
    }

    [Fact]
    public async Task Operations_and_a_first_schema_should_keep_the_records_and_indexes_of_a_dynamic_table()
    {
        var table = _table;
        await _node.DoAsync(new { operation = "create_table", table, primary_key = "id" });
        await _node.DoAsync(new { operation = "insert", table, records = new[] { new { id = "x", a = 1, b = "milk", c = 5 } } });
        await _node.DoAsync(new { operation = "create_index", table, attributes = (string[])["a", "b"] });
        await _node.DoAsync(new { operation = "create_index", table, full_text = (string[])["b"] });
        await _node.DoAsync(new { operation = "rename_attribute", table, attribute = "a", to = "n" });
        await _node.DoAsync(new { operation = "drop_attribute", table, attribute = "c" });
        await _node.DoAsync(new { operation = "create_attribute", table, attribute = "c", type = "Int", @default = 9 });
        await DeployAsync($"{Key} title: String @renamed(from: 'b')");
        foreach (var query in (string[])["n=1&title=milk", "title=matches=milk", "c=5"]) await ReadsAsync($"?{query}&select(id)", "['x']");
        await _node.DoAsync(new { operation = "drop_index", table, attributes = (string[])["n", "title"] });
        await _node.DoAsync(new { operation = "drop_index", table, full_text = (string[])["title"] });
        await ReadsAsync("?n=1&title=matches=milk&select(id)", "['x']");
    }

    [Fact]
    public async Task A_table_that_begins_to_replicate_should_say_how_its_earlier_records_follow()
    {
        var prefix = Loopback.TakePrefix();
        await using ComponentNode first = new($"{prefix}.1"), second = new($"{prefix}.2");
        await Task.WhenAll(first.StartAsync(), second.StartAsync());
        await second.JoinAsync(_node = first);
        await first.UntilInStepAsync(1);
        await first.DoAsync(Files(Key, "@table(replicate: false) @export").Deployment(_table, replicated: true));
        await PutAsync("early", "{}");
        var answer = await first.DoAsync(Files(Key, Ordinary).Deployment(_table, replicated: true));
        Assert.Contains("harper verify", (string?)Assert.Single(answer["warnings"]!.AsArray()), StringComparison.Ordinal);
        await Wait.UntilAsync(async () =>
        {
            await PutAsync("late", "{}");
            return await second.AskAsync($"/{_table}/late") is ['2', ..];
        }, "new writes replicate");
        await Wait.UntilAsync(async () =>
        {
            await first.TryAsync(new { operation = "verify_database" });
            return await second.AskAsync($"/{_table}/early") is ['2', ..];
        }, "the comparison copies the earlier record");
    }

    private Application Files(string fields, string type) =>
        new() { ["schema.graphql"] = $"type {_table} {type} {{ {fields} }} enum Color {{ RED }} type Place {{ city: String }}".Replace('\'', '"') };

    /// <returns>The warnings of the deployment.</returns>
    private async Task<string> DeployAsync(string fields, string type = Ordinary) =>
        string.Join('\n', (await _node.DoAsync(Files(fields, type).Deployment(_table)))["warnings"]?.AsArray().Select(warning => (string?)warning) ?? []);

    private async Task PutAsync(string id, string record, int status = 204) =>
        Assert.StartsWith($"{status}", await _node.AskAsync($"/{_table}/{id}", "PUT", record.Replace('\'', '"')), StringComparison.Ordinal);

    private async Task<string> GetAsync(string path)
    {
        var answer = await _node.AskAsync($"/{_table}/{path}");
        Assert.True(answer.StartsWith("200 ", StringComparison.Ordinal), $"{path}: {answer}");
        return answer[4..].Replace('"', '\'');
    }

    private async Task ReadsAsync(string path, string expected)
    {
        var found = await GetAsync(path);
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(expected.Replace('\'', '"')), JsonNode.Parse(found.Replace('\'', '"'))), $"{path}: {found}");
    }
}
