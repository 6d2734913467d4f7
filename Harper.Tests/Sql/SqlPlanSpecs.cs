using System.Text.Json;
using Harper.Actors.Operations;
using Harper.Core.Memory;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Sql;

/// <summary>Proves that no index, join method or shortage of memory changes an answer, and that every statement stays within its bounds.</summary>
[Slow]
public sealed class SqlPlanSpecs
{
    private sealed record Row(int? Id, int? X, int? Y)
    {
        public static readonly Row None = new(null, null, null);
    }

    [Theory]
    [InlineData("@indexed", 1 << 20)]
    [SlowData("", 1 << 20)]
    [SlowData("@indexed", 1000)]
    [InlineData("", 1000)]
    [Sampled]
    public async Task Joins_groups_and_orders_should_answer_as_nested_loops_do(string indexed, long stepBytes)
    {
        var random = new Random(7);
        using var sql = new SqlNode(stepBytes: stepBytes);
        await sql.DeclareAsync(string.Concat("ab".Select(name => $"type {name} @table {{ id: Int @primaryKey x: Int {indexed} y: Int {indexed} }} ")));
        var (a, b) = (Rows(), Rows());
        await sql.FillAsync("a", JsonSerializer.Serialize(a, JsonSerializerOptions.Web));
        await sql.FillAsync("b", JsonSerializer.Serialize(b, JsonSerializerOptions.Web));
        for (var round = 0; round < 150; round++)
        {
            var kind = ((string[])["INNER", "LEFT", "RIGHT", "FULL"])[round % 4];
            var (on, where) = (Condition(2), Condition(2));
            var pairs = a.SelectMany(left => b.Where(right => on.Test(left, right) == true).Select(right => (A: left, B: right))).ToList();
            if (kind is "LEFT" or "FULL") pairs = [.. pairs, .. a.Except(pairs.Select(pair => pair.A)).Select(left => (left, Row.None))];
            if (kind is "RIGHT" or "FULL") pairs = [.. pairs, .. b.Except(pairs.Select(pair => pair.B)).Select(right => (Row.None, right))];
            pairs.RemoveAll(pair => where.Test(pair.A, pair.B) != true);
            var from = $"FROM a {kind} JOIN b ON {on.Text} WHERE {where.Text}";
            await CheckAsync($"SELECT a.id, b.id {from} ORDER BY 2 DESC, 1", pairs.OrderByDescending(pair => pair.B.Id).ThenBy(pair => pair.A.Id).Select(pair => new[] { pair.A.Id, pair.B.Id }));
            await CheckAsync($"SELECT a.x {from} ORDER BY a.x DESC LIMIT 9 OFFSET 2", pairs.Select(pair => pair.A.X).OrderDescending().Skip(2).Take(9).Select(x => new[] { x }));
            await CheckAsync($"SELECT DISTINCT b.id {from} ORDER BY 1", pairs.Select(pair => pair.B.Id).Distinct().Order().Select(id => new[] { id }));
            await CheckAsync($"SELECT a.x, COUNT(*), SUM(b.y), MIN(b.x) {from} GROUP BY a.x ORDER BY 1", pairs.GroupBy(pair => pair.A.X, pair => pair.B).OrderBy(group => group.Key)
                .Select(group => new[] { group.Key, group.Count(), group.Sum(row => row.Y), group.Min(row => row.X) }));
        }
        Assert.Equal(stepBytes == 1000, Directory.Exists(sql.Scratch));

        List<Row> Rows() => [.. Enumerable.Range(0, 20).Select(id => new Row(id, Value(), Value()))];

        int? Value() => random.Next(5) == 0 ? null : random.Next(8);

        async Task CheckAsync(string statement, IEnumerable<int?[]> rows) =>
            Assert.Equal((statement, string.Join(';', rows.Select(row => string.Join(',', row.Select(value => value?.ToString() ?? "null"))))), (statement, await sql.RunAsync(statement)));

        (string Text, Func<Row, Row, int?> Of) Operand() => (random.Next(8), random.Next(8)) switch
        {
            (0, _) => ("a.id", (left, _) => left.Id), (1, _) => ("a.x", (left, _) => left.X), (2, _) => ("a.y", (left, _) => left.Y),
            (3, _) => ("b.id", (_, right) => right.Id), (4, _) => ("b.x", (_, right) => right.X), (5, _) => ("b.y", (_, right) => right.Y),
            (_, var number) => ($"{number}", (_, _) => number),
        };

        (string Text, Func<Row, Row, bool?> Test) Condition(int depth)
        {
            if (depth > 0 && random.Next(2) == 0)
            {
                var (one, other) = (Condition(depth - 1), Condition(depth - 1));
                return random.Next(4) switch
                {
                    0 => ($"({one.Text} OR {other.Text})", (left, right) => one.Test(left, right) | other.Test(left, right)),
                    1 => ($"NOT ({one.Text})", (left, right) => !one.Test(left, right)),
                    _ => ($"{one.Text} AND {other.Text}", (left, right) => one.Test(left, right) & other.Test(left, right)),
                };
            }
            var (x, y) = (Operand(), Operand());
            return random.Next(7) switch
            {
                0 => ($"{x.Text} IS NULL", (left, right) => x.Of(left, right) is null),
                1 => ($"{x.Text} IN (5, 1, 2, 1)", (left, right) => x.Of(left, right) is { } value ? value is 1 or 2 or 5 : null),
                2 => Compare("<", order => order < 0),
                3 => Compare(">=", order => order >= 0),
                _ => Compare("=", order => order == 0),
            };

            (string, Func<Row, Row, bool?>) Compare(string sign, Func<int, bool> holds) =>
                ($"{x.Text} {sign} {y.Text}", (left, right) => x.Of(left, right) - y.Of(left, right) is { } order ? holds(order) : null);
        }
    }

