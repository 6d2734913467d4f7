using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Schema;

namespace Harper.Core.Positions;

/// <summary>Decides when a replica becomes incomplete, and when it is complete again (ADR 60).</summary>
internal static class ReplicaTransitions
{
    /// <summary>A milder cause never replaces a more serious one.</summary>
    public static ReplicationPositions Mark(ReplicationPositions positions, MissingCause cause, TableFilter? tables = null)
    {
        var known = positions.Missing;
        if (known?.Cause > cause || tables is { IsNone: true }) return positions;
        tables ??= TableFilter.All;
        var missing = known?.Cause == cause ? known with { Tables = known.Tables.Or(tables) } : new MissingRows(cause, tables, positions.Head);
        return positions with { Missing = missing };
    }

    /// <summary>A peer has rows of the database, which matters if this node has never had any.</summary>
    public static ReplicationPositions OnRowsElsewhere(ReplicationPositions positions) =>
        positions is { HasHistory: false, Through.IsEmpty: true, Missing: null or { Cause: MissingCause.Behind } }
            ? Mark(positions, MissingCause.Join)
            : positions;

    /// <summary>The vector of a repaired source may be empty, so only its rows show an empty replica that it has missed some.</summary>
    public static ReplicationPositions OnCopiedRows(ReplicationPositions positions, CopyCursor copy) =>
        copy.SourceLacks == MissingCause.Repair && positions is { Through.IsEmpty: true, Cursors.IsEmpty: true }
            ? Mark(positions, MissingCause.Join)
            : OnRowsElsewhere(positions);

    /// <param name="sourceFloor">The versions up to which the source's log is incomplete.</param>
    /// <param name="tables">This node's tables, with their numbers of rows.</param>
    public static ReplicationPositions OnCopyStart(
        ReplicationPositions positions, CopyCursor copy, ImmutableDictionary<NodeName, double> sourceFloor,
        IEnumerable<(TableDefinition Definition, long Rows)> tables)
    {
        var hasNewOrigin = copy.Vector.Keys.Any(origin => !positions.Through.ContainsKey(origin));
        if (hasNewOrigin && !copy.IsPartial && positions is { Through.IsEmpty: true, Cursors.IsEmpty: true }) return Mark(positions, MissingCause.Join);

        var missed = sourceFloor.Keys.Where(origin => !AgreedOrigin.Is(origin)
            && Math.Min(sourceFloor[origin], copy.Vector.GetValueOrDefault(origin)) > positions.Through.GetValueOrDefault(origin)).ToList();

        // The vector shows what a strongly consistent table lacks. Any other table that has rows here stays readable.
        var established = tables.Where(table => table.Rows > 0 || table.Definition.IsAgreed).Select(table => table.Definition.Name);
        var notTaken = copy.Copied.Without(positions.Taken.GetValueOrDefault(copy.Source, TableFilter.All));
        var isFirstOfOrigin = !copy.IsPartial && missed.Exists(origin => !positions.Through.ContainsKey(origin));
        var added = isFirstOfOrigin || (hasNewOrigin && !positions.HasHistory) ? copy.Copied : notTaken;
        var filtered = TableFilter.Only(positions.GivenWhole.Values.SelectMany(ofNode => ofNode.Keys));
        var unreadable = added.Without(TableFilter.Only(established)).Or(notTaken.And(filtered));
        if (!unreadable.IsNone) return Mark(positions, MissingCause.AddedTables, unreadable);
        return Mark(positions, MissingCause.Behind, missed.Count > 0 ? copy.Copied : notTaken);
    }

