using System.Text.Json;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>The type Decimal of operations, on each road.</summary>
public sealed class DecimalSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private readonly LocalNode _node = kennel.Node;

    [Fact]
    public async Task A_decimal_should_come_back_with_all_its_digits_on_each_road()
    {
        await FillAsync(_node, "kept");
        Assert.Equal(
            """[{"exact":"12345678901234567890.123456789","wide":"10.00","narrow":10},{"exact":"1.50","wide":"9.51","narrow":9.51}]""",
            await SqlAsync("SELECT exact, wide, narrow FROM data.kept WHERE id < 3 ORDER BY id"));
        using var probe = await PgProbe.LogInAsync(_node.Address);
        await probe.AskAsync("UPDATE kept SET exact = exact * 2, wide = wide / 3, narrow = narrow + 0.105 WHERE id = 1");
        Assert.Equal(
            "24691357802469135780.246913578|3.33|10.11; 1.50|9.51|9.51",
            await probe.RowsAsync("SELECT exact, wide, narrow FROM kept WHERE id < 3 ORDER BY id"));
        Assert.Equal("error 22003; ready I", await probe.AskAsync("UPDATE kept SET narrow = 1000"));
    }

    [Theory]
    [InlineData("exact", "=", "1.5", "2,4")]
    [InlineData("exact", "=", "12345678901234567890.123456789", "1")]
    [InlineData("exact", "=", "12345678901234567890.12345679", "")]
    [InlineData("exact", ">", "12345678901234567890.123456788", "1")]
    [InlineData("exact", "<", "2", "3,2,4")]
    [InlineData("exact", "<", "-9.99999999999999999999", "3")]
    [InlineData("exact", "<>", "1.500", "3,1")]
    [InlineData("wide", "=", "10", "1")]
    [InlineData("wide", "=", "9.505", "")]
    [InlineData("wide", ">", "-3", "3,2,1")]
    [InlineData("narrow", "=", "9.510", "2")]
    [InlineData("narrow", "<", "10", "3,2")]
    public async Task Each_road_should_find_the_same_decimals_in_their_order(string attribute, string sign, string value, string expected)
    {
        await FillAsync(_node, "sought");
        var comparator = sign switch { "=" => "eq", "<>" => "ne", "<" => "lt", _ => "gt" };
        var conditions = new[] { new { attribute, comparator, value } };
        var search = new { operation = "search_by_conditions", table = "sought", conditions, sort = new { attribute } };
        Assert.Equal(expected, IdsOf(await _node.CallAsync(search)));
        var query = $"SELECT id FROM data.sought WHERE {attribute} {sign} '{value}' ORDER BY {attribute}, id";
        Assert.Equal(expected, IdsOf(JsonElement.Parse(await SqlAsync(query))));
        Assert.Equal(expected, IdsOf(JsonElement.Parse(await SqlAsync(query.Replace("'", "", StringComparison.Ordinal)))));
        using var probe = await PgProbe.LogInAsync(_node.Address);
        Assert.Equal(expected, (await probe.RowsAsync(query)).Replace("; ", ",", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_released_dialect_should_add_up_and_choose_decimals_as_numbers()
    {
        await FillAsync(_node, "added");
        Assert.Equal(
            """[{"total":17.01,"most":"10.00","kinds":3}]""",
            await SqlAsync("SELECT ROUND(SUM(wide), 2) AS total, MAX(wide) AS most, COUNT(DISTINCT exact) AS kinds FROM data.added"));
    }

    [Theory]
    [InlineData("UPDATE data.rounded SET exact = exact + 1")]
    [InlineData("UPDATE data.rounded SET exact = (SELECT SUM(exact) FROM data.rounded)")]
    [InlineData("UPDATE data.rounded SET exact = \"exact\" * 2")]
    [InlineData("INSERT INTO data.rounded (id, exact) SELECT id + 10, exact + 1 FROM data.rounded")]
    [InlineData("INSERT INTO data.rounded (id, exact) SELECT 10, GREATEST(narrow, exact) + 0 FROM data.rounded WHERE id = 1")]
    [InlineData("INSERT INTO data.rounded (id, exact) SELECT * FROM (SELECT id + 10, -exact FROM data.rounded) t")]
    [InlineData("INSERT INTO data.rounded (id, exact) SELECT 10, t.half FROM (SELECT exact / 2 AS half FROM data.rounded WHERE id = 1) t")]
    [InlineData("WITH t (x) AS (SELECT AVG(exact) FROM data.rounded) INSERT INTO data.rounded (id, exact) SELECT 10, COALESCE(x, 0) FROM t")]
    [InlineData("INSERT INTO data.rounded (id, exact) SELECT 10, 1 UNION ALL SELECT 11, 0.1 + 0.2")]
    [InlineData("INSERT INTO data.rounded (id, exact) VALUES (10, 1), (11, 0.1 + 0.2)")]
    [InlineData("INSERT INTO data.rounded (id, exact) VALUES (10, -1234567890.123456789012)")]
    [InlineData("INSERT INTO data.rounded (id, exact) VALUES (10, ?)")]
    [InlineData("UPDATE data.rounded SET narrow = 1000000000000.005 - 1000000000000")]
    [InlineData("INSERT INTO data.rounded (id, narrow) SELECT 10, d * 1 FROM (SELECT narrow - 9.505 AS d FROM data.rounded WHERE id = 2) t")]
    [InlineData("UPDATE data.rounded SET narrow = wide - narrow")]
    [InlineData("DELETE FROM data.rounded WHERE exact > ?")]
    public async Task The_released_dialect_should_refuse_what_a_float_has_rounded(string sql)
    {
        await FillAsync(_node, "rounded");
        var (status, refusal) = await _node.RunAsync(
            $$"""{"operation": "sql", "sql": {{JsonSerializer.Serialize(sql)}}, "parameters": [0.10000000000000000001]}""");
        Assert.True(status == 400 && $"{refusal}".Contains("an exact decimal", StringComparison.Ordinal), $"{status} {refusal}");
    }

    [Fact]
    public async Task The_released_dialect_should_refuse_a_difference_that_a_float_would_round_the_wrong_way()
    {
        await FillAsync(_node, "rounded");
        var (status, refusal) = await _node.RunAsync(new { operation = "sql", sql = "UPDATE data.rounded SET narrow = narrow - 9.505 WHERE id = 2" });
        Assert.True(status == 400 && $"{refusal}".Contains("which way it is rounded", StringComparison.Ordinal), $"{status} {refusal}");
    }

    [Fact]
    public async Task The_released_dialect_should_store_the_decimals_that_it_only_hands_on()
    {
        const string big = "12345678901234567890.123456789";
        await FillAsync(_node, "handed");
        foreach (var values in (string[])[
            "VALUES (10, -2.5, 0.145)", "SELECT id + 10, COALESCE(exact, 0), 1.15 * 0.7 FROM data.handed WHERE id = 1",
            "SELECT 12, MAX(exact), NULL FROM data.handed", "SELECT 13, narrow, NULL FROM data.handed WHERE id = 2 UNION SELECT 13 + 1, exact, 1 "
                + "FROM data.handed WHERE id = 1", "SELECT DISTINCT 15, exact, NULL FROM data.handed WHERE id = 1 GROUP BY exact"])
            await SqlAsync($"INSERT INTO data.handed (id, exact, narrow) {values}");

        using var probe = await PgProbe.LogInAsync(_node.Address);
        Assert.Equal($"-2.5; {big}; {big}; 9.51; {big}; {big}", await probe.RowsAsync("SELECT exact FROM handed WHERE id >= 10 ORDER BY id"));
        Assert.Equal("0.15; 0.81", await probe.RowsAsync("SELECT narrow FROM handed WHERE id IN (10, 11) ORDER BY id"));
        await SqlAsync("UPDATE data.handed SET narrow = narrow - 0.1 WHERE id = 10");
        await SqlAsync("UPDATE data.handed SET narrow = narrow * narrow WHERE id = 11");
        Assert.Equal("0.05; 0.66", await probe.RowsAsync("SELECT narrow FROM handed WHERE id IN (10, 11) ORDER BY id"));
    }

    [Fact]
    public async Task The_numbers_of_a_former_float_should_be_found_as_decimals()
    {
        await Kennel.CreateAsync(_node, "former", "id:Int");
        await _node.CallAsync("""{"operation": "insert", "table": "former", "records": [{"id": 1, "w": 10}, {"id": 2, "w": 9.5}, {"id": 3, "w": "10.0"}]}""");
        await _node.CallAsync(new { operation = "create_attribute", table = "former", attribute = "w", type = "Decimal(18,2)" });
        using var probe = await PgProbe.LogInAsync(_node.Address);
        Assert.Equal("1|10.00; 3|10.00", await probe.RowsAsync("SELECT id, w FROM former WHERE w = 10 ORDER BY id"));
        Assert.Equal("1,3", IdsOf(JsonElement.Parse(await SqlAsync("SELECT id FROM data.former WHERE w = 10 ORDER BY id"))));
        var search = new { operation = "search_by_value", table = "former", attribute = "w", value = 10, sort = new { attribute = "id" } };
        Assert.Equal("1,3", IdsOf(await _node.CallAsync(search)));
    }

    [Fact]
    public async Task A_renamed_decimal_should_keep_its_scale_and_its_default()
    {
        await Kennel.CreateAsync(_node, "renamed", "id:Int");
        await _node.CallAsync("""{"operation": "create_attribute", "table": "renamed", "attribute": "toll", "type": "Decimal(18,2)", "default": 2.5}""");
        await _node.CallAsync(new { operation = "rename_attribute", table = "renamed", attribute = "toll", to = "fee" });
        await _node.CallAsync("""{"operation": "insert", "table": "renamed", "records": [{"id": 1}, {"id": 2, "fee": 1}]}""");
        Assert.Equal("""[{"fee":"1.00"},{"fee":"2.50"}]""", await SqlAsync("SELECT fee FROM data.renamed ORDER BY fee"));
    }

    [Theory]
    [InlineData("\"narrow\": 999.995", "must be a decimal number below 1e3")]
    [InlineData("\"wide\": \"ten\"", "must be a decimal number below 1e16")]
    [InlineData("\"exact\": true", "must be a decimal number")]
    [InlineData("\"narrow\": {\"__op__\": \"add\", \"value\": 0.1}", "must be a decimal number")]
    public async Task What_is_no_decimal_of_the_attribute_should_be_refused(string member, string words)
    {
        await FillAsync(_node, "refused");
        var (status, body) = await _node.RunAsync($$"""{"operation": "update", "table": "refused", "records": [{"id": 1, {{member}}}]}""");
        Assert.Equal(400, status);
        Assert.Contains(words, body.GetRawText(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_peer_should_learn_the_type_and_keep_it_over_a_restart()
    {
        await FillAsync(_node, "shared");
        await _node.CallAsync(new { operation = "create_attribute", table = "shared", attribute = "later", type = "[Decimal(20,1)]" });
        await using var peer = new LocalNode(_node.Address[..^1] + "3");
        await peer.StartAndWaitAsync();
        var authorization = new { username = "admin", password = SecuredNode.Password };
        await peer.CallAsync(new { operation = "add_node", url = $"ws://{_node.Address}:9933", authorization });
        var read = new { operation = "search_by_id", table = "shared", ids = (int[])[1], get_attributes = (string[])["wide", "later"] };
        await Wait.UntilAsync(async () => (await peer.RunAsync(read)).Body.GetRawText().Contains("10.00", StringComparison.Ordinal), "the peer has the row");
        await peer.StopAsync();
        await peer.StartAgainAsync();
        await peer.CallAsync("""{"operation": "update", "table": "shared", "records": [{"id": 1, "wide": 0.125, "later": [1]}]}""");
        Assert.Equal("""[{"wide":"0.13","later":["1.0"]}]""", (await peer.CallAsync(read)).GetRawText());
    }

    private static string IdsOf(JsonElement records) => string.Join(',', records.EnumerateArray().Select(record => record.GetProperty("id")));

    private static async Task FillAsync(TestNode node, string table)
    {
        if ((await node.RunAsync(new { operation = "describe_table", table })).Status == 200) return;
        await Kennel.CreateAsync(node, table, "id:Int exact:Decimal* wide:Decimal(18,2)* narrow:Decimal(5,2)*");
        await node.CallAsync($$"""
            {"operation": "insert", "table": "{{table}}", "records": [
              {"id": 1, "exact": 12345678901234567890.123456789, "wide": 10, "narrow": "10"}, {"id": 2, "exact": 1.50, "wide": 9.505, "narrow": 9.505},
              {"id": 3, "exact": "-1e1", "wide": "-2.5", "narrow": -2.5}, {"id": 4, "exact": "1.5"}]}
            """);
    }

    private async Task<string> SqlAsync(string sql) => (await _node.CallAsync(new { operation = "sql", sql })).GetRawText();
}
