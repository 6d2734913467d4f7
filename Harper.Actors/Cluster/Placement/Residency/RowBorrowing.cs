using System.Collections.Concurrent;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Residency;
using Harper.Core.Schema;

namespace Harper.Actors.Residency;

/// <summary>Fetches the values that partial rows lack (R-SHD-06). For each row it asks one node after the other, the likeliest first.</summary>
internal sealed class RowBorrowing(SpreadTable table, TableDefinition definition)
{
    /// <summary>How long a reader waits for one node at first, since another may have the record too.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>How long a reader waits for one batch in all.</summary>
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(10);

    /// <summary>So many nodes on the other side of the centre's border are asked for a value that no member has.</summary>
    private const int MostBeyond = 32;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly ConcurrentDictionary<NodeName, string> _failures = new();

    /// <summary>Rows are then fetched in <see cref="RowBatches"/>. A client would rather ask another node.</summary>
    public bool IsRebalancing { get; init; }

    /// <summary>Why rows stayed partial, beginning with the original's words (R-SHD-12).</summary>
    public OperationError Failure => new(502, _failures.IsEmpty
        ? $"A record of {table} is whole on no node that this one knows: 'residency_status' says more"
        : $"No connection to any other nodes are available: {string.Join(", ", _failures.ToArray().OrderBy(each => each.Key).Select(each => $"{each.Key} ({each.Value})"))}");

