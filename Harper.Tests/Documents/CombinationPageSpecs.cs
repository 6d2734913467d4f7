using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Documents;

/// <summary>The refusals follow the list of exclusions, from which docs/reference/combinations.md is written.</summary>
public sealed class CombinationPageSpecs
{
    [Fact]
    public void The_product_should_ask_for_every_feature_that_the_list_refuses()
    {
        var product = string.Concat(Repository.ServerSources()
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
