using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Values;
using Xunit;

namespace Harper.Tests.Routing;

public sealed class LayoutSpecs
{
    private static readonly LayoutNode[] Six = [.. Enumerable.Range(0, 6).Select(number => new LayoutNode(new NodeName($"n{number}"), number % 3, "first"))];
    private static readonly RecordKey[] Keys = [.. Enumerable.Range(0, 400).Select(id => KeyCodec.FromNumber(id))];

    public static TheoryData<string> Rules =>
    [
        """{"copies":1}""", """{"replicateTo":2}""", """{"copies":9}""", """{"shard":2}""", """{"shard":1,"copies":3}""", """{"shard":7}""",
        """{"nodes":["n1","n5","stranger"]}""", """{"nodes":["n0","n1","n2"],"copies":2}""", """{"copies":3,"places":[{"value":7,"nodes":["n3"]}]}""",
        """{"shard":2,"copies":2,"strict":true}""",
    ];

    [Theory]
    [MemberData(nameof(Rules))]
    public void No_record_should_move_when_a_table_becomes_routed(string json)
    {
        var rule = ResidencyRule.Parse(json);
        var layout = Layout.Read(new Layout(rule, 0, Six[..5].Reverse(), Six[5..]).Bytes);
        var map = new HolderMap([.. Six.Select(node => new HolderNode(node.Name, node.Shard, node == Six[5] ? HolderState.Lost : HolderState.Present))]);
        foreach (var key in Keys)
        {
            Assert.True(rule.TryPlace(key, EncodedRecord.Empty, out var placement, out var seed));
            Assert.Equal(map.Choose(placement!, seed).Holders.Select(node => node.Name).Order(), layout.HoldersOf(key).Order());
        }
    }

    [Theory]
    [MemberData(nameof(Rules))]
    public void Nodes_should_cover_a_layout_exactly_when_every_key_has_a_holder_among_them(string json)
    {
        var layout = new Layout(ResidencyRule.Parse(json), 0, Six);
        var holders = Keys.Select(key => layout.HoldersOf(key).Sum(name => 1 << layout.IndexOf(name))).Distinct().ToList();
        for (var there = 0; there < 1 << Six.Length; there++)
            Assert.Equal(holders.TrueForAll(some => (some & there) != 0), layout.IsCoveredBy(node => (there & (1 << layout.IndexOf(node.Name))) != 0));
    }

    [Fact]
    public void An_answer_should_be_complete_only_with_a_holder_under_each_layout_that_any_node_relies_on()
    {
        var rule = ResidencyRule.Parse("""{"copies":1}""");
        var (before, now) = (new Layout(rule, 0, Six[..2]), new Layout(rule, 0, Six[..3]));
        var moved = Keys.First(key => now.HoldersOf(key)[0] == Six[2].Name && before.HoldersOf(key)[0] == Six[0].Name);
        var newcomer = new RoutedHeader(Six[2].Name, "first", now.Id, IsProven: false, IsBehind: false, [before, now]);
        var old = newcomer with { Node = Six[0].Name };

        Assert.False(Completeness.OfKey(moved, [newcomer], areAll: false));
        Assert.True(Completeness.OfKey(moved, [newcomer, old], areAll: false));
        Assert.False(Completeness.OfKey(moved, [newcomer, old with { Life = "second" }], areAll: true));
        Assert.False(Completeness.OfKey(moved, [newcomer with { Relied = [] }, old], areAll: false));
        Assert.False(Completeness.OfTable([newcomer with { Relied = [] }], areAll: true));
        Assert.False(Completeness.OfTable([newcomer, old], areAll: false));
    }
}
