using Harper.Actors.Residency;
using Harper.Actors.Routing;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>The check that no replica has a value which a search would pass over.</summary>
public sealed class ReplicaKindSpecs
{
    [Fact]
    public async Task A_misfit_should_be_found_while_only_one_of_its_replicas_has_it()
    {
        await using var cluster = await RoutedCluster.StartAsync(2, new { copies = 2 });
        await cluster[0].CallAsync(new { operation = "insert", table = "dog", records = new[] { new { id = 1, n = 5 } }, replicatedConfirmation = 1 });
        await RoutedKennel.UntilCalmAsync(cluster);
        var (asker, other) = (RoutedCluster.Routed(cluster[0]), RoutedCluster.Routed(cluster[1]));
        await Wait.UntilAsync(async () => await CheckAsync() == KindVerdict.Fits, "all values are numbers");

        // Merged rows are not logged, so no stream brings this one to the asker.
        var text = new Change(other.Table.Name, KeyCodec.FromNumber(1), ChangeKind.Put, RoutedCluster.Record(("id", 1d), ("n", "9")));
        await other.Table.Database.CommitAsync(new CommitRequest.MergeRows([new(text, new(other.Table.Database.Now + 1, other.Self))], asker.Self));
        Assert.Equal(KindVerdict.Doubted, await CheckAsync());

        async Task<KindVerdict> CheckAsync() => (await ReplicaKinds.AskAsync(
            new RoutedReader(asker, asker.Table.Definition!, asker.Table.Database.Now), [new KindCheck("n", ValueKinds.Texts)], default))[0];
    }
}
