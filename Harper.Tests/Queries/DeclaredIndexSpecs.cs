using System.Text.Json;
using Harper.Actors.Operations;
using Harper.Core.Commit;
using Harper.Core.Permissions;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Host.Schema;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Queries;

/// <summary>Proves how indexes over several attributes and over computed ones come and go.</summary>
public sealed class DeclaredIndexSpecs : IDisposable
{
    private readonly QueryNode _node = new();

    [Fact]
    public async Task An_index_should_be_built_for_the_records_that_exist_and_be_described_until_it_is_dropped()
    {
        await _node.FillAsync("t", $"[{string.Join(',', Enumerable.Range(0, 400).Select(id => $"{{'id':{id},'a':{id % 2},'b':{id % 3}}}"))}]");
        const string sql = "SELECT id FROM t WHERE a = 1 ORDER BY b DESC LIMIT 2";
        Assert.Equal(200, (await CallAsync("create_index", "'attributes':['a','b']")).Status);
        Assert.Equal("""[{"attributes":["a","b"]}]""", (await CallAsync("describe_table", "'x':0")).Body!["indexes"]!.ToJsonString());
        Assert.Contains("index a+b", await _node.Sql.RunAsync($"EXPLAIN {sql}"), StringComparison.Ordinal);
        Assert.Equal("5;11", await _node.Sql.RunAsync(sql));
        await _node.Sql.RunAsync("UPDATE t SET b = 0 WHERE id = 5");
        Assert.Equal("11;17", await _node.Sql.RunAsync(sql));
        Assert.Equal(200, (await CallAsync("drop_index", "'attributes':['a','b']")).Status);
        Assert.Null((await CallAsync("describe_table", "'x':0")).Body!["indexes"]);
        Assert.Equal("11;17", await _node.Sql.RunAsync(sql));
    }

