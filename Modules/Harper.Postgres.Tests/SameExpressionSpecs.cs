using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>Sends each line of the scripts in <c>Expressions</c> to a node and to a real PostgreSQL.</summary>
[StartsProcesses]
public sealed class SameExpressionSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private static readonly string Folder = Path.Combine(Repository.Root, "Modules", "Harper.Postgres.Tests", "Expressions");

    public static TheoryData<string> Scripts => [.. Directory.GetFiles(Folder).Select(path => Path.GetFileNameWithoutExtension(path))];

    [Theory]
    [MemberData(nameof(Scripts))]
    public async Task A_script_should_give_the_same_results(string script)
    {
        var pair = await DatabasePair.CreateAsync(kennel, script);
        using var real = await PgProbe.LogInToAsync(pair.Real, pair.Name);
        using var ours = await PgProbe.LogInToAsync(pair.Ours, pair.Name);
        List<string> differences = [];
        foreach (var sql in File.ReadLines(Path.Combine(Folder, script + ".sql")))
        {
            if (sql.StartsWith("--", StringComparison.Ordinal)) continue;
            var (expected, actual) = (await real.AskAsync(sql), await ours.AskAsync(sql));
            var error = actual.Contains("error ", StringComparison.Ordinal) ? ours.Complaint : "";
            if (expected != actual) differences.Add($"{sql}\n  {expected}\n  {actual} {error}");
        }
        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }
}
