using System.Text;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Comparing;

/// <summary>
/// comparisons.txt records what each road finds for each type, stored value, constant and operator.
/// With HARPER_WRITE_DOCS=1 this spec writes it anew, and its diff shows all that a change does.
/// </summary>
[Slow]
public sealed class ComparisonTableSpecs
{
    private const string Legend = """
        What a comparison with a constant finds. ComparisonTableSpecs checks this file, and writes it with HARPER_WRITE_DOCS=1.
        docs/reference/schemas.md names the differences between the roads.

        The roads:
          search  search_by_conditions       rule   a rule by row with the constant in it     sql  WHERE v = constant
          url     ?v=eq=constant             claim  the same with $claims.c                   pg   the same in PostgreSQL's dialect
          key     search_by_id               path   the key in a URL                          in   WHERE v IN (constant)
          member  WHERE doc->v = constant    any    WHERE constant = ANY(COALESCE(list, list))
        A cell has the letters of the records that were found, - for none, or ! for a refusal. A rule cannot spell 1e23, and then hides all.
        Where an index changes the answer, both stand with a / between them. The records were written with these values:

        """;

    /// <summary>In JSON.</summary>
    private static readonly string[] Constants =
    [
        "1", "7", "\"7\"", "\"007\"", "\"x\"", "true", "\"true\"", "\"2024-03-10\"", "1710028800000",
        "9007199254740993", "\"9007199254740993\"", "1e23",
    ];

    private static readonly Operator[] Operators =
    [
        new("=", "=", "eq"), new("<>", "<>", "ne"), new("<", ">", "lt"), new("<=", ">=", "le"), new(">", "<", "gt"),
    ];

    [Fact]
    [Sampled]
    public async Task Every_road_should_give_the_recorded_answers()
    {
        await using var tables = new ComparedTables();
        await tables.StartAsync();
        var text = new StringBuilder(Legend);
        foreach (var some in ComparedTables.Values.Select((value, at) => $"{ComparedTables.LetterOf(at)} {value}").Chunk(5))
            text.Append("  ").AppendJoin("   ", some).Append('\n');
        foreach (var table in SampledAttribute.ShareOf(tables.Names))
        {
            text.Append('\n').Append(await HeadOfAsync(tables, table));
            foreach (var constant in Constants) text.AppendJoin("", await LinesOfAsync(tables, table, constant));
        }

        var file = Path.Combine(Repository.Root, "Harper.Tests", "Comparing", "comparisons.txt");
        var cancellation = TestContext.Current.CancellationToken;
        if (Environment.GetEnvironmentVariable("HARPER_WRITE_DOCS") == "1") await File.WriteAllTextAsync(file, text.ToString(), cancellation);
        var recorded = (await File.ReadAllTextAsync(file, cancellation)).Split("\n## ");
        Assert.Equal(string.Join("\n## ", [recorded[0], .. SampledAttribute.ShareOf(recorded[1..])]), text.ToString());
    }

    private static async Task<string> HeadOfAsync(ComparedTables tables, string table)
    {
        var (held, keys) = (await tables.SqlAsync(table, "TRUE"), await tables.SqlAsync(table + "Keys", "TRUE"));
        return $"## {table}: holds {held}, and as keys {keys}\n{Line("", Operators.Select(sign => sign.Sign), "")}";
    }

    /// <summary>Roads with the same answers share a line.</summary>
    private static async Task<IEnumerable<string>> LinesOfAsync(ComparedTables tables, string table, string json)
    {
        var (sql, plain) = (json.Replace('"', '\''), json.Trim('"'));
        (string Road, string[] Cells)[] answers =
        [
            ("search", await BothAsync((name, how) => tables.SearchAsync(table, $"\"{name}\"", how.Word, json))),
            ("url", await BothAsync((name, how) => tables.UrlAsync(table, $"{name}={how.Word}={plain}"))),
            ("rule", await BothAsync((name, how) => tables.RuleAsync(table, $"{name} {how.Sign.Replace("<>", "!=")} {sql}", json))),
            ("claim", await BothAsync((name, how) => tables.RuleAsync(table, $"{name} {how.Sign.Replace("<>", "!=")} $claims.c", json))),
            ("sql", await BothAsync((name, how) => tables.SqlAsync(table, $"{name} {how.Sign} {sql}"))),
            ("member", await EachAsync(how => tables.SqlAsync(table, $"doc->v {how.Sign} {sql}"))),
            ("any", await EachAsync(how => tables.SqlAsync(table, $"{sql} {how.Mirrored} ANY(COALESCE(list, list))"))),
            ("pg", await BothAsync((name, how) => tables.PostgresAsync(table, $"{name} {how.Sign} {sql}"))),
            ("in", [await WithIndexAsync(name => tables.SqlAsync(table, $"{name} IN ({sql})"))]),
            ("key", [await tables.KeyAsync(table, json)]),
            ("path", [await tables.PathAsync(table, plain)]),
        ];
        return answers.GroupBy(answer => string.Join(' ', answer.Cells))
            .Select(same => Line(json, same.First().Cells, string.Join(' ', same.Select(answer => answer.Road))));
    }

    private static string Line(string constant, IEnumerable<string> cells, string roads) =>
        $"{constant,-18} {string.Join(' ', cells.Select((cell, at) => cell.PadRight(at switch { 0 => 5, 1 => 18, _ => 10 }))),-57} {roads}".TrimEnd() + "\n";

    private static Task<string[]> BothAsync(Func<string, Operator, Task<string>> ask) =>
        EachAsync(how => WithIndexAsync(name => ask(name, how)));

    private static async Task<string[]> EachAsync(Func<Operator, Task<string>> ask)
    {
        List<string> cells = [];
        foreach (var how in Operators) cells.Add(await ask(how));
        return [.. cells];
    }

    private static async Task<string> WithIndexAsync(Func<string, Task<string>> ask)
    {
        var (scanned, indexed) = (await ask("v"), await ask("x"));
        return scanned == indexed ? scanned : $"{scanned}/{indexed}";
    }

    /// <param name="Mirrored">The sign with the constant on its left.</param>
    /// <param name="Word">Its name in searches and URLs.</param>
    private sealed record Operator(string Sign, string Mirrored, string Word);
}
