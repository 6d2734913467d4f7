using System.Text.RegularExpressions;
using Harper.Core.Sql;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Syntax;
using Xunit;

namespace Harper.Tests.Sql;

/// <summary>Proves that values without boxes compute, compare, sort and group as boxed ones do.</summary>
public sealed class CellSpecs
{
    private static readonly string[] Values =
    [
        "NULL", "TRUE", "FALSE", "-1.5", "-200", "0", "5", "100", "70000", "1e308", "12345678901234567891", "CAST(5 AS TIMESTAMP)", "'5'", "''", "'a'", "'Ab'",
        "'aBk'", "'ab\u212A'", "'äab'", "'\uFFFD'", "'😀'", $"'{new string('a', 300)}B'", "@[5]", "@[0,'a']", "{a:5}",
    ];

    [Fact]
    public async Task Every_operator_should_give_for_values_of_every_kind_what_its_general_formula_gives()
    {
        using var sql = new SqlNode();
        await sql.FillAsync("t", """[{"id":"none"}]""");
        await sql.RunAsync($"INSERT INTO t (id, v) VALUES {string.Join(',', Values.Select((value, id) => $"({id}, {value})"))}");
        string[] expressions =
        [
            .. "= <> < <= > >= + - * / % AND OR".Split(' ').Select(sign => $"a.v {sign} b.v"),
            .. "ab a% %b %B% %k a%b% a%a %% %a%b%k 5 _b".Split(' ').Select(pattern => $"a.v LIKE '{pattern}'"),
            "NOT a.v", "a.v IS NULL", "a.v BETWEEN b.v AND 100", "a.v IN (5, 'a', '😀', @[5], 12345678901234567891)", "a.v NOT IN (0, NULL)",
            "COALESCE(a.v, b.v)", "CASE WHEN a.v THEN b.v ELSE 1 END", "LOWER(a.v) = b.v",
        ];
        // No function of lists has a form for cells, so all within it takes its general formula.
        foreach (var one in expressions)
            Assert.Equal((one, await sql.RunAsync($"SELECT @[{one}]->0 FROM t a, t b")), (one, await sql.RunAsync($"SELECT {one} FROM t a, t b")));
        foreach (var aggregate in (string[])["SUM(#)", "AVG(#)", "MIN(#)", "MAX(#)", "COUNT(DISTINCT #)"])
        {
            Assert.Equal(
                await sql.RunAsync($"SELECT {aggregate.Replace("#", "@[b.v]->0")} FROM t a JOIN t b ON b.id <= a.id GROUP BY a.id"),
                await sql.RunAsync($"SELECT {aggregate.Replace("#", "b.v")} FROM t a JOIN t b ON b.id <= a.id GROUP BY a.id"));
        }
    }

    [Fact]
    public void Cells_should_have_the_order_and_the_equality_of_boxed_values()
    {
        object?[] values =
        [
            null, false, true, double.NegativeInfinity, -1.5, -0d, 0d, 5d, new SqlDate(5), 1e19, System.Numerics.BigInteger.Pow(10, 19) + 1, "", "a", "a\0",
            "abcdefgh", "abcdefgi", "\uFFFD", "😀", Array.Empty<object?>(), new object?[] { 1d }, new SqlObject(),
        ];
        var cells = values.SelectMany(value => new[] { (Value: value, Cell: Cell.Unbox(value)), (Value: value, Cell: Cell.Unbox(value).AsStored()) }).ToList();
        foreach (var (one, other) in cells.SelectMany(one => cells.Select(other => (one, other))))
        {
            Assert.Equal(Math.Sign(SqlOrder.Compare(one.Value, other.Value)), Math.Sign(CellOrder.Compare(one.Cell, other.Cell)));
            if (SqlOrder.Compare(one.Value, other.Value) == 0) Assert.Equal(CellOrder.Hash(one.Cell), CellOrder.Hash(other.Cell));
            foreach (var direction in (Direction[])[new(false, false), new(false, true), new(true, false), new(true, true)])
            {
                if (CellOrder.Compare(one.Cell, other.Cell, direction) <= 0)
                    Assert.True(CellOrder.Beginning(one.Cell, direction) <= CellOrder.Beginning(other.Cell, direction), $"{one.Value} before {other.Value}");
            }
        }
    }

    [Fact]
    public void The_Kelvin_sign_should_be_the_only_other_character_that_like_takes_for_an_ASCII_one()
    {
        var others = string.Concat(Enumerable.Range(0x80, 0x10000 - 0x80).Select(code => (char)code));
        Assert.Equal(["\u212A"], Regex.Matches(others, "[ -~]", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant).Select(match => match.Value));
    }
}