    /// <summary>Tries several times, because values may move from a node that was not asked yet to one that was. Loans that cannot be met stay open.</summary>
    /// <returns>False: the deadline has passed.</returns>
    public async Task<bool> ForReaderAsync(IReadOnlyList<RowLoan> loans, Sieve? sieve, ReferredHolders referred, CancellationToken cancellation)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        late.CancelAfter(Deadline);
        try
        {
            if (sieve is not null) await SiftAsync(loans, sieve, late.Token).ConfigureAwait(false);
            for (var sweep = 0; sweep < 3 && loans.Any(loan => loan.IsOpen); sweep++)
            {
                await Task.Delay(Pause * sweep, late.Token).ConfigureAwait(false);
                var patience = sweep == 0 ? Patience : Deadline;
                await SweepAsync(loans, table.Share().Map, patience, onlyPresent: false, late.Token).ConfigureAwait(false);
                List<NodeName>? sources = null;
                await Task.WhenAll(loans.Where(loan => loan.IsReferral && loan.IsOpen)
                    .Select(loan => FollowAsync(loan, referred, sources ??= referred.SourcesOf(table), patience, late.Token))).ConfigureAwait(false);
                if (loans.Any(loan => loan.IsOpen)) LookHere(loans);
            }

            return true;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // The first sweep has noted which nodes are silent.
            return false;
        }
    }

    public async Task SweepAsync(IReadOnlyList<RowLoan> loans, HolderMap map, TimeSpan patience, bool onlyPresent, CancellationToken cancellation)
    {
        var silent = new HashSet<NodeName>();
        var open = loans.Where(loan => loan.IsOpen && !loan.IsReferral).Select(loan => (Loan: loan, Nodes: LendersOf(loan, map, onlyPresent))).ToList();
        for (var round = 0; ; round++)
        {
            open.RemoveAll(each => !each.Loan.IsOpen || round >= each.Nodes.Length);
            if (open.Count == 0) return;
            var asked = open.GroupBy(each => each.Nodes[round], each => each.Loan).Where(group => !silent.Contains(group.Key)).ToList();
            await Task.WhenAll(asked.Select(group => FetchAsync(group.Key, [.. group], patience, cancellation))).ConfigureAwait(false);
            silent.UnionWith(asked.Select(group => group.Key).Where(_failures.ContainsKey));
        }
    }

    /// <summary>Lets the likeliest holder of each row test it. A row about which that holder says nothing, or which it has under other stamps, stays open.</summary>
    private Task SiftAsync(IEnumerable<RowLoan> loans, Sieve sieve, CancellationToken cancellation)
    {
        var map = table.Share().Map;

        // A fingerprint does not tell whether the holder has the additions to a counter.
        var groups = loans.Where(loan => loan.IsOpen && !loan.IsReferral && loan.Own.Adds.IsEmpty).GroupBy(loan => LendersOf(loan, map, onlyPresent: true).FirstOrDefault());
        return Task.WhenAll(groups.Where(group => group.Key != default).Select(async group =>
        {
            var question = table.Question(HolderTopic.Misfits) with { Keys = [.. group.Select(loan => loan.Key)], Sieve = sieve };
            var (misfits, _) = await table.AskAsync(group.Key, question, bytes => HolderAnswer.ReadFingerprints(bytes, question.Keys.Count), Patience, cancellation).ConfigureAwait(false);
            foreach (var (loan, misfit) in group.Zip(misfits ?? [])) loan.IsRuledOut = misfit == PartialRow.Fingerprint(loan.Own);
        }));
    }

    private NodeName[] LendersOf(RowLoan loan, HolderMap map, bool onlyPresent) =>
    [
        .. map.Rank(table.PlacementOf(definition, loan.Key, loan.Own, out var seed) ?? Placement.Everywhere, seed)
            .Where(node => node.Name != table.Self && (!onlyPresent || node.State == HolderState.Present)).OrderBy(node => node.State).Select(node => node.Name),
        .. map.Nodes.All(node => node.State == HolderState.Present) ? table.Roles?.Beyond.Take(MostBeyond) ?? [] : [],
    ];

    /// <summary>Asks the named holders and then all other nodes, because an original does not tell this node when a record moves between others.</summary>
    private async Task FollowAsync(RowLoan loan, ReferredHolders referred, List<NodeName> sources, TimeSpan patience, CancellationToken cancellation)
    {
        var named = Referral.HoldersOf(loan.Seen!.Value);
        foreach (var stranger in named.Remove(table.Self).Except(sources)) _failures[stranger] = "this node does not take the table from it";
        foreach (var node in sources.OrderByDescending(node => named.Contains(node)))
        {
            var (record, failure) = await referred.AskAsync(node, table, loan.Key, patience, cancellation).ConfigureAwait(false);
            if (record is not null && Referral.Resolve(loan.Seen, definition.PrimaryKey, node, record) is { } whole)
            {
                loan.Seen = whole;
                return;
            }

            if (named.Contains(node)) _failures[node] = failure ?? "it does not have the record whole";
        }
    }

    private Task FetchAsync(NodeName node, List<RowLoan> loans, TimeSpan patience, CancellationToken cancellation) => IsRebalancing
        ? table.Batches.TransferAsync(node, loans, loan => PartialRow.Weight(loan.Own.Value), batch => AskAsync(node, batch, patience, cancellation))
        : AskAsync(node, loans, patience, cancellation);

    private async Task<bool> AskAsync(NodeName node, List<RowLoan> batch, TimeSpan patience, CancellationToken cancellation)
    {
        var loans = batch.ToDictionary(loan => loan.Key);
        var question = table.Question(HolderTopic.Rows) with { Keys = [.. loans.Keys] };
        var (rows, failure) = await table.AskAsync(node, question, bytes => HolderAnswer.ReadRows(bytes, question), patience, cancellation).ConfigureAwait(false);
        if (failure is null) _failures.TryRemove(node, out _);
        else _failures[node] = failure;
        foreach (var lent in rows ?? []) loans[lent.Key].Take(lent);
        return failure is null;
    }

    /// <summary>Since the reader's snapshot, the record may have moved to this node, or may have been deleted and forgotten.</summary>
    private void LookHere(IReadOnlyList<RowLoan> loans)
    {
        using var view = HolderAnswers.OpenView(table.Database, out var through);
        if (table.In(view.Catalog) is null) return;
        foreach (var loan in loans.Where(loan => loan.IsOpen))
        {
            if (view.ReadRow(definition, loan.Key) is { } row && row.IsSeen(view.Now)) loan.Take(new LentRow(table.Name, loan.Key, row, through));
            else loan.Seen = null;
        }
    }
}