    [Fact]
    public async Task An_index_should_find_what_a_scan_finds_among_values_of_every_kind()
    {
        var stem = new string('x', 300);
        string[] values = ["NULL", "TRUE", "FALSE", "-1.5", "0", "5", "'5'", "''", "'a'", "'\uFFFD'", "'😀'", $"'{stem}b'", $"'{stem}a'", "@[5]", "@[0,'a']", "{a:5}", "12345678901234567891", "CAST(5 AS TIMESTAMP)"];
        using var sql = new SqlNode();
        await sql.FillAsync("t", """[{"id":"none"}]""");
        await sql.RunAsync($"INSERT INTO t (id, v) VALUES {string.Join(',', values.Select((value, id) => $"({id}, {value})"))}");
        foreach (var statement in from value in values from sign in (string[])["=", "<", ">="] from column in (string[])["v", "id"] select $"SELECT v FROM t WHERE ({column}) {sign} {value} ORDER BY (v)")
            Assert.Equal((statement, await sql.RunAsync(statement.Replace(" (", " COALESCE("))), (statement, await sql.RunAsync(statement)));
        Assert.Equal(await sql.RunAsync("SELECT a.id, b.id FROM t a JOIN t b ON a.v = COALESCE(b.v)"), await sql.RunAsync("SELECT a.id, b.id FROM t a JOIN t b ON a.v = b.v"));
    }

    [Fact]
    public async Task More_rows_than_memory_should_be_sorted_and_grouped_and_leave_nothing_behind()
    {
        var memory = new MemoryBudget(6 << 20);
        using var sql = await NumbersAsync(new OperationSettings { Memory = memory, ReadDeadline = Wait.Deadline });
        Assert.Equal("0,1", await sql.RunAsync("SELECT a.id * 300 + b.id AS k, COUNT(*) FROM n a, n b GROUP BY k ORDER BY k DESC OFFSET 89999"));
        Assert.Equal(413, (await sql.CallAsync("SELECT ARRAY(a.id) FROM n a, n b, n c")).Status);
        Assert.Equal(0, memory.Used);
        Assert.Empty(Directory.GetFiles(sql.Scratch));
    }

    [Fact]
    public async Task An_endless_join_should_end_at_its_limit_or_its_deadline()
    {
        const string endless = "FROM n a, n b, n c, n d, n e";
        using var patient = await NumbersAsync(new OperationSettings());
        Assert.Equal("0;1", await patient.RunAsync($"SELECT e.id {endless} LIMIT 2"));
        using var hasty = await NumbersAsync(new OperationSettings { ReadDeadline = TimeSpan.FromMilliseconds(100) });
        Assert.Equal(504, (await hasty.CallAsync($"SELECT COUNT(*) {endless}")).Status);
    }

    [Theory]
    [InlineData("(", ")", 5000, 400)]
    [InlineData("NOT ", "", 5000, 400)]
    [InlineData("- ", "", 5000, 400)]
    [InlineData("", "+1", 5000, 400)]
    [InlineData("CAST(1 AS INT(", "))", 5000, 400)]
    [InlineData("@[", "]", 80, 400)]
    [InlineData("CASE ", " WHEN 1 THEN 1 WHEN 2 THEN 2 END", 40, 400)]
    [InlineData("REPLACE(", ",'a','aaaaaaaaaaaaaaaa')", 20, 413)]
    public async Task A_statement_that_multiplies_itself_should_be_refused(string before, string after, int times, int status)
    {
        using var sql = new SqlNode(new OperationSettings { Memory = new MemoryBudget(16 << 20) });
        Assert.Equal(status, (await sql.CallAsync($"SELECT {string.Concat(Enumerable.Repeat(before, times))}'a'{string.Concat(Enumerable.Repeat(after, times))}")).Status);
    }

    private static async Task<SqlNode> NumbersAsync(OperationSettings settings)
    {
        var sql = new SqlNode(settings);
        await sql.FillAsync("n", JsonSerializer.Serialize(Enumerable.Range(0, 300).Select(id => new { id })));
        return sql;
    }
}
