using System.Collections.Immutable;
using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Sessions;

namespace Harper.Actors.Routing;

/// <summary>Reads the routed tables of one copy through their replicas, for a peer that keeps their rows. One stream uses it.</summary>
internal sealed class ReplicaCopy(SuppliedTables kept, CopyPlan plan, int pageRows)
{
    public const byte Topic = 54;

    private Task<RowPage?> _fetching = Task.FromResult<RowPage?>(null);
    private CopyPlace? _at;
    private SumBarrier? _barrier;

    /// <summary>The copy reads on when this has ended.</summary>
    public Task Pending => _fetching;

    public static ReadOnlyMemory<byte> Answer(RoutedTable routed, ReadOnlyMemory<byte> question)
    {
        using var view = routed.Table.Database.OpenView();
        return RowPage.Answer(view, routed.Table.In(view.Catalog) ?? throw OperationError.NotFound("it has dropped the table"), question);
    }

    /// <summary>The plan for the next chunk.</summary>
    public CopyPlan PlanFor(DatabaseCatalog catalog) => !catalog.HasRoutedTables ? plan : plan with
    {
        Pages = new CopiedPages([.. kept.In(catalog).Keys.Where(name => catalog.Find(name)!.IsRouted)], _at, SuppliedTables.OutcomeOf(_fetching))
        {
            KnowsSums = kept.In(catalog).Values.All(KnowsSums),
            Local = [.. kept.HandedUp(catalog)],
        },
    };

    public void Fetch(CopyPlace at, DatabaseCatalog catalog)
    {
        if (kept.In(catalog).GetValueOrDefault(at.Table!.Value) is not { } table) return;
        (_at, _fetching) = (at, kept.TryAsync(table, ReadWithSumsAsync(table, at.After), static _ => null));
    }

    private bool KnowsSums(SpreadTable table) => !(table.Tables?.Peers.LevelOf(kept.Peer, table) < PeerLevel.Attaching);

    private async Task<RowPage> ReadWithSumsAsync(SpreadTable table, RecordKey? after)
    {
        var page = await ReadAsync(table.Routed, after).ConfigureAwait(false);
        if (KnowsSums(table)) return page;
        if (_barrier?.Table != table) _barrier = new SumBarrier(table, kept.Peer, plan.Vector);
        if (_barrier.Passes(page)) return page;
        await _barrier.ListenAsync().ConfigureAwait(false);
        return await _barrier.CompleteAsync(await ReadAsync(table.Routed, after).ConfigureAwait(false)).ConfigureAwait(false);
    }

    private async Task<RowPage> ReadAsync(RoutedTable routed, RecordKey? after)
    {
        var (members, began, pages) = (routed.Members, routed.Table.Now, new List<RowPage>());
        var asked = members.RemoveAll(node => !routed.IsPresent(node));
        if (members.Except(asked).Where(node => !HasDelivered(routed, node)).ToList() is [_, ..] away)
            throw new OperationError(502, $"a copy needs the last writes of {string.Join(", ", away)}");
        var areAll = asked.Length == members.Length;
        var versions = plan.Vector.Where(origin => members.Contains(origin.Key) || (!areAll && routed.Table.IsPeer(origin.Key))).ToImmutableDictionary();
        var headers = await AskAsync(versions).ConfigureAwait(false);

        // The peer would keep a deleted row for good, because no log shows that it is removed again (rule 47).
        if (headers.Find(Keeping.DeletedRows.MayBeOn) is { } restored)
            throw new OperationError(502, $"{restored.Node} was restored, and has not yet removed the records that were deleted since");
        if (!(areAll ? Completeness.OfTable(headers, areAll) : RoutedReads.AreFresh(headers, some => Completeness.OfTable(some, areAll))))
            throw RoutedReads.Incomplete(routed, []);

        // A row that moves while the nodes are asked may be in no answer. Its new holder has it by the second round.
        if (headers.Exists(header => !header.HasReached || header.IsBehind || header.QuietMs <= routed.Table.Now - began))
            await AskAsync(null).ConfigureAwait(false);
        var page = RowPage.Unite(pages, ExpiryRule.Of(routed.Table.Definition ?? throw RoutedReads.Dropped(routed.Table)));
        if (page.Rows.Any(each => each.Row.IsSeen(began) && !IsWhole(each.Row))) throw RoutedReads.Incomplete(routed, []);
        await Following.RoutedBlobs.BringAsync(routed, page.Rows.Select(each => each.Row), CancellationToken.None).ConfigureAwait(false);
        await new OwedRows(kept.Peer, routed.Table.Database).NoteSentAsync(routed, page.Rows.Select(each => each.Row)).ConfigureAwait(false);
        return page with { Rows = page.Rows.RemoveAll(each => !IsWhole(each.Row)) };

        static bool IsWhole(Row row) => !row.HasValues || PartialRow.IsWhole(row.Value) || Referral.Is(row.Value);

        async Task<List<RoutedHeader>> AskAsync(ImmutableDictionary<NodeName, double>? atLeast)
        {
            var answers = await Task.WhenAll(asked.Select(node =>
                routed.AskAsync(node, Topic, RowPage.Question(after, pageRows), RoutedReads.LongPatience, default, atLeast))).ConfigureAwait(false);
            foreach (var (node, (answer, failure)) in asked.Zip(answers))
                pages.Add(RowPage.Read((answer ?? throw new OperationError(502, $"{node} does not give its rows ({failure})")).Body));
            return [.. answers.Select(each => each.Answer!.Header)];
        }
    }

    /// <summary>The copy's vector must pass over no write that only an absent node has.</summary>
    private bool HasDelivered(RoutedTable routed, NodeName node) => !plan.Vector.TryGetValue(node, out var version) || routed.HasDelivered(node, version);
}
