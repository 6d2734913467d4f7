using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>Compares triggers and writes within WITH with a real PostgreSQL, in small transactions and in large ones (ADR 55).</summary>
[StartsProcesses]
[Slow]
[Collection(typeof(Alone))]
public sealed class SameTriggerSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private static readonly string Folder = Path.Combine(Repository.Root, "Modules", "Harper.Postgres.Tests", "Triggers");

    [Theory]
    [InlineData("with", false)]
    [InlineData("with", true)]
    public async Task A_script_should_give_the_same_results(string script, bool isLarge)
    {
        var pair = await DatabasePair.CreateAsync(kennel, $"{script}_{(isLarge ? "large" : "small")}");
        using var buffer = isLarge ? new SmallBuffer() : null;
        await CompareAsync(pair, LinesOf(script));
    }

    private static IEnumerable<string> LinesOf(string script) =>
        File.ReadLines(Path.Combine(Folder, script + ".sql")).Where(line => !line.StartsWith("--", StringComparison.Ordinal));

    private static async Task CompareAsync(DatabasePair pair, IEnumerable<string> statements)
    {
        using var real = await PgProbe.LogInToAsync(pair.Real, pair.Name);
        using var ours = await PgProbe.LogInToAsync(pair.Ours, pair.Name);
        List<string> differences = [];
        foreach (var sql in statements)
        {
            var (expected, actual) = (await real.AskAsync(sql), await ours.AskAsync(sql));
            var error = actual.Contains("error ", StringComparison.Ordinal) ? ours.Complaint : "";
            if (expected != actual) differences.Add($"{sql}\n  {expected}\n  {actual} {error}");
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences.Take(15)));
    }
}
