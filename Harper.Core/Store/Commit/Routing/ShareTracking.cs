using Harper.Core.Records;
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

    /// <summary>Whether the transaction changes rows of a routed table, which no copy brings.</summary>
    public static bool HasShare(CommitGroup group, Transaction transaction) => transaction.Changes.Any(change =>
        change.Kind != ChangeKind.Message && group.State.Tables.GetValueOrDefault(change.Table) is { Definition.IsRouted: true });

    /// <inheritdoc cref="EngineStatistics.OwnVersion"/>
    public static double OwnVersion(DatabaseState state) => state.Published.HasRoutedTables ? state.Positions.Through.GetValueOrDefault(state.Self) : 0;
}
