using System.Text;
using System.Text.Json;
using Harper.Client;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>The types of the columns that SQL declares, in indexes and on the other roads.</summary>
[Slow]
public sealed class ColumnSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private const string Key = "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11";

    private readonly LocalNode _node = kennel.Node;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("at > '2024-01-01' AND at < now()", "at")]
    [InlineData("day = '2024-01-31'", "day")]
    [InlineData("code = 'a  '", "code")]
    [InlineData("price = 9.5", "price")]
    [InlineData("exact = 1.50", "exact")]
    [InlineData("state = 'paid'", "state")]
    [InlineData("true ORDER BY at DESC NULLS LAST LIMIT 3", "at")]
    public async Task An_index_should_serve_a_column_that_is_stored_as_a_text(string condition, string column)
    {
        using var probe = await PgProbe.LogInAsync(_node.Address);
        if (await CreateAsync(probe, "indexed"))
            await RunAsync(probe, "INSERT INTO indexed (id, at) SELECT gen_random_uuid(), '2000-01-01' FROM generate_series(1, 300)");
        Assert.Matches($"index.*{column}", await probe.RowsAsync($"EXPLAIN SELECT * FROM indexed WHERE {condition}"));
    }

    [Fact]
    public async Task Rest_should_show_plain_values_and_find_them_in_any_spelling()
    {
        using var probe = await PgProbe.LogInAsync(_node.Address);
        await CreateAsync(probe, "shown");
        Assert.Equal(
            $$"""200 {"id":"{{Key}}","n":1,"at":"2024-01-31T10:00:00.123456Z","day":"2024-01-31","code":"a","price":"9.50","exact":"1.5","state":"paid"}""",
            await RestAsync("GET", $"shown/{Key.ToUpperInvariant()}"));
        foreach (var query in (string[])["at=2024-01-31T12:00:00.123456%2B02:00", "day=lt=2024-01-31T00:00:01", "price=lt=10", "state=gt=open", "code=a%20"])
            Assert.Equal("200 [1]", await RestAsync("GET", $"shown/?{query}&select(n)"));
        Assert.Equal("200 [2,1]", await RestAsync("GET", "shown/?sort(-price)&select(n)"));
        Assert.Equal("200 [2,1]", await RestAsync("GET", "shown/?sort(state)&select(n)"));
        Assert.Contains("expecting a moment", await RestAsync("GET", "shown/?at=gt=soon"), StringComparison.Ordinal);
        const string Sql = "SELECT n FROM data.shown WHERE at > '2024-01-31' AND at < NOW() AND state >= 'open' AND price > 9 ORDER BY state";
        Assert.Equal("""[{"n":2},{"n":1}]""", (await _node.CallAsync(new { operation = "sql", sql = Sql })).GetRawText());
        var last = await _node.CallAsync(new { operation = "sql", sql = "SELECT MAX(state) AS s, MIN(price) AS p FROM data.shown" });
        Assert.Equal("""[{"s":"paid","p":"9.50"}]""", last.GetRawText());
        var described = JsonElement.Parse((await RestAsync("GET", "openapi"))[4..]).GetProperty("components").GetProperty("schemas").GetProperty("Shown");
        Assert.Equal("uuid", described.GetProperty("properties").GetProperty("id").GetProperty("format").GetString());
    }

    [Theory]
    [InlineData("""{"n": 32768}""", "from -32768 to 32767")]
    [InlineData("""{"n": {"__op__": "add", "value": 32767}}""", "from -32768 to 32767")]
    [InlineData("""{"code": "abcd"}""", "at most 3 characters")]
    [InlineData("""{"day": "2023-02-29"}""", "a day such as")]
    [InlineData("""{"price": 1e16}""", "below 1e16")]
    [InlineData("""{"state": "lost"}""", "one of open, paid, closed")]
    public async Task Lengths_and_ranges_should_hold_over_rest(string patch, string words)
    {
        using var probe = await PgProbe.LogInAsync(_node.Address);
        await CreateAsync(probe, "checked");
        Assert.Matches($"^400 .*{words}", await RestAsync("PATCH", $"checked/{Key}", patch));
        Assert.Matches("^400 .*must be a UUID", await RestAsync("PUT", "checked/abc", "{}"));
    }

    [Fact]
    public async Task A_live_query_should_refuse_an_order_that_its_client_cannot_know()
    {
        using var probe = await PgProbe.LogInAsync(_node.Address);
        await CreateAsync(probe, "followed");
        var events = await RestAsync("POST", ".well-known/harper-live", """[{"path": "/followed/?sort(price)"}]""", "application/vnd.harper.live");
        Assert.Contains("cannot be sorted by price", events, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_client_for_dotnet_should_read_write_and_seek_its_own_types()
    {
        using var probe = await PgProbe.LogInAsync(_node.Address);
        await CreateAsync(probe, "typed");
        using var client = new HarperClient($"http://{_node.Address}:9925", "admin", SecuredNode.Password);
        var table = client.Table<Order>("typed");
        var order = new Order(Guid.NewGuid(), DateTimeOffset.UnixEpoch.AddMicroseconds(1), new DateOnly(2024, 2, 29), 1234567890.123450m);
        await table.InsertAsync(order, Cancellation);
        Assert.Equal("1970-01-01 00:00:00.000001+00|1234567890.123450", await probe.RowsAsync("SELECT at, exact FROM typed WHERE n IS NULL"));
        Assert.Equal([order], await table.Where(one => one.Exact == order.Exact && one.At == order.At).ToListAsync(Cancellation));
        await RunAsync(probe, "UPDATE typed SET exact = 1234567890.123456789012345678 WHERE n = 2");
        Assert.Equal(1234567890.123456789012345678m, (await table.OrderByDescending(one => one.Exact).FirstAsync(Cancellation)).Exact);
    }

    private static async Task RunAsync(PgProbe probe, string sql) => Assert.False((await probe.AskAsync(sql)).Contains("error"), probe.Complaint);

    /// <summary>False: the table was there already.</summary>
    private static async Task<bool> CreateAsync(PgProbe probe, string table)
    {
        if (!(await probe.AskAsync($"TABLE {table} LIMIT 0")).Contains("error")) return false;
        var indexes = "at day code price exact state".Split(' ').Select(column => $"CREATE INDEX ON {table} ({column});");
        await RunAsync(probe, $"""
            CREATE TYPE {table}_state AS ENUM ('open', 'paid', 'closed');
            CREATE TABLE {table} (
                id uuid PRIMARY KEY, n smallint, at timestamptz, day date, code char(3), price numeric(18,2), exact numeric, state {table}_state)
                WITH (export = true);
            {string.Concat(indexes)}
            INSERT INTO {table} VALUES ('{Key}', 1, '2024-01-31 10:00:00.123456Z', '2024-01-31', 'a', 9.5, 1.5, 'paid'),
                (gen_random_uuid(), 2, '2024-02-01Z', '2024-02-01', 'b', 10, 20, 'open')
            """);
        return true;
    }

    private async Task<string> RestAsync(string method, string path, string? body = null, string type = "application/json")
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://{_node.Address}:9926/{path}");
        request.Headers.Authorization = TestNode.Basic("admin", SecuredNode.Password);
        if (body is not null) request.Content = new StringContent(body, Encoding.UTF8, type);
        using var answer = await _node.Client.SendAsync(request, Cancellation);
        return $"{(int)answer.StatusCode} {await answer.Content.ReadAsStringAsync(Cancellation)}";
    }

    internal sealed record Order(Guid Id, DateTimeOffset At, DateOnly Day, decimal Exact);
}
