using Harper.Actors.Consensus;
using Harper.Actors.Dispatch;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Actors.Agreement;

/// <summary>
/// The <see cref="SequenceReserve"/>s of one database while this node leads. Draws and all that sets a counter reach the rounds in turns here, so a
/// reserve ends at the stored counter. Any thread may use it.
/// </summary>
internal sealed class LeaderSequences(ILeadership lead, DatabaseName database, LeaderCommits commits, AgreementParts parts)
{
    private readonly AsyncLock _turn = new(parts.ResumeWaiter);
    private readonly Dictionary<string, SequenceReserve> _reserves = [];

    /// <summary>The background draws whose values are not part of their reserves yet.</summary>
    private readonly Dictionary<string, (Task<Verdict> Drawing, int Count)> _refills = [];

    /// <summary>That of the latest round here, which names no later decision than an asker needs.</summary>
    private Stamp _last;

    private long NowMs => parts.Time.MonotonicMs();

    /// <summary>Whether a proposal may move or end a counter. The reservation of a range only advances it, which a reserve tolerates.</summary>
    public static bool Concerns(Proposal proposal) =>
        proposal.IsDrop || proposal.ChangesSchema
        || proposal.Request.Writes.Any(write => write.Table == HiddenTables.Sequences && write.Mode != WriteMode.Publish
            && !SequenceAllocation.IsReservation(write) && !Core.TransactionLog.ReplicationSlot.IsRow(write.Table, write.Key));

    /// <summary>What a proposal draws; null: it does something else.</summary>
    public static (SequenceDeclaration Sequence, int Count)? DrawnBy(Proposal proposal) =>
        proposal.Request is { Writes: [{ Mode: WriteMode.Put } write], Locks: null, Rows: null, Name: null } && write.Table == HiddenTables.Sequences
            ? SequenceCounter.Asked(write.Value) : null;

    public async Task<Verdict> DrawAsync(SequenceDeclaration sequence, int count, CancellationToken cancellation)
    {
        Task<Verdict> drawing;
        await lead.ConfirmReadAsync().ConfigureAwait(false);
        await _turn.EnterAsync(cancellation).ConfigureAwait(false);
        try
        {
            // Whatever fails from here on leaves a gap.
            _reserves.Remove(sequence.Id, out var reserve);
            if (reserve is not null && _refills.TryGetValue(sequence.Id, out var refill)
                && (refill.Drawing.IsCompleted || reserve.Left < count || reserve.Sequence != sequence))
                reserve = await RefilledAsync(reserve).ConfigureAwait(false);
            if (reserve is not null && reserve.Sequence != sequence) await GiveBackAsync(reserve, cancellation).ConfigureAwait(false);
            if (reserve?.Sequence != sequence || (reserve is { Left: 0, IsBusy: true } && !MayReserve(sequence)))
                reserve = SequenceReserve.None(sequence, NowMs);
            if (reserve is { Left: > 0 } or { IsBusy: true }) return await GiveAsync(reserve, count, cancellation).ConfigureAwait(false);
            _reserves[sequence.Id] = reserve.Passed(NowMs);
            drawing = StoreAsync(SequenceCounter.Drawing(sequence, count), cancellation);
            StartRefill(_reserves[sequence.Id]);
        }
        finally
        {
            _turn.Exit();
        }

        // It has its place in the line, and further draws may share its round.
        return await drawing.ConfigureAwait(false);
    }

    /// <summary>Makes all stored counters exact, for somebody who reads them.</summary>
    public async Task GiveBackAsync(CancellationToken cancellation)
    {
        await _turn.EnterAsync(cancellation).ConfigureAwait(false);
        try
        {
            await GiveBackAsync(static _ => true, cancellation).ConfigureAwait(false);
        }
        finally
        {
            _turn.Exit();
        }
    }

