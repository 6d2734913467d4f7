using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Storage.Memory;
using Harper.Core.Transactions;
using Harper.Tests.Support;

namespace Harper.Tests.Agreement;

/// <summary>Real commit machines and engines on one thread. A list stands in for Raft, and commits only when it is told to.</summary>
internal sealed class CommitModel
{
    private const string GroupName = "group";

    private readonly List<Decision> _log =
        [new Decision(DatabaseName.Data, default, new Stamp(0, AgreedOrigin.Of(Guid.Empty)), GroupName, 0).With([])];

    public CommitModel(CommitLimits? limits = null)
    {
        Voters = [.. "abc".Select(name => new Voter(new NodeName($"{name}"), limits ?? CommitLimits.Default))];
        Elect(Voters[0]);
    }

    public Voter[] Voters { get; }

    public Voter Leader { get; private set; } = null!;

    public Term Current { get; private set; } = null!;

    public Client Propose(WriteName? name, params LocalWrite[] writes)
    {
        var request = new CommitRequest.Local([.. writes], null) { Name = name };
        var client = new Client(Proposal.Of(Leader.Engine.Catalog, request).Detach(), Current);
        Leader.Machine.Queue.TryAdd(client, out var needsStep);
        Leader.IsDue |= needsStep;
        return client;
    }

    public void CommitOldest()
    {
        if (!Current.InFlight.TryDequeue(out var oldest)) return;
        if (oldest.Entry is { } entry)
        {
            _log.Add(entry);
            Leader.Machine.Decided.Take(entry);
            Leader.Received++;
        }

        oldest.Outcome.SetResult(EntryOutcome.Committed);
        Leader.IsDue = true;
    }

    /// <summary>Ends the term. The next leader commits the first entries in flight, and replaces the others.</summary>
    /// <param name="learnsOutcome">Whether the old leader hears of that in time.</param>
    public void EndTerm(int surviving, bool learnsOutcome)
    {
        Current.IsLeading = false;
        for (; learnsOutcome && surviving > 0; surviving--) CommitOldest();
        foreach (var (entry, outcome) in Current.InFlight)
        {
            if (surviving-- > 0 && entry is not null) _log.Add(entry);
            outcome.SetResult(learnsOutcome || entry is null ? EntryOutcome.Discarded : EntryOutcome.Unknown);
            Leader.IsDue = true;
        }
    }

    public void Elect(Voter leader)
    {
        Deliver(Leader = leader);
        Current = new Term(leader);
    }

    public void Deliver(Voter voter)
    {
        for (; voter.Received < _log.Count; voter.IsDue = true) voter.Machine.Decided.Take(Decision.Read(_log[voter.Received++].Bytes));
    }

    public void Settle()
    {
        do
        {
            CommitOldest();
            foreach (var voter in Voters)
            {
                Deliver(voter);
                voter.Step();
            }
        }
        while (Current.InFlight.Count > 0 || Voters.Any(voter => voter.IsDue));
    }

    internal sealed class Voter : ICommitStore
    {
        private readonly MemoryStore _disk = new();
        private readonly CommitLimits _limits;

        public Voter(NodeName name, CommitLimits limits)
        {
            Store = new WatchedStore(_disk);
            Database = new TestDatabase(Store, self: name, withTable: false);
            Database.CreateTable(TestDatabase.Dogs, spec => spec with
            {
                IsAgreed = true,
                Attributes = [new(0, "chip", Indexed: true) { IsUnique = true }, new(0, "n"), new(0, "note")],
            });
            Machine = new CommitMachine(DatabaseName.Data, _limits = limits);
        }

        public WatchedStore Store { get; }

        public TestDatabase Database { get; }

        public CommitMachine Machine { get; private set; }

        public IDatabaseEngine Engine => Database.Engine;

        public int Received { get; set; }

        /// <summary>Steps run only when the driver would run them, so a lost wake-up leaves a client without an answer.</summary>
        public bool IsDue { get; set; }

        public void Step() => IsDue = IsDue && Machine.Step(this, (long)++Database.Now) is not null;

        public CommitResult Commit(IReadOnlyList<CommitRequest> requests) => Engine.Commit(requests, Database.Now).Results[^1];

        public void LosePower()
        {
            _disk.LosePower();
            Database.Reopen();
            (Machine, Received) = (new CommitMachine(DatabaseName.Data, _limits), 0);
        }
    }

    internal sealed class Term(Voter leader) : ICommitTerm
    {
        public Queue<(Decision? Entry, TaskCompletionSource<EntryOutcome> Outcome)> InFlight { get; } = [];

        public string Group => GroupName;

        public bool IsLeading { get; set; } = true;

        public bool IsQuorumDistant { get; set; }

        public bool PipelinesAppends { get; set; } = true;

        public Guid NewId() => throw new NotSupportedException();

        public Task RecoverAsync() => throw new InvalidOperationException("the leader lacks committed entries");

        public Task? PrepareAsync(CommitBatch batch, out double clusterTime)
        {
            clusterTime = leader.Database.Now;
            return null;
        }

        public Task<EntryOutcome> ReplicateAsync(Decision? entry, bool maySync)
        {
            var outcome = new TaskCompletionSource<EntryOutcome>();
            InFlight.Enqueue((entry, outcome));
            return outcome.Task;
        }

        public Task<EntryOutcome> ConfirmAsync(bool hasSeenUncommitted) => ReplicateAsync(null, maySync: false);

        public OperationError Resign(string reason) => new(503, reason);
    }

    internal sealed class Client(Proposal proposal, Term term) : PendingProposal(proposal, term)
    {
        /// <summary>A second outcome would be appended to the first.</summary>
        public string Outcome { get; private set; } = "";

        public override void Answer(Verdict verdict) => Outcome += verdict.Result is CommitResult.Written ? "written" : "refused";

        public override void Redirect() => Outcome += "redirected";

        public override void LeaveInDoubt(string reason) => Outcome += "unknown";

        public override void Fail(Exception failure) => Outcome += failure;
    }
}
