using Harper.Actors.Consensus;
using Harper.Core.Consensus;
using Harper.Core.Identity;
using Harper.Core.Storage;
using Harper.Core.Storage.Memory;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Consensus;

/// <summary>A voter's log keeps what it has promised through a loss of power, and stays short.</summary>
public sealed class VoterLogSpecs : IAsyncLifetime
{
    private static readonly Voter Self = new(new NodeName("a"), Guid.NewGuid()), Other = new(new NodeName("b"), Guid.NewGuid());

    private readonly MemoryStore _disk = new();
    private LogStore _store = null!;
    private VoterLog _log = null!;

    public async ValueTask InitializeAsync()
    {
        _store = new LogStore(_disk);
        await _store.BeginAsync(new Group(Guid.NewGuid(), []), Self.Life, new LogSnapshot(100, 1, [Self, Other], []));
        _log = new VoterLog(_store, _store.Read()!);
    }

    public async ValueTask DisposeAsync()
    {
        await _store.DisposeAsync();
        _disk.Dispose();
    }

    [Fact]
    public async Task What_was_answered_should_survive_a_loss_of_power()
    {
        await _log.VoteAsync(4, Other.Life);
        await _log.FollowAsync(101, [Entry(3), Entry(4)]);
        var stored = await AfterLossOfPowerAsync();
        Assert.Equal((4, Other.Life), (stored.Term, stored.VotedFor));
        Assert.Equal([3, 4], stored.Entries.Select(entry => entry.Term));
    }

    [Fact]
    public async Task Only_an_entry_that_contradicts_should_remove_those_after_it()
    {
        await _log.FollowAsync(101, [Entry(2), VotersAre(2, Self), Entry(2)]);
        await _log.FollowAsync(101, [Entry(2)]);
        Assert.Equal((103, 1), (_log.Last, _log.Voters.Length));
        await _log.FollowAsync(102, [Entry(3)]);
        Assert.Equal((102, 2), (_log.Last, _log.Voters.Length));
        Assert.Equal([2, 3], (await AfterLossOfPowerAsync()).Entries.Select(entry => entry.Term));
    }

    [Fact]
    public async Task An_entry_that_the_disk_refuses_should_not_be_committed()
    {
        _disk.Break();
        var index = _log.Append(Entry(1))!.Value;
        await Assert.ThrowsAnyAsync<Exception>(() => _log.CommitAsync(index).AsTask());
        _log.Learn(index, 1);
        Assert.Equal(100, _log.Committed);
    }

    [Fact]
    public async Task A_leader_should_append_nothing_once_its_term_is_over()
    {
        await _log.VoteAsync(2, Guid.Empty);
        Assert.Null(_log.Append(Entry(1)));
    }

    [Fact]
    public async Task The_word_of_a_leader_should_commit_only_the_entry_that_it_means()
    {
        await _log.FollowAsync(101, [Entry(2)]);
        _log.Learn(101, 3);
        Assert.Equal(100, _log.Committed);
        await _log.FollowAsync(101, [Entry(3)]);
        await _log.CommitAsync(100);
        Assert.Equal(101, _log.Committed);
    }

    [Fact]
    public async Task A_voter_that_removes_itself_should_stay_one_until_that_is_committed()
    {
        var index = _log.Append(VotersAre(1, Other))!.Value;
        Assert.Equal([Self, Other], _log.Voters);
        await _log.CommitAsync(index);
        Assert.Equal([Other], _log.Voters);
    }

    [Fact]
    public async Task Snapshots_should_keep_the_log_short_and_stand_for_all_that_left_it()
    {
        using var stopping = new CancellationTokenSource();
        var machines = new Machines(_log, new Dictionary<AgreedTopic, IAgreedMachine> { [AgreedTopic.Locks] = new LockMachine() }, snapshotEntries: 10);
        var running = machines.RunAsync(stopping.Token);
        for (var i = 0; i < 35; i++)
        {
            var command = new LockCommand(LockVerb.Acquire, $"lock {i}", Guid.NewGuid(), "", 1000);
            var index = _log.Append(new LogEntry(1, (byte)AgreedTopic.Locks, command.Write(new Packer().Id(default)).Packed))!.Value;
            await _log.CommitAsync(index);
            await machines.WaitAsync(index, stopping.Token).WaitAsync(Wait.Deadline, TestContext.Current.CancellationToken);
        }

        await stopping.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        Assert.Equal(15, _log.Read(121, 135, termOnly: false).Entries.Length);
        Assert.Equal(130, _log.Read(120, 135, termOnly: false).Snapshot);
        var stored = await AfterLossOfPowerAsync();
        var locks = new LockTable();
        locks.Restore(Assert.Single(stored.Snapshot.Parts).Bytes, 0);
        Assert.Equal((30, 5, 2), (locks.All.Count, stored.Entries.Count, stored.Snapshot.Voters.Length));
        using var cursor = _disk.Cursor(Family.Log);
        cursor.Seek([]);
        Assert.Equal(131, new Unpacker(cursor.Key.ToArray()).Long());
    }

    [Fact]
    public async Task A_snapshot_of_the_leader_should_take_the_place_of_entries_that_contradict_it()
    {
        await _log.FollowAsync(101, [Entry(2), Entry(2), Entry(2)]);
        await _log.InstallAsync(new LogSnapshot(102, 3, [Other], []));
        var stored = await AfterLossOfPowerAsync();
        Assert.Equal((102, 102, 102, 0), (_log.Committed, _log.Last, stored.Snapshot.Index, stored.Entries.Count));
    }

    [Fact]
    public async Task A_follower_should_commit_no_stale_entry_behind_the_part_of_a_message_that_it_got()
    {
        await _log.FollowAsync(101, [Entry(1), Entry(1), Entry(1)]);
        using var folder = new TemporaryFolder();
        var silent = new VoterLink(() => throw new VoterLinkException("it is away"), _ => Task.CompletedTask);
        var machines = new Machines(_log, new Dictionary<AgreedTopic, IAgreedMachine>(), snapshotEntries: 10);
        var raft = await RaftGroup.StartAsync(Self.Name, _log, machines, folder.Below("library"), _ => silent);
        var (term, before, beforeTerm, committed) = (2, 100, 1, 103);
        var part = new Packer().Id(Other.Life).Id(Self.Life).Id(_log.Group.Id).Long(term).Long(before).Long(beforeTerm).Long(committed)
            .List([Entry(1)], (to, entry) => entry.Write(to));

        await raft.AnswerAsync(Other.Name, VoterCall.Append, new Unpacker(part.Packed), new Packer());
        await raft.CloseAsync();

        Assert.Equal((101, 103), (_log.Committed, _log.Last));
    }

    private static LogEntry Entry(long term) => new(term, LogEntry.Nothing, default);

    private static LogEntry VotersAre(long term, Voter voter) => new(term, LogEntry.Voters, Voter.WriteAll(new Packer(), [voter]).Packed);

    private async Task<StoredLog> AfterLossOfPowerAsync()
    {
        _disk.LosePower();
        await using var store = new LogStore(_disk.Copy());
        return store.Read()!;
    }
}
