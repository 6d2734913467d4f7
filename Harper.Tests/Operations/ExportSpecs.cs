using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Tests.Revocation;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Operations;

/// <summary>Proves R-BLK-04, R-BLK-07, R-BLK-08 and R-TXN-08: exports to files and objects, loads of objects, and that what goes out comes back the same.</summary>
[Slow]
public sealed class ExportSpecs : IAsyncDisposable
{
    private const string Rows = """
        [{"id":1,"name":"José","n":2.5,"flag":true,"tags":["a","b"],"o":{"k":[1,null]},"big":12345678901234567890},
         {"id":2,"name":"12","n":-3,"flag":false,"tags":null,"o":null,"big":1},
         {"id":3,"name":"","n":null,"flag":null,"tags":[],"o":{},"big":null},
         {"id":"4","name":"two\nlines, \"quoted\"; 5\" pipe","n":0.1,"flag":null,"tags":null,"o":null,"big":null},
         {"id":"true","name":"null","n":1e21,"flag":null,"tags":null,"o":null,"big":null}]
        """;

    private readonly ObjectServer _objects = new("127.0.81.1");
    private readonly LoadNode _node = new("127.0.81.0/24");

    public async ValueTask DisposeAsync()
    {
        _node.Dispose();
        await _objects.DisposeAsync();
    }

    [Theory]
    [InlineData("csv", false)]
    [InlineData("csv", true)]
    [InlineData("json", false)]
    [InlineData("json", true)]
    public async Task What_is_exported_to_a_file_should_come_back_the_same(string format, bool isPacked)
    {
        await FillAsync();
        var job = await _node.RunAsync($$"""{"operation":"export_local","format":"{{format}}","gzip":{{(isPacked ? "true" : "false")}},"path":"{{_node.Folder}}","filename":"d1",{{Search()}}}""");
        var file = $"{_node.Folder}/d1.{format}{(isPacked ? ".gz" : "")}";
        Assert.StartsWith("Successfully completed job: ", job.Message, StringComparison.Ordinal);
        Assert.Equal($$"""{"message":"Successfully exported {{format.ToUpperInvariant()}} locally.","path":"{{file}}"}""", job.Result!.ToJsonString());
        await AssertSameAsync($$"""{"operation":"csv_file_load","table":"copy","file_path":"{{file}}"}""");
    }

    [Fact]
    public async Task A_file_should_be_written_as_the_original_writes_it()
    {
        await _node.Node.DoAsync("""{"operation":"create_table","table":"dog","primary_key":"id"}""");
        await _node.Node.DoAsync("""{"operation":"insert","table":"dog","records":[{"id":1,"name":"Rex","age":3,"tags":["a","b"]},{"id":2,"name":"Bella","age":5}]}""");
        const string search = """ "search_operation":{"operation":"search_by_value","table":"dog","attribute":"id","value":"*","get_attributes":["id","name","age","tags"]}""";
        foreach (var (format, expected) in ((string, string)[])[
            ("csv", "\"id\",\"name\",\"age\",\"tags\"\n1,\"Rex\",3,\"[\"\"a\"\",\"\"b\"\"]\"\n2,\"Bella\",5,"),
            ("json", """[{"id":1,"name":"Rex","age":3,"tags":["a","b"]},{"id":2,"name":"Bella","age":5,"tags":null}]""")])
        {
            await _node.RunAsync($$"""{"operation":"export_local","format":"{{format}}","path":"{{_node.Folder}}","filename":"dog",{{search}}}""");
            Assert.Equal(expected, await File.ReadAllTextAsync($"{_node.Folder}/dog.{format}", TestContext.Current.CancellationToken));
        }
    }

