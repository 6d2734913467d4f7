using System.Text.Json.Nodes;
using Xunit;

namespace Harper.Tests.Writing;

/// <summary>What was read can be written back, and stays what it was.</summary>
[Collection(nameof(WritingNode))]
public sealed class WriteBackSpecs(WritingNode node)
{
    private const string Kinds = """
        const show = async (value) => value instanceof Blob ? `${value.type} ${(await value.bytes()).toString('hex')}` : value?.constructor.name;
        const all = [asset.content, asset.any.file, asset.any.html, asset.any.at, asset.any.raw, asset.any.big, ...asset.pages.map((page) => page.scan)];
        return (await Promise.all(all.map(show))).join();
        """;

    private const string Kept = "200 \"image/png 01,image/gif 02,text/html ff41,Date,Buffer,BigInt,image/png 03,image/png 04\"";

    [Theory]
    [InlineData("PUT", "Asset")]
    [InlineData("PATCH", "Asset")]
    [InlineData("PUT", "OwnAsset")]
    [InlineData("update", null)]
    [InlineData("upsert", null)]
    public async Task A_record_that_is_read_edited_and_written_should_keep_its_blobs_dates_and_bytes(string method, string? resource)
    {
        var id = method + resource;
        var asset = await StoreAsync(id);
        asset["title"] = "new";
        asset["pages"]![1]!["caption"] = "new";
        Assert.StartsWith("20", resource is null
            ? await node.CallAsync($$"""{"operation":"{{method}}","table":"Asset","records":[{{asset.ToJsonString()}}]}""")
            : await node.AskAsync(method, $"/{resource}/{id}", asset.ToJsonString()));
        Assert.Equal(Kept, await KindsAsync(id));
        Assert.True(JsonNode.DeepEquals(asset, JsonNode.Parse(await node.ReadAsync($"/Asset/{id}"))));
    }

    [Fact]
    public async Task The_description_of_a_blob_should_be_refused_where_it_stands_for_no_certain_blob()
    {
        var asset = await StoreAsync("first");
        Assert.Matches("^400 .*description of a blob", await node.AskAsync("PUT", "/Asset/copy", asset.ToJsonString()));
        Assert.StartsWith("400", await node.AskAsync("PUT", "/Asset/copy", new JsonObject { ["content"] = asset["content"]!.ToJsonString() }.ToJsonString()));
        asset["pages"]!.AsArray().RemoveAt(0);
        Assert.Matches("^400 .*pages", await node.AskAsync("PUT", "/Asset/first", asset.ToJsonString()));
        Assert.Equal(Kept, await KindsAsync("first"));
    }

    [Theory]
    [InlineData("Asset")]
    [InlineData("OwnAsset")]
    public async Task A_blob_should_be_written_as_JSON_and_a_text_keep_its_type(string resource)
    {
        var (path, look) = ($"/{resource}/json{resource}", $"const asset = await tables.Asset.get('json{resource}');");
        const string page = """{"contentType":"text/html","base64":"PGI+"}""";
        Assert.Equal("204", await node.AskAsync("PUT", path, $$"""{"content":{{page}},"pages":[{"scan":{{page}}}]}"""));
        Assert.Equal("200 \"text/html 3\"", await node.RunAsync(look + "return `${asset.pages[0].scan.type} ${asset.content.size}`"));
        Assert.Equal("204", await node.AskAsync("PUT", path, """{"content":"edited"}"""));
        Assert.Equal("200 \"text/html edited\"", await node.RunAsync(look + "return `${asset.content.type} ${await asset.content.text()}`"));
        Assert.Matches("^400 .*must be a Blob", await node.AskAsync("PUT", path, """{"content":{"a":1}}"""));
    }

    [Theory]
    [InlineData("+010000-01-01T00:00:00.000Z")]
    [InlineData("-000044-03-15T12:00:00.000Z")]
    [InlineData("0000-02-29T00:00:00.000Z")]
    public async Task Every_date_that_is_shown_should_be_taken(string day)
    {
        Assert.Equal("204", await node.AskAsync("PUT", "/Asset/day", $$"""{"day":"{{day}}"}"""));
        Assert.Equal(day, (string?)JsonNode.Parse(await node.ReadAsync("/Asset/day.day")));
    }

    [Fact]
    public async Task Computed_and_related_attributes_should_be_taken_back_as_they_were_read_and_not_stored()
    {
        await node.AskAsync("PUT", "/Shelf/s", """{"name":"top"}""");
        await node.AskAsync("PUT", "/Jar/j", """{"name":"plum","grams":500,"shelfId":"s"}""");
        var jar = JsonNode.Parse(await node.ReadAsync("/Jar/j?select(id,name,grams,shelfId,kilos,label,shelf{name})"))!;
        Assert.StartsWith("200", await node.CallAsync($$"""{"operation":"update","table":"Jar","records":[{{jar.ToJsonString()}}]}"""));
        jar["grams"] = 750;
        Assert.Equal("204", await node.AskAsync("PUT", "/Jar/j", jar.ToJsonString()));
        Assert.Equal("""{"id":"j","name":"plum","grams":750,"shelfId":"s","label":"plum!"}""", await node.ReadAsync("/Jar/j"));
        Assert.Matches("^400 .*kilos may not", await node.AskAsync("PATCH", "/Jar/j", """{"kilos":9}"""));
        Assert.Matches("^400 .*shelf may not", await node.AskAsync("PATCH", "/Jar/j", """{"shelf":{"name":"low"}}"""));

        var shelf = await node.ReadAsync("/Shelf/s");
        Assert.Equal("plum!", (string?)JsonNode.Parse(shelf)!["jars"]![0]!["label"]);
        Assert.Contains("plum!", await node.ReadAsync("/Jar/?name=plum"));
        Assert.Equal("204", await node.AskAsync("PUT", "/Shelf/s", shelf));
        Assert.Equal("200 1", await node.RunAsync(
            "await tables.Jar.put({ ...(await tables.Jar.get('j')) }); (await tables.Jar.update('j')).grams = 1; return 1"));
        Assert.Equal("1", await node.ReadAsync("/Jar/j.grams"));
    }

    private Task<string> KindsAsync(string id) => node.RunAsync($"const asset = await tables.Asset.get('{id}'); {Kinds}");

    private async Task<JsonNode> StoreAsync(string id)
    {
        await node.RunAsync($$"""
            const blob = (type, ...bytes) => createBlob(Buffer.from(bytes), { type });
            await tables.Asset.put('{{id}}', {
              content: blob('image/png', 1), pages: [{ caption: 'a', scan: blob('image/png', 3) }, { caption: 'b', scan: blob('image/png', 4) }],
              any: { n: 100, file: blob('image/gif', 2), html: blob('text/html', 255, 65), at: new Date(5), raw: Buffer.of(7), big: 5n },
            });
            """);
        return JsonNode.Parse(await node.ReadAsync($"/Asset/{id}"))!;
    }
}
