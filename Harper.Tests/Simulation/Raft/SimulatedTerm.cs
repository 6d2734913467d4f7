using Harper.Actors.Agreement;
using Harper.Actors.Consensus;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Tests.Simulation;

/// <summary>One term of a leader. It stands for <c>Leadership</c>, which connects the production code of a leader to Raft.</summary>
internal sealed class SimulatedTerm(SimulatedCluster cluster, SimulatedVoter leader, long number) : ILeadership
{
    private const double DrainMs = 2000, SuccessorMs = 6000;

    /// <summary>An item without an entry only confirms the leadership. The outcome is false if the term ends first.</summary>
    private readonly Queue<(ReadOnlyMemory<byte>? Entry, TaskCompletionSource<bool> Outcome)> _inFlight = new();
    private readonly CancellationTokenSource _lost = new(), _closing = new();
    private readonly SimulatedProcess _process = leader.Process;
    private readonly bool _hasLease = cluster.Setup.Pick("leader lease", true, true, false);
    private int _requests;

    public SimulatedVoter Leader => leader;

    public Guid Group => Guid.AllBitsSet;

    public long Term => number;

    public long EarlierTerm => number - 1;

    public CancellationToken Lost => _lost.Token;

    public CancellationToken Closing => _closing.Token;

    public Handover? Handover { get; init; }

    /// <summary>As far as its leader knows.</summary>
    public bool IsLeading { get; private set; } = true;

    /// <summary>It accepts no further entries, because it is about to be transferred.</summary>
    public bool IsSealed { get; set; }

    /// <summary>The leader lease lasts as long as its guarantee allows: until another leader is elected.</summary>
    public bool IsCurrent => _hasLease && IsLeading && Raft.Current == this;

    public bool IsQuorumDistant { get; } = !cluster.Setup.Has(Feature.LocalQuorum) && cluster.Setup.Pick("distant", true, false);

    public bool PipelinesAppends => !cluster.Setup.Has(Feature.LocalQuorum);

    public bool IsIdle => _inFlight.Count == 0;

    /// <summary>The oldest item in flight is an entry, which a majority must store first.</summary>
    public bool AwaitsStorage => _inFlight.TryPeek(out var oldest) && oldest.Entry is not null;

    public List<ReadOnlyMemory<byte>> UncommittedEntries => [.. _inFlight.Where(item => item.Entry is not null).Select(item => item.Entry!.Value)];

    public LeaderTerm Tables => _process.Machine.TermOf(this);

    private SimulatedRaft Raft => field ??= cluster.Get<SimulatedRaft>();

    /// <summary>Stands for the leader's side of <c>LeaderRequests</c>.</summary>
    public async Task<T> AnswerAsync<T>(NodeName asker, ILeaderCall<T> call)
    {
        cluster.Threads.Enter();
        using var deadline = new CancellationTokenSource(TimeSpan.FromMilliseconds(SimulatedRaft.RequestDeadlineMs), leader.Node.Time);

        // A transfer does not wait for the holders of read leases.
        var isOfTables = call.Topic == AgreedTopic.Tables;
        if (isOfTables && !TryEnter()) throw new NotLeadingException();
        try
        {
            IAgreedMachine machine = isOfTables ? _process.Machine : _process.LeaseMachine;
            var answer = await call.AnswerAsync(machine, this, asker, deadline.Token).WaitAsync(deadline.Token);
            if (cluster.Trace is not null && isOfTables && answer is ReadOnlyMemory<byte> bytes) NoteLocks(call.Write(), bytes);
            return answer;
        }
        catch (Exception failure) when (failure is UndecidedException or OperationCanceledException)
        {
            throw new OperationError(503, $"The request {UndecidedException.Words}: {failure.Message}");
        }
        finally
        {
            if (isOfTables) Exit();
        }
    }

    public bool TryEnter()
    {
        if (!IsLeading || Closing.IsCancellationRequested) return false;
        _requests++;
        return true;
    }

    public void Exit() => _requests--;

    public void Tick()
    {
        if (IsLeading) cluster.Calls.Start(() => _process.Machine.TendAsync(this));
    }

    public async Task<long> AppendAsync(AgreedTopic topic, ReadOnlyMemory<byte> entry)
    {
        if (!IsLeading || IsSealed) throw new NotLeadingException();
        var earlier = _inFlight.Count(item => item.Entry is not null);
        if (earlier > 0) cluster.Reach(Branch.EntriesPipelined);
        var index = leader.Applied + earlier + 1;
        if (await EnqueueAsync(entry)) return index;

        // The next leader commits the entry or replaces it.
        await cluster.Calls.WaitAsync(() => Raft.FindOutcome(this, index, entry) is not null, SuccessorMs, leader.Node);
        var isCommitted = Raft.FindOutcome(this, index, entry) ?? throw new UndecidedException("the leader lost its majority");
        if (!isCommitted) throw new NotLeadingException();
        cluster.Reach(Branch.CommittedBySuccessor);
        return index;
    }

    public async Task ConfirmAsync()
    {
        if (!IsLeading || !await EnqueueAsync(null)) throw new NotLeadingException();
    }

    public Task ConfirmReadAsync() => IsCurrent ? Task.CompletedTask : ConfirmAsync();

    public bool CommitNext(List<ReadOnlyMemory<byte>> log)
    {
        var (entry, outcome) = _inFlight.Dequeue();
        if (entry is { } bytes)
        {
            log.Add(bytes);
            leader.Take(bytes);
        }

        return outcome.TrySetResult(true);
    }

    /// <summary>Refuses new requests. False if the term is already ending.</summary>
    public bool TryClose()
    {
        if (!IsLeading || Closing.IsCancellationRequested) return false;
        _closing.Cancel();
        return true;
    }

    /// <summary>Returns false if requests are still running.</summary>
    public Task<bool> DrainAsync() => cluster.Calls.WaitAsync(() => _requests == 0, DrainMs, leader.Node);

    public void Resign()
    {
        if (cluster.Setup.Voters > 1) cluster.Calls.Watch(ResignAsync());
    }

    public void End()
    {
        if (!IsLeading) return;
        IsLeading = false;
        _lost.Cancel();
        _closing.Cancel();
        foreach (var (_, outcome) in _inFlight) outcome.SetResult(false);
    }

    /// <summary>The process has ended, so nothing that waits for the term continues.</summary>
    public void Abandon() => IsLeading = false;

    private async Task ResignAsync()
    {
        cluster.Note($"{leader.Node} resigns: {string.Concat(_process.Log.Lines.TakeLast(1))}");
        await cluster.Calls.WaitAsync(() => false, 0, leader.Node);
        End();
    }

    private Task<bool> EnqueueAsync(ReadOnlyMemory<byte>? entry)
    {
        var outcome = new TaskCompletionSource<bool>();
        _inFlight.Enqueue((entry, outcome));
        return outcome.Task;
    }

    private void NoteLocks(ReadOnlyMemory<byte> call, ReadOnlyMemory<byte> answer)
    {
        if (LockCall.Read(call.Span) is not { Request: var request }) return;
        var locks = string.Join(", ", request.Wanted.Select(one => $"{one.Mode} {one.Name.Kind} {one.Name.Table} {TracedState.Text(one.Key)}"));
        var outcome = LockGrant.Read(answer.Span).Refusal?.ToString() ?? "granted";
        cluster.Note($"session {TracedState.Text(request.Session)} at depth {request.Depth}: {request.Step} {locks} -> {outcome}");
    }
}
