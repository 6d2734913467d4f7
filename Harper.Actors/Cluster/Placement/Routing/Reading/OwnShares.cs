using System.Collections.Immutable;
using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Routing;
using Harper.Core.Search;
using Harper.Core.Sql.Sharing;

namespace Harper.Actors.Routing;

/// <summary>Runs a join on the shares that it is given. Null: see <see cref="ShareJoin.RunAsync"/>.</summary>
internal delegate Task<ReadOnlyMemory<byte>?> ShareJoiner(DatabaseName database, JoinedPart part, OwnShares shares, CancellationToken cancellation);

/// <summary>This node's shares of routed tables, for a join that it runs as one of their holders (ADR 38).</summary>
internal sealed class OwnShares(SpreadTable leader, NodeName asker, JoinedPart part, CancellationToken cancellation)
{
    /// <summary>After this time the asker joins by itself.</summary>
    public static readonly TimeSpan Patience = RoutedReads.LongPatience;

    private CancellationToken Cancellation => cancellation;

    /// <summary>The groups as a <see cref="ShownAnswer"/>. Empty: this node cannot tell.</summary>
    public static async Task<ReadOnlyMemory<byte>> AnswerAsync(SpreadTable leader, NodeName asker, JoinedPart part, CancellationToken cancellation)
    {
        if (leader.Tables?.Joiner is not { } join) return default;
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        late.CancelAfter(Patience);
        await Task.Yield();
        try
        {
            var shares = new OwnShares(leader, asker, part, late.Token);
            return await join(leader.Database.Name, part, shares, late.Token).ConfigureAwait(false) is { } groups
                && await shares.AreInPlaceAsync().ConfigureAwait(false) ? new ShownAnswer(leader.Routed.Shown, groups).Write() : default;
        }
        catch (Exception failure) when (failure is OperationError || (failure is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            // The asker reads the tables instead, and meets the failure itself if it is one of the statement.
            return default;
        }
    }

    /// <summary>Null: the table is no longer routed.</summary>
    public IShareReader? Of(TableName name, SearchQuery query) =>
        Array.Find(part.Tables, table => table.Name == name) is { Layout: not 0 } sent && leader.Tables!.RoutedOf(leader.Database, name) is { } routed
            ? new Reader(this, routed, new RoutedQuestion(ReadAnswers.Blocks, asker, sent.Layout, sent.AtLeast, default),
                query.TakesAllHeld ? [routed.Layout.IndexOf(routed.Self)] : part.Among)
            : null;

    /// <summary>A join of several routed tables has all its pairs only if no record lies apart from its value.</summary>
    private async Task<bool> AreInPlaceAsync()
    {
        if (part.Tables.Count(table => table.Layout != 0) < 2) return true;
        using var view = leader.Database.OpenView();
        foreach (var sent in part.Tables.Where(table => table.Layout != 0).DistinctBy(table => table.Name))
        {
            if (view.Catalog.Find(sent.Name) is not { Routing.Layout: var layout } table || layout.Id != sent.Layout) return false;
            if (layout.Rule.By is not { } by) continue;
            if (view.StoreOf(table) is not { } store || leader.Tables!.Scans is not { } scans) return false;
            using var blocks = scans.Open(store, store.AllRows, [by, HoldersColumn.NameOf(layout)], counts: null);
            for (var copies = SoughtPlace.UsualCopies(layout); blocks.Next() is { } block; cancellation.ThrowIfCancellationRequested())
            {
                if (!AlikeTables.AreInPlace(block, copies)) return false;
                if (!block.WasKept) await Task.Yield();
            }
        }

        return true;
    }

    private sealed class Reader(OwnShares shares, RoutedTable routed, RoutedQuestion asked, ImmutableArray<int> among) : IShareReader
    {
        public int Holders => 1;

        public async Task<SharePage?[]?> AskAsync(ShareQuestion?[] questions) =>
            await RoutedShares.AnswerHereAsync(routed, asked, questions[0]! with { Among = among }, shares.Cancellation).ConfigureAwait(false)
                is (var header, { } page) && header.LayoutId == asked.LayoutId && RoutedReads.IsCalm(header, routed.Layout)
            && !Twins.AreLikely(routed) ? [page] : null;
    }
}
