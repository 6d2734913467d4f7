using System.Text.Json;
using Harper.Host.CommandLine;
using Harper.Host.Schema;
using Xunit;

namespace Harper.Tests.Components;

/// <summary>An option that would have no effect is refused by name, or gets a warning.</summary>
public sealed class IgnoredOptionSpecs(OneNode fixture) : IClassFixture<OneNode>
{
    private readonly ComponentNode _node = fixture.Node;

    [Fact]
    public async Task A_field_that_would_change_a_write_should_be_refused_and_a_harmless_one_accepted()
    {
        await _node.DoAsync(Call("create_table", "'primary_key':'id','replicated':true,'attributes':[{'name':'n','nullable':'false'}]"));
        await _node.DoAsync(Call("insert", "'records':[{'id':1,'n':1}],'dry_run':false,'ttl':null,'db':'data','trace':'x'"));
        (string Operation, string Fields, string Named)[] cases =
        [
            ("delete", "'ids':[1],'dry_run':true", "dry_run"), ("delete", "'ids':[1],'databse':'test'", "databse"), ("drop_table", "'db':'test'", "db"),
            ("delete", "'ids':[1],'dryrun':true", "dryrun"), ("delete", "'ids':[1],'Dry-Run':true", "Dry-Run"),
            ("delete_records_before", "'date':'2100-01-01','conditions':[{}]", "conditions"), ("sql", "'sql':'DELETE FROM dog','explain':true", "explain"),
            ("transaction", "'operations':[{'operation':'delete','table':'dog','ids':[1],'where':'n = 2'}]", "where"),
            ("upsert", "'records':[{'id':2,'n':1}],'expires_at':5", "expires_at"), ("csv_data_load", "'data':'id,n\\n2,1','expiresAt':5", "expiresAt"),
            ("create_index", "'attributes':['id','n'],'unique':true", "unique"), ("create_attribute", "'attribute':'m','nullable':false", "nullable"),
            ("insert", "'records':[{'id':2}]", "required"), ("create_attribute", "'attribute':'m','type':['Int']", "must be a string"),
            ("search_by_value", "'attribute':'n','value':1,'comparator':'greater_than'", "comparator"),
        ];
        foreach (var (operation, fields, named) in cases) await _node.RefusesAsync(Call(operation, fields), 400, named);
        Assert.Equal("""200 [{"id":1}]""", await _node.TryAsync(new { operation = "sql", sql = "SELECT id FROM dog" }));

        static JsonElement Call(string operation, string fields) =>
            JsonElement.Parse($"{{'operation':'{operation}','table':'dog',{fields}}}".Replace('\'', '"'));
    }

    [Theory]
    [InlineData("@table @export(ws: false) { id: ID }", "'ws' of @export")]
    [InlineData("@table @export(rest: 0) { id: ID }", "true or false")]
    [InlineData("@table(database: 5) { id: ID }", "must be a text")]
    [InlineData("@table @table(expiration: 5) { id: ID }", "given twice")]
    [InlineData("@table { id: ID n: Int @indexed(unique: true) }", "'unique' of @indexed")]
    [InlineData("@table { id: ID n: Int @allow(role: \"admin\") }", "protects nothing")]
    [InlineData("@table { id: ID n: Int @computed(from: \"1\") @expiresAt }", "do not store")]
    [InlineData("@table { id: ID p: P } type P { n: Int @renamed(from: \"m\") }", "has no @table")]
    [InlineData("@table { id: ID } extend type T { n: Int! }", "extension of T")]
    public void A_directive_without_effect_should_be_named(string type, string warning) =>
        Assert.Contains(warning, Assert.Single(new GraphQlSchemaReader().Read($"type T {type}").Problems), StringComparison.Ordinal);

    [Theory]
    [InlineData("static: {files: web}\nrest: {webSocket: false}", "'rest.webSocket'")]
    [InlineData("static: {files: web}\nrest: 'false'", "'rest' is on")]
    [InlineData("static: {files: web, index: main.html}", "'static.index'")]
    [InlineData("static: {files: web, urlPath: 2024}", "'static.urlPath'")]
    [InlineData("static: {files: web, notFound: web/a.txt}", "'static.notFound'")]
    [InlineData("static: {files: {source: web, exclude: web/a.txt}}", "'static.files.exclude'")]
    public async Task An_option_of_an_application_without_effect_should_be_named(string config, string warning)
    {
        var answer = await _node.DoAsync(Application.Saying("a", "text").With("config.yaml", config).Deployment("site"));
        Assert.Contains(warning, (string?)Assert.Single(answer["warnings"]!.AsArray()), StringComparison.Ordinal);
    }

    [Fact]
    public void An_argument_that_a_later_one_overrides_should_be_named()
    {
        var arguments = new OperationArguments("insert", ["table=cat", "--table", "dog", "database=a", "database=a"], () => Stream.Null);
        Assert.Contains("'table'", Assert.Single(arguments.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Keys_that_would_move_or_omit_stored_data_should_be_named()
    {
        var file = _node.Folder.Below("other.yaml");
        File.WriteAllText(file, "storage: {blobPaths: [/blobs]}\nlogging: {auditLog: false}\ndatabases: {data: {auditPath: /log}}\n");
        using var output = new StringWriter();
        ConfigCheck.Run([file, "--ROOTPATH", _node.Folder.Below("other")], output);
        foreach (var key in (string[])["blobPaths", "auditLog", "auditPath"]) Assert.Matches($"without effect in this version: .*{key}", output.ToString());
    }

    [Fact]
    public async Task A_part_of_a_file_should_not_replace_the_file()
    {
        await _node.DoAsync(new Application { ["s.graphql"] = "type Doc @table @export { id: ID @primaryKey file: Blob }" }.Deployment("docs"));
        await _node.AskAsync("/Doc/a", "PUT", "{}");
        using var client = new HttpClient { DefaultRequestHeaders = { Authorization = Support.TestNode.Basic("admin", Support.SecuredNode.Password) } };
        foreach (var (text, status) in new[] { ("whole", 204), ("pa", 400) })
        {
            using var content = new StringContent(text) { Headers = { ContentRange = new(0, text.Length - 1, 5) } };
            using var answer = await client.PutAsync($"http://{_node.Address}:9926/Doc/a.file", content);
            Assert.Equal(status, (int)answer.StatusCode);
        }

        Assert.Equal("200 whole", await _node.AskAsync("/Doc/a.file"));
    }
}
