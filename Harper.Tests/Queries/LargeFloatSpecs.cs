using Xunit;

namespace Harper.Tests.Queries;

/// <summary>From 2^53 on, the digits with which a float is shown are not its exact value.</summary>
public sealed class LargeFloatSpecs : IDisposable
{
    private static readonly string[] Spellings = ["1.2345678901234567e18", "1234567890123456800", "1234567890123456768"];

    private readonly QueryNode _node = new();

    public void Dispose() => _node.Dispose();

    [Theory]
    [InlineData("BigInt", "", "1234567890123456789")]
    [InlineData("BigInt", "@indexed", "-1234567890123456789")]
    [InlineData("String", "@indexed", "1234567890123456789")]
    [InlineData("BigInt", "", "1234567890123457000")]
    [InlineData("BigInt", "@indexed", "10000000000000000000000001")]
    [InlineData("String", "", "12345678901234567890123456789")]
    public async Task Long_digits_should_find_their_float_and_their_number_from_a_former_type(string former, string index, string digits)
    {
        await _node.Sql.DeclareAsync($"type T @table {{ id: Int @primaryKey v: {former} {index} }}");
        await _node.FillAsync("T", $"[{{'id':1,'v':'{digits}'}},{{'id':2,'v':'{digits[..^1]}8'}}]");
        await _node.Sql.DeclareAsync($"type T @table {{ id: Int @primaryKey v: Float {index} }}");
        await _node.FillAsync("T", $"[{{'id':3,'v':{digits}}},{{'id':4,'v':7}}]");

        foreach (var (condition, found) in ((string, string)[])[("v = #", "1;3"), ("'#' = v", "1;3"), ("v IN (#, '7')", "1;3;4"), ("v <> #", "2;4")])
            Assert.Equal((condition, found), (condition, await _node.Sql.RunAsync($"SELECT id FROM T WHERE {condition.Replace("#", digits)} ORDER BY id")));
        Assert.Equal("1 3", await _node.UrlAsync("T", $"v={digits}&sort(id)"));
        foreach (var value in (string[])[digits, $"'{digits}'"])
            Assert.Equal("1 3", await _node.QueryAsync("T", $"{{'conditions':[{{'attribute':'v','value':{value}}}],'sort':{{'attribute':'id'}}}}"));
    }

    [Fact]
    public async Task A_number_that_no_float_holds_should_find_nothing()
    {
        await _node.Sql.DeclareAsync("type T @table { id: Int @primaryKey v: Float }");
        await _node.FillAsync("T", "[{'id':1,'v':1e308}]");
        var digits = new string('9', 400);
        foreach (var value in (string[])["1e400", digits, $"'{digits}'"])
            Assert.Equal("", await _node.SearchAsync("T", $"'conditions':[{{'attribute':'v','comparator':'equals','value':{value}}}]"));
    }

    [Theory]
    [InlineData("Float")]
    [InlineData("Float @indexed")]
    [InlineData("Any")]
    [InlineData("Any @indexed")]
    [InlineData("Any", "id")]
    public async Task A_search_should_find_what_a_test_of_each_row_finds(string type, string name = "v")
    {
        await _node.Sql.DeclareAsync($"type T @table {{ id: Any @primaryKey n: Int v: {type} }}");
        await _node.FillAsync("T", $"[{string.Join(',', Spellings.Select((value, n) => $"{{'n':{n},'id':{(name == "id" ? value : n)},'v':{value}}}").Skip(name == "id" ? 1 : 0))}]");
        foreach (var (value, sign) in from value in Spellings from sign in (string[])["=", ">=", "<=", "<", ">"] select (value, sign))
        {
            var found = await _node.Sql.RunAsync($"SELECT n FROM T WHERE {name} {sign} {value} ORDER BY n");
            Assert.Equal((value, sign, await _node.Sql.RunAsync($"SELECT n FROM T WHERE COALESCE({name}, {name}) {sign} {value} ORDER BY n")), (value, sign, found));
            if (type == "Float" && sign == "=") Assert.Equal(("0;1;2", 3), (found, (await _node.UrlAsync("T", $"v={value}")).Count(char.IsDigit)));
        }
    }
}
