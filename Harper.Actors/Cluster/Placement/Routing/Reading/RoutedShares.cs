using System.Collections.Immutable;
using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Routing;
using Harper.Core.Search;
using Harper.Core.Sql.Sharing;
using Harper.Core.Values;

namespace Harper.Actors.Routing;

/// <summary>Asks the holders of a routed table for their shares in blocks (ADR 39). That works only while the table is calm.</summary>
/// <param name="tick">Throws at the deadline.</param>
internal sealed class RoutedShares(RoutedReader reader, Layout layout, List<NodeName> nodes, Action tick, CancellationToken cancellation) : IShareReader
{
    private readonly RoutedTable _routed = reader.Routed;
    private readonly ImmutableArray<int> _among = RoutedReader.Among(layout, nodes);
    private readonly double _started = reader.Routed.Table.Now;

    public int Holders => nodes.Count;

    public RoutedReader Reader => reader;

    public Layout Layout => layout;

    public List<NodeName> Nodes => nodes;

    private Metrics.TableCounts? Counts { get; init; }

    private SoughtPlace? Place { get; init; }

    /// <summary>Null: the table is not calm, or the reader needs more of each record than its values.</summary>
    /// <param name="condition">All that the reader keeps match it.</param>
    public static RoutedShares? Of(RoutedReader reader, SearchCondition? condition, Metrics.TableCounts? counts, Action tick, CancellationToken cancellation)
    {
        var (routed, layout) = (reader.Routed, reader.Routed.Layout);
        if (reader.Watch is not null || !RoutedReads.IsCalm(RoutedReads.OwnHeader(routed, reader.AtLeast), layout)) return null;

        // The old holder of a strict record is not told at once that it has moved, so for a session it cannot answer alone.
        if (layout is { IsStrict: true, IsScattered: true } && reader.AtLeast is { Count: > 0 }) return null;
        var place = SoughtPlace.Of(layout, reader.Table, condition, routed.Steering.ListHolders);
        var nodes = reader.NodesToAsk(place, routed.IsPresent).FindAll(node => layout.IndexOf(node) >= 0);
        if (nodes.Count == 0 || !Cover(nodes)) return null;

        // Each node passes all its rows, so the fewest cost least. Every asker spares other nodes: those that stand before it.
        var (own, all) = (layout.IndexOf(routed.Self), layout.Nodes.Length);
        foreach (var spared in layout.IsScattered ? [] : nodes.OrderBy(node => (own - layout.IndexOf(node) + all) % all).ToList())
            if (spared != routed.Self && nodes.FindAll(node => node != spared) is [_, ..] rest && Cover(rest)) nodes = rest;
        return new RoutedShares(reader, layout, nodes, tick, cancellation) { Counts = counts, Place = place };

        bool Cover(List<NodeName> asked) => place?.IsCoveredBy(asked) == true || layout.IsCoveredBy(node => asked.Contains(node.Name));
    }

    /// <summary>The holder's side. Null: it cannot answer in blocks now.</summary>
    public static SharePage? Answer(RoutedTable routed, ulong layout, ShareQuestion question)
    {
        using var view = routed.Table.Database.OpenView();
        var table = routed.Table.In(view.Catalog) ?? throw Core.Operations.OperationError.NotFound("it has dropped the table");
        if (routed.Parted is { } parted) throw parted;
        if (question.IsTally && Twins.AreLikely(routed)) return null;
        if (routed.Keeper.IsMoving(table) || routed.Table.Tables?.Scans is not { } scans) return null;
        var page = view.StoreOf(table) is { } store && store.Table.Routing?.Layout.Id == layout
            ? ShareWalk.Answer(question, store, routed.Self, (rows, attributes) => scans.Open(store, rows, attributes, counts: null)) : null;
        return page is not null && question.IsTally ? page with { Latest = RoutedReader.StampsOf(routed.Shown) } : page;
    }

    /// <summary>The same for a reader on this node, without writing the page.</summary>
    public static async Task<(RoutedHeader Header, SharePage? Page)> AnswerHereAsync(
        RoutedTable routed, RoutedQuestion asked, ShareQuestion question, CancellationToken cancellation)
    {
        SharePage? page = null;
        var answer = await RoutedAnswers.AnswerAsync(routed, asked, () =>
        {
            page = routed.Parted is null ? Answer(routed, asked.LayoutId, question) : null;
            return Task.FromResult(ReadOnlyMemory<byte>.Empty);
        }, cancellation).ConfigureAwait(false);
        return (answer.Header, page);
    }

