using System.Text.RegularExpressions;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

/// <summary>Defaults, constraints and sequences, statement by statement as PostgreSQL has them.</summary>
public sealed partial class ConstraintSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    internal static readonly Dictionary<string, string[]> Scripts = File
        .ReadAllText(Path.Combine(Repository.Root, "Modules", "Harper.Postgres.Tests", "constraints.txt"))
        .Split("\n\n").Skip(1).Select(block => block.TrimEnd().Split('\n')).ToDictionary(lines => lines[0], lines => lines[1..]);

    public static TheoryData<string> Titles => [.. Scripts.Keys];

    [Theory]
    [MemberData(nameof(Titles))]
    public async Task A_node_should_answer_what_the_script_says(string title)
    {
        using var probe = await LogInAsync(kennel.Node.Address);
        await PlayAsync(title, probe);
    }

    /// <summary>An answer without the descriptions of columns, and with the fields of its error.</summary>
    internal static async Task<string> AnswerAsync(PgProbe probe, string sql)
    {
        var answer = Noise().Replace(await probe.AskAsync(sql), "").Replace('\t', ' ').Replace("\n", "", StringComparison.Ordinal);
        if (!answer.Contains("error ", StringComparison.Ordinal)) return answer;
        var shown = probe.Fields['C'].StartsWith("23", StringComparison.Ordinal) ? "MtcnD" : "M";
        return $"{answer} {string.Join(" | ", shown.Where(probe.Fields.ContainsKey).Select(field => probe.Fields[field]))}";
    }

    internal static async Task PlayAsync(string title, PgProbe probe)
    {
        List<string> differences = [];
        foreach (var line in Scripts[title])
        {
            var parts = line.Split(" => ");
            if (await AnswerAsync(probe, parts[0]) is var answer && answer != parts[1]) differences.Add($"{line}\n    but got: {answer}");
        }

        Assert.True(differences is [], string.Join('\n', differences));
    }

    [GeneratedRegex(@"([\w?]+:\d+,?)+; |; ready .$")]
    private static partial Regex Noise();
}

/// <summary>The scripts of <see cref="ConstraintSpecs"/> say what a real PostgreSQL answers.</summary>
[StartsProcesses]
public sealed class RecordedConstraintSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    [Fact]
    public async Task PostgreSQL_should_answer_what_the_scripts_say()
    {
        var pair = await DatabasePair.CreateAsync(kennel, "constrained");
        foreach (var title in ConstraintSpecs.Scripts.Keys)
        {
            using var probe = await LogInToAsync(pair.Real, pair.Name);
            await ConstraintSpecs.PlayAsync(title, probe);
        }
    }
}
