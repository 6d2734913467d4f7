using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>Resolves a client's writes on a replica that lacks rows, where an absent row may exist on other nodes (ADR 60).</summary>
internal sealed class IncompleteWrites(CommitGroup group, CommitRequest.Local request)
{
    /// <inheritdoc cref="CommitResult.Written.Unchecked"/>
    public HashSet<int>? Unchecked { get; private set; }

    /// <summary>A generated key belongs to no existing record, and a message changes none.</summary>
    public static bool MayNameRecord(in LocalWrite write) => write is { Mode: not WriteMode.Publish, HasRandomKey: false, KeyOrigin: KeyOrigin.Given };

    /// <summary>Refuses a write whose effect cannot be determined here.</summary>
    /// <param name="exists">This replica has the record.</param>
    /// <param name="existsElsewhere">The write must treat the record as existing, although this replica lacks it.</param>
    public CommitResult.Rejected? Admit(int index, PendingRow row, bool exists, out bool existsElsewhere)
    {
        existsElsewhere = false;
        var (write, replica, missing) = (request.Writes[index], new ReplicaState(group.Positions), group.Positions.Missing!);
        if (!MayNameRecord(write) || replica.Allows(ReplicaUse.TrustAbsence, row.Table.Definition)) return null;

        // A put or a delete that this node has accepted meanwhile replaces all that the row may lack.
        if (row.Current is { Base: var stamp } && stamp.Origin == group.State.Self && stamp.Version > missing.Since) return null;

        var onPeer = request.ExistsOnPeer?[index];
        var isOnlyStale = replica.Allows(ReplicaUse.Read, row.Table.Definition);
        if (exists ? isOnlyStale : onPeer == false) return null;

        var needsValues = write.Condition is not null || write.MayDescribeBlobs || request.RightsOn(write.Table) is not null || row.HasExpired(group.Now);
        if (exists)
        {
            // A patch would keep a restored row from being removed, although it was deleted after the backup.
            var mayBeDeleted = onPeer == false && row.Current?.Latest.Version <= missing.Since && write.Mode is not (WriteMode.Put or WriteMode.Delete);
            return needsValues || mayBeDeleted ? Refusal() : null;
        }

        // An edge sends a delete only if the row's values match its filter, so the tombstone of an absent row would never reach a hub.
        needsValues |= write.Mode == WriteMode.Delete && IsSentByFilter(row);
        var needsExistence = write.Mode is WriteMode.Insert or WriteMode.Update || write.IsPartial || write.HasOddKey;

        // A stale replica that reaches no peer is in the position of any partitioned node.
        if (onPeer is null && (needsValues || needsExistence)) return isOnlyStale ? null : Refusal();
        if (needsValues) return Refusal();
        if (onPeer is null) (Unchecked ??= []).Add(index);
        existsElsewhere = true;
        return null;
    }

    private bool IsSentByFilter(PendingRow row) =>
        group.Positions.RowFilters.Values.Any(filter => filter.Edge == group.State.Self && filter.Up.ContainsKey(row.Table.Name));

    private CommitResult.Rejected Refusal()
    {
        var message = $"The write depends on a record that this node may lack. {ReplicaErrors.Describe(group.State.Name, group.Positions)}";

        // No peer was asked if the replica became incomplete while the write was queued.
        return new(CommitRejection.Overloaded, message) { Case = request.ExistsOnPeer is null ? WriteCase.Replan : WriteCase.Unavailable };
    }
}
