using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

internal static class ScriptComparison
{
    /// <summary>Sends each line of a file to one session of the node and of PostgreSQL, and expects the same answers.</summary>
    /// <param name="isExtended">A line with one statement uses the extended protocol.</param>
    public static async Task AssertSameAsync(DatabasePair pair, string file, bool isExtended, TestNode node)
    {
        using PgProbe real = await PgProbe.LogInToAsync(pair.Real, pair.Name), ours = await PgProbe.LogInToAsync(pair.Ours, pair.Name);
        var path = Path.Combine(Repository.Root, "Modules", "Harper.Postgres.Tests", file);
        List<string> differences = [];
        foreach (var sql in File.ReadLines(path).Where(line => !line.StartsWith("--", StringComparison.Ordinal)))
        {
            var isInSteps = isExtended && !sql.Contains("; ", StringComparison.Ordinal);
            var answers = await Task.WhenAll(new[] { real, ours }.Select(probe => isInSteps ? probe.AskInStepsAsync(sql) : probe.AskAsync(sql)));
            var complaint = answers[1].Contains("error ", StringComparison.Ordinal) ? ours.Complaint : "";
            if (answers[0] != answers[1]) differences.Add($"{sql}\n  {answers[0]}\n  {answers[1]} {complaint}");
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences) + node.Output);
    }
}
