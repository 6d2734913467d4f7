using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Operations;

/// <summary>CSV has every column and no formula, and an export loads to the same records or says what will differ (R-BLK-08).</summary>
public sealed class ExportedRecordSpecs(TransferNode shared) : IClassFixture<TransferNode>
{
    private static readonly string[] Texts =
        ["=1+1", "@SUM(A1)", "+1+1", "-2+3", "\t=1", "\r=1", " =1", "'=1", "''-", "'tis", "=\"007\"", "007", "12", "true", "NULL", "NULL", "\\N", "", "a=b"];

    private readonly ComponentNode _node = shared.Node;

    [Fact]
    public async Task Csv_should_have_the_columns_of_all_records_on_every_road()
    {
        await shared.DoAsync("""{"operation":"insert","table":"Person","records":[{"id":"a"},{"id":"b","phone":"x55"},{"id":"c","extra":1}]}""");
        const string all = "\"id\",\"phone\",\"extra\"\n\"a\",,\n\"b\",\"x55\",\n\"c\",,1";
        Assert.Equal("200 " + all, await _node.AskAsync("/Person/", headers: ("Accept", "text/csv")));
        Assert.Equal("200 " + all, await _node.AskAsync("/", "POST", Search("Person"), port: 9925, headers: ("Accept", "text/csv")));
        Assert.Equal(all, await File.ReadAllTextAsync((await ExportAsync(Search("Person"), "csv")).File, TestContext.Current.CancellationToken));
        Assert.Equal("200 \"phone\",\"id\"\n,\"a\"", await _node.AskAsync("/Person/?id=a&select(phone,id)", headers: ("Accept", "text/csv")));
    }

    [Fact]
    public async Task A_column_of_the_last_record_should_be_in_a_long_answer()
    {
        var text = new string('x', 1000);
        var records = Enumerable.Range(1000, 2000).Select(i => (object)new { id = $"{i}", text }).Append(new { id = "z", last = 7 });
        await _node.DoAsync(new { operation = "insert", table = "Wide", records });
        var lines = (await _node.AskAsync("/Wide/", headers: ("Accept", "text/csv"))).Split('\n');
        Assert.Equal(["200 \"id\",\"text\",\"last\"", .. Enumerable.Range(1000, 2000).Select(i => $"\"{i}\",\"{text}\","), "\"z\",,7"], lines);
    }

    [Fact]
    public async Task Csv_should_hand_no_formula_to_a_spreadsheet_unless_that_is_asked_for()
    {
        await shared.DoAsync("""{"operation":"insert","table":"Note","records":[{"id":"1","text":"=1+1","@n":-2}]}""");
        const string guarded = "\"id\",\"text\",\"'@n\"\n\"1\",\"'=1+1\",-2";
        var bare = guarded.Replace("'", "", StringComparison.Ordinal);
        foreach (var (accept, option, expected) in ((string, string, string)[])[
            ("text/csv", "", guarded), ("text/csv; formula-guard=false", ",\"formula_guard\":false", bare)])
        {
            Assert.Equal("200 " + expected, await _node.AskAsync("/Note/1", headers: ("Accept", accept)));
            Assert.Equal("200 " + expected, await _node.AskAsync("/Note/", headers: ("Accept", accept)));
            Assert.Equal("200 " + expected, await _node.AskAsync("/", "POST", Search("Note"), port: 9925, headers: ("Accept", accept)));
            Assert.Equal(expected, await File.ReadAllTextAsync((await ExportAsync(Search("Note"), "csv", option)).File, TestContext.Current.CancellationToken));
        }

        using var client = new HttpClient { DefaultRequestHeaders = { Authorization = NodeProcess.Basic("admin", SecuredNode.Password) } };
        using var body = new StringContent("\"id\",\"text\"\n\"1\",\"'=2+2\"", new MediaTypeHeaderValue("text/csv"));
        (await client.PutAsync(new Uri($"http://{_node.Address}:9926/Note/1"), body, TestContext.Current.CancellationToken)).Dispose();
        Assert.Equal("200 \"=2+2\"", await _node.AskAsync("/Note/1.text"));
    }

    [Theory]
    [InlineData("id,v\n1,'=1\n", "", "'=1")]
    [InlineData("id,v\n1,'=1\n", ",\"formula_guard\":true", "=1")]
    [InlineData("\"id\",\"v\"\n1,\"'=1\"", ",\"formula_guard\":false", "'=1")]
    public async Task A_load_should_take_the_guard_only_from_files_that_have_one(string data, string option, string expected)
    {
        var table = await NewTableAsync();
        await shared.JobAsync($$"""{"operation":"csv_data_load","table":"{{table}}","data":{{JsonSerializer.Serialize(data)}}{{option}}}""");
        Assert.Equal(expected, (string?)(await shared.DoAsync(Search(table)))[0]!["v"]);
    }

