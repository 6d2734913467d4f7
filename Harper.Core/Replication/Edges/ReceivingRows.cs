using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Sessions;
using Harper.Core.Transactions;
using Harper.Core.Wire.Data;

namespace Harper.Core.Edges;

/// <summary>Hands the rows of filtered tables that come outside transactions to the writer, which judges them.</summary>
internal static class ReceivingRows
{
    /// <summary>Such a table never comes as ordinary rows of a copy, or from the quarantine of the source.</summary>
    public static bool Limits(ReceivingContext context, TableName table) => context.Rows?.Limits(table, context.Rows.Edge == context.Self) == true;

    public static void On(ReceivingSteps step, ReceivedTransaction section, long bytes)
    {
        var context = step.Context;
        if (context.Rows is not { } filter || (section.Range is { } range && !(step.State.TakesRows && Takes(step, range.Table)))) return;

        // Without the start of an edge's copy, the writer could not tell that its logged writes belong to purged rows.
        if (context.IsFromEdge && step.Copying.IsIgnoring) return;
        var changes = ImmutableArray.CreateBuilder<FilteredChange>(section.Changes.Length);
        var receipts = ImmutableDictionary.CreateBuilder<RecordKey, double>();
        foreach (ref readonly var received in section.Changes.AsSpan())
        {
            if (!Takes(step, received.Change.Table) || received.Change.Kind == ChangeKind.Message) continue;
            if (received.Kind == ReceivedKind.Stub && section.Range is not null) receipts[received.Change.Key] = received.Stamp.Version;
            else if (received.Kind is ReceivedKind.Change or ReceivedKind.Blobs or ReceivedKind.Stub)
                changes.Add(new FilteredChange(new CopiedChange(received.Change, received.Stamp), received.Kind == ReceivedKind.Stub));
            else
            {
                var alone = section with { Stamp = received.Stamp, Changes = [received] };
                step.Apply(Intake.SetAside(context, alone, null, isOurs: true, isCopied: true), null);
            }
        }

        var sweep = section.Range is { } swept && filter.Edge == context.Self && step.Copying.Cursor is { Since: null, ShowsDeletes: true } cursor
            ? new RowSweep(
                swept, cursor.Vector, step.State.Passing.WholeUpTo(context.Self, swept.Table), step.Copying.Given.Allows(swept.Table), receipts.ToImmutable())
            {
                Received = step.State.Passing.Through ?? [],
                HubIntactUpTo = IntactUpTo(context.Peer, cursor.Purges),
            }
            : null;
        var request = new CommitRequest.FilteredRows(filter, context.Peer, changes.DrainToImmutable(), sweep)
        {
            AskedAt = step.Copying.AskedAt,
            SourceDamagedUpTo = DamagedUpTo(step, section),
            Withheld = step.State.Theirs is { Declined: var declined } ? context.Withheld.Or(declined) : context.Withheld,
        };
        step.Apply(request, null, bytes);
        if (section.Range is { } copied) ReceivingCopy.OnRange(step, copied, section.Changes.Length, bytes);
    }

    /// <summary>Takes the changes to filtered tables out of a transaction whose origin the session has refused.</summary>
    public static void OnRefused(ReceivingSteps step, ReceivedTransaction transaction)
    {
        var rows = transaction.Changes.RemoveAll(each => each.Kind is not (ReceivedKind.Change or ReceivedKind.Blobs) || !Takes(step, each.Change.Table));
        if (!rows.IsEmpty) On(step, transaction with { Changes = rows }, bytes: 0);
    }

    /// <summary>Ahead of its rows, an edge's copy sends changes from its log. Those have no range.</summary>
    private static double DamagedUpTo(ReceivingSteps step, ReceivedTransaction section)
    {
        if (step.State is not { TakesRows: true, Copying.Cursor: { } cursor }) return 0;
        if (!step.Context.IsFromEdge) return cursor.Purges?.AnyLossUpTo ?? 0;
        var ofRows = cursor.Purges?.LostUpTo ?? 0;
        return section.Range is null && cursor.EdgeVector is { } edge ? Math.Max(ofRows, edge.OwnFloor) : ofRows;
    }

    private static bool Takes(ReceivingSteps step, TableName table) => Limits(step.Context, table) && Intake.Passes(step.Context, step.Moment.Catalog, table);

    /// <summary>A loss that an operator has accepted is final, so the edge quarantines its copy of such a write (rule 50).</summary>
    private static Stamp? IntactUpTo(NodeName hub, PurgeState? purges) =>
        purges is { IsStale: true } ? new Stamp(Math.Max(purges.PurgedTo.GetValueOrDefault(hub), purges.AcceptedLossUpTo), hub) : null;
}
