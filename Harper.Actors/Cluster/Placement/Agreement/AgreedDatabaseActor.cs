using Akka.Actor;
using Akka.Event;
using Harper.Actors.Consensus;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Actors.Agreement;

/// <summary>
/// Does the work of one agreed database that no caller waits for: retries of the entries that the writer could not take, read leases,
/// sequence ranges and drops. Parent: AgreementActor, which restarts it, since all that it works on lies outside of it.
/// </summary>
internal sealed class AgreedDatabaseActor : DescribedActor, IWithTimers
{
    /// <summary>How often a node that does not vote asks for drops. It has mostly heard of them already, unless it was away.</summary>
    private const long AskingMs = 15_000;

    private readonly AgreedDatabases _all;
    private readonly DatabaseName _name;
    private readonly CancellationTokenSource _stopping = new();
    private readonly HashSet<object> _running = [];
    private readonly LeftStages _stages = new();
    private long _asksAt, _comparesAt;

    public AgreedDatabaseActor(AgreedDatabases all, DatabaseName name)
    {
        (_all, _name) = (all, name);
        Receive<AgreementActor.Wake>(_ => OnWake());
        Receive<Ended>(ended =>
        {
            if (ended.Failure is not null) throw new InvalidOperationException($"The work on the agreed tables of '{_name}' has failed", ended.Failure);
            _running.Remove(ended.Work);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private DecidedChanges? Decided => _all.Machine?.Find(_name);

    private CommitDriver? Driver => _all.Machine?.FindDriver(_name);

    public static Props Props(AgreedDatabases all, DatabaseName name) => ActorProps.Of(() => new AgreedDatabaseActor(all, name)).WithDeploy(Deploy.Local);

    protected override string DescribeState() =>
        _all.Databases.Find(_name) is null ? "without its database" : Decided?.Term is { IsLeading: true } ? "deciding" : "following";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() =>
    [
        Figure("decided", Decided?.Last?.Last.Version), Figure("waitingDecisions", Decided?.Waiting ?? 0),
        Figure("rounds", Driver?.Machine.Batches ?? 0), Figure("waitingWrites", Driver?.Machine.Queue.Count ?? 0),
    ];

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer(nameof(AgreementActor.Wake), new AgreementActor.Wake(_name), TimeSpan.FromSeconds(1));
        OnWake();
    }

    protected override void PostStop()
    {
        _stopping.Cancel();
        _stopping.Dispose();
    }

    private void OnWake()
    {
        Driver?.CatchUp();
        if (_all.Sequences is { } sequences && !_running.Contains(sequences) && _all.Databases.Find(_name) is { } open)
            Own(sequences, sequences.MaintainAsync(open, _stopping.Token));
        if (_all.Leases?.Find(_name) is { } holder && !_running.Contains(holder) && holder.IsWanted) Own(holder, holder.RunAsync(_stopping.Token));
        if (Environment.TickCount64 >= Volatile.Read(ref _asksAt) && !_running.Contains(nameof(AskForDropsAsync)))
            Own(nameof(AskForDropsAsync), AskForDropsAsync(_stopping.Token));
        if (Environment.TickCount64 >= Volatile.Read(ref _comparesAt) && !_running.Contains(nameof(CompareAsync)))
            Own(nameof(CompareAsync), CompareAsync(_stopping.Token));
        if (!_running.Contains(nameof(EndStagesAsync)) && _all.Consensus.OtherVoters is not null && _all.Databases.Find(_name) is { } database
            && _stages.Look(database) is { } left) Own(nameof(EndStagesAsync), EndStagesAsync(left, _stopping.Token));
    }

    private void Own(object work, Task task)
    {
        if (task.IsCompletedSuccessfully) return;
        _running.Add(work);
        task.PipeTo(Self, success: () => new Ended(work, null), failure: failure => new Ended(work, failure));
    }

    private async Task CompareAsync(CancellationToken stopping)
    {
        if (_all.Databases.Find(_name) is not { } database) return;
        var began = Environment.TickCount64;
        foreach (var table in LoneDrops.InDoubt(_all.Parts, database))
            await LoneDrops.CompareAsync(_all.Parts, database, table, stopping).ConfigureAwait(false);

        // A digest reads the whole table, so a large one is compared seldom.
        Volatile.Write(ref _comparesAt, began + (10 * (Environment.TickCount64 - began)));
    }

    private async Task EndStagesAsync(Proposal proposal, CancellationToken stopping)
    {
        try
        {
            await _all.Consensus.AskLeaderAsync(AgreedTopic.Tables, proposal.Write(), stopping).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is OperationError or OperationCanceledException)
        {
            // The stages are still there at the next look.
        }
    }

    private async Task AskForDropsAsync(CancellationToken stopping)
    {
        Volatile.Write(ref _asksAt, Environment.TickCount64 + AskingMs);
        if (_all.Databases.Find(_name) is not { Engine.Catalog.HasAgreedTables: true } database || _all.Consensus.OtherVoters is not null) return;
        var question = Proposal.WithoutWrites(_name, ProposalPurpose.ListDrops, []);
        try
        {
            var answer = await _all.Consensus.AskLeaderAsync(AgreedTopic.Tables, question.Write(), stopping, AgreedFlows.HubsFor(_all.View, database, question))
                .ConfigureAwait(false);
            await database.EndTablesAsync(Verdict.Read(answer.Span).Drops).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is OperationError or OperationCanceledException)
        {
            // The consensus has an alarm for a node that reaches no leader. That node is the one which may miss a drop, so it asks again soon.
            if (failure is OperationError { Status: 503 }) Volatile.Write(ref _asksAt, Environment.TickCount64 + 1000);
        }
    }

    private sealed record Ended(object Work, Exception? Failure) : IDeadLetterSuppression, INoSerializationVerificationNeeded;
}
