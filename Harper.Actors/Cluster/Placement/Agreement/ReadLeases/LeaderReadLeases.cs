using System.Collections.Immutable;
using Harper.Actors.Consensus;
using Harper.Actors.Dispatch;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;

namespace Harper.Actors.Agreement;

/// <summary>Grants the read leases of one database while this node leads, and makes writes wait for them (ADR 50). Any thread may use it.</summary>
internal sealed class LeaderReadLeases(ILeadership lead, DecidedChanges decided, LeaderCommits commits, AgreementParts parts)
{
    /// <summary>A table stays invalid for a moment after a write, so that a series of writes waits for the holders only once.</summary>
    private const int LingerMs = 20;

    private const int LongestWatchMs = 500;

    private readonly Lock _gate = new();
    private readonly GrantedReadLeases _granted = new(parts.NewId(), decided.Leases, parts.Time.MonotonicMs());

    /// <summary>Held while the record in the Raft log is compared or changed.</summary>
    private readonly AsyncLock _recording = new(parts.ResumeWaiter);
    private ReadLeaseRecord? _recorded;
    private Wakeup? _notified, _acknowledged;

    public bool AreInUse => !_granted.Tables.IsEmpty;

    private long NowMs => parts.Time.MonotonicMs();

    public async Task<ReadOnlyMemory<byte>> AnswerAsync(ReadLeaseRequest request)
    {
        if (request.Step == ReadLeaseStep.Watch) return (await WatchAsync(request).ConfigureAwait(false)).Write();
        if (request.Step == ReadLeaseStep.Renew) return new ByteBuilder(16).Number(await RenewAsync(request).ConfigureAwait(false)).WrittenMemory;
        lock (_gate)
        {
            _granted.Release(request.Holder);
            Signal(ref _acknowledged);
        }

        return default;
    }

    /// <summary>Takes expired holders and tables that have opted out from the record, so that no later leader waits for them.</summary>
    public async Task TendAsync()
    {
        if (!AreInUse) return;
        lock (_gate) _granted.ForgetExpired(NowMs);
        await RecordAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Returns when no holder reads these tables locally. Dispose the result once the outcome of the write is known.</summary>
    /// <returns>Null if none of them is leased.</returns>
    public ValueTask<IDisposable?> InvalidateAsync(IEnumerable<TableName> written)
    {
        var leased = _granted.Tables;
        if (leased.IsEmpty) return default;
        var tables = written.Where(table => table == HiddenTables.Schema || leased.Contains(table)).Distinct().ToList();
        return tables is [] ? default : WaitForHoldersAsync(tables);
    }

    private static void Signal(ref Wakeup? waiting) => Interlocked.Exchange(ref waiting, null)?.Set();

    private Task Next(ref Wakeup? waiting) => (waiting ??= new(parts.ResumeWaiter)).Task;

    private async ValueTask<IDisposable?> WaitForHoldersAsync(List<TableName> tables)
    {
        long number, latest;
        lock (_gate)
        {
            var before = _granted.Number;
            number = tables.ConvertAll(_granted.Invalidate).Max();
            if (number > before) Signal(ref _notified);

            // A later renewal is only valid together with this notice.
            latest = _granted.UnseenUntil(number);
        }

        while (true)
        {
            Task acknowledged;
            long leftMs;
            lock (_gate) (acknowledged, leftMs) = (Next(ref _acknowledged), Math.Min(latest, _granted.UnseenUntil(number)) - NowMs);
            if (leftMs <= 0) return new Invalidated(this, tables);
            await WaitAsync(acknowledged, leftMs).ConfigureAwait(false);
        }
    }

    private async Task RevalidateAsync(List<TableName> tables)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(LingerMs), parts.Time).ConfigureAwait(false);

        // The next leader may still commit the write.
        if (lead.Lost.IsCancellationRequested) return;
        lock (_gate)
        {
            var before = _granted.Number;
            foreach (var table in tables) _granted.Revalidate(table, decided.Last?.Last ?? default);
            if (_granted.Number > before) Signal(ref _notified);
        }
    }

    private async Task<ReadLeaseNotice> WatchAsync(ReadLeaseRequest request)
    {
        Task notified;
        lock (_gate)
        {
            notified = _granted.Acknowledge(request) ? Task.CompletedTask : Next(ref _notified);
            Signal(ref _acknowledged);
        }

        await WaitAsync(notified, LongestWatchMs).ConfigureAwait(false);
        lock (_gate) return _granted.NoticeFor(request);
    }

    private async Task<long> RenewAsync(ReadLeaseRequest request)
    {
        // This node reads under its leader lease.
        if (request.Node == parts.Others.Self || !parts.MayGrantReadLeases()) return 0;
        if (!AreInUse) await RecordAsync().ConfigureAwait(false);
        long validFrom;
        lock (_gate) validFrom = _granted.Renew(request, NowMs);
        if (validFrom > 0) await Task.WhenAll(RecordAsync(), lead.ConfirmAsync()).ConfigureAwait(false);
        return validFrom;
    }

    private async Task RecordAsync()
    {
        await _recording.EnterAsync(default).ConfigureAwait(false);
        try
        {
            var wanted = parts.Databases.Find(decided.Name) is { } database ? ReadLeaseOption.TablesOf(database.Engine.Catalog) : [];
            if (!wanted.SetEquals(_granted.Tables)) await ChangeTablesAsync(wanted).ConfigureAwait(false);
            else if (AreInUse) await AppendRecordAsync().ConfigureAwait(false);
        }
        finally
        {
            _recording.Exit();
        }
    }

    private async Task ChangeTablesAsync(ImmutableHashSet<TableName> wanted)
    {
        using var invalidated = await WaitForHoldersAsync([HiddenTables.Schema]).ConfigureAwait(false);
        try
        {
            lock (_gate) _granted.Tables = wanted;

            // Rounds that began before have not invalidated the new tables. This one ends after them.
            if (AreInUse) await commits.DecideAsync(Proposal.WithoutWrites(decided.Name, ProposalPurpose.Judge, []), default).ConfigureAwait(false);
            await AppendRecordAsync().ConfigureAwait(false);
        }
        catch
        {
            lock (_gate) _granted.Tables = [];
            throw;
        }
    }

    private async Task AppendRecordAsync()
    {
        ReadLeaseRecord record;
        lock (_gate) record = _granted.Record;
        if (ReferenceEquals(record, _recorded)) return;

        // The successor of a transfer needs the whole log to be elected.
        if (lead.Closing.IsCancellationRequested) throw new NotLeadingException();
        await lead.AppendAsync(AgreedTopic.Tables, record.ToEntry(decided.Name).Bytes).ConfigureAwait(false);
        _recorded = record;
    }

    private async Task WaitAsync(Task signal, long milliseconds)
    {
        await signal.WaitAsync(TimeSpan.FromMilliseconds(milliseconds), parts.Time, lead.Lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (lead.Lost.IsCancellationRequested) throw new NotLeadingException();
    }

    private sealed class Invalidated(LeaderReadLeases leases, List<TableName> tables) : IDisposable
    {
        public void Dispose() => _ = leases.RevalidateAsync(tables);
    }
}
