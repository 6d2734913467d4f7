using System.Text.Json.Nodes;
using Xunit;

namespace Harper.Tests.Writing;

/// <summary>An expression gives its value whatever stands beside it in the schema, or the deployment says why it cannot.</summary>
[Collection(nameof(WritingNode))]
public sealed class ComputedSpecs(WritingNode node)
{
    [Fact]
    public async Task An_attribute_that_is_named_like_a_word_of_JavaScript_should_not_disturb_an_expression()
    {
        await DeployAsync("Pupil", """class: String  in: Int  classSize: Int  half: Float @computed(from: "Math.min(classSize / 2, 99)") @indexed""");
        await node.AskAsync("PUT", "/Pupil/a", """{"classSize":30}""");
        Assert.Equal("[15]", await node.ReadAsync("/Pupil/?half=15&select(half)"));
    }

    [Fact]
    public async Task An_expression_should_read_other_computed_attributes()
    {
        var answer = await DeployAsync("Bill", """
            gross: Float @computed(from: "net + tax + (fee ?? 1)") @indexed  tax: Float @computed(from: "net / 10")  price: Int
            net: Float @computed(from: "[price].map(gross => ({ tax: gross * 2 }).tax)[0]")  fee: Int @computed(from: "price.none.none")
            """);
        Assert.Null(answer["warnings"]);
        await node.AskAsync("PUT", "/Bill/a", """{"price":10}""");
        Assert.Equal("[23]", await node.ReadAsync("/Bill/?gross=gt=0&select(gross)"));
    }

    [Theory]
    [InlineData("Ring", """a: Int @computed(from: "b")  b: Int @computed(from: "a")""", "field a is computed from b, which is computed from it")]
    [InlineData("Coded", """a: Int @computed(from: "b")  b: Int @computed""", "field a cannot be computed from b")]
    [InlineData("Word", """public: Int  a: Int @computed(from: "public + 1")""", "is no JavaScript expression")]
    public async Task An_expression_that_can_have_no_value_should_be_named(string table, string fields, string warning) =>
        Assert.Contains(warning, (string)(await DeployAsync(table, fields))["warnings"]![0]!, StringComparison.Ordinal);

    [Theory]
    [InlineData("Plain", "")]
    [InlineData("Indexed", "@indexed")]
    public async Task Ranges_and_sorts_should_take_a_number_or_a_time_that_an_expression_gives_as_a_text_for_what_it_spells(string table, string index)
    {
        await DeployAsync(table, $"""
            stamp: String  n: Int  day: Date @computed(from: "stamp.slice(0, 10)") {index}  sum: Float @computed(from: "n % 2 ? n.toFixed(2) : n") {index}
            """);
        var records = Enumerable.Range(0, 400).Select(n => new { id = $"{n}", n, stamp = $"{2000 + n}-03-10 12:00" });
        await node.Node.DoAsync(new { operation = "insert", table, records });
        Assert.Equal("[398,399]", await node.ReadAsync($"/{table}/?day=ge=2398-01-01&select(n)&sort(n)"));
        Assert.Equal("[9,10,11]", await node.ReadAsync($"/{table}/?sum=gt=8&sum=lt=12&select(n)&sort(n)"));
        Assert.Equal("[399,398]", await node.ReadAsync($"/{table}/?day=ge=2300-01-01&select(n)&sort(-day)&limit(2)"));
        var either = await node.Node.DoAsync(new
        {
            operation = "search_by_conditions",
            table,
            @operator = "or",
            get_attributes = (string[])["n"],
            sort = new { attribute = "n" },
            conditions = (object[])[Test("less_than", 2), Test("greater_than", 396), Test("equals", "1.00")],
        });
        Assert.Equal([0, 1, 397, 398, 399], either.AsArray().Select(record => (int)record!["n"]!));
        Assert.Equal("[1]", await node.ReadAsync($"/{table}/?day=2001-03-10&select(n)"));
        Assert.Equal("[399,398,397]", await node.ReadAsync($"/{table}/?select(n)&sort(-sum)&limit(3)"));
        Assert.Equal("[39]", await node.ReadAsync($"/{table}/?sum=sw=39.&select(n)"));
        Assert.Equal("""[{"sum":"399.00"},{"sum":398}]""", await SqlAsync("SELECT `sum` FROM T ORDER BY `sum` DESC LIMIT 2"));
        Assert.Equal("""[{"n":9},{"n":10},{"n":11}]""", await SqlAsync("SELECT n FROM T WHERE 8 < `sum` AND `sum` < 12 ORDER BY `sum`"));
        Assert.Equal("""[{"low":0,"high":399}]""", await SqlAsync("SELECT MIN(`sum`) AS low, MAX(`sum`) AS high FROM T"));
        Assert.Equal("""[{"n":399},{"n":398}]""", await SqlAsync("SELECT n FROM T WHERE day > '2390-01-01' ORDER BY day DESC LIMIT 2"));

        async Task<string> SqlAsync(string sql) =>
            (await node.Node.DoAsync(new { operation = "sql", sql = sql.Replace("FROM T", $"FROM data.{table}") })).ToJsonString();

        static object Test(string comparator, object value) => new { attribute = "sum", comparator, value };
    }

    private Task<JsonNode> DeployAsync(string table, string fields) =>
        node.Node.DoAsync(WritingNode.Declaring($"type {table} @table @export {{ id: ID @primaryKey  {fields} }}").Deployment(table));
}
