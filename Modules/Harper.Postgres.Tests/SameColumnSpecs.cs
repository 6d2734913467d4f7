using System.Text.RegularExpressions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>Plays columns.sql, which has a column of each type, on a node and on a real PostgreSQL.</summary>
[StartsProcesses]
public sealed partial class SameColumnSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task What_was_written_should_come_back_and_be_found_as_in_PostgreSQL(bool isBinary)
    {
        using PgProbe real = await PgProbe.LogInAsync(await kennel.PostgresAsync()), ours = await PgProbe.LogInAsync(kennel.Node.Address);
        List<string> differences = [];
        foreach (var sql in File.ReadLines(Path.Combine(Repository.Root, "Modules", "Harper.Postgres.Tests", "columns.sql")).Skip(1))
        {
            var (expected, actual) = (await AskAsync(real, sql), await AskAsync(ours, sql));
            if (expected != actual) differences.Add($"{sql}\n  {expected}\n  {actual} {(actual.Contains("error") ? ours.Complaint : "")}");
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));

        async Task<string> AskAsync(PgProbe probe, string sql) =>
            OidOfEnum().Replace(await (isBinary && !sql.Contains("; ") ? probe.AskInStepsAsync(sql) : probe.AskAsync(sql)), "");
    }

    /// <summary>Each server numbers its enums, which shows in the types of columns and in binary arrays.</summary>
    [GeneratedRegex(@"(?<=:)[0-9]{5,}(?=[,;])|(?<=\|0000000100000\w{3})\w{8}")]
    private static partial Regex OidOfEnum();
}
