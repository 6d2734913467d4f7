using System.Text.Json;
using Harper.Core.Schema;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>A column that an import has typed widens to what later files hold, and all ways of reading it agree.</summary>
public sealed class ImportedColumnSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private const string Imported = "\"dynamic\": true,";

    [Theory]
    [InlineData("a", "Float", "10115|10115", "01067", """["10115","10115","01067"]""", "text")]
    [InlineData("b", "String", "01067|10115", "10115|1.50", """["01067","10115","10115","1.50"]""", "text")]
    [InlineData("c", "Float", "1|2", "n/a", "[1,2,null]", "double precision")]
    [InlineData("d", "Int", "1|2", "3.5", "[1,2,3.5]", "double precision")]
    [InlineData("e", "Int", "1|2", "3000000000", "[1,2,3000000000]", "bigint")]
    [InlineData("f", "Boolean", "true|false", "yes|TRUE", """["true","false","yes","TRUE"]""", "text")]
    [InlineData("g", "Float", "1|2", "TRUE", """["1","2","TRUE"]""", "text")]
    [InlineData("h", "Date", "2024-01-02", "31.12.2024|", """["2024-01-02T00:00:00.000Z","2024-12-31T00:00:00.000Z",null]""", "timestamp with time zone")]
    [InlineData("i", "Date", "2024-01-02", "soon", """["2024-01-02T00:00:00.000Z","soon"]""", "text")]
    public async Task A_second_file_should_leave_values_of_one_type(string table, string type, string first, string second, string values, string column)
    {
        var node = kennel.Node;
        await Kennel.CreateAsync(node, table, $"id:Long v:{type}*", Imported);
        await LoadAsync(node, table, Column(10, first));
        await LoadAsync(node, table, Column(20, second));
        var stored = await node.CallAsync(new { operation = "search_by_value", table, search_attribute = "id", search_value = "*", get_attributes = All });
        Assert.Equal(values, $"[{string.Join(',', stored.EnumerateArray().Select(record => record.GetProperty("v").GetRawText()))}]");
        using var probe = await PgProbe.LogInAsync(node.Address);
        Assert.Equal(column, await RowsAsync(probe, $"SELECT data_type FROM information_schema.columns WHERE table_name = '{table}' AND column_name = 'v'"));
        Assert.Equal(stored.GetArrayLength(), (await RowsAsync(probe, $"SELECT v FROM {table}")).Split("; ").Length);
    }

    [Fact]
    public async Task All_nodes_should_compare_a_widened_column_as_texts_and_rewrite_no_record()
    {
        var prefix = Loopback.TakePrefix();
        await using LocalNode loading = new(prefix + ".1"), other = new(prefix + ".2", ("POSTGRES_PORT", "5432"));
        await Task.WhenAll(loading.StartAndWaitAsync(), other.StartAndWaitAsync());
        await Kennel.CreateAsync(loading, "town", "id:Long zip:Float*", Imported);
        await LoadAsync(loading, "town", "id,zip\n1,10115\n2,9\n");
        var authorization = new { username = "admin", password = SecuredNode.Password };
        await loading.CallAsync(new { operation = "add_node", url = $"ws://{other.Address}:9933", authorization });
        await Wait.UntilAsync(() => TypesOf(other, "town") == "id:Long zip:Float", "the other node has the table");

        var message = await LoadAsync(loading, "town", "id,zip,size\n3,01067,1\nA4,10115,2\n");
        Assert.Contains("Column 'zip' widens from Float to String", message, StringComparison.Ordinal);
        Assert.Contains("UPDATE `data`.`town` SET `zip` = `zip`", message, StringComparison.Ordinal);
        await Wait.UntilAsync(
            async () => TypesOf(other, "town") == "id:String size:Float zip:String"
                && await SqlAsync(other, "SELECT COUNT(*) AS n FROM town") == """[{"n":4}]""",
            "the other node has the types and the records");
        using var probe = await PgProbe.LogInAsync(other.Address);
        foreach (var (condition, count) in new[] { ("zip = '10115'", 2), ("zip < '2'", 3), ("zip LIKE '101%'", 2), ("zip <> '9'", 3), ("id = '1'", 1) })
        {
            var sql = $"SELECT COUNT(*) AS n FROM town WHERE {condition}";
            Assert.Equal((sql, $$"""[{"n":{{count}}}]""", $"{count}"), (sql, await SqlAsync(other, sql), await RowsAsync(probe, sql)));
        }

        Assert.Equal("""[{"n":1},{"n":2},{"n":1}]""", await SqlAsync(other, "SELECT COUNT(*) AS n FROM town GROUP BY zip ORDER BY zip"));
        Assert.Equal("""[{"zip":10115}]""", await SqlAsync(other, "SELECT zip FROM town WHERE id = 1"));
        foreach (var zip in (object[])["10115", 10115])
        {
            var search = new { operation = "search_by_value", table = "town", search_attribute = "zip", search_value = zip, get_attributes = All };
            Assert.Equal(2, (await other.CallAsync(search)).GetArrayLength());
        }

        await SqlAsync(other, "UPDATE `data`.`town` SET `zip` = `zip`");
        Assert.Equal("""[{"zip":"10115"}]""", await SqlAsync(other, "SELECT zip FROM town WHERE id = 1"));
    }

    [Fact]
    public async Task A_column_with_a_stray_text_should_compare_numbers_until_a_load_widens_it()
    {
        await Kennel.CreateAsync(kennel.Node, "mixed", "id:Long zip:Float*", Imported);
        await SqlAsync(kennel.Node, "INSERT INTO mixed (id, zip) VALUES (1, 10115), (2, '01067')");
        Assert.Equal("""[{"id":1}]""", await FoundAsync("zip > 9999"));

        await LoadAsync(kennel.Node, "mixed", "id,zip\n2,01067\n");

        Assert.Contains("zip:String", TypesOf(kennel.Node, "mixed"), StringComparison.Ordinal);
        Assert.Equal("""[{"id":1}]""", await FoundAsync("zip = '10115'"));

        async Task<string> FoundAsync(string condition) =>
            (await kennel.Node.CallAsync(new { operation = "sql", sql = $"SELECT id FROM data.mixed WHERE {condition}" })).GetRawText();
    }

    [Fact]
    public void Types_should_widen_to_the_same_in_any_order()
    {
        var types = Enum.GetValues<UncheckedType>();
        Assert.All(
            from a in types from b in types from c in types select (a, b, c),
            three => Assert.Equal(three.a.Widened(three.b).Widened(three.c), three.c.Widened(three.a).Widened(three.b)));
    }

    private static string[] All { get; } = ["*"];

    private static string Column(int firstKey, string cells) => "id,v\n" + string.Concat(cells.Split('|').Select((cell, i) => $"{firstKey + i},{cell}\n"));

    private static string TypesOf(LocalNode node, string table) => string.Join(' ',
        from attribute in node.Databases.Find(new("data"))?.Engine.Catalog.Find(new(table))?.Attributes ?? []
        orderby attribute.Name
        select $"{attribute.Name}:{attribute.ShownType}");

    /// <returns>The job's message.</returns>
    private static async Task<string> LoadAsync(LocalNode node, string table, string data)
    {
        var id = (await node.CallAsync(new { operation = "csv_data_load", table, data })).GetProperty("job_id").GetString();
        JsonElement job = default;
        await Wait.UntilAsync(
            async () => (job = (await node.CallAsync(new { operation = "get_job", id }))[0]).GetProperty("status").GetString() is "COMPLETE" or "ERROR",
            "the load has ended");
        Assert.True(job.GetProperty("status").GetString() == "COMPLETE", job.GetRawText());
        return job.GetProperty("message").GetString()!;
    }

    private static async Task<string> SqlAsync(LocalNode node, string sql) => (await node.CallAsync(new { operation = "sql", sql })).GetRawText();

    private static async Task<string> RowsAsync(PgProbe probe, string sql) =>
        (await probe.AskAsync(sql)).Split("; ") is [_, .. var rows, _, _] ? string.Join("; ", rows) : $"{sql}: {probe.Complaint}";
}
