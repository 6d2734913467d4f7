using System.Collections.Immutable;
using Harper.Actors.Data;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;

namespace Harper.Actors.Residency;

/// <summary>What became of a row that was looked at.</summary>
internal enum RowOutcome
{
    InPlace,

    /// <summary>A holder is away. The row stays as it is until that node is back or lost.</summary>
    Deferred,

    /// <summary>The row is whole here, and stays so until its holders vouch for it.</summary>
    Kept,

    /// <summary>The row is partial here, and not known to be whole on all its holders.</summary>
    Unproven,

    /// <summary>The row is partial here, and no node has lent its values.</summary>
    Missing,
}

/// <summary>Puts one batch of rows in place: fetches the values that this node shall hold, and gives up those for which all holders vouch (rule 31).</summary>
/// <param name="isOverdue">Whether the holders of a row have failed to vouch for so long that this node keeps a copy meanwhile.</param>
internal sealed class RowPlacing(SpreadTable table, TableDefinition definition, Sharing sharing, Func<RecordKey, bool> isOverdue)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>Read before the rows are.</summary>
    private readonly long _partialSums = table.Database.Engine.Statistics.PartialSums;
    private readonly List<Item> _items = [];
    private long _bytes;

    public bool IsFull => _items.Count >= HolderQuestion.MaxKeys || _bytes >= SpreadTable.BatchBytes;

    public IReadOnlyList<Item> Items => _items;

    public void Add(RecordKey key, Row row)
    {
        _items.Add(new Item(new RowLoan(key, row)));
        _bytes += PartialRow.Weight(row.Value);
    }

    public async Task RunAsync(CancellationToken cancellation)
    {
        foreach (var item in _items) item.Choice = await table.ChooseAsync(definition, sharing, item.Key, item.Loan.Own, cancellation).ConfigureAwait(false);
        var lacking = _items.FindAll(IsLacking);
        var borrowing = new RowBorrowing(table, definition) { IsRebalancing = true };
        await borrowing.SweepAsync(lacking.ConvertAll(item => item.Loan), sharing.Map, Patience, onlyPresent: true, cancellation).ConfigureAwait(false);

        // An application needs the record only for a moment. The deciding attribute of a table's rule has to be stored.
        if (definition.Residency!.Rule.IsOfApplication)
            foreach (var item in lacking) item.Choice ??= await table.ChooseAsync(definition, sharing, item.Key, item.Loan.Seen!, cancellation).ConfigureAwait(false);
        await FillAsync(lacking.FindAll(IsLacking)).ConfigureAwait(false);
        await ReleaseAsync(_items.FindAll(item => !IsLacking(item) && item.Choice?.Includes(table.Self) == false), cancellation).ConfigureAwait(false);
    }

    private bool IsLacking(Item item) => !item.WasWhole && (item.Choice?.Includes(table.Self) != false || isOverdue(item.Key));

    private async Task FillAsync(List<Item> items)
    {
        if (items.Count == 0) return;
        var lent = items.SelectMany(item => item.Loan.Lent).ToImmutableArray();
        var request = new CommitRequest.FillValues(lent, _partialSums) { Bytes = lent.Sum(each => (long)each.Row.Value.Values.Length) };
        var filled = await table.Database.CommitOrThrowAsync<CommitResult.Maintained>(request).ConfigureAwait(false);
        table.Status = table.Status with { Fetched = table.Status.Fetched + filled.Count };

        using var view = table.Database.OpenView();
        foreach (var item in items)
        {
            if (view.ReadRow(definition, item.Key) is { } row && !PartialRow.IsWhole(row.Value)) item.Outcome = item.Loan.IsOpen ? RowOutcome.Missing : RowOutcome.Unproven;
            else if (item.Choice?.Includes(table.Self) != true) item.Outcome = RowOutcome.Kept;
        }
    }

    private async Task ReleaseAsync(List<Item> items, CancellationToken cancellation)
    {
        if (items.Count == 0) return;
        var leaving = items.FindAll(item => !ReferenceEquals(PartialRow.Release(item.Loan.Own, definition), item.Loan.Own));
        table.Leaving = leaving.Select(item => item.Key).ToHashSet();
        try
        {
            await AskHoldersAsync(items, cancellation).ConfigureAwait(false);
            leaving.RemoveAll(item => item.Outcome != RowOutcome.InPlace);

            // Searches must know where the values lie before they are gone from here.
            var vouched = items.Where(item => item.Outcome == RowOutcome.InPlace);
            table.Status = table.Status with { Coverage = vouched.Aggregate(table.Status.Coverage, (coverage, item) => coverage?.With(item.Vouching!)) };
            if (leaving.Count == 0) return;
            var request = new CommitRequest.ReleaseValues(table.Name, [.. leaving.Select(item => (item.Key, item.Fingerprint))]);
            var released = await table.Database.CommitOrThrowAsync<CommitResult.Maintained>(request).ConfigureAwait(false);
            table.Status = table.Status with { Released = table.Status.Released + released.Count, ReleasedAt = table.Now };
        }
        finally
        {
            table.Leaving = ImmutableHashSet<RecordKey>.Empty;
        }
    }

    private async Task AskHoldersAsync(List<Item> items, CancellationToken cancellation)
    {
        var present = sharing.Map.Nodes.Where(node => node.State == HolderState.Present);
        var refused = (await Task.WhenAll(present.Select(RefusedByAsync)).ConfigureAwait(false)).SelectMany(each => each).ToHashSet();
        foreach (var item in items)
        {
            var holders = item.Choice!.Value.Holders;
            var asked = holders.RemoveAll(node => node.State != HolderState.Present);
            if (refused.Contains(item)) item.Outcome = item.WasWhole ? RowOutcome.Kept : RowOutcome.Unproven;
            else if (asked.IsEmpty || asked.Length < holders.Length) item.Outcome = RowOutcome.Deferred;
            if (item.Outcome == RowOutcome.InPlace || (item.Outcome == RowOutcome.Deferred && !item.WasWhole)) item.Vouching = asked;
        }

        async Task<IEnumerable<Item>> RefusedByAsync(HolderNode node)
        {
            var held = items.FindAll(item => item.Choice!.Value.Includes(node.Name));
            if (held.Count == 0) return [];
            var question = table.Question(HolderTopic.Fingerprints) with { Keys = held.ConvertAll(item => item.Key) };
            var (theirs, _) = await table.AskAsync(node.Name, question, bytes => HolderAnswer.ReadFingerprints(bytes, held.Count), Patience, cancellation).ConfigureAwait(false);
            return held.Where((item, i) => theirs?[i] != item.Fingerprint);
        }
    }

    internal sealed class Item(RowLoan loan)
    {
        public RowLoan Loan { get; } = loan;

        public RecordKey Key => Loan.Key;

        public bool WasWhole { get; } = !loan.IsOpen;

        public ulong Fingerprint => PartialRow.Fingerprint(Loan.Own);

        public HolderChoice? Choice { get; set; }

        public RowOutcome Outcome { get; set; }

        /// <summary>The nodes on which this one relies for the row; null: on none.</summary>
        public IReadOnlyCollection<HolderNode>? Vouching { get; set; }
    }
}