    [Theory]
    [InlineData(""" "format":"json" """, "path is missing.")]
    [InlineData(""" "path":"FOLDER" """, "format missing")]
    [InlineData(""" "path":"FOLDER","format":"xml" """, "format invalid. must be one of the following values: json, csv")]
    [InlineData(""" "path":"FOLDER/none","format":"json",SEARCH""", "path 'FOLDER/none' does not exist")]
    [InlineData(""" "path":"FOLDER","format":"json","search_operation":{"operation":"insert"}""", "searchOperation.operation must be one of the following values: search_by_value, search_by_hash, sql, search_by_conditions")]
    [InlineData(""" "path":"FOLDER","format":"json","filename":"../x",SEARCH""", "filename '../x' must be a name within 'path', without folders")]
    [InlineData(""" "path":"FOLDER/keys","format":"json",SEARCH""", "FOLDER/keys lies in the folder of keys, where nothing is exported to")]
    public async Task A_mistake_should_be_the_jobs_error(string arguments, string expected)
    {
        await FillAsync();
        string Text(string text) => text.Replace("FOLDER", _node.Folder, StringComparison.Ordinal).Replace("SEARCH", Search(), StringComparison.Ordinal);
        var job = await _node.RunAsync($$"""{"operation":"export_local",{{Text(arguments)}}}""");
        Assert.Equal((false, Text(expected)), (job.IsComplete, job.Message));
    }

    [Fact, StartsProcesses]
    public async Task Objects_should_go_out_and_come_back()
    {
        await _objects.StartAsync();
        await FillAsync();
        foreach (var (format, gzip) in ((string, string)[])[("csv", "false"), ("json", "true")])
        {
            var job = await _node.RunAsync($$"""{"operation":"export_to_s3","format":"{{format}}","gzip":{{gzip}},"s3":{{_objects.Place("out/d1")}},{{Search()}}}""");
            Assert.True(job.IsComplete, job.Message);
            var key = job.Result!["key"]!.GetValue<string>();
            Assert.Equal($"out/d1.{format}{(gzip == "true" ? ".gz" : "")}", key);
            await AssertSameAsync($$"""{"operation":"import_from_s3","table":"copy","s3":{{_objects.Place(key)}}}""");
        }

        // More than one part, there and back.
        var text = new string('x', 1000);
        for (var i = 0; i < 9; i++)
            await _node.Node.DoAsync($$"""{"operation":"insert","table":"all","records":[{{string.Join(',', Enumerable.Range(0, 1000).Select(k => $$"""{"id":{{(i * 1000) + k + 100}},"name":"{{text}}"}"""))}}]}""");
        Assert.True((await _node.RunAsync($$"""{"operation":"export_to_s3","format":"json","s3":{{_objects.Place("large")}},{{Search()}}}""")).IsComplete);
        await AssertSameAsync($$"""{"operation":"import_from_s3","table":"copy","s3":{{_objects.Place("large.json")}}}""");

        foreach (var (place, expected) in ((string, string)[])[
            (_objects.Place("none.csv"), "s3://bucket/none.csv cannot be reached as asked: "),
            (_objects.Place("large.json", user: "nobody"), "s3://bucket/large.json cannot be reached as asked: "),
            (_objects.Place("large.json", bucket: "other"), "s3://other/large.json cannot be reached as asked: ")])
        {
            var job = await _node.RunAsync($$"""{"operation":"import_from_s3","table":"copy","s3":{{place}}}""");
            Assert.False(job.IsComplete, $"{place}: {job.Message}");
            Assert.StartsWith(expected, job.Message, StringComparison.Ordinal);
            Assert.DoesNotContain("S3RVER", job.Message, StringComparison.Ordinal);
        }
    }

