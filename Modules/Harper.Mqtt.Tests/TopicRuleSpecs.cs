using CsCheck;
using Harper.Core.Identity;
using Harper.Core.Mqtt;
using Harper.Core.Records;
using Xunit;

namespace Harper.Tests.Mqtt;

/// <summary>Filters, packets and shares as plain values.</summary>
public sealed class TopicRuleSpecs
{
    [Theory]
    [InlineData("a/#", "a", true)]
    [InlineData("a/#", "a/b/c", true)]
    [InlineData("a/+", "a", false)]
    [InlineData("a/+", "a/", true)]
    [InlineData("+/+", "/a", true)]
    [InlineData("a/+", "a/b/c", false)]
    [InlineData("#", "$SYS/a", false)]
    [InlineData("$SYS/#", "$SYS/a", true)]
    [InlineData("$share/g/a/+", "a/b", true)]
    public void A_filter_should_match_as_the_standard_says(string filter, string topic, bool matches) =>
        Assert.Equal(matches, TopicFilter.Parse(filter).Matches(topic));

    [Theory]
    [InlineData("")]
    [InlineData("a/#/b")]
    [InlineData("a+")]
    [InlineData("$share/g")]
    [InlineData("$share/+/a")]
    public void A_text_that_is_no_filter_should_be_refused(string filter) =>
        Assert.Equal(MqttReason.FilterInvalid, Assert.Throws<MqttFault>(() => TopicFilter.Parse(filter)).Reason);

    [Fact]
    public void The_tree_should_find_exactly_the_filters_that_match_and_the_prefix_should_hide_no_key()
    {
        var filters = Gen.Select(OneOf("a", "b", "", "$c", "+").Array[1, 3], OneOf("", "/#"), (levels, end) => string.Join('/', levels) + end)
            .Where(text => text.Length > 0).Select(TopicFilter.Parse);
        var topics = OneOf("a", "b", "", "$c").Array[1, 4].Select(levels => string.Join('/', levels));
        Gen.Select(filters.Array[1, 12], topics).Sample((all, topic) =>
        {
            var (tree, found) = (new FilterTree<TopicFilter>(), new List<TopicFilter>());
            foreach (var filter in all) tree.Add(filter, filter);
            tree.Remove(all[0], all[0]);
            tree.Match(topic, found);
            Assert.Equal(all.Skip(1).Where(filter => filter.Matches(topic)).Select(filter => filter.Text).Order(), found.Select(filter => filter.Text).Order());
            foreach (var filter in found.Where(_ => topic.StartsWith("a/", StringComparison.Ordinal)))
                Assert.StartsWith(filter.KeyPrefixBelow("a")!, topic[2..], StringComparison.Ordinal);
        }, iter: 1000, threads: 1);
    }

    [Fact]
    public void Any_bytes_should_be_a_packet_or_a_fault() => Gen.Select(Gen.Byte, Gen.OneOf(Gen.Byte[0, 3], Gen.Byte).Array[0, 24], Gen.Bool).Sample(
        (header, body, isFive) => Assert.True(Record.Exception(() => PacketRules.Check(header, body, isFive)) is null or MqttFault), iter: 1000, threads: 1);

    [Fact]
    public void Authentication_data_without_a_method_should_be_refused()
    {
        byte[] connect = [0, 4, .. "MQTT"u8, 5, 2, 0, 0, 4, 0x16, 0, 1, 7, 0, 0];
        var fault = Assert.Throws<MqttFault>(() => PacketRules.Check(0x10, connect, isFive: true));
        Assert.Contains("authentication method", fault.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_message_should_go_to_a_connected_member_of_its_time_and_else_to_one_that_comes_back()
    {
        var a = new ShareMember("g", "a", "n", 100) { ExpirySeconds = 1 }.Disconnected(200);
        var b = new ShareMember("g", "b", "n", 150).Ended(300);
        string Chosen(double version) =>
            string.Concat(Enumerable.Range(0, 50).Select(index => ShareMember.Chosen([a, b], new Stamp(version, new NodeName("n")), index)?.Client)
                .Distinct().Order());
        Assert.Equal(["", "a", "ab", "b", "a", ""], ((double[])[99, 100, 150, 200, 300, 1200]).Select(Chosen));
    }

    [Fact]
    public void A_backlog_should_pass_on_unless_a_later_connection_of_its_session_has_it_also_on_an_earlier_version()
    {
        var left = new ShareMember("g", "a", "n", 100) { Backlog = new(100) }.Ended(200);
        var next = new ShareMember("g", "a", "m", 200);
        Assert.Equal([left], ShareMember.Unsettled([left, next with { Backlog = new(200) }]));
        Assert.Empty(ShareMember.Unsettled([left, next with { Backlog = new(100) }]));
        Assert.Empty(ShareMember.Unsettled([left, next]));
        Assert.Empty(ShareMember.Unsettled([left.MergedWith(left with { Backlog = left.Backlog!.Settled() })]));
    }

    [Fact]
    public void Alarms_should_name_a_few_clients_in_plain_words_and_count_the_losses_of_all()
    {
        var losses = Enumerable.Range(0, 100).Aggregate(new MqttLosses(), (all, i) => all.Dropped(new($"c{i % 50}", $"a\n{new string('b', 4000)}", "no", i)));
        var alarms = losses.Alarms(100).ToList();
        Assert.Equal(6, alarms.Count);
        Assert.All(alarms[..5], alarm => Assert.Matches(@"^MQTT client 'c\d' has lost 2 [^\n]{1,400}$", alarm));
        Assert.Contains("lost 90 ", alarms[5], StringComparison.Ordinal);
        Assert.Contains("'c7' has lost 1 ", Assert.Single(losses.Dropped(new("c7", "a", "no", 4e6)).Alarms(4e6)), StringComparison.Ordinal);
    }

    private static Gen<string> OneOf(params string[] texts) => Gen.Int[0, texts.Length - 1].Select(index => texts[index]);
}
