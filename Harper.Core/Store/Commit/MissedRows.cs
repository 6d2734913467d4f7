using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Records;
using Harper.Core.TransactionLog;

namespace Harper.Core.Commit;

/// <summary>
/// Applies changes that a table missed. After another node has created a dropped table again, changes to it can arrive before this node hears of the new table.
/// They are then logged but not applied (R-NRP-05). When the table is created here, this class reads them from the log.
/// </summary>
internal static class MissedRows
{
    private const int StretchBytes = 4 << 20;

    /// <summary>
    /// Several nodes may create a dropped table again before they hear of each other. The new table then begins with the first of them, or rows that were
    /// written there would pass for rows of the dropped one.
    /// </summary>
    /// <param name="began">When a peer's table of this name began.</param>
    public static void BeginEarlier(CommitGroup group, TableState table, double began)
    {
        var before = table.Definition.Began;
        if (!(began < before)) return;
        var dropped = group.State.ById.Values.Where(other => other.IsDropped && other.Name == table.Name).MaxBy(other => other.Id);
        if (dropped?.Stored.Life.EndsWith(began, group.State.Settings.MaxClockAheadMs) != true) return;
        TableChanges.Become(group, table, table.Stored with { Definition = table.Definition with { Began = began } });
        TakeUp(group, table, before);
    }

    /// <param name="below">Changes from this version on were applied already.</param>
    /// <param name="wasAbsent">No table had this name until now, so a full copy has skipped these changes. They are logged again for its receiver.</param>
    public static void TakeUp(CommitGroup group, TableState table, double below = double.PositiveInfinity, bool wasAbsent = false)
    {
        var logsAgain = wasAbsent && table.Rules.HasEveryKey && !group.Positions.ReceivesFilteredRows;
        List<LoggedTransaction> repeated = [];

        // This start misses none of them, because no position is below the version of its entry (rule 11).
        var first = Math.Max(table.Definition.Began, table.Definition.Declaration?.Life.SwappedAt ?? 0);
        foreach (var transaction in LoggedAfter(group, Math.BitDecrement(first)))
        {
            var applied = TakeUp(group, table, transaction, below);
            if (logsAgain && !applied.IsEmpty) repeated.Add(transaction with { Changes = applied });
        }

        foreach (var transaction in repeated) group.Log(transaction.Stamp, RemoteResolution.Unordered, transaction.User, transaction.Changes);
        if (logsAgain) CopyIfTrimmed(group, table, first);
    }

    /// <summary>The transactions after a position of the log, including those of this group.</summary>
    public static IEnumerable<LoggedTransaction> LoggedAfter(CommitGroup group, double after)
    {
        var log = new LogScan(group.State);
        while (true)
        {
            var stretch = log.Read(after, group.State.Positions.Head, StretchBytes);
            foreach (var transaction in stretch.Transactions) yield return group.WithoutWithdrawn(transaction);
            if (stretch.Transactions.IsEmpty) break;
            after = stretch.ReadThrough;
        }

        foreach (var transaction in group.Logged) yield return group.WithoutWithdrawn(transaction);
    }

    /// <summary>Changes that arrived while the table was dropped are gone once the log is trimmed. Only a copy can bring them again.</summary>
    private static void CopyIfTrimmed(CommitGroup group, TableState table, double since)
    {
        var positions = group.Positions;
        var trimmed = positions.Floor.Where(origin => origin.Value >= since).Select(origin => origin.Key)
            .Where(origin => origin != group.State.Self && !AgreedOrigin.Is(origin) && !positions.Cursors.ContainsKey(origin));
        group.Positions = CoverResolution.Without(positions, table.Name, [.. trimmed]);
    }

    /// <summary>Returns the changes that have had an effect.</summary>
    private static ImmutableArray<LoggedChange> TakeUp(CommitGroup group, TableState table, LoggedTransaction transaction, double below)
    {
        if (transaction.Stamp.Version < table.Definition.Began || transaction.Stamp.Version >= below) return [];
        ImmutableArray<string>.Builder? added = null;
        ImmutableArray<LoggedChange>.Builder? applied = null;
        foreach (var logged in transaction.Changes)
        {
            if (logged.Change.Table != table.Name || !logged.IsApplied || logged.Held != HeldKind.None) continue;
            DynamicAttributes.Add(group, table, logged.Change, ref added);
            if (!group.Apply(group.Find(table, logged.Change.Key), logged.Change, transaction.Stamp)) continue;
            (applied ??= ImmutableArray.CreateBuilder<LoggedChange>()).Add(logged);
        }

        return applied?.DrainToImmutable() ?? [];
    }
}
