using Xunit;

namespace Harper.Tests.Queries;

/// <summary>From 2^53 on, the digits with which a float is shown are not its exact value.</summary>
public sealed class LargeFloatSpecs : IDisposable
{
    private static readonly string[] Spellings = ["1.2345678901234567e18", "1234567890123456800", "1234567890123456768"];

    private readonly QueryNode _node = new();

    public void Dispose() => _node.Dispose();

    [Fact]
    public async Task A_URL_should_find_a_long_number_from_before_its_attribute_became_a_float()
    {
        await _node.Sql.DeclareAsync("type T @table { id: Int @primaryKey v: BigInt }");
        await _node.FillAsync("T", "[{'id':5,'v':1234567890123456789}]");
        await _node.Sql.DeclareAsync("type T @table { id: Int @primaryKey v: Float }");
        Assert.Equal("5", await _node.UrlAsync("T", "v=1234567890123456789"));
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
