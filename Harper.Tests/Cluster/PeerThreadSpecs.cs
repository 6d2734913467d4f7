using Harper.Core.Identity;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Cluster;

/// <summary>Proves between running nodes that a peer's small transaction goes from the socket to the disk on one thread.</summary>
public sealed class PeerThreadSpecs : ClusterSpecBase
{
    [Fact]
    public async Task The_thread_that_reads_a_small_transaction_should_commit_it_when_the_writer_is_idle()
    {
        var prefix = Loopback.TakePrefix();
        var (first, second) = (prefix + ".1", prefix + ".2");
        var (a, b) = (await StartAsync(new ClusterNodeOptions(first).With(second)), await StartAsync(new ClusterNodeOptions(second).With(first)));
        var id = 1;
        await a.InsertAsync("dog", id, "makes the table");
        await Wait.UntilAsync(() => b.Has("dog", 1), "the table is there");

        var (database, cancellation) = (b.Databases.Find(DatabaseName.Data)!, TestContext.Current.CancellationToken);
        await Wait.UntilAsync(async () =>
        {
            var writer = database.WaitForLogAsync(database.Engine.Positions.Head, cancellation)
                .ContinueWith(_ => Thread.CurrentThread.Name, cancellation, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
            await a.InsertAsync("dog", ++id, "small");
            return await writer.WaitAsync(Wait.Deadline, cancellation) == "harper.peer";
        }, "the socket's thread commits");
    }
}