    [Theory]
    [InlineData("create_index", "['a','none']", 400, "no attribute 'none'")]
    [InlineData("create_index", "['a','a']", 400, "different attributes")]
    [InlineData("create_index", "'a'", 400, "must be an array")]
    [InlineData("create_index", "['age']", 400, "can change while its record does not")]
    [InlineData("drop_index", "['a','b']", 400, "schema file")]
    [InlineData("drop_index", "['b','a']", 404, "does not exist")]
    public async Task An_index_that_cannot_be_should_be_refused_with_its_reason(string operation, string attributes, int status, string reason)
    {
        await _node.Sql.DeclareAsync("""
            type t @table @index(attributes: ["a", "b"]) { id: Int @primaryKey a: Int b: Int age: Int @computed(from: "Date.now() - a") @indexed }
            """);
        var answer = await CallAsync(operation, $"'attributes':{attributes}");
        Assert.Equal(status, answer.Status);
        Assert.Contains(reason, answer.Body!["error"]!.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("@computed", 0)]
    [InlineData("@computed(from: \"Date.now() - a\")", 1)]
    public void A_computed_field_that_gets_no_index_should_cause_a_warning(string directive, int warnings)
    {
        var schema = new GraphQlSchemaReader().Read($"type t @table {{ id: ID @primaryKey a: Int age: Int {directive} @indexed }}");
        Assert.Equal(warnings, schema.Problems.Count(problem => problem.Contains("field age gets no index", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task An_index_over_a_computed_attribute_should_follow_its_expression()
    {
        static string Schema(int times) => $$"""type t @table { id: Int @primaryKey n: Int more: Int @computed(from: "n * {{times}}") @indexed }""";
        await _node.Sql.DeclareAsync(Schema(2));
        await _node.FillAsync("t", $"[{string.Join(',', Enumerable.Range(0, 200).Select(id => $"{{'id':{id},'n':{id}}}"))}]");
        Assert.Equal("3", await _node.UrlAsync("t", "more=6"));
        await _node.Sql.DeclareAsync(Schema(3));
        Assert.Equal("2", await _node.UrlAsync("t", "more=6"));
        Assert.Contains("index more", await _node.Sql.RunAsync("EXPLAIN SELECT id FROM t WHERE more = 6"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_attribute_that_becomes_a_computed_one_should_not_be_searched_by_its_old_index()
    {
        await _node.Sql.DeclareAsync("type t @table { id: Int @primaryKey first: String label: String @indexed }");
        await _node.FillAsync("t", $"[{string.Join(',', Enumerable.Range(0, 3000).Select(id => $"{{'id':{id},'first':'n{id}','label':'old{id}'}}"))}]");
        await _node.Sql.DeclareAsync("""
            type t @table { id: Int @primaryKey first: String label: String @computed(from: "first + '!'") }
            type u @table { id: Int @primaryKey x: String }
            """);
        await _node.Sql.RunAsync("INSERT INTO t (id, first) VALUES (5000, 'Ann')");
        await _node.Sql.RunAsync("INSERT INTO u (id, x) VALUES (1, 'Ann!'), (2, 'n7!')");
        for (var asked = 0; asked < 3; asked++)
        {
            Assert.Equal("5000;7", await _node.Sql.RunAsync("SELECT t.id FROM u JOIN t ON t.label = u.x ORDER BY u.id"));
            Assert.Equal("5000", await _node.Sql.RunAsync("SELECT id FROM t WHERE label LIKE 'Ann%'"));
            Assert.Equal("5000", await _node.Sql.RunAsync("SELECT id FROM t ORDER BY label LIMIT 1"));
        }

        Assert.Equal(200, (await CallAsync("drop_attribute", "'attribute':'label'")).Status);
        Assert.Equal("7", await _node.UrlAsync("t", "label=n7!"));
    }

    [Fact]
    public async Task A_plan_should_tell_a_role_of_no_index_with_a_hidden_attribute()
    {
        await _node.Sql.DeclareAsync("""type t @table @index(attributes: ["a", "secret"]) { id: Int @primaryKey a: Int secret: Int }""");
        await _node.FillAsync("t", $"[{string.Join(',', Enumerable.Range(0, 400).Select(id => $"{{'id':{id},'a':{id % 50},'secret':{id}}}"))}]");
        var rights = """{"data":{"tables":{"t":{"read":true,"attribute_permissions":[{"attribute_name":"a","read":true}]}}}}""";
        var sue = new Caller("sue", SuperUser: false) { Role = RolePermissionReader.Read(JsonElement.Parse(rights)) };
        foreach (var (caller, plan) in new[] { (OperationNode.Admin, "index a+secret"), (sue, "whole table") })
        {
            string[] answers =
            [
                await _node.CallAsync("'operation':'search_by_value','table':'t','attribute':'a','value':1,'explain':true", caller),
                await _node.Sql.RunAsync("EXPLAIN SELECT id FROM t WHERE a = 1", caller: caller),
                await _node.Sql.RunAsync("EXPLAIN SELECT MIN(id), MAX(id) FROM t WHERE a = 99", caller: caller),
            ];
            Assert.All(answers, answer => Assert.Contains(plan, answer.Replace("\\u002B", "+", StringComparison.Ordinal), StringComparison.Ordinal));
            if (caller == sue) Assert.DoesNotContain("secret", string.Concat(answers), StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_schema_file_should_say_why_an_index_is_left_out() => Assert.Contains(
        "no attribute 'c'", Assert.Single(new GraphQlSchemaReader().Read("""type t @table @index(attributes: ["a", "c"]) { id: ID a: Int }""").Problems),
        StringComparison.Ordinal);

    [Fact]
    public void An_index_should_be_built_anew_after_an_earlier_version_has_written_and_only_then()
    {
        using var database = new TestDatabase();
        database.Write(Enumerable.Range(0, 3).Select(id => Records.Insert($"k{id}", ("a", id), ("b", id))).ToArray());
        database.Commit(new CommitRequest.Schema([new SchemaEdit.WantIndex(TestDatabase.Dogs, DeclaredIndex.Of(["a", "b"]), IsWanted: true)]));
        var built = database.Table.Indexes[0].Id;
        Assert.Equal(built, database.Reopen().Catalog.Find(TestDatabase.Dogs)!.Indexes[0].Id);

        // An earlier version leaves the entries out, and writes the size of the log without the mark.
        using (var batch = database.Store.CreateBatch())
        {
            var (entries, key) = (StoreKeys.Table(DeclaredIndex.SpaceOf(database.Table.Id)), new ByteBuilder(16));
            batch.DeleteRange(Family.Index, entries, StoreKeys.After(entries));
            MetaKeys.Write(key, MetaKind.LogBytes);
            MetaKeys.Put(batch, key.Written, new ByteBuilder(16).Number(database.Engine.Counts.LogBytes));
            database.Store.Write(batch, sync: true);
        }

        using var view = database.Reopen().OpenView(database.Now);
        using var sizes = new StretchSizes(view.StoreOf(database.Table)!);
        Assert.Equal(3, sizes.Of(Assert.Single(DeclaredIndexes.Match(view.StoreOf(database.Table)!, [], sizes)).Source));
    }

    [Fact]
    public void A_spread_table_that_declares_an_index_should_get_it_when_its_folder_is_opened()
    {
        using var database = new TestDatabase();
        database.Write(Enumerable.Range(0, 3).Select(id => Records.Insert($"k{id}", ("a", id), ("b", id))).ToArray());
        database.Commit(new CommitRequest.Schema([new SchemaEdit.Spread(TestDatabase.Dogs, null)]));

        // An earlier version stored the declaration of a spread table, and built nothing.
        using (var batch = database.Store.CreateBatch())
        {
            var (stored, key, value) = (database.Engine.StoredTables.Single(), new ByteBuilder(16), new ByteBuilder(256));
            MetaKeys.Write(key, MetaKind.Table, database.Table.Id);
            TableCodec.Write(value, stored with { Definition = stored.Definition with { NestedTypes = IndexDeclarations.AddTo(null, [["a", "b"]]) } });
            MetaKeys.Put(batch, key.Written, value);
            database.Store.Write(batch, sync: true);
        }

        using var view = database.Reopen().OpenView(database.Now);
        using var sizes = new StretchSizes(view.StoreOf(database.Table)!);
        Assert.Equal(3, sizes.Of(Assert.Single(DeclaredIndexes.Match(view.StoreOf(database.Table)!, [], sizes)).Source));
    }

    public void Dispose() => _node.Dispose();

    private Task<Answered> CallAsync(string operation, string members) =>
        _node.Sql.Node.CallAsync($"{{'operation':'{operation}','database':'data','table':'t',{members}}}".Replace('\'', '"'));
}