    /// <summary>
    /// Whether the source of a copy has nothing of the origins from which this joining node has begun to copy. It is then a newcomer too, although it may
    /// not know that yet.
    /// </summary>
    public static bool IsFellowNewcomer(ReplicationPositions positions, NodeName self, ImmutableDictionary<NodeName, double> sourceVector)
    {
        if (positions.Missing?.Cause != MissingCause.Join || positions.Copy?.SourceIncarnation == Incarnations.OfOriginal) return false;
        var origins = positions.Seen.Keys.Concat(positions.Copy?.Vector.Keys ?? []).Where(origin => origin != self).ToList();
        return origins.Count > 0 && !origins.Exists(sourceVector.ContainsKey);
    }

    /// <param name="tables">This node's tables.</param>
    public static ReplicationPositions OnCopyEnd(ReplicationPositions positions, NodeName self, CopyCursor copy, IEnumerable<TableDefinition> tables)
    {
        var isFromEdge = positions.FilterOfEdge(copy.Source) is not null;
        var isFromHarper = copy.SourceIncarnation == Incarnations.OfOriginal;
        var healed = isFromEdge || isFromHarper || copy.IsPartial ? positions : SetBack.Healed(positions);
        if (positions.Missing is not { Cause: >= MissingCause.Restore } missing) return WithAllRows(healed);
        if (copy.IsPartial) return positions;

        missing = missing with { Merged = missing.Merged.Add(copy.Source) };
        if (copy.SourceLacks == MissingCause.Repair) missing = missing with { Cause = MissingCause.Repair };

        // A newcomer that has not heard of any rows yet takes itself for complete.
        var hadRows = missing.Cause != MissingCause.Join && !KnowsNoWrites(positions, self);
        var isFromNewcomer = !isFromHarper && copy.Vector.IsEmpty && hadRows;
        if (isFromEdge || isFromNewcomer || copy.SourceLacks != MissingCause.None) return positions with { Missing = missing };

        // The source counts as complete, but what it has lost is now missing here too.
        healed = healed with { AcceptedLossUpTo = Math.Max(healed.AcceptedLossUpTo, copy.Purges?.AnyLossUpTo ?? 0) };
        var replicated = TableFilter.Only(tables.Where(table => table.Replicate != false).Select(table => table.Name));
        var left = missing.Cause == MissingCause.Join ? TableFilter.None : missing.Tables.And(replicated).Without(copy.Filter);
        if (!left.IsNone) return healed with { Missing = missing with { Tables = left } };
        var isSourceBehind = missing.Cause == MissingCause.Repair && LacksEarlierCommits(healed);
        return isSourceBehind ? healed with { Missing = missing with { LacksOnlyCommits = true } } : WithAllRows(healed);
    }

    /// <summary>A repair moves the vector to the floor. The commits between the two may have lost rows, so the replica must receive them again.</summary>
    private static bool LacksEarlierCommits(ReplicationPositions positions) => !positions.ReceivesFilteredRows
        && AgreedOrigin.LatestIn(positions.Floor) > Math.Max(AgreedOrigin.LatestIn(positions.Through), positions.AnyLossUpTo);

    private static bool HasRecoveredCommits(ReplicationPositions positions) =>
        positions is { Missing.LacksOnlyCommits: true, Copy: null } && !LacksEarlierCommits(positions);

    /// <summary>Whether a restored or repaired replica knows of no write. A peer without rows is then as complete as any.</summary>
    public static bool KnowsNoWrites(ReplicationPositions positions, NodeName self) => positions switch
    {
        { Missing.Cause: MissingCause.Restore, Through.IsEmpty: true } => true,
        { Missing: { Cause: MissingCause.Restore or MissingCause.Repair, Since: 0 }, SetBackAt: null or 0, Seen.IsEmpty: true } =>
            positions.Through.Keys.All(origin => origin == self && !PeerMarks.RecoversOwn(positions, self)),
        _ => false,
    };

    /// <summary>The replica needs no further copy, but still lacks the tables of the copied rows that wait for its clock (rule 8).</summary>
    public static ReplicationPositions OnRowsDeferred(ReplicationPositions positions, MissingRows lacked, IEnumerable<TableName> deferred)
    {
        var tables = TableFilter.Only(deferred.Where(lacked.Tables.Allows));
        return tables.IsNone ? positions : positions with { Missing = new MissingRows(MissingCause.AddedTables, tables, lacked.Since) };
    }

