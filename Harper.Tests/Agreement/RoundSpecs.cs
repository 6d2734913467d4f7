using Harper.Actors.Agreement;
using Harper.Actors.Consensus;
using Harper.Actors.Databases;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Time;
using Harper.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static Harper.Tests.Support.Declaring;

namespace Harper.Tests.Agreement;

/// <summary>The rounds of a leader that is the only voter.</summary>
public sealed class RoundSpecs
{
    [Fact]
    public async Task The_first_write_to_a_new_database_should_wait_for_a_copy_that_begins_during_its_round()
    {
        using var databases = new MemoryDatabases(TestDatabase.Self);
        var database = databases.Open(DatabaseName.Data);
        var copy = new CopyCursor(new NodeName("peer"), Guid.NewGuid(), [], 0, null, default, 0, 0, false);

        // A round asks for the time after it has found its database ready.
        var clock = new AskedClock(() => database.CommitAsync(new CommitRequest.CopyChunk([], copy)));
        var parts = new AgreementParts(databases, null!, clock, NullLogger.Instance) { Voters = () => [] };
        var driver = new CommitDriver(database.Name, parts);
        var lead = new Lead(driver.Decided);
        driver.Decided.Take(new Decision(database.Name, default, new Stamp(0, AgreedOrigin.Of(Guid.NewGuid())), lead.Group.ToString("N"), 0).With([]));
        var commits = new LeaderCommits(lead, driver, new ClusterTime(parts), parts);
        var request = new CommitRequest.Local([.. Changing(database.Engine.Catalog, schema => schema.With(Table("pets"))).Writes], null);
        var deciding = commits.DecideAsync(Proposal.Of(database.Engine.Catalog, request), TestContext.Current.CancellationToken);
        Assert.False(deciding.IsCompleted || lead.HasResigned);

        await database.CommitAsync(new CommitRequest.CopyComplete(copy, null));
        Assert.IsType<CommitResult.Written>((await deciding).Result);
        await database.WaitForVersionAsync((await deciding).Last, Wait.Deadline, TestContext.Current.CancellationToken);
        Assert.NotNull(database.Engine.Catalog.Schema.Table("pets"));
    }

    [Theory]
    [InlineData(false, false, true)]
    [InlineData(true, false, false)]
    [InlineData(true, true, true)]
    public void Only_a_leader_should_start_an_empty_database_from_entries_that_predate_its_vote(bool predatesVote, bool leads, bool applies)
    {
        using var source = new TestDatabase(withTable: false);
        var declaring = new Declaring(Guid.NewGuid());
        var origin = new Decision(DatabaseName.Data, default, declaring.Last, Guid.NewGuid().ToString("N"), 0).With([]);
        declaring.Decide(source.Engine, source.Commit, source.Now, Changing(source.Engine.Catalog, schema => schema.With(Table("pets"))).Writes);

        using var databases = new MemoryDatabases(TestDatabase.Self);
        var database = databases.Open(DatabaseName.Data);
        var decided = new DecidedChanges(database.Name);
        if (leads) decided.Term = new LeaderCommits(new Lead(decided), null!, null!, null!);
        decided.Take(origin, predatesVote);
        decided.Take(declaring.Decision!, predatesVote);
        decided.Apply(database, long.MaxValue);

        Assert.Equal(applies, database.Engine.Catalog.Schema.Table("pets") is not null);
    }

    private sealed class AskedClock(Action first) : IClock
    {
        private Action? _first = first;

        public double NowMs
        {
            get
            {
                Interlocked.Exchange(ref _first, null)?.Invoke();
                return (DateTime.UtcNow - DateTime.UnixEpoch).TotalMilliseconds;
            }
        }
    }

    private sealed class Lead(DecidedChanges decided) : ILeadership
    {
        public bool HasResigned { get; private set; }

        public Guid Group { get; } = Guid.NewGuid();

        public long Term => 1;

        public long EarlierTerm => 0;

        public CancellationToken Lost => default;

        public Task<long> AppendAsync(AgreedTopic topic, ReadOnlyMemory<byte> entry)
        {
            decided.Take(Decision.Read(entry));
            return Task.FromResult(1L);
        }

        public Task ConfirmAsync() => Task.CompletedTask;

        public void Resign() => HasResigned = true;
    }
}
