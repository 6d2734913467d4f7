using System.Collections.Concurrent;
using System.Collections.Immutable;
using Harper.Actors.Consensus;
using Harper.Actors.Databases;
using Harper.Actors.Dispatch;
using Harper.Actors.Membership;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Positions;

namespace Harper.Actors.Agreement;

/// <summary>Sends the lock requests and read index requests of this node to the leader. Any thread may use it.</summary>
internal sealed class ClusterLocks(IConsensus consensus, IDatabaseDirectory databases, MembershipView view, AgreedDatabases all) : ILockService
{
    private static readonly TimeSpan ArrivalDeadline = TimeSpan.FromSeconds(5), LocalDeadline = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    private readonly ConcurrentDictionary<DatabaseName, SharedRequest<LockGrant>> _reads = new();
    private readonly ConcurrentDictionary<DatabaseName, HeldShortLease> _shortLeases = new();
    private volatile DatabaseHandle? _inUse;
    private long _requests;

    public TimeProvider Time => all.Parts.Time;

    public bool IsLeaderDistant => consensus.IsLeaderDistant;

    /// <summary>False: the cluster has decided nothing that could concern this node.</summary>
    public bool AreInUse => _inUse is { IsOpen: true, Engine.Catalog.HasAgreedTables: true }
        || FindDatabaseInUse()
        || consensus.OtherVoters is not null;

    /// <summary>How many reads, lock requests and commits this node has sent to the leader. Renewals do not count.</summary>
    public long Requests => Volatile.Read(ref _requests);

    /// <inheritdoc cref="IConsensus.IsCutOff"/>
    public bool IsCutOff => consensus.IsCutOff;

    /// <summary>Whether this node holds the leader lease and has applied all commits of a database, so that a read need not wait.</summary>
    /// <param name="isWork">On another node the read would be a request, so it counts for the placement of the leader.</param>
    public bool IsCurrentHere(DatabaseName name, bool isWork = false)
    {
        if (consensus.EnterLead() is not { } lead) return false;
        try
        {
            if (isWork) lead.NoteWork(view.Settings.Self);
            return all.Machine?.TermOf(lead).TryReadIndex(name) is { } index && Has(name, index);
        }
        finally
        {
            lead.Exit();
        }
    }

    /// <summary>Whether a short read lease lets a read of these tables begin now.</summary>
    public bool IsLeasedHere(DatabaseName name, ImmutableArray<TableName> tables)
    {
        if (IsLeaderDistant) return false;
        var lease = _shortLeases.GetOrAdd(name, static (_, limits) => new(limits), all.Parts.Limits);
        return lease.BeginRead(tables, all.Parts.LeaseNow) is { } index && Has(name, index);
    }

    public void CountRequest() => Interlocked.Increment(ref _requests);

    public bool Has(DatabaseName name, ReadIndex index)
    {
        if (index.Last.Version <= 0) return true;
        if (databases.Find(name) is not { } database) return false;
        foreach (var drop in index.Drops)
            if (drop.IsDueIn(database.Engine.Catalog)) return false;
        return database.VersionOf(index.Last.Origin) >= index.Last.Version && database.Replica().Allows(ReplicaUse.ReadCurrent);
    }

    public ValueTask<LockGrant> AskAsync(DatabaseName database, LockRequest request, CancellationToken cancellation)
    {
        if (request is not { Step: LockStep.Read, Wanted.IsEmpty: true, WantsCounters: false } || IsLeaderDistant || databases.Find(database) is null)
            return SendAsync(new LockCall(database, request), cancellation);
        var shared = _reads.GetOrAdd(database, static (name, locks) => locks.ReadsOf(name), this).SendAsync();
        return new(all.Parts.AwaitSharedRead(shared).WaitAsync(cancellation));
    }

    public Task WaitForAsync(DatabaseName name, ReadIndex index, CancellationToken cancellation) =>
        Has(name, index) ? Task.CompletedTask : WaitForArrivalAsync(name, index, cancellation);

    private bool FindDatabaseInUse()
    {
        var found = databases.All.FirstOrDefault(database => database.Engine.Catalog.HasAgreedTables);
        _inUse = found as DatabaseHandle;
        return found is not null;
    }

    private SharedRequest<LockGrant> ReadsOf(DatabaseName database) => new(() => SendReadAsync(database), Time, all.Parts.SharedReads);

    private async Task<LockGrant> SendReadAsync(DatabaseName database)
    {
        var (lease, sentAt) = (_shortLeases.GetValueOrDefault(database), all.Parts.LeaseNow);
        var wanted = lease?.Wanted(sentAt.MonotonicMs) ?? [];

        // Other nodes may be too far away to get the answer before the lease expires.
        var request = new LockRequest(LockStep.Read) { TablesToLease = wanted.IsEmpty || consensus.OtherVoters is null ? [] : wanted };
        var answer = await SendAsync(new LockCall(database, request), default).ConfigureAwait(false);
        lease?.OnAnswer(wanted, answer, sentAt);
        return answer;
    }

    private async ValueTask<LockGrant> SendAsync(LockCall call, CancellationToken cancellation)
    {
        if (call.Request is { Step: LockStep.Take, Draw: null } && all.Machine is { } machine && consensus.EnterLead() is { } lead)
        {
            try
            {
                var asking = machine.TermOf(lead).LockAsync(view.Settings.Self, call, cancellation);
                return await (asking.IsCompleted ? asking : new(asking.AsTask().WaitAsync(LocalDeadline, Time, cancellation))).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is NotLeadingException or UndecidedException or TimeoutException)
            {
                // The same request can be sent again, to whichever node leads by then.
            }
            finally
            {
                lead.Exit();
            }
        }

        if (call.Request.Step != LockStep.Keep) CountRequest();
        try
        {
            var encoded = new EncodedCall(AgreedTopic.Tables, call.Write());
            var answer = await consensus.AskLeaderAsync(encoded, cancellation, HubsFor(call.Database)).ConfigureAwait(false);
            return LockGrant.Read(answer.Span);
        }
        catch (OperationError error) when (LockRefusals.Of(error) is { } refusal)
        {
            return LockGrant.Refused(refusal);
        }
    }

    private Func<NodeName, bool> HubsFor(DatabaseName database) => hub => AgreedFlows.MayForwardReads(view, databases, database, hub);

    private async Task WaitForArrivalAsync(DatabaseName name, ReadIndex answer, CancellationToken cancellation)
    {
        IDatabaseHandle? database;
        for (var began = Time.GetTimestamp(); (database = databases.Find(name)) is null; await Time.PauseAsync(Pause, cancellation).ConfigureAwait(false))
            if (Time.GetElapsedTime(began) > ArrivalDeadline) throw Behind();
        if (await database.EndTablesAsync(answer.Drops).ConfigureAwait(false) is not null
            || !await database.WaitForVersionAsync(answer.Last, ArrivalDeadline, cancellation).ConfigureAwait(false))
            throw Behind();
        await database.RequireReplicaAsync(ReplicaUse.ReadCurrent, ArrivalDeadline, cancellation).ConfigureAwait(false);

        OperationError Behind() =>
            new OperationError(503, $"This node has not received all that the cluster has decided for database '{name}': try again, or ask another node")
                .Unwritten();
    }
}