    /// <param name="deferred">The tables of the copied rows that still wait.</param>
    public static ReplicationPositions OnRowsReleased(ReplicationPositions positions, IEnumerable<TableName> deferred) =>
        positions.Missing is { } missing && !deferred.Any(missing.Tables.Allows) ? WithAllRows(positions) : positions;

    /// <summary>Called when the replica may have applied the log that its source wrote during the copy.</summary>
    public static ReplicationPositions OnCaughtUp(ReplicationPositions positions) =>
        positions is { Missing.Cause: MissingCause.Behind, Copy: null, Rest: null } ? positions with { Missing = null } : positions;

    /// <summary>Whether a copy from this peer can bring missing rows.</summary>
    /// <param name="hasRecovered">The peer says that it is complete, and has sent no copy since it said so.</param>
    public static bool NeedsCopyFrom(ReplicationPositions positions, NodeName peer, TableFilter received, bool hasRecovered)
    {
        if (positions.Missing is not { Cause: >= MissingCause.Restore } missing || missing.Tables.And(received).IsNone) return false;
        return !missing.Merged.Contains(peer) || (hasRecovered && positions.FilterOfEdge(peer) is null);
    }

    /// <summary>Whether the replica has all rows that still exist anywhere, so that waiting longer would never end.</summary>
    /// <param name="sources">The peers from which it receives a missing table, whether they are up or down.</param>
    /// <param name="isLeaf">Its hubs have further sources, so it waits until one of them is complete. An edge does the same.</param>
    public static bool HasExhaustedSources(ReplicationPositions positions, IReadOnlyCollection<NodeName> sources, bool isLeaf)
    {
        if (positions.Missing is not { } missing) return false;
        if (HasRecoveredCommits(positions)) return true;
        var dependsOnHubs = (isLeaf || positions.IsEdge) && !missing.LacksOnlyCommits;
        return sources.Count == 0 || (!dependsOnHubs && positions.Copy is null && sources.All(missing.Merged.Contains));
    }

    /// <summary>Makes the replica complete with the rows that it has.</summary>
    public static ReplicationPositions Accept(ReplicationPositions positions, bool isByOperator, double now)
    {
        if (!isByOperator && HasRecoveredCommits(positions)) return WithAllRows(positions);
        var lacksRows = positions is { Missing.Cause: MissingCause.Repair } or { Missing.Cause: MissingCause.Join, Copy: not null };
        var lostUpTo = lacksRows ? Math.Max(positions.LostUpTo, Math.Max(positions.Head, now)) : positions.LostUpTo;

        if (isByOperator) positions = positions with { AcceptedDamageUpTo = Math.Max(positions.AcceptedDamageUpTo, positions.DamagedUpTo) };
        if (isByOperator && new ReplicaState(positions).AwaitsPartialCommit)
            lostUpTo = Math.Max(lostUpTo, AgreedOrigin.LatestIn(positions.Seen));

        // After an operator's decision a peer may still return, and its copy must remove what was deleted meanwhile.
        if (!isByOperator && positions.Missing is { Merged.IsEmpty: false }) positions = SetBack.Healed(positions);
        return isByOperator
            ? positions with { Missing = null, LostUpTo = 0, AcceptedLossUpTo = Math.Max(positions.AcceptedLossUpTo, lostUpTo) }
            : positions with { Missing = null, LostUpTo = lostUpTo };
    }

    /// <summary>The rows that were created during the copy may still be in the source's log.</summary>
    private static ReplicationPositions WithAllRows(ReplicationPositions positions) => positions.Missing is { } missing
        ? OnCaughtUp(positions with { Missing = new MissingRows(MissingCause.Behind, TableFilter.All, missing.Since) })
        : positions;
}