    /// <summary>What Amazon's server does and the one above does not: it is busy, and credentials end.</summary>
    [Theory]
    [InlineData("503 Slow Down", "SlowDown", 6, "The server was busy 6 times: try again later")]
    [InlineData("403 Forbidden", "InvalidAccessKeyId", 1, "Check aws_access_key_id and aws_secret_access_key")]
    // The SDK retries this error for every kind of credentials.
    [InlineData("400 Bad Request", "ExpiredToken", 6, "The credentials have expired: call again with new ones")]
    public async Task A_server_that_refuses_should_be_asked_again_where_that_helps(string status, string code, int times, string expected)
    {
        using var server = new ListServer("127.0.81.2");
        var url = server.Serve("/bucket/d1.csv", Encoding.UTF8.GetBytes($"<Error><Code>{code}</Code><Message>No.</Message></Error>"), status, "Content-Type: application/xml\r\n");
        var endpoint = url[..^"/bucket/d1.csv".Length];
        await FillAsync();
        var place = $$"""{"aws_access_key_id":"a","aws_secret_access_key":"b","aws_session_token":"c","bucket":"bucket","key":"d1","endpoint":"{{endpoint}}"}""";
        var job = await _node.RunAsync($$"""{"operation":"export_to_s3","format":"csv","s3":{{place}},{{Search()}}}""");
        Assert.False(job.IsComplete);
        Assert.Contains(expected, job.Message, StringComparison.Ordinal);
        Assert.Equal(times, server.Count("/bucket/d1.csv"));
    }

    [Fact]
    public async Task A_call_should_be_checked_before_anything_is_connected_to()
    {
        await FillAsync();
        var refused = await _node.Node.CallAsync($$"""{"operation":"import_from_s3","table":"all","s3":{{_objects.Place("a.xlsx")}}}""");
        Assert.Equal((400, "S3 key must include one of the following valid file extensions - '.csv', '.json'"), (refused.Status, refused.Error));
        refused = await _node.Node.CallAsync("""{"operation":"import_from_s3","table":"all","s3":{"bucket":"b"}}""");
        Assert.Equal((400, "'s3.aws_access_key_id' is required. 's3.aws_secret_access_key' is required. 's3.key' is required. 's3.region' is required"), (refused.Status, refused.Error));
        using var other = new ListServer("127.0.82.1");
        var place = _objects.Place("a.csv").Replace("http://127.0.81.1:4568", other.Url, StringComparison.Ordinal);
        var job = await _node.RunAsync($$"""{"operation":"import_from_s3","table":"all","s3":{{place}}}""");
        Assert.Contains("127.0.82.1 is at 127.0.82.1, which is not a public address; if that is meant, name its network in bulkLoad.allowedNetworks", job.Message, StringComparison.Ordinal);
        Assert.Empty(other.Asked);
    }

    private static string Search(string table = "all") =>
        $$""" "search_operation":{"operation":"search_by_value","table":"{{table}}","search_attribute":"id","search_value":"*","get_attributes":["*"]}""";

    private async Task FillAsync()
    {
        await _node.Node.DoAsync("""{"operation":"create_table","table":"all","primary_key":"id"}""");
        await _node.Node.DoAsync($$"""{"operation":"insert","table":"all","records":{{Rows}}}""");
    }

    /// <summary>Loads into a new table, and compares record by record.</summary>
    private async Task AssertSameAsync(string load)
    {
        if ((await _node.Node.CallAsync("""{"operation":"describe_table","table":"copy"}""")).Status == 200) await _node.Node.DoAsync("""{"operation":"drop_table","table":"copy"}""");
        await _node.Node.DoAsync("""{"operation":"create_table","table":"copy","primary_key":"id"}""");
        var job = await _node.RunAsync(load);
        Assert.True(job.IsComplete, job.Message);
        var (all, copy) = (await ReadAsync("all"), await ReadAsync("copy"));
        Assert.Equal(all.Count, copy.Count);
        for (var i = 0; i < all.Count; i++) Assert.True(JsonNode.DeepEquals(all[i], copy[i]), $"{all[i]!.ToJsonString()}\n{copy[i]!.ToJsonString()}");
    }

    private async Task<JsonArray> ReadAsync(string table)
    {
        var rows = (await _node.Node.DoAsync($$"""{"operation":"search_by_value","table":"{{table}}","search_attribute":"id","search_value":"*","get_attributes":["*"]}""")).AsArray();
        foreach (var row in rows)
            foreach (var time in (string[])["__createdtime__", "__updatedtime__"]) row!.AsObject().Remove(time);
        return rows;
    }
}
