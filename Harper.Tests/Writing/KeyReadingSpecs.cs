using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Writing;

/// <summary>A key means the same record to all methods and on all roads.</summary>
[Collection(nameof(WritingNode))]
public sealed class KeyReadingSpecs(WritingNode node)
{
    [Theory]
    [InlineData("Note", "package", "json")]
    [InlineData("Note", "report", "csv")]
    [InlineData("Note", "shop", "info")]
    [InlineData("Note", "bank.co", "id")]
    [InlineData("OwnNote", "own-shop", "info")]
    public async Task A_key_with_an_ending_should_be_read_as_it_was_written(string resource, string stem, string ending)
    {
        var path = $"/{resource}/{stem}.{ending}";
        await node.AskAsync("PUT", $"/Note/{stem}", """{"text":"stem"}""");
        Assert.Equal("204", await node.AskAsync("PUT", path, """{"text":"whole"}"""));
        Assert.Equal($$"""{"id":"{{stem}}.{{ending}}","text":"whole"}""", await node.ReadAsync(path));
        Assert.Equal("200 true", await node.AskAsync("DELETE", path));
        await node.AskAsync("DELETE", path);
        Assert.Equal("\"stem\"", await node.ReadAsync($"/Note/{stem}.text"));
    }

    [Fact]
    public async Task A_record_that_was_read_in_a_format_should_be_written_back_under_that_URL()
    {
        await node.AskAsync("PUT", "/Note/read", """{"text":"old"}""");
        var read = await node.ReadAsync("/Note/read.json");
        Assert.Equal("204", await node.AskAsync("PUT", "/Note/read.json", read.Replace("old", "new", StringComparison.Ordinal)));
        Assert.Equal("\"new\"", await node.ReadAsync("/Note/read.text"));
        Assert.StartsWith("400", await node.AskAsync("DELETE", "/Note/read.json"));
        Assert.Equal("204", await node.AskAsync("PUT", "/Order/7.json", """{"v":"seven"}"""));
        Assert.Equal("\"seven\"", await node.ReadAsync("/Order/7.v"));
    }

    [Theory]
    [InlineData("Note", "a/b")]
    [InlineData("Note", "https://example.test/a/")]
    [InlineData("Note", "null")]
    [InlineData("Loose", "2")]
    public async Task A_posted_record_should_be_at_its_location(string table, string key)
    {
        using var created = await node.Node.SendAsync("POST", $"/{table}/", $$"""{"id":"{{key}}"}""");
        Assert.Equal(201, (int)created.StatusCode);
        Assert.Equal($$"""{"id":"{{key}}"}""", await node.ReadAsync($"/{table}/{created.Headers.Location!.OriginalString}"));
    }

    [Fact]
    public async Task Operations_should_take_a_key_with_a_slash_and_skip_an_empty_one_in_an_update()
    {
        Assert.StartsWith("200", await node.CallAsync("""{"operation":"insert","table":"Note","records":[{"id":"x/y"}]}"""));
        Assert.Equal("""{"id":"x/y"}""", await node.ReadAsync("/Note/x/y"));
        var updated = await node.CallAsync("""{"operation":"update","table":"Note","records":[{"id":""},{"id":"x/y","text":"new"}]}""");
        Assert.Matches("^200 .*updated 1 of 2 records.*\"skipped_hashes\":\\[\"\"]", updated);
        Assert.StartsWith("400", await node.CallAsync("""{"operation":"upsert","table":"Note","records":[{"id":""}]}"""));
    }

    [Fact]
    public async Task A_wrong_database_should_be_named_as_it_was_sent() =>
        await node.Node.RefusesAsync(new { operation = "insert", schema = 12, table = "Note", records = Array.Empty<int>() }, 400, "'schema' must be a string");

    [Fact]
    public async Task Any_user_should_be_told_that_the_system_database_cannot_be_changed()
    {
        await node.Node.DoAsync(new { operation = "add_role", role = "guest", permission = new { super_user = false } });
        await node.Node.DoAsync(new { operation = "add_user", role = "guest", username = "guest", password = SecuredNode.Password, active = true });
        foreach (var operation in (string[])["update", "delete", "drop_table"])
            Assert.Matches("^403 .*used internally", await node.Node.AskAsync(
                "/", "POST", $$"""{"operation":"{{operation}}","database":"system","table":"hdb_user","records":[],"ids":[]}""", "guest", 9925));
    }
}
