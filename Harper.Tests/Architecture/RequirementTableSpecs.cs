using System.Globalization;
using System.Reflection;
using System.Text.RegularExpressions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Architecture;

/// <summary>
/// The methods that Harper.Tests/requirements.md names are specs that run, and its numbers are complete. That a method asserts its requirement is not checked.
/// </summary>
public sealed partial class RequirementTableSpecs
{
    /// <summary>The proof of a requirement is the last cell of its row and of the rows that continue it.</summary>
    private static readonly (string Area, int Number, string Proof)[] Rows =
    [
        .. Row().Matches(File.ReadAllText(Path.Combine(Repository.Root, "Harper.Tests", "requirements.md")).ReplaceLineEndings("\n")).Select(row => (
            row.Groups["area"].Value,
            int.Parse(row.Groups["number"].Value, CultureInfo.InvariantCulture),
            string.Join(' ', row.Groups["proof"].Captures.Select(cell => cell.Value)))),
    ];

    private static readonly ILookup<string, Type> Classes = typeof(RequirementTableSpecs).Assembly.GetExportedTypes()
        .Where(type => !type.IsAbstract).ToLookup(type => type.Name, StringComparer.Ordinal);

    [Fact]
    public void Every_requirement_should_name_a_method_or_say_that_there_is_none()
    {
        Assert.NotEmpty(Rows);
        Assert.All(Rows, row =>
        {
            var none = row.Proof.StartsWith("no spec", StringComparison.Ordinal) || row.Proof.StartsWith("not here", StringComparison.Ordinal);
            Assert.True(none != Spec().IsMatch(row.Proof), $"R-{row.Area}-{row.Number:00} says '{row.Proof}'");
        });
    }

    [Fact]
    public void Every_named_method_should_be_a_fact_or_theory_that_is_not_marked_as_skipped() => Assert.All(
        Rows.SelectMany(row => Spec().Matches(row.Proof)),
        spec => Assert.True(FactsOf(spec).Any(), $"{spec.Value} does not exist, is no fact or theory, or is skipped"));

    [Fact]
    public void A_requirement_with_methods_should_have_one_in_the_usual_run_unless_its_row_says_long_run() => Assert.All(
        Rows.Where(row => Spec().IsMatch(row.Proof) && !row.Proof.Contains("long run", StringComparison.Ordinal)),
        row => Assert.True(
            Spec().Matches(row.Proof).SelectMany(FactsOf).Any(fact => fact is not LongRunFactAttribute && !fact.Explicit),
            $"R-{row.Area}-{row.Number:00} names no spec of the usual run"));

    [Fact]
    public void The_numbers_of_an_area_should_have_no_gap() =>
        Assert.All(Rows.GroupBy(row => row.Area), area => Assert.Equal(Enumerable.Range(1, area.Count()), area.Select(row => row.Number)));

    /// <summary>A requirement that code or a spec speaks of is one that the table knows.</summary>
    [Fact]
    public void Sources_should_name_requirements_that_there_are()
    {
        var known = Rows.Select(row => $"R-{row.Area}-{row.Number:00}").ToHashSet();
        foreach (var file in Repository.Sources())
            Assert.All(
                Named().Matches(File.ReadAllText(file)),
                match => Assert.True(known.Contains(match.Value), $"{Path.GetFileName(file)} names {match.Value}"));
    }

    /// <summary>A theory is a fact too. Where two classes share a name, either may have the method.</summary>
    private static IEnumerable<FactAttribute> FactsOf(Match spec) => Classes[spec.Groups["class"].Value]
        .SelectMany(type => type.GetMethods())
        .Where(method => method.Name.Equals(spec.Groups["method"].Value, StringComparison.Ordinal))
        .SelectMany(method => method.GetCustomAttributes<FactAttribute>())
        .Where(fact => fact.Skip is null);

    [GeneratedRegex(@"^\| R-(?<area>[A-Z0-9]+)-(?<number>\d\d) \|.*\| (?<proof>[^|\n]+) \|$(\n\| \| \| (?<proof>[^|\n]+) \|$)*", RegexOptions.Multiline)]
    private static partial Regex Row();

    [GeneratedRegex(@"`(?<class>\w+Specs)\.(?<method>\w+)`")]
    private static partial Regex Spec();

    [GeneratedRegex(@"\bR-[A-Z0-9]+-\d\d\b")]
    private static partial Regex Named();
}
