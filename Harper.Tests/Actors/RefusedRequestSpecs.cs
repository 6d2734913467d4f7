using System.Collections.Immutable;
using Akka.Actor;
using Akka.Streams;
using Akka.Streams.Dsl;
using Harper.Actors.Apply;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Sessions;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Actors;

/// <summary>A connection has many requests with the writer at a time. None of them may move a position past one that was refused.</summary>
public sealed class RefusedRequestSpecs
{
    private static readonly NodeName Peer = new("peer");
    private static readonly CommitRequest Position = new CommitRequest.Positions([new PositionUpdate.Cursor(Peer, 700)]);

    [Fact]
    public async Task What_is_on_its_way_behind_a_refused_request_should_not_be_committed()
    {
        using var system = ActorSystem.Create("refused", "akka.loglevel = OFF");
        using var database = new MemoryDatabase(DatabaseName.Data, TestDatabase.Self);
        using var session = Inbox.Create(system);
        var applied = Source.FromGraph(new ApplyStage(database, 100, 1 << 20, session.Receiver, null))
            .RunWith(Sink.First<AppliedBatch>(), system.Materializer());
        var ready = (ApplyProtocol.Ready)await session.ReceiveAsync(TimeSpan.FromSeconds(Wait.Seconds));
        CommitRequest[] requests = [TestDatabase.Remote(Peer, 600, previous: 500, Put("a")), Position];
        ready.Apply(requests.Select(request => new ReceivingEffect.Apply(request, null, 0)).ToImmutableArray());

        Assert.Equal(CommitRejection.Gap, (await applied).Failure?.Reason);
        Assert.Empty(database.Engine.Positions.Cursors);
    }

    [Fact]
    public async Task A_connection_should_stay_refused_when_the_disk_takes_writes_again()
    {
        await using var node = await new LocalNode(Loopback.TakePrefix() + ".2").StartAndWaitAsync();
        await node.CallAsync(new { operation = "create_table", table = "dogs", primary_key = "id" });
        var (database, chain) = ((DatabaseHandle)node.Databases.Find(DatabaseName.Data)!, new RequestChain());
        database.Refusal.Failure = "the disk is full";
        await database.CommitAsync(TestDatabase.FromOriginal(Peer, Peer, 600, 600, Put("a")) with { Chain = chain });
        database.Refusal.Failure = null;

        Assert.Equal(CommitRejection.NoRoom, Assert.IsType<CommitResult.Rejected>(await database.CommitAsync(Position with { Chain = chain })).Reason);
        Assert.Empty(database.Engine.Positions.Cursors);
    }
}