    /// <inheritdoc cref="Twins.AreNoneAsync"/>
    public Task<bool> HaveNoTwinsAsync() => Twins.AreNoneAsync(_routed, layout, Place, nodes, _started, cancellation);

    public async Task<SharePage?[]?> AskAsync(ShareQuestion?[] questions)
    {
        tick();

        // This node comes last, because it answers on this thread while the others work.
        var asking = new Task<SharePage?>[questions.Length];
        for (var holder = questions.Length - 1; holder >= 0; holder--)
            asking[holder] = questions[holder] is { } question ? AskAsync(nodes[holder], question with { Among = _among }) : Task.FromResult<SharePage?>(null);
        var pages = await Task.WhenAll(asking).ConfigureAwait(false);
        if (pages.Where((page, holder) => page is null && questions[holder] is not null).Any()) return null;
        var isTally = Array.Exists(questions, question => question is { IsTally: true });
        if (!await (isTally ? HaveNoTwinsAsync() : AreAtRestAsync()).ConfigureAwait(false)) return null;
        foreach (var (page, question) in pages.Zip(questions))
            if (page is not null) Note(page, question!);
        return pages;
    }

    private async Task<SharePage?> AskAsync(NodeName node, ShareQuestion question)
    {
        if (question.Statement.IsTyped && !_routed.Table.Holders.EvaluatesTyped(node)) return null;
        var atLeast = reader.WithOwnWrites(node) ?? ImmutableDictionary<NodeName, double>.Empty;
        if (node == _routed.Self)
        {
            var (header, page) = await AnswerHereAsync(_routed, new(ReadAnswers.Blocks, node, layout.Id, atLeast, default), question, cancellation)
                .ConfigureAwait(false);
            return IsCalm(header) ? page : null;
        }

        var (answer, _) = await _routed.AskAsync(node, ReadAnswers.Blocks, question.Write(), RowBorrowing.Patience, cancellation, atLeast, layout)
            .ConfigureAwait(false);
        try
        {
            return answer is { Body.IsEmpty: false } && IsCalm(answer.Header) ? SharePage.Read(answer.Body, question) : null;
        }
        catch (Exception malformed) when (malformed is InvalidDataException or ValueFormatException)
        {
            // The search of the records asks the node again, and says what is wrong with it.
            return null;
        }
    }

    /// <summary>Only when all have answered can each tell that no record has moved meanwhile.</summary>
    private async Task<bool> AreAtRestAsync() =>
        !layout.IsScattered || !(await Task.WhenAll(nodes.Select(IsAtRestAsync)).ConfigureAwait(false)).Contains(false);

    private async Task<bool> IsAtRestAsync(NodeName node)
    {
        var (header, rest, _) = await reader.AskAsync(
            node, ReadAnswers.Rest, StretchQuestion.OfKeys(default, descending: false), layout, TalliedStretch.Read, RowBorrowing.Patience, earlier: null,
            cancellation).ConfigureAwait(false);
        return header is not null && rest is not null && IsCalm(header);
    }

    /// <summary>A record that has moved since the scan began may be in the pages of both its places, or of neither.</summary>
    private bool IsCalm(RoutedHeader header) =>
        RoutedReads.IsCalm(header, layout) && (!layout.IsScattered || header.QuietMs > _routed.Table.Now - _started);

    /// <summary>Does for the rows of a page what <see cref="RoutedReader.See"/> does for a record.</summary>
    private void Note(SharePage page, ShareQuestion question)
    {
        reader.Session?.Saw(_routed.Table.Database.Name, page.Latest);
        Counts?.Read(page.Pieces.Sum(piece => piece.Rows.Length), page.Bytes);
        if (page.IsOwn || _routed.Table.Notes?.Disguised is not { } disguised) return;
        foreach (var (column, slot) in question.Sent.Index())
        {
            var name = Array.Find(question.Statement.Fields, field => field.Slot == slot).Name;
            foreach (var piece in page.Pieces) disguised.Note(name, piece.Columns[column], piece.Rows.Length);
        }
    }
}