    /// <summary>Has a proposal that is no draw decided while all stored counters are exact.</summary>
    /// <remarks>It must pass the locks before it waits for its turn, since a repeat may wait for the attempt that frees them.</remarks>
    public async Task<Verdict> DecideAsync(Proposal proposal, CancellationToken cancellation)
    {
        await _turn.EnterAsync(cancellation).ConfigureAwait(false);
        try
        {
            await GiveBackAsync(static _ => true, cancellation).ConfigureAwait(false);
            return await commits.DecideAsync(proposal, cancellation).ConfigureAwait(false);
        }
        finally
        {
            _turn.Exit();
        }
    }

    /// <summary>Makes the counters of resting sequences exact, so that a later stop of this node leaves no gap.</summary>
    public async Task TendAsync()
    {
        if (lead.IsQuorumDistant || !_turn.TryEnter()) return;
        await GiveBackAsync(reserve => reserve.HasRested(NowMs), default).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _turn.Exit();
    }

    private bool MayReserve(SequenceDeclaration sequence) =>
        parts.Databases.Find(database)?.Engine.Catalog.Schema is { } schema && !SequenceReserve.IsDrawnInRounds(sequence, schema);

    private async Task<Verdict> GiveAsync(SequenceReserve reserve, int count, CancellationToken cancellation)
    {
        while (reserve.Left < count)
        {
            var drawn = Math.Max(0, count + reserve.Ahead(count) - reserve.Left);
            var verdict = await StoreAsync(SequenceCounter.Drawing(reserve.Sequence, drawn), cancellation).ConfigureAwait(false);
            if (verdict.Result is not CommitResult.Written { Drawn: { } stored }) return verdict;
            (reserve, _last) = (reserve.Filled(stored, drawn), verdict.Last);
        }

        _reserves[reserve.Sequence.Id] = reserve.Without(count, NowMs);
        StartRefill(_reserves[reserve.Sequence.Id]);
        return new Verdict(_last, new CommitResult.Written(_last, [true], []) { Drawn = reserve.Given });
    }

    private void StartRefill(SequenceReserve reserve)
    {
        var sequence = reserve.Sequence;
        if (!lead.IsQuorumDistant || _refills.ContainsKey(sequence.Id) || !MayReserve(sequence)) return;
        using var view = reserve.Given.IsGiven ? null : parts.Databases.Find(database)?.OpenView();
        var count = reserve.Refill(view is null ? reserve.Given : SequenceCounter.In(view, sequence));
        if (count > 0) _refills[sequence.Id] = (StoreAsync(SequenceCounter.Drawing(sequence, count), default), count);
    }

    /// <summary>Waits for the background draw of a reserve, if it has one. A draw that has failed leaves at most a gap.</summary>
    private async ValueTask<SequenceReserve> RefilledAsync(SequenceReserve reserve)
    {
        if (!_refills.Remove(reserve.Sequence.Id, out var refill)) return reserve;
        await ((Task)refill.Drawing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!refill.Drawing.IsCompletedSuccessfully) return reserve;
        var verdict = await refill.Drawing.ConfigureAwait(false);
        if (verdict.Result is not CommitResult.Written { Drawn: { } stored }) return reserve;
        _last = verdict.Last;
        return reserve.Filled(stored, refill.Count);
    }

    private async Task GiveBackAsync(Func<SequenceReserve, bool> isMeant, CancellationToken cancellation)
    {
        List<Task> storing = [];
        foreach (var reserve in _reserves.Values.Where(isMeant).ToList())
        {
            _reserves.Remove(reserve.Sequence.Id);
            storing.Add(GiveBackAsync(await RefilledAsync(reserve).ConfigureAwait(false), cancellation));
        }

        await Task.WhenAll(storing).ConfigureAwait(false);
    }

    private Task GiveBackAsync(SequenceReserve reserve, CancellationToken cancellation) =>
        reserve.Left == 0 ? Task.CompletedTask : StoreAsync(reserve.GivingBack(), cancellation);

    private Task<Verdict> StoreAsync(LocalWrite write, CancellationToken cancellation)
    {
        var request = new CommitRequest.Local([write], null) { Bytes = write.Key.Length + write.Value.Values.Length };
        return commits.DecideAsync(new Proposal(database, [(write.Table, [])], request), cancellation);
    }
}
