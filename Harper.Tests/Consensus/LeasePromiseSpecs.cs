using System.Diagnostics;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using Harper.Actors.Consensus;
using Harper.Core.Consensus;
using Harper.Core.Identity;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Consensus;

/// <summary>A follower that has promised the leader a lease helps to elect no other leader until the lease has expired.</summary>
public sealed class LeasePromiseSpecs : IAsyncLifetime
{
    private const long Term = 1, First = 100;

    private static readonly Voter Follower = NewVoter("follower"), Leader = NewVoter("leader"), Candidate = NewVoter("candidate");

    private readonly TemporaryFolder _folder = new();
    private readonly WatchedStore _disk = new();
    private readonly ManualResetEventSlim _diskWorks = new(true);
    private LogStore _store = null!;
    private RaftGroup _raft = null!;

    public async ValueTask InitializeAsync()
    {
        _disk.Written = _diskWorks.Wait;
        _store = new LogStore(_disk);
        await _store.BeginAsync(new Group(Guid.NewGuid(), []), Follower.Life, new LogSnapshot(First, Term, [Follower, Leader, Candidate], []));
        var log = new VoterLog(_store, _store.Read()!);
        var machines = new Machines(log, new Dictionary<AgreedTopic, IAgreedMachine>(), int.MaxValue);
        var link = new VoterLink(() => throw new VoterLinkException("it is down"), _ => Task.CompletedTask);
        _raft = await RaftGroup.StartAsync(Follower.Name, log, machines, _folder.Below("library"), _ => link);
    }

    public async ValueTask DisposeAsync()
    {
        _diskWorks.Set();
        await _raft.CloseAsync();
        await _store.DisposeAsync();
        _diskWorks.Dispose();
        _disk.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_vote_that_waited_for_a_stalled_disk_behind_a_heartbeat_should_respect_the_lease()
    {
        _diskWorks.Reset();
        var stalled = AppendAsync(new LogEntry(Term, LogEntry.Nothing, default));

        // Longer than any election timeout.
        await Wait.PassAsync(TimeSpan.FromSeconds(3.2));
        var sinceHeartbeat = Stopwatch.StartNew();
        var heartbeat = AppendAsync();
        var voting = CallAsync(Candidate, VoterCall.Vote, to => to.Long(Term + 1).Long(First + 1).Long(Term));
        _diskWorks.Set();
        var isGranted = (await voting).Flag();
        var votedMs = sinceHeartbeat.ElapsedMilliseconds;

        await stalled;
        var leaseMs = await heartbeat;
        Assert.False(isGranted && votedMs < leaseMs, $"It voted {votedMs} ms into a lease of {leaseMs} ms");
    }

    [Fact]
    public async Task A_follower_should_ask_for_no_votes_during_the_lease()
    {
        var sinceHeartbeat = Stopwatch.StartNew();
        var leaseMs = await AppendAsync();
        using var other = _raft.MemberFor(Candidate);
        await Assert.ThrowsAsync<MemberUnavailableException>(() => other.VoteAsync(Term + 1, First, Term, TestContext.Current.CancellationToken));
        Assert.InRange(leaseMs, 1, sinceHeartbeat.ElapsedMilliseconds + 1);
    }

    private static Voter NewVoter(string name) => new(new NodeName(name), Guid.NewGuid());

    /// <returns>The promised lease in milliseconds.</returns>
    private async Task<int> AppendAsync(params LogEntry[] entries)
    {
        var answer = await CallAsync(
            Leader, VoterCall.Append, to => to.Long(Term).Long(First).Long(Term).Long(First).List(entries, (each, entry) => entry.Write(each)));
        var (result, _, leaseMs) = ((HeartbeatResult)answer.Byte(), answer.Long(), answer.Int());
        return result == HeartbeatResult.Rejected ? 0 : leaseMs;
    }

    /// <returns>The answer after its term.</returns>
    private async Task<Unpacker> CallAsync(Voter sender, VoterCall call, Func<Packer, Packer> write)
    {
        var request = write(new Packer().Id(sender.Life).Id(Follower.Life).Id(_raft.Log.Group.Id));
        var answer = new Packer();
        await _raft.AnswerAsync(sender.Name, call, new Unpacker(request.Packed), answer);
        return new Unpacker(answer.Packed[sizeof(long)..]);
    }
}
