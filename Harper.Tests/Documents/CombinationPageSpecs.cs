using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Documents;

/// <summary>The list of exclusions, the refusals and docs/reference/combinations.md say the same.</summary>
public sealed class CombinationPageSpecs
{
    /// <summary>HARPER_WRITE_DOCS=1 writes the tables anew.</summary>
    [Fact]
    public void The_document_should_hold_the_exclusions()
    {
        var file = Path.Combine(Repository.Root, "docs", "reference", "combinations.md");
        var text = File.ReadAllText(file);
        var start = text.IndexOf('\n', text.IndexOf("<!-- exclusions", StringComparison.Ordinal)) + 1;
        var tables = Section("Refused", "The refusal", isRefused: true) + Section("Different", "What happens", isRefused: false);
        if (Environment.GetEnvironmentVariable("HARPER_WRITE_DOCS") is "1") File.WriteAllText(file, text[..start] + tables);
        else Assert.Equal(tables, text[start..]);

        static string Section(string title, string words, bool isRefused) => $"\n## {title}\n\n| With | Feature | {words} |\n|---|---|---|\n" + string.Concat(
            Exclusions.All.Where(each => each.IsRefused == isRefused).OrderBy(each => (each.Kind == TableKinds.Plain, each.Kind))
                .Select(each => $"| {each.With} | {each.Title} | {each.Say("X", "Y")} |\n"));
    }

    [Fact]
    public void The_product_should_ask_for_every_feature_that_the_list_refuses()
    {
        var product = string.Concat(Repository.Sources()
            .Where(file => Repository.Relative(file).Split('/')[0] is "Harper.Core" or "Harper.Actors" or "Harper.Host")
            .SelectMany(File.ReadLines).Where(line => line.Contains(nameof(TableFeature), StringComparison.Ordinal)));
        Assert.All(Exclusions.All.Where(each => each.IsRefused), each => Assert.Matches($@"TableFeature\.{each.Feature}\b", product));
    }

    [Fact]
    public void A_policy_should_refuse_what_the_list_says_of_its_kind_and_nothing_else()
    {
        Assert.Empty(Enum.GetValues<TableFeature>().Except(Exclusions.All.Select(each => each.Feature)));
        foreach (var kind in Enum.GetValues<TableKinds>())
        {
            Assert.All(Enum.GetValues<TableFeature>(), feature => Assert.Equal(
                Exclusions.All.SingleOrDefault(each => each.Feature == feature && (each.Kind & kind) != 0)?.Say("dog", ""),
                PlacementPolicy.Of(kind).Refuses(feature, new TableName("dog"))));
        }
    }
}
