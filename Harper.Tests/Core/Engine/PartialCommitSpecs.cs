using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Mending;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Storage;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Core.Engine;

/// <summary>A repaired or joining replica has only some rows of a Raft commit, which another replica has not applied yet.</summary>
public sealed class PartialCommitSpecs : IDisposable
{
    private const double Commit = 200;
    private static readonly NodeName Peer = new("peer"), Other = new("other"), Raft = new("agreed~000000000001");
    private readonly TestDatabase _database = new();

    private ReplicationPositions Positions => _database.Engine.Positions;

    private bool ServesStaleReads => new ReplicaState(Positions).Allows(ReplicaUse.Read, _database.Table with { AgreedSince = 1 });

    public void Dispose() => _database.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    public void A_repair_from_a_lagging_source_should_end_once_the_commit_is_back(double atSource)
    {
        RepairFromSourceAt(atSource);
        Assert.False(ServesStaleReads);
        Assert.Equal(MissingCause.Repair, new ReplicaState(Positions).LacksAsSource);
        Assert.False(ReplicaTransitions.HasExhaustedSources(Positions, [Peer, Other], isLeaf: false));

        ReceiveCommit(after: atSource);
        Assert.True(ReplicaTransitions.HasExhaustedSources(Positions, [Peer, Other], isLeaf: false));
        Update(new PositionUpdate.AcceptRows(Positions.Missing));

        Assert.True(new ReplicaState(Positions).ServesAllReads);
        Assert.False(Positions.MayHaveLostRows);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(100, false)]
    [InlineData(100, true)]
    public void A_repair_should_raise_the_alarm_if_no_source_has_the_commit(double atSource, bool isLeaf)
    {
        RepairFromSourceAt(atSource);

        Assert.True(ReplicaTransitions.HasExhaustedSources(Positions, [Peer], isLeaf));
        Update(new PositionUpdate.AcceptRows(Positions.Missing));

        Assert.True(Positions.MayHaveLostRows);
        Assert.True(ServesStaleReads);
        Assert.True(new ReplicaState(Positions).Allows(ReplicaUse.ReadCurrent));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(100, false)]
    [InlineData(0, true)]
    [InlineData(100, true)]
    public void A_lagging_replica_should_not_show_the_part_that_a_repaired_peer_has_sent(double applied, bool isLostForGood)
    {
        _database.Receive(Other, 50, 0, Records.Put("eventual"));
        if (applied > 0) _database.Receive(Raft, applied, 0, Records.Put("first"));
        var copy = CopyWith([]) with { SourceLacks = MissingCause.Repair };
        _database.Commit(new CommitRequest.CopyChunk([], copy) { IsStart = true });
        _database.Commit(new CommitRequest.CopyChunk([new(Records.Put("a"), new Stamp(Commit, Raft))], copy));
        _database.Commit(new CommitRequest.CopyComplete(copy, null));

        var replica = new ReplicaState(_database.Reopen().Positions);
        Assert.False(replica.ServesAllReads);
        Assert.False(ServesStaleReads);
        Assert.True(replica.Allows(ReplicaUse.Read, _database.Table));
        Assert.True(replica.Allows(ReplicaUse.Lead));
        Assert.Contains("run accept_data_loss", ReplicaErrors.Describe(DatabaseName.Data, Positions), StringComparison.Ordinal);

        if (isLostForGood) Update(new PositionUpdate.AcceptRows(null));
        else ReceiveCommit(after: applied);
        Assert.True(new ReplicaState(_database.Reopen().Positions).ServesAllReads);
    }

    [Theory]
    [InlineData(100, true)]
    [InlineData(150, false)]
    public void A_copy_from_a_joining_peer_should_stop_reads_only_if_it_brings_a_commit(double atSource, bool serves)
    {
        _database.Receive(Raft, 100, 0, Records.Put("a", ("n", 100)));
        var copy = CopyWith([new(Raft, atSource)]) with { SourceLacks = MissingCause.Join };
        _database.Commit(new CommitRequest.CopyChunk([], copy) { IsStart = true });
        _database.Commit(new CommitRequest.CopyChunk([new(Records.Put("a", ("n", 200)), new Stamp(Commit, Raft))], copy));
        _database.Commit(new CommitRequest.CopyComplete(copy, null));

        Assert.Equal(serves, ServesStaleReads);
        if (serves) Assert.Equal("id=a n=100", _database.Read("a"));
    }

    [Fact]
    public void A_single_node_that_an_earlier_release_has_repaired_should_serve()
    {
        ReceiveCommit(after: 0);
        var repaired = SetBack.AfterDamage(Positions, TestDatabase.Self, Guid.NewGuid());

        Assert.True(new ReplicaState(repaired).ServesAllReads);
    }

    private static CopyCursor CopyWith(ImmutableDictionary<NodeName, double> vector) =>
        new(Peer, Guid.NewGuid(), vector, 300, null, default, 0, 0, Merging: true);

    private void RepairFromSourceAt(double applied)
    {
        ReceiveCommit(after: 0);
        Update(new PositionUpdate.PeerIncarnation(Peer, Guid.NewGuid()));
        LostStretch[] lost = [new(Family.Rows, [], null, new("file", "bad block"))];
        DatabaseMending.Mend(_database.Store, DatabaseName.Data, _database.Name, Guid.NewGuid, [], [], lost);
        _database.Reopen();

        var copy = CopyWith(applied == 0 ? [new(Peer, 50)] : [new(Peer, 50), new(Raft, applied)]);
        _database.Commit(new CommitRequest.CopyChunk([], copy) { IsStart = true });
        _database.Commit(new CommitRequest.CopyComplete(copy, null));
    }

    private void ReceiveCommit(double after) => _database.Receive(Raft, Commit, after, Records.Put("a"), Records.Put("b"));

    private void Update(PositionUpdate update) => _database.Commit(new CommitRequest.Positions([update]));
}
