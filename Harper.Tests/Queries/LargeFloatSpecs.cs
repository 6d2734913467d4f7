using System.Globalization;
using System.Numerics;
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
    [InlineData("BigInt", "@indexed", "1234567890123450000")]
    [InlineData("BigInt", "@indexed", "10000000000000000000000001")]
    [InlineData("BigInt", "@indexed", "10000000000000000000000")]
    [InlineData("BigInt", "", "602200000000000000000000")]
    [InlineData("BigInt", "@indexed", "-100000000000000000000000")]
    [InlineData("String", "", "12345678901234567890123456789")]
    public async Task Long_digits_should_find_their_float_and_their_number_from_a_former_type(string former, string index, string digits)
    {
        var number = BigInteger.Parse(digits, CultureInfo.InvariantCulture);
        await _node.Sql.DeclareAsync($"type T @table {{ id: Int @primaryKey v: {former} {index} }}");
        await _node.FillAsync("T", $"[{{'id':1,'v':'{digits}'}},{{'id':2,'v':'{number + BigInteger.Abs(number / 1000)}'}}]");
        await _node.Sql.DeclareAsync($"type T @table {{ id: Int @primaryKey v: Float {index} }}");
        await _node.FillAsync("T", $"[{{'id':3,'v':{digits}}},{{'id':4,'v':-7e40}}]");

        foreach (var (condition, found) in ((string, string)[])[("v IN (#, '-7e40')", "1;3;4"), ("v <> #", "2;4"), ("v BETWEEN # AND #", "1;3")])
            Assert.Equal((condition, found), (condition, await SqlAsync(condition)));
        foreach (var (sign, mirrored, word, found) in ((string, string, string, string)[])
            [("=", "=", "eq", "1;3"), ("<", ">", "lt", "4"), ("<=", ">=", "le", "1;3;4"), (">", "<", "gt", "2"), (">=", "<=", "ge", "1;2;3")])
        {
            string[] answers =
            [
                await SqlAsync($"v {sign} #"), await SqlAsync($"'#' {mirrored} v"), await _node.UrlAsync("T", $"v={word}={digits}&sort(id)"),
                await QueryAsync(word, digits), await QueryAsync(word, $"'{digits}'"),
            ];
            Assert.All(answers, answer => Assert.Equal((sign, found), (sign, answer.Replace(' ', ';'))));
        }

        Task<string> SqlAsync(string condition) => _node.Sql.RunAsync($"SELECT id FROM T WHERE {condition.Replace("#", digits)} ORDER BY id");
        Task<string> QueryAsync(string word, string value) =>
            _node.QueryAsync("T", $"{{'conditions':[{{'attribute':'v','comparator':'{word}','value':{value}}}],'sort':{{'attribute':'id'}}}}");
    }

    [Theory]
    [InlineData("", "1234567000000000000")]
    [InlineData("@indexed", "123456700000000000000")]
    [InlineData("", "602200000000000000000000")]
    [InlineData("@indexed", "100000000000000000000000")]
    public async Task A_float_should_find_the_digits_that_it_is_shown_with_and_no_neighbour(string index, string digits)
    {
        var number = double.Parse(digits, CultureInfo.InvariantCulture);
        double[] around = [number, Math.BitDecrement(number), Math.BitIncrement(number)];
        var floats = around.Select(each => each.ToString("e16", CultureInfo.InvariantCulture));
        await _node.Sql.DeclareAsync($"type T @table {{ id: Int @primaryKey v: BigInt {index} list: [BigInt] }}");
        await _node.FillAsync("T", $"[{{'id':1,'v':'{digits}','list':['{digits}']}}]");
        await _node.Sql.DeclareAsync($"type T @table {{ id: Int @primaryKey v: Float {index} list: [Float] }}");
        await _node.FillAsync("T", $"[{string.Join(',', floats.Select((each, at) => $"{{'id':{at + 2},'v':{each},'list':[{each}]}}"))}]");

        Assert.Equal("1;2", await _node.Sql.RunAsync("SELECT id FROM T WHERE ? = ANY(list) ORDER BY id", $"[{digits}]"));
        Assert.Equal("3;4", await _node.Sql.RunAsync("SELECT id FROM T WHERE ? <> ALL(list) ORDER BY id", $"[{digits}]"));
        Assert.Equal("1;2;3", await _node.Sql.RunAsync("SELECT id FROM T WHERE ? >= ANY(list) ORDER BY id", $"[{digits}]"));
        Assert.Equal("3;4", await _node.Sql.RunAsync("SELECT id FROM T WHERE ? <> ANY(list) ORDER BY id", $"[{digits}]"));
        foreach (var (sign, word, found) in ((string, string, string)[])
            [("=", "eq", "1;2"), ("<", "lt", "3"), ("<=", "le", "1;2;3"), (">", "gt", "4"), (">=", "ge", "1;2;4")])
        {
            string[] answers =
            [
                await _node.Sql.RunAsync($"SELECT id FROM T WHERE v {sign} ? ORDER BY id", $"[{digits}]"),
                await _node.QueryAsync("T", $"{{'conditions':[{{'attribute':'v','comparator':'{word}','value':{digits}}}],'sort':{{'attribute':'id'}}}}"),
            ];
            Assert.All(answers, answer => Assert.Equal((sign, found), (sign, answer.Replace(' ', ';'))));
        }
    }

    [Theory]
    [InlineData("1234567890123457000")]
    [InlineData("12345678901234567890123456789")]
    public async Task Long_digits_should_find_the_record_that_was_written_under_them(string digits)
    {
        await _node.Sql.DeclareAsync("type T @table { id: Float @primaryKey n: Int v: Float }");
        await _node.Sql.RunAsync($"INSERT INTO T (id, n, v) VALUES ({digits}, 1, {digits})");
        foreach (var name in (string[])["id", "v"])
        {
            Assert.Equal("1", await _node.Sql.RunAsync($"SELECT n FROM T WHERE {name} = {digits}"));
            Assert.Equal("1", await _node.UrlAsync("T", $"{name}={digits}&select(n)"));
        }
    }

    [Theory]
    [InlineData("doc->p = 1234567890123456789", "1;2")]
    [InlineData("doc->p <= '1234567890123456789'", "1;2;3")]
    [InlineData("doc->p <> 1234567890123456789", "3")]
    [InlineData("v IN (1234567890123456789, '', id)", "1;2;3")]
    [InlineData("COALESCE(none, b) = 9007199254740993", "2")]
    [InlineData("id IN (SELECT id FROM (SELECT id, none FROM T UNION SELECT id, b FROM T) AS u WHERE none < 9007199254740993)", "1")]
    [InlineData("id IN (SELECT a.id FROM T a JOIN T c ON c.id = (SELECT MAX(id) FROM T WHERE id = a.id) WHERE a.v = 1234567890123456789)", "1;2")]
    public async Task Long_digits_should_be_compared_so_wherever_a_float_stands(string condition, string found)
    {
        const string Schema = "type D { p: # } type T @table { id: Int @primaryKey v: # doc: D none: Float b: BigInt }";
        await _node.Sql.DeclareAsync(Schema.Replace("#", "BigInt"));
        await _node.FillAsync("T", "[{'id':1,'v':1234567890123456789,'doc':{'p':1234567890123456789},'b':9007199254740992}]");
        await _node.Sql.DeclareAsync(Schema.Replace("#", "Float"));
        await _node.FillAsync("T", "[{'id':2,'v':1234567890123456789,'doc':{'p':1234567890123456789},'b':9007199254740993},{'id':3,'v':3,'doc':{'p':3}}]");
        Assert.Equal(found, await _node.Sql.RunAsync($"SELECT id FROM T WHERE {condition} ORDER BY id"));
    }

    [Theory]
    [InlineData("10000000000000000")]
    [InlineData("1234567890123456789")]
    public async Task Long_digits_should_find_the_text_that_was_their_key(string digits)
    {
        await _node.Sql.DeclareAsync("type T @table { id: String @primaryKey }");
        await _node.FillAsync("T", $"[{{'id':'{digits}'}}]");
        await _node.Sql.DeclareAsync("type T @table { id: Float @primaryKey }");
        Assert.Equal(digits, await _node.QueryAsync("T", $"{{'conditions':[{{'attribute':'id','value':{digits}}}]}}"));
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
