using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>
/// Knows a change that comes again after its row has forgotten it, because a tombstone was removed or a counter added up (rule 33). What came in order is known
/// by the vector of the last settlement. A relay may leave changes out, so each that it brings gets a receipt.
/// </summary>
internal static class RepeatedChanges
{
    /// <summary>Originals keep their logs this long, so no relay should fill a gap that is older.</summary>
    private const double ReceiptMs = 3 * 86_400_000.0;

    /// <param name="request">Null: the change comes out of the quarantine, so the vector has counted it although no row has.</param>
    public static bool WasTaken(CommitGroup group, PendingRow row, ChangeKind kind, Stamp stamp, CommitRequest.Remote? request)
    {
        if (stamp.Version > group.Positions.SettledTo && !(row.Current?.Adds.Length >= Counter.MaxAdds)) return false;

        // A base decides exactly about puts and deletes. Node records come in any order, and keep their tombstones.
        if ((kind != ChangeKind.Patch && row.Current is { } current && current.Base != default) || group.State.Name.IsSystem) return false;
        return (request is not null && WasSettled(group.Positions, request, row.Table.Name)) || group.Receipts.Has(stamp, row);
    }

    /// <summary>Gives receipts for changes that came without order, also for those that lost: the tombstone that beat them will go.</summary>
    public static void OnUnordered(CommitGroup group, TransactionChanges changes, Stamp stamp, CommitRequest.Remote? request)
    {
        if (group.State.Name.IsSystem || (request is not null && !MayHaveGaps(request))) return;
        var isPassed = stamp.Version <= group.Positions.Through.GetValueOrDefault(stamp.Origin);
        for (var i = 0; i < changes.Count; i++)
            if (changes.Row(i) is { } row && !(isPassed && IsCovered(group.Positions, stamp, row.Table.Name))) group.Receipts.Add(stamp, row);
    }

    /// <summary>Gives receipts for the additions that a full counter adds up early. Those that stay keep their order.</summary>
    public static void OnFullCounter(CommitGroup group, PendingRow row, Row next, Stamp stamp)
    {
        var kept = 0;
        foreach (var add in row.Current?.Adds ?? [])
        {
            if (kept < next.Adds.Length && next.Adds[kept] == add) kept++;
            else group.Receipts.Add(add.Stamp, row);
        }

        // The new addition may be the oldest itself.
        group.Receipts.Add(stamp, row);
    }

    /// <summary>Stores what is here as the rows begin to forget it, and removes the receipts that this makes needless.</summary>
    public static void OnSettled(CommitGroup group, double upTo)
    {
        var positions = group.Positions;
        var (settled, settledTo) = (positions.Settled, Math.Max(positions.SettledTo, upTo));
        foreach (var (origin, through) in positions.CopyVector)
        {
            var before = settled.GetValueOrDefault(origin);
            settled = settled.SetItem(origin, before with
            {
                Through = Math.Min(through, Math.Max(before.Through, upTo)), Cursor = positions.Cursors.GetValueOrDefault(origin, double.PositiveInfinity),
            });
        }

        foreach (var origin in group.Receipts.Origins())
        {
            var known = settled.GetValueOrDefault(origin);
            var needless = positions.Covers.ContainsKey(origin) ? 0 : known.Through;
            var removed = group.Receipts.Remove(origin, Math.Max(needless, Math.Min(upTo, group.Now - ReceiptMs)));
            if (removed > Math.Max(needless, known.Aged)) settled = settled.SetItem(origin, known with { Aged = removed });
        }

        group.Positions = positions with { Settled = settled, SettledTo = settledTo };
    }

    private static bool WasSettled(ReplicationPositions positions, CommitRequest.Remote request, TableName table)
    {
        var stamp = request.Transaction.Stamp;
        var settled = positions.Settled.GetValueOrDefault(stamp.Origin);
        var wasHere = stamp.Version <= settled.Through && IsCovered(positions, stamp, table);

        // What the origin itself sends from below its cursor is new: its clock was set back, or its commit took long.
        return request.Via == stamp.Origin ? wasHere && stamp.Version >= settled.Cursor : wasHere || (stamp.Version <= settled.Aged && MayHaveGaps(request));
    }

    private static bool MayHaveGaps(CommitRequest.Remote request) =>
        request.FromOriginal ? request.Via != request.Transaction.Stamp.Origin : request.Previous is RemoteResolution.Unordered;

    private static bool IsCovered(ReplicationPositions positions, Stamp stamp, TableName table) =>
        positions.CoveredOf(stamp.Origin).Allows(table) || stamp.Version <= positions.Parts.Of(stamp.Origin, table);
}
