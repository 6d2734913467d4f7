using Harper.Tests.Releases;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

[StartsProcesses]
public sealed class PublicationUpgradeSpecs
{
    [LongRunFact]
    public async Task Publications_and_slots_should_be_refused_until_the_last_node_is_upgraded()
    {
        const string Publish = "CREATE PUBLICATION item FOR TABLE item";
        var (prefix, released) = (Loopback.TakePrefix(), await ReleasedNode.BuildAsync("55334727"));
        await using HostProcess first = NodeOf(1), second = NodeOf(2), last = NodeOf(3);
        HostProcess[] nodes = [first, second, last];
        await Task.WhenAll(nodes.Select(node => node.StartAndWaitAsync()));
        await Voters.JoinAsync(nodes);
        Assert.Equal("CREATE TABLE", await AskAsync("CREATE TABLE item (id int PRIMARY KEY)"));
        await UpgradeAsync(first);
        await UpgradeAsync(second);
        Assert.Matches(@"error 0A000 a publication .* before 0\.5\.0", await AskAsync(Publish));
        Assert.Matches(@"error 0A000 a replication slot .* before 0\.5\.0", await AskAsync(SlotConsumer.Create("item")));

        await UpgradeAsync(last);
        await Wait.UntilAsync(async () => await AskAsync(Publish) == "CREATE PUBLICATION", "the publication is accepted");
        Assert.EndsWith("SELECT 1", await AskAsync(SlotConsumer.Create("item")));
        Assert.Equal("INSERT 0 1", await AskAsync("INSERT INTO item VALUES (1)"));
        Assert.Equal("insert item 1", await SlotConsumer.PeekAsync(last.Address, "item"));

        HostProcess NodeOf(int number) => new($"{prefix}.{number}", ("POSTGRES_PORT", "5432")) { Program = released };

        async Task<string> AskAsync(string sql)
        {
            using var probe = await PgProbe.LogInAsync(first.Address);
            return await ConstraintSpecs.AnswerAsync(probe, sql);
        }

        static async Task UpgradeAsync(HostProcess node)
        {
            await node.StopAsync();
            node.Program = null;
            await node.StartAndWaitAsync();
        }
    }
}
