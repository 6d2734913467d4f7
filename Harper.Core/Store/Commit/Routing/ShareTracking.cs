using System.Collections.Immutable;
using Harper.Core.Records;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>Keeps and reads what the vector does not say about routed tables.</summary>
internal static class ShareTracking
{
    public static void OnRelayed(DatabaseState state, Stamp stamp)
    {
        if (state.Published.HasRoutedTables) state.Shares = state.Shares.Relayed(stamp.Origin, stamp.Version);
    }

    /// <summary>Whether a relay or a copy may have brought the version without this node's whole share.</summary>
    public static bool MayLack(CommitGroup group, Transaction transaction) =>
        group.State.Published.HasRoutedTables && transaction.Stamp.Version <= group.State.Shares.Indirect.GetValueOrDefault(transaction.Stamp.Origin)
        && transaction.Changes.Any(change => change.Kind != ChangeKind.Message && group.State.Tables.GetValueOrDefault(change.Table)?.Definition
            is { IsRouted: true } table && !Routing.RoutedShare.TravelsWhole(table, transaction.Stamp.Origin));

    /// <summary>
    /// Takes the recipients from changes of an attached node that a replica has sent out of order. That one sends them to all, and nodes without the row would
    /// hand them back and forth for ever. True: there are such, and nodes that keep rows need them from this log.
    /// </summary>
    public static bool EndsHere(CommitGroup group, CommitRequest.Remote request, ref ImmutableArray<LoggedChange> logged)
    {
        var origin = request.Transaction.Stamp.Origin;
        if (!group.State.Published.HasRoutedTables || origin == group.State.Self || !logged.Any(Ends)) return false;
        logged = [.. logged.Select(each => Ends(each) ? each with { Recipients = [], StoresRecipients = true } : each)];
        return true;

        bool Ends(LoggedChange each) => each.Change.Kind != ChangeKind.Message
            && group.State.Tables.GetValueOrDefault(each.Change.Table)?.Definition is { Routing: { Filters: true } routing } table
            && Routing.RoutedShare.TravelsWhole(table, origin) && routing.Layout.Names(request.Via);
    }

    /// <summary>Whether the transaction changes rows of a routed table, which no copy brings.</summary>
    public static bool HasShare(CommitGroup group, Transaction transaction) => transaction.Changes.Any(change =>
        change.Kind != ChangeKind.Message && group.State.Tables.GetValueOrDefault(change.Table) is { Definition.IsRouted: true });

    /// <inheritdoc cref="EngineStatistics.OwnVersion"/>
    public static double OwnVersion(DatabaseState state) => state.Published.HasRoutedTables ? state.Positions.Through.GetValueOrDefault(state.Self) : 0;
}
