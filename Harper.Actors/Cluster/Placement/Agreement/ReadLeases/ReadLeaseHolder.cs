using Harper.Actors.Consensus;
using Harper.Actors.Databases;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;

namespace Harper.Actors.Agreement;

/// <summary>Keeps this node's read lease for one database, and follows the leader's notices (ADR 50). Any thread may use it.</summary>
/// <param name="catchUp">Does what a linearizable read of the database does first.</param>
internal sealed class ReadLeaseHolder(DatabaseName name, AgreedDatabases all, Func<IDatabaseHandle, CancellationToken, Task> catchUp)
{
    private const int RenewalMs = 400, RetryMs = 100;

    /// <summary>A node that does not vote may often be offline, so it keeps a lease only for so long after a read.</summary>
    private const int IdleMs = 60_000;

    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _running = new(1);
    private volatile HeldReadLease _lease = HeldReadLease.None;

    /// <summary>The catalog with which the node has caught up. A table may since have been dropped or restored on this node alone.</summary>
    private volatile DatabaseCatalog? _checked;
    private volatile bool _hasStopped;
    private Guid _id = all.Parts.NewId();
    private long _usedUntil;

    public bool IsWanted => !_hasStopped && all.Databases.Find(name) is { } database && !ReadLeaseOption.TablesOf(database.Engine.Catalog).IsEmpty
        && !all.View.Current.Plan.Peers.IsEmpty && all.Parts.MayAskForReadLeases()
        && (Time.MonotonicMs() < Volatile.Read(ref _usedUntil) || all.Consensus.OtherVoters is not null);

    private TimeProvider Time => all.Parts.Time;

    public void NoteRead() => Volatile.Write(ref _usedUntil, Time.MonotonicMs() + IdleMs);

    /// <summary>Whether the local replica has every write to the table that any client can have seen.</summary>
    public bool Covers(IDatabaseHandle database, TableName table)
    {
        if (_lease.Needs(table, all.Parts.LeaseNow) is not { } needs || !ReferenceEquals(_checked, database.Engine.Catalog)) return false;

        // On an edge, or with narrowed directions, a version may have arrived without the rows.
        var positions = database.Engine.Positions;
        if (!new ReplicaState(positions).Allows(ReplicaUse.ReadCurrent) || AgreedFlows.SentUnevenly(all.View.Current, database) is not null) return false;
        return needs.Version <= 0 || (positions.Through.GetValueOrDefault(needs.Origin) >= needs.Version && positions.CoveredOf(needs.Origin).Allows(table));
    }

    /// <summary>Runs while the lease is wanted.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        if (!await _running.WaitAsync(0, CancellationToken.None).ConfigureAwait(false)) return;
        try
        {
            var watching = WatchAsync(stopping);
            while (await Task.WhenAny(watching, DelayAsync(RenewalMs)).ConfigureAwait(false) != watching) Refresh();
            await watching.ConfigureAwait(false);
            await ReleaseAsync().ConfigureAwait(false);
        }
        finally
        {
            _running.Release();
        }
    }

    /// <summary>Gives the lease back for good, so that no write has to wait for it to expire.</summary>
    public Task StopAsync()
    {
        _hasStopped = true;
        return ReleaseAsync();
    }

    private Task DelayAsync(int milliseconds) => Task.Delay(TimeSpan.FromMilliseconds(milliseconds), Time);

    private async Task ReleaseAsync()
    {
        ReadLeaseRequest request;
        lock (_gate)
        {
            request = Begin(ReadLeaseStep.Release).Request;
            (_lease, _id) = (_lease.Dropped(), all.Parts.NewId());
        }

        if (request.Seen > 0) await AskAsync(request).ConfigureAwait(false);
    }

    private async Task WatchAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested && IsWanted)
        {
            var (asked, request) = Begin(ReadLeaseStep.Watch);
            if (await AskAsync(request).ConfigureAwait(false) is not { } answer)
            {
                await DelayAsync(asked.Seen > 0 ? RetryMs : RenewalMs).ConfigureAwait(false);
                continue;
            }

            var notice = ReadLeaseNotice.Read(answer.Span);
            lock (_gate)
            {
                if (request.Holder == _id) _lease = _lease.After(notice);
            }

            if (notice.Epoch != asked.Epoch || notice.Generation > asked.Seen) Refresh();
        }
    }

    /// <summary>Renewals overlap, so that a long round trip leaves no gap between two leases. Each ends within its deadline.</summary>
    private void Refresh()
    {
        if (_hasStopped || _lease.Seen == 0 || all.Databases.Find(name) is not { } database) return;
        _ = RenewAsync();
        if (!_lease.HasCaughtUp || !ReferenceEquals(_checked, database.Engine.Catalog)) _ = CatchUpAsync(database);
    }

    private async Task RenewAsync()
    {
        var (asked, request) = Begin(ReadLeaseStep.Renew);
        var sentAt = all.Parts.LeaseNow;
        if (await AskAsync(request).ConfigureAwait(false) is not { } answer) return;
        lock (_gate) _lease = _lease.Renewed(asked, sentAt, new ByteParser(answer.Span).Number());
    }

    private async Task CatchUpAsync(IDatabaseHandle database)
    {
        var (asked, catalog) = (_lease, database.Engine.Catalog);
        using var deadline = new CancellationTokenSource(TimeSpan.FromMilliseconds(HeldReadLease.DurationMs), Time);
        var catchingUp = catchUp(database, deadline.Token);
        await catchingUp.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!catchingUp.IsCompletedSuccessfully) return;
        lock (_gate) (_lease, _checked) = (_lease.CaughtUp(asked), catalog);
    }

    private (HeldReadLease State, ReadLeaseRequest Request) Begin(ReadLeaseStep step)
    {
        lock (_gate) return (_lease, new ReadLeaseRequest(step, name, all.View.Settings.Self, _id, _lease.Epoch, _lease.Seen));
    }

    /// <summary>Returns null if no leader answers. Reads then ask for themselves, and report the reason.</summary>
    private async Task<ReadOnlyMemory<byte>?> AskAsync(ReadLeaseRequest request)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMilliseconds(HeldReadLease.DurationMs), Time);
        try
        {
            return await all.Consensus.AskLeaderAsync(AgreedTopic.ReadLeases, request.Write(), deadline.Token, MayForward).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is OperationError or OperationCanceledException)
        {
            return null;
        }

        bool MayForward(NodeName hub) => AgreedFlows.MayForwardReads(all.View, all.Databases, name, hub);
    }
}