    [Theory]
    [InlineData("csv")]
    [InlineData("json")]
    public async Task Texts_should_come_back_as_they_were_with_their_time_of_creation(string format)
    {
        var (from, to) = (await NewTableAsync(), await NewTableAsync());
        var records = Texts.Select((text, i) =>
            new Dictionary<string, object?> { ["id"] = $"-{i}", ["=v"] = text, ["mixed"] = i % 2 == 0 ? i : i == 1 ? null : text });
        await _node.DoAsync(new { operation = "insert", table = from, records });
        var (file, job) = await ExportAsync(Search(from), format);
        Assert.Null(job["result"]!["notes"]);
        await shared.JobAsync($$"""{"operation":"csv_file_load","table":"{{to}}","file_path":"{{file}}"}""");
        await AssertSameAsync(from, to);
    }

    [Theory]
    [InlineData("csv")]
    [InlineData("json")]
    public async Task Declared_types_should_come_back_as_they_were(string format)
    {
        await shared.DoAsync("""
            {"operation":"upsert","table":"Kind","records":[
            {"id":"1","text":"\\N","tags":["a","=b"],"days":["2024-01-02T00:00:00.000Z"],"day":"2024-01-02T03:04:05.678Z","raw":"+/8=",
             "big":-123456789012345678901234567890123456789012345,"any":{"k":[1,null,"é\"<"]}},
            {"id":"2","text":"[1]","tags":[],"days":null,"day":null,"raw":"null","big":1,"any":"12"},
            {"id":"3","text":"","tags":null,"days":null,"day":null,"raw":"","big":null,"any":null}]}
            """);
        await shared.DoAsync("""{"operation":"delete","table":"Copy","ids":["1","2","3"]}""");
        var (file, job) = await ExportAsync(Search("Kind"), format);
        Assert.Null(job["result"]!["notes"]);
        await shared.JobAsync($$"""{"operation":"csv_file_load","table":"Copy","file_path":"{{file}}"}""");
        await AssertSameAsync("Kind", "Copy");
    }

