using System.Net;
using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Operations;

/// <summary>An asterisk and the names beside it leave nothing out, and what was read so can be written back.</summary>
public sealed class WholeRecordSpecs(TransferNode shared) : IClassFixture<TransferNode>
{
    private const string Stored = """ "id":"1","age":2,"ownerId":"o","extra":true """;
    private const string Whole = $$"""[{ {{Stored}},"months":24,"owner":{"id":"o","name":"Ann"} }]""";

    [Theory]
    [InlineData(""" "operation":"search_by_id","ids":["1"] """)]
    [InlineData(""" "operation":"search_by_value","attribute":"id","value":"1" """)]
    [InlineData(""" "operation":"search_by_conditions","conditions":[{"attribute":"months","comparator":"equals","value":24}] """)]
    public async Task A_search_should_answer_with_the_derived_attributes_beside_an_asterisk(string search)
    {
        await AddPetAsync();
        AssertSame(Whole, await shared.DoAsync($$"""{ {{search}},"table":"Pet","get_attributes":["months","*","owner","age"] }"""));
    }

    [Fact]
    public async Task An_asterisk_beside_other_names_should_stand_for_undeclared_attributes_too()
    {
        await AddPetAsync();
        AssertSame(Whole, JsonNode.Parse((await shared.Node.AskAsync("/Pet/?select(*,months,owner)"))["200 ".Length..]));
    }

    [Fact]
    public async Task An_asterisk_within_a_nested_object_should_stand_for_its_members()
    {
        await shared.DoAsync("""{"operation":"insert","table":"Note","records":[{"id":"nested","place":{"zip":1}}]}""");
        Assert.Equal("""200 {"id":"nested","place":{"zip":1}}""", await shared.Node.AskAsync("/Note/nested?select(id,place{*})"));
    }

    [Theory]
    [InlineData("csv")]
    [InlineData("json")]
    public async Task An_export_with_derived_attributes_should_load_without_them_and_say_so(string format)
    {
        await AddPetAsync();
        var export = await shared.JobAsync($$$"""
            {"operation":"export_local","format":"{{{format}}}","path":"{{{shared.Node.Folder.Path}}}","filename":"pets","search_operation":
            {"operation":"search_by_id","table":"Pet","ids":["1"],"get_attributes":["*","months","owner"]}}
            """);
        await shared.DoAsync("""{"operation":"delete","table":"Pet","ids":["1"]}""");
        await shared.DoAsync("""{"operation":"delete","table":"Owner","ids":["o"]}""");
        var load = await shared.JobAsync($$"""{"operation":"csv_file_load","table":"Pet","file_path":"{{export["result"]!["path"]}}"}""");
        Assert.Contains("The values of 'months' were left out", (string?)load["message"], StringComparison.Ordinal);
        Assert.Contains("The values of 'owner' were left out", (string?)load["message"], StringComparison.Ordinal);
        AssertSame($$"""[{ {{Stored}} }]""", await shared.DoAsync("""{"operation":"search_by_id","table":"Pet","ids":["1"],"get_attributes":["*"]}"""));
    }

    [Fact]
    public async Task A_record_that_was_read_as_csv_should_be_written_back_unchanged()
    {
        await shared.DoAsync("""
            {"operation":"insert","table":"Parcel","records":[{"id":"1","text":"[1]","note":"","tags":["a","=b"],"day":"2024-01-02T03:04:05.678Z","raw":"AQID",
            "big":123456789012345678901234,"any":{"k":[1]},"file":{"contentType":"image/png","base64":"AAEC"},"count":-5,"zip":"10115","paid":true}]}
            """);
        var before = await shared.Node.AskAsync("/Parcel/1");
        await PutCsvAsync("/Parcel/1", (await shared.Node.AskAsync("/Parcel/1", headers: ("Accept", "text/csv")))["200 ".Length..]);
        AssertSame(before["200 ".Length..], JsonNode.Parse((await shared.Node.AskAsync("/Parcel/1"))["200 ".Length..]));
    }

    [Fact]
    public async Task Undeclared_cells_below_a_bare_header_should_stay_texts()
    {
        await PutCsvAsync("/Note/bare", "zip,list\n10115,[1]");
        Assert.Equal("""200 {"id":"bare","zip":"10115","list":"[1]"}""", await shared.Node.AskAsync("/Note/bare"));
    }

    private static void AssertSame(string expected, JsonNode? actual) => Assert.True(JsonNode.DeepEquals(JsonNode.Parse(expected), actual), $"{actual}");

    private async Task AddPetAsync()
    {
        await shared.DoAsync("""{"operation":"upsert","table":"Owner","records":[{"id":"o","name":"Ann"}]}""");
        await shared.DoAsync($$"""{"operation":"upsert","table":"Pet","records":[{ {{Stored}} }]}""");
    }

    private async Task PutCsvAsync(string path, string csv)
    {
        using var client = new HttpClient { DefaultRequestHeaders = { Authorization = NodeProcess.Basic("admin", SecuredNode.Password) } };
        using var body = new StringContent(csv, new MediaTypeHeaderValue("text/csv"));
        using var answer = await client.PutAsync(new Uri($"http://{shared.Node.Address}:9926{path}"), body, TestContext.Current.CancellationToken);
        Assert.Equal((HttpStatusCode.NoContent, ""), (answer.StatusCode, await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken)));
    }
}
