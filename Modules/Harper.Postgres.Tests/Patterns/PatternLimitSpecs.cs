using Xunit;

namespace Harper.Tests.Postgres;

public sealed class PatternLimitSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    [Theory]
    [InlineData(@"'abc' ~ '^(?!.*(.).*\1)', 'aba' ~ '^(?!.*(.).*\1)', regexp_replace('abab', '(.)(?=.*\1)', '', 'g')", "t|f|ab")]
    [InlineData(@"substring('aab' FROM '.(.)(?<!\1.)'), regexp_match('x-ab-c-', '(-)((?:(?!\1).)*)\1')", "b|{-,ab}")]
    [InlineData(@"repeat('a', 1000) ~ '^.{1,1000}$', repeat('a', 1001) ~ '^.{1,1000}$', 'a' ~ '^\w{0,10000000}$'", "t|f|t")]
    [InlineData("repeat('ab', 20000) ~ '^(ab){20000}$', repeat('ab', 19999) ~ '^(ab){20000}$'", "t|f")]
    [InlineData(@"'é' ~ '^\p{L}\z', '1' ~ '[\p{Lu}]', 'a-.' ~ '^[\w-.]+$', 'a{1' ~ 'a{1'", "t|f|t|t")]
    [InlineData(@"regexp_match('aba', '(?<x>a)(b)\k<x>'), 'aB' ~ 'a(?i)b', 'AB' ~ '(?i:a)b'", "{b,a}|t|f")]
    [InlineData("'aa' ~ '(?>a+)a', 'abc' ~ '(?>a|ab)c', '<a>' ~ '^(<)?a(?(1)>)$', '<a' ~ '^(<)?a(?(1)>)$'", "f|f|t|f")]
    [InlineData(@"regexp_replace('00100', '\G0', '-', 'g'), 'ba' ~ '\Ga', regexp_count('baab', '\Ga', 2)", "--100|f|2")]
    [InlineData("t ~ '^(?:[^<>]|(?<o><)|(?<-o>>))*(?(o)(?!))$' FROM unnest(ARRAY['<a<b>>', '<<a>', '<a>>']) t", "t; f; f")]
    [InlineData("regexp_match('<<ab>>', '(?<o><)+[a-z]*(?<c-o>>)+')", "{NULL,<ab>}")]
    [InlineData(@"'aab' ~ '^(\2b|(a))+$', 'aaaaaa' ~ '^(\1a|^a)+$', 'aaaaa' ~ '^(\1a|^a)+$', substring('abbc' FROM '(?<=\1(.))')", "t|t|f|b")]
    [InlineData(@"regexp_match('abca', '(?<5>a)(?<x>b)(c)\5'), regexp_replace('ab', '(?<3>a)', '\3\3')", "{c,b,a}|aab")]
    [InlineData("regexp_match('abc', '(?n:(a)(?<x>b))(c)'), 'A' ~ '(?I)a', 'A' ~ '(?-s+i:a)'", "{c,b}|t|t")]
    [InlineData(@"'ab' ~ '^(?(a)ab|c)$', 'c' ~ '^(?([ab])ab|c)$', 'aa' ~ '(?<x>a)\<x>', 'b' ~ '^(?<x>a)?b\k<x>?$'", "t|t|t|t")]
    public async Task Released_syntax_that_PostgreSQL_rejects_should_keep_working(string list, string expected)
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        Assert.Equal(expected, await probe.RowsAsync("SELECT " + list));
    }

    /// <summary>A quadratic match would exceed the limit on steps.</summary>
    [Theory]
    [InlineData("(a+)+b")]
    [InlineData("a*a*a*b")]
    [InlineData("(?=a*b)a")]
    [InlineData("(?<=ba*)a")]
    [InlineData(@"(a*)*\1b")]
    public async Task A_search_should_take_linear_time(string pattern)
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        Assert.Equal("f", await probe.RowsAsync($"SELECT repeat('a', 200000) ~ '{pattern}'"));
    }

    [Theory]
    [InlineData(@"repeat('a', 2001) ~ '^(a*)(a*)(a*)(a*)\1\2\3\4$'")]
    [InlineData("repeat('a', 2000000) LIKE '%' || repeat('a_', 2000) || 'b%'")]
    [InlineData("""to_jsonb(repeat('a', 2001)) @? '$ ? (@ like_regex "^(a*)(a*)(a*)(a*)\\1\\2\\3\\4$")'""")]
    [InlineData(@"repeat('a', 100) ~ '\G(a+)+b'")]
    public async Task A_match_should_end_at_the_statement_timeout(string condition)
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        await probe.AskAsync("SET statement_timeout = 100");
        Assert.Equal("error 57014; ready I", await probe.AskAsync("SELECT " + condition));
    }

    [Theory]
    [InlineData(@"repeat('a', 2000000) ~ '\G(a)*b'")]
    [InlineData("'a' ~ '(?<-missing>a)'")]
    [InlineData("'a' ~ '(?<0>a)'")]
    public async Task An_invalid_or_oversized_extension_should_fail(string condition)
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        Assert.EndsWith("error 2201B; ready I", await probe.AskAsync("SELECT " + condition), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nested_quantifiers_should_work_in_an_index_and_a_check()
    {
        const string isPlain = "name ~ '^([A-Za-z]+ ?)*$'";
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        await probe.AskAsync($"CREATE TABLE person (id int, name text, CHECK ({isPlain} OR id > 0)); CREATE INDEX ON person (id) WHERE {isPlain}");
        const string insert = "INSERT INTO person SELECT n, 'Maria Fernanda Gonzalez Rodriguez de la Pena Jr.' FROM generate_series";
        Assert.Equal("INSERT 0 10; ready I", await probe.AskAsync(insert + "(1, 10) n"));
        Assert.Equal("error 23514; ready I", await probe.AskAsync(insert + "(0, 0) n"));
    }
}
