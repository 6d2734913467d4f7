using Harper.Tests.Postgres;
using Xunit;

namespace Harper.Tests.Sql;

/// <summary>Work that a plan shares among rows or expressions changes no answer. The dialect is PostgreSQL's, in which most operators can fail.</summary>
public sealed class SharedWorkSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private const string Spans = "(VALUES (interval '1 month'), (interval '30 days')) t (span)";

    [Fact]
    public Task Values_that_are_equal_but_not_alike_should_share_no_result() => ExpectAsync(
        ("SELECT max(born + interval '1 month')::date, max(born + interval '30 days')::date FROM dog WHERE id = 7", "2021-02-28|2021-03-02"),
        ("SELECT sum(id * 1.0), sum(id * 1.000) FROM dog", "28.0|28.000"),
        ("SELECT max((ARRAY[1.0])[id]), max((ARRAY[1.00])[id]) FROM dog", "1.0|1.00"),
        ("SELECT max((ARRAY[1.0])[id]) OVER (), max((ARRAY[1.00])[id]) OVER () FROM dog WHERE id = 1", "1.0|1.00"),
        ("SELECT max(to_json(t)::text), max(to_json(ROW(id))::text) FROM (SELECT id FROM dog) t", """{"id":7}|{"f1":7}"""),
        ($"SELECT span::text FROM {Spans}", "1 mon; 30 days"),
        ($"SELECT (SELECT (born + span)::date FROM dog WHERE id = 7) FROM {Spans}", "2021-02-28; 2021-03-02"));

    [Theory]
    [InlineData("plain", "")]
    [InlineData("indexed", "*")]
    public async Task A_sub_select_should_fail_only_for_a_row_that_is_asked_for(string name, string index)
    {
        var (a, b) = ($"{name}_a a", $"{name}_b b");
        var listed = $"SELECT string_agg(txt, ',') FROM {b} WHERE k = a.id";
        await Kennel.CreateAsync(kennel.Node, $"{name}_a", "id:Int n:Int");
        await Kennel.CreateAsync(kennel.Node, $"{name}_b", $"id:Int k:Int{index} v:Int x:Int txt:String");
        await ExpectAsync(
            ($"INSERT INTO {name}_a SELECT g, g - 1 FROM generate_series(1, 40) g", ""),
            ($"INSERT INTO {name}_b SELECT g, g, 50, 2, '1' FROM generate_series(1, 39) g", ""),
            ($"INSERT INTO {name}_b VALUES (99, 99, 0, 100000, 'x')", ""),
            ($"SELECT count(*) FROM {a} WHERE CASE WHEN n = 0 THEN false ELSE EXISTS (SELECT 1 FROM {b} WHERE k = a.id AND v / n > 1) END", "25"),
            ($"SELECT count(*) FROM {a} WHERE n = 0 OR EXISTS (SELECT 1 FROM {b} WHERE k = a.id AND v / n > 1)", "26"),
            ($"SELECT count(*) FROM {a} WHERE n >= 0 OR EXISTS (SELECT 1 FROM (SELECT 100 / v AS q FROM {b}) t WHERE q = a.id)", "40"),
            ($"SELECT count(*) FROM {a} WHERE n >= 0 OR EXISTS (SELECT 1 FROM {b} WHERE k = a.id AND v = (SELECT id FROM dog))", "40"),
            ($"SELECT count(*) FROM {a} WHERE EXISTS (SELECT 1 FROM {b} WHERE k = a.id AND txt::int > 0)", "39"),
            ($"SELECT count(*) FROM {a} WHERE EXISTS (SELECT 1 FROM {b} JOIN dog ON dog.id = txt::int WHERE k = a.id)", "39"),
            ($"SELECT sum((SELECT sum(x * x) FROM {b} WHERE k = a.id)) FROM {a}", "156"),
            ($"SELECT sum((SELECT sum(x * v) FROM {b} WHERE k = a.id AND x + 1 > 2)) FROM {a}", "3900"),
            ($"SELECT sum((SELECT x FROM {b} WHERE k = a.id ORDER BY 100 / v LIMIT 1)) FROM {a}", "78"),
            ($"SELECT id FROM {a} WHERE n IN (SELECT 100 / v FROM {b} WHERE v > a.id)", "3"),
            ($"SELECT id FROM {a} WHERE EXISTS (SELECT 1 FROM {b} WHERE v > a.id AND 100 / v = n)", "3"),
            ($"SELECT count(*) FROM {a} WHERE id < 40 AND (SELECT n < 10 / count(*) FROM {b} WHERE k = a.id)", "10"),
            ($"SELECT count(*) FROM {a} WHERE EXISTS (SELECT 1 FROM {b} WHERE k - a.id = 0) AND 1 / (SELECT count(*) FROM {b} WHERE k = a.id) = 1", "39"),
            ($"SELECT count(*) FROM {a} WHERE EXISTS (SELECT 1 FROM {b} WHERE k = a.id AND EXISTS (SELECT 1 FROM dog WHERE dog.id = 100 / v))", "39"),
            ($"SELECT CASE WHEN id <> 4 THEN ({listed} AND 1 / (k - 4) < 2) END FROM {a} WHERE id BETWEEN 3 AND 5 ORDER BY id", "1; null; 1"),
            ($"SELECT ({listed} AND 1 / (k - 4) < 2) FROM {a} WHERE id BETWEEN 3 AND 5", "error 22012"),
            ($"SELECT id FROM {a} WHERE 1 / (id - 4) < 2 AND ({listed}) = '1' LIMIT 2", "1; 2"),
            ($"SELECT id FROM {a} WHERE 1 / (id - 4) < 2 AND ({listed}) = '1' LIMIT 5", "error 22012"),
            ($"SELECT count(*) FROM {a} WHERE EXISTS (SELECT 1 FROM {b} WHERE k = a.id + 59 AND txt::int > 0)", "error 22P02"));
    }

    private async Task ExpectAsync(params (string Statement, string Rows)[] cases)
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        List<string> faults = [];
        foreach (var (statement, rows) in cases)
        {
            var lines = (await probe.AskAsync(statement)).Split("; ");
            var answer = lines[0].StartsWith("error", StringComparison.Ordinal) ? lines[0] : string.Join("; ", lines.Skip(1).SkipLast(2));
            if (answer != rows) faults.Add($"{statement}: {answer}, and not {rows}");
        }

        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }
}
