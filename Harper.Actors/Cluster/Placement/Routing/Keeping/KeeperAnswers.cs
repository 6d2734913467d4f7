using System.Collections.Immutable;
using Harper.Actors.Data;
using Harper.Actors.Residency;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;

namespace Harper.Actors.Routing.Keeping;

/// <summary>Answers the slow path of other nodes, and only under their own layout: under another, this node may be about to drop what it vouches for.</summary>
internal static class KeeperAnswers
{
    public static async Task<ReadOnlyMemory<byte>> AnswerAsync(RoutedTable routed, RoutedQuestion question, CancellationToken cancellation)
    {
        var (routing, (keys, details)) = (RoutingOf(routed, question), HandOver.Read(question.Body));
        var answer = question.Topic switch
        {
            HandOver.Prints or HandOver.PrintsWithRun => await VouchAsync(routed.Table, keys).ConfigureAwait(false),
            HandOver.Rows => HandOver.Write(RowsOf(routed.Table, keys)),
            HandOver.Take or HandOver.TakeWithRun => HandOver.Write(
                await TakeAsync(routed, routing.Layout, HandOver.ReadRows(details, keys), question.Asker, cancellation).ConfigureAwait(false)),
            HandOver.Drop when IsUnreachable(routed, routing.Layout, question.Asker) => throw new OperationError(503, "it cannot reach this node"),

            // The new replicas ignore the settled part of what an attached node hands over, so this node must hand that over itself (rule 47).
            HandOver.Drop when routing.IsAttached(question.Asker) => HandOver.Write(Array.ConvertAll(keys, _ => Handling.Done)),
            HandOver.Drop => HandOver.Write(
                await DropAsync(routed, routing, [.. keys.Zip(HolderAnswer.ReadFingerprints(details, keys.Length))], null).ConfigureAwait(false)),
            HandOver.Placed => HandOver.WriteVersions(routed.Table.Database.Engine.Positions.Head, routed.Keeper.PlacedOn(question.Asker, routing)),
            HandOver.Forgotten => HandOver.WriteVersions(routed.Table.Definition is { } table ? routed.Table.Database.Engine.ForgotTo(table) : 0),
            _ => throw OperationError.Bad(HolderAnswers.UnknownTopic),
        };
        RoutingOf(routed, question);
        return question.Topic is HandOver.PrintsWithRun or HandOver.TakeWithRun
            ? HandOver.WithRun(routed.Table.Database.Engine.Counts.SyncedRun, answer)
            : answer;
    }

    public static async Task<Handling[]> TakeAsync(
        RoutedTable routed, Layout layout, ImmutableArray<(RecordKey Key, Row Row)> rows, NodeName? from, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var held = rows.Where(each => !layout.IsStrict || layout.Holds(routed.Self, each.Key, each.Row)).Select(each => each.Row);
        await Following.RoutedBlobs.BringAsync(routed, held, cancellation).ConfigureAwait(false);
        var bytes = rows.Sum(each => (long)each.Row.Value.Values.Length);
        var request = new CommitRequest.TakeRows(routed.Table.Name, layout, rows) { Bytes = bytes, From = from };
        var taken = await routed.Table.Database.CommitOrThrowAsync<CommitResult.Kept>(request).ConfigureAwait(false);
        routed.Keeper.Count(taken: taken.Changed);
        return HandOver.OutcomesOf(taken);
    }

    /// <param name="readAt">The head of the log before the rows were read; null: another node has read them.</param>
    public static async Task<Handling[]> DropAsync(
        RoutedTable routed, TableRouting routing, ImmutableArray<(RecordKey Key, ulong Fingerprint)> rows, double? readAt, bool wereDeleted = false,
        bool withholds = false)
    {
        using var dropping = routed.Dropping();
        var request = new CommitRequest.DropRows(routed.Table.Name, routing, rows) { ReadAt = readAt, WereDeleted = wereDeleted, Withholds = withholds };
        var dropped = await routed.Table.Database.CommitOrThrowAsync<CommitResult.Kept>(request).ConfigureAwait(false);
        routed.Keeper.Count(dropped: dropped.Changed);
        return HandOver.OutcomesOf(dropped);
    }

    /// <summary>This node may have handed on a version of the row that the asker has replaced. It keeps its own until it has compared them (rule 44).</summary>
    private static bool IsUnreachable(RoutedTable routed, Layout layout, NodeName asker) => layout.IndexOf(asker) >= 0 && !routed.IsPresent(asker);

    private static async Task<ReadOnlyMemory<byte>> VouchAsync(SpreadTable table, RecordKey[] keys)
    {
        ulong[] prints = [.. RowsOf(table, keys).Select(RowUnion.Fingerprint)];
        if (Array.Exists(prints, print => print != 0))
            await table.Database.CommitOrThrowAsync<CommitResult.Maintained>(new CommitRequest.Sync()).ConfigureAwait(false);
        return HolderAnswer.Of(prints);
    }

    private static IEnumerable<Row?> RowsOf(SpreadTable table, RecordKey[] keys)
    {
        using var view = table.Database.OpenView();
        var definition = table.In(view.Catalog) ?? throw OperationError.NotFound("it has dropped the table");
        foreach (var key in keys) yield return view.ReadRow(definition, key) is { IsPassing: false } row ? CounterSums.ToUnite(row, definition) : null;
    }

    private static TableRouting RoutingOf(RoutedTable routed, RoutedQuestion question) =>
        routed.Routing is { } routing && routing.Layout.Id == question.LayoutId ? routing : throw new OperationError(503, "it places the records otherwise");
}
