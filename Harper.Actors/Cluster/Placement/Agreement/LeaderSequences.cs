using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Actors.Agreement;

/// <summary>
/// The <see cref="SequenceReserve"/>s of one database while this node leads. All that moves a counter takes turns here, so a reserve always ends at the
/// stored counter. Any thread may use it.
/// </summary>
internal sealed class LeaderSequences(DatabaseName database, LeaderLocks locks, Rounds rounds)
{
    private readonly SemaphoreSlim _turn = new(1);
    private readonly Dictionary<string, SequenceReserve> _reserves = [];

    /// <summary>That of the latest round here, which names no later decision than an asker needs.</summary>
    private Stamp _last;

    private static long NowMs => Environment.TickCount64;

    /// <summary>Whether a proposal may move or end a counter.</summary>
    public static bool Concerns(Proposal proposal) =>
        proposal.IsDrop || proposal.ChangesSchema || proposal.Request.Writes.Any(write => write.Table == HiddenTables.Sequences);

    /// <summary>What a proposal draws; null: it does something else.</summary>
    public static (SequenceDeclaration Sequence, int Count)? DrawnBy(Proposal proposal) =>
        proposal.Request is { Writes: [{ Mode: WriteMode.Put } write], Locks: null, Rows: null, Name: null } && write.Table == HiddenTables.Sequences
            ? SequenceCounter.Asked(write.Value) : null;

    public async Task<Verdict> DrawAsync(SequenceDeclaration sequence, int count, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            // Whatever fails from here on leaves a gap.
            _reserves.Remove(sequence.Id, out var reserve);
            if (reserve is not null && reserve.Sequence != sequence) await GiveBackAsync(reserve, cancellation).ConfigureAwait(false);
            if (reserve?.Sequence != sequence) reserve = SequenceReserve.None(sequence, NowMs);
            if (reserve.Left < count || !locks.IsConfirmed(database))
            {
                var drawn = Math.Max(0, count + reserve.Ahead(count) - reserve.Left);
                var verdict = await StoreAsync(SequenceCounter.Drawing(sequence, drawn), cancellation).ConfigureAwait(false);
                if (verdict.Result is not CommitResult.Written { Drawn: { } stored }) return verdict;
                (reserve, _last) = (reserve.Filled(stored, drawn), verdict.Last);
            }

            _reserves[sequence.Id] = reserve.Without(count, NowMs);
            return new Verdict(_last, new CommitResult.Written(_last, [true], []) { Drawn = reserve.Given });
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Makes all stored counters exact, for somebody who reads them.</summary>
    public async Task GiveBackAsync(CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            await GiveBackAsync(static _ => true, cancellation).ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Has a proposal that is no draw decided while all stored counters are exact.</summary>
    public async Task<Verdict> DecideAsync(Proposal proposal, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            await GiveBackAsync(static _ => true, cancellation).ConfigureAwait(false);
            return await locks.DecideAsync(proposal, rounds, cancellation).ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Makes the counters of resting sequences exact, so that a later stop of this node leaves no gap.</summary>
    public async Task TendAsync()
    {
        if (!await _turn.WaitAsync(0).ConfigureAwait(false)) return;
        await GiveBackAsync(static reserve => reserve.HasRested(NowMs), default).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _turn.Release();
    }

    private async Task GiveBackAsync(Func<SequenceReserve, bool> isMeant, CancellationToken cancellation)
    {
        foreach (var reserve in _reserves.Values.Where(isMeant).ToList())
        {
            _reserves.Remove(reserve.Sequence.Id);
            await GiveBackAsync(reserve, cancellation).ConfigureAwait(false);
        }
    }

    private Task GiveBackAsync(SequenceReserve reserve, CancellationToken cancellation) =>
        reserve.Left == 0 ? Task.CompletedTask : StoreAsync(reserve.Given.ToWrite(reserve.Sequence), cancellation);

    private Task<Verdict> StoreAsync(LocalWrite write, CancellationToken cancellation)
    {
        var request = new CommitRequest.Local([write], null) { Bytes = write.Key.Length + write.Value.Values.Length };
        return locks.ConfirmAsync(database, () => rounds.DecideAsync(new Proposal(database, [(write.Table, [])], request), cancellation));
    }
}