    [Theory]
    [InlineData("csv")]
    [InlineData("json")]
    public async Task Blobs_should_come_back_with_their_content_and_type(string format)
    {
        var picture = Convert.ToBase64String([.. Enumerable.Range(0, 200_000).Select(i => (byte)(i * 7))]);
        await shared.DoAsync($$$"""
            {"operation":"upsert","table":"Asset","records":[{"id":"1","file":{"contentType":"image/png","base64":"{{{picture}}}"}},
            {"id":"2","file":{"contentType":"text/html","base64":"PGI+"}}]}
            """);
        await shared.DoAsync("""{"operation":"delete","table":"Spare","ids":["1","2"]}""");
        var (file, job) = await ExportAsync(Search("Asset"), format);
        Assert.Null(job["result"]!["notes"]);
        var exported = await File.ReadAllTextAsync(file, TestContext.Current.CancellationToken);
        Assert.All([picture, "text/html", "PGI+"], part => Assert.Contains(part, exported, StringComparison.Ordinal));
        await shared.JobAsync($$"""{"operation":"csv_file_load","table":"Spare","file_path":"{{file}}"}""");
        Assert.Equal(exported, await File.ReadAllTextAsync((await ExportAsync(Search("Spare"), format)).File, TestContext.Current.CancellationToken));

        (file, job) = await ExportAsync("""{"operation":"sql","sql":"SELECT id, file FROM Asset"}""", format);
        Assert.Contains(picture, await File.ReadAllTextAsync(file, TestContext.Current.CancellationToken), StringComparison.Ordinal);
        Assert.Contains("'file' has 1 text without a content type", (string?)job["message"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_load_should_give_its_time_of_creation_only_to_new_records()
    {
        await shared.JobAsync("""{"operation":"csv_data_load","table":"Dated","data":"id,made\n1,2020-01-02T03:04:05.678Z\n2,\n3,soon\n"}""");
        await shared.JobAsync("""{"operation":"csv_data_load","table":"Dated","action":"upsert","data":"id,made,text\n1,2021-01-01,x\n"}""");
        var made = (await shared.DoAsync(Search("Dated"))).AsArray().Select(row => (DateTime)row!["made"]!).ToList();
        Assert.Equal(new DateTime(2020, 1, 2, 3, 4, 5, 678, DateTimeKind.Utc), made[0]);
        Assert.All(made[1..], time => Assert.True(time.Year > 2024));
    }

    [Theory]
    [InlineData(@"\n", "", "'9'", "'1.50'", "any")]
    [InlineData(@"\n", @"\n", "9", "'1.50'", "any")]
    [InlineData(@"\n", @"\r\n", "9", "'1.50'", "text")]
    [InlineData(@"\r\n", "", "9", "1.5", "text")]
    public async Task Quoted_numbers_beside_empty_cells_should_be_numbers_unless_the_file_may_be_an_export(
        string between, string last, string age, string price, string option)
    {
        var table = await NewTableAsync();
        var data = $"'id','age','price','zip'{between}'a','9','1.50','01067'{between}'b',,,{last}".Replace("'", "\\\"");
        var job = await shared.JobAsync($$"""{"operation":"csv_data_load","table":"{{table}}","data":"{{data}}"}""");
        var rows = await shared.DoAsync(Search(table, """["age","price","zip"]"""));
        Assert.Equal(
            $$"""[{'age':{{age}},'price':{{price}},'zip':'01067'},{'age':null,'price':null,'zip':null}]""",
            rows.ToJsonString().Replace('"', '\''));
        Assert.Contains($"'quotes': '{option}'", (string?)job["message"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_export_of_strings_and_nulls_should_load_unchanged()
    {
        var (from, to) = (await NewTableAsync(isDeclared: true), await NewTableAsync(isDeclared: true));
        await shared.DoAsync($$"""{"operation":"insert","table":"{{from}}","records":[{"id":"1","v":null},{"id":"2","v":"10115"}]}""");
        var (file, _) = await ExportAsync(Search(from, """["id","v"]"""), "csv");
        await shared.JobAsync($$"""{"operation":"csv_file_load","table":"{{to}}","file_path":"{{file}}"}""");
        await AssertSameAsync(from, to);
    }

    [Theory]
    [InlineData("""[{"id":1,"v":"[1]"}]""", """["id","v"]""", "'types': {\"v\": \"String\"}", """ "types":{"v":"String"}""")]
    [InlineData("""[{"id":"1","v":"10115"}]""", """["id","v"]""", "'quotes': 'text'", """ "quotes":"text" """)]
    [InlineData("""[{"id":1," w":2}]""", """["*"]""", "'columns': {\"w\": \" w\"}", """ "columns":{"w":" w"}""")]
    [InlineData("""[{"id":1,"v":""},{"id":2}]""", """["*"]""", "'skip_empty': true", """ "skip_empty":true""")]
    public async Task An_export_should_name_the_option_without_which_its_records_come_back_changed(string records, string wanted, string note, string option)
    {
        var (from, to) = (await NewTableAsync(isDeclared: true), await NewTableAsync(isDeclared: true));
        await shared.DoAsync($$"""{"operation":"insert","table":"{{from}}","records":{{records}}}""");
        var (file, job) = await ExportAsync(Search(from, wanted), "csv");
        Assert.Contains(note, (string?)job["message"], StringComparison.Ordinal);
        await shared.JobAsync($$"""{"operation":"csv_file_load","table":"{{to}}","file_path":"{{file}}",{{option}}}""");
        await AssertSameAsync(from, to);
    }

    [Theory]
    [InlineData("csv")]
    [InlineData("json")]
    public async Task An_export_should_name_dates_that_no_declaration_brings_back(string format)
    {
        var table = await NewTableAsync();
        await shared.JobAsync($$$"""{"operation":"csv_data_load","table":"{{{table}}}","data":"id,day\n1,2024-01-02\n","types":{"day":"Date"}}""");
        Assert.Contains("'day' has 1 date", (string?)(await ExportAsync(Search(table), format)).Job["message"], StringComparison.Ordinal);
    }

    private static string Search(string table, string wanted = """["*"]""") =>
        $$"""{"operation":"search_by_value","table":"{{table}}","attribute":"id","value":"*","get_attributes":{{wanted}}}""";

    private async Task<string> NewTableAsync(bool isDeclared = false)
    {
        var table = $"t{Guid.NewGuid():N}";
        var attributes = isDeclared ? ""","attributes":[{"name":"id"},{"name":"v"}]""" : "";
        await shared.DoAsync($$"""{"operation":"create_table","table":"{{table}}","primary_key":"id"{{attributes}}}""");
        return table;
    }

    private async Task<(string File, JsonNode Job)> ExportAsync(string search, string format, string options = "")
    {
        var job = await shared.JobAsync($$"""
            {"operation":"export_local","format":"{{format}}","path":"{{_node.Folder.Path}}","filename":"out","search_operation":{{search}}{{options}}}
            """);
        return ((string)job["result"]!["path"]!, job);
    }

    private async Task AssertSameAsync(string from, string to)
    {
        var (exported, loaded) = (await shared.DoAsync(Search(from)), await shared.DoAsync(Search(to)));
        foreach (var row in exported.AsArray().Concat(loaded.AsArray())) row!.AsObject().Remove("__updatedtime__");
        Assert.True(JsonNode.DeepEquals(exported, loaded), $"{exported.ToJsonString()}\n{loaded.ToJsonString()}");
    }
}
