using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Reading;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Core.Backups;

/// <param name="SetAside">Transactions that went into the quarantine. They changed no row, and are not put there again.</param>
public readonly record struct Replayed(long Transactions, long SetAside);

/// <summary>
/// Brings a database forward to a point in time, by the log of a later state of the same database. Transactions keep their stamps and their positions, so the
/// result can serve as either side of another replay.
/// </summary>
public static class LogReplay
{
    private const int StretchBytes = 4 << 20;

    /// <summary>The contents of blobs come in under this name, as if a peer sent them.</summary>
    private static readonly NodeName Via = new("restore");

    /// <summary>Why the later log does not hold everything that happened after the earlier state; null: it does.</summary>
    public static string? Obstacle(DatabaseEngine earlier, IDatabaseEngine later, double untilMs)
    {
        var (from, to) = (earlier.Positions, later.Positions);
        if (from.Head > untilMs || earlier.StoredTables.Any(table => table.DroppedAt > untilMs)) return "it holds later changes already";
        if (from.Head > 0 && from.Incarnation != to.Incarnation) return "the database was dropped, mended or made anew after it";
        if (from.Copy is not null || to.Copy is not null) return "the database was being copied from a peer";
        foreach (var (origin, floor) in to.Floor)
            if (floor > new[] { from.Through, from.Floor, from.Seen }.Max(known => known.GetValueOrDefault(origin)))
                return $"the log lacks changes of {origin} after it: they were trimmed (logging.auditRetention, logging.auditMaxSize), "
                    + "or came with a copy from a peer";
        return Continues(earlier, later) ? null : "the database was set back to an earlier state after it";
    }

    /// <summary>Applies what was committed up to a time, by the clock of the database. <see cref="Obstacle"/> must have found nothing.</summary>
    /// <exception cref="InvalidDataException">The database refuses a change.</exception>
    public static Replayed Run(IDatabaseEngine database, DatabaseEngine later, double untilMs, CancellationToken cancellation)
    {
        var tables = new TableReplay(database, later.StoredTables, untilMs);
        var (transactions, setAside) = (0L, 0L);
        foreach (var entry in Entries(later, database.Positions.Head).TakeWhile(entry => entry.Position <= untilMs))
        {
            cancellation.ThrowIfCancellationRequested();
            var taken = entry.Changes.Where(change => change.IsTaken || change.IsSupersededCommitOf(entry.Stamp));
            var transaction = new Transaction(entry.Stamp, entry.User, [.. taken.Select(change => change.Change)]);
            tables.Prepare(transaction, entry.Position);
            var hasBlobs = entry.Changes.Any(change => change.Held == HeldKind.WithBlobs);
            if (hasBlobs)
            {
                using var view = later.OpenView(entry.Position);
                foreach (var piece in view.ReadContents(transaction)) Commit(database, new CommitRequest.LooseBlob(Via, piece), entry.Position);
            }

            // A transaction that waited for its time is logged after its version was counted, and would be taken for a duplicate.
            var through = database.Positions.Through.GetValueOrDefault(entry.Stamp.Origin);
            var previous = entry.Stamp.Version <= through ? RemoteResolution.Unordered : entry.Previous;

            // The empty entry after a copy from v5 follows the floor. Obstacle has found that the rows up to there are in the backup.
            if (entry.Changes.IsEmpty && previous > through) previous = through;
            var under = later.Positions.Covers.GetValueOrDefault(entry.Stamp.Origin);
            Commit(database, new CommitRequest.Remote(transaction, previous, Via, FromOriginal: false, null) { HasBlobs = hasBlobs, Under = under }, entry.Position);
            if (entry.Changes.Any(change => !change.IsTaken && !change.IsStub)) setAside++;
            else transactions++;
        }

        tables.Finish();
        tables.AddOwnIndexes();
        if (transactions > 0) Commit(database, new CommitRequest.Positions([new PositionUpdate.MarkHistory()]), untilMs);
        return new Replayed(transactions, setAside);
    }

    internal static void Commit(IDatabaseEngine database, CommitRequest request, double now) => Commit(database, [request], now);

    internal static void Commit(IDatabaseEngine database, IReadOnlyList<CommitRequest> requests, double now)
    {
        if (database.Commit(requests, now).Results.OfType<CommitResult.Rejected>().FirstOrDefault() is { } rejected)
            throw new InvalidDataException($"the log of database '{database.Name}' cannot be replayed: {rejected.Message}");
    }

    /// <summary>A restore keeps the incarnation, so only the logs show whether both states have the same past.</summary>
    private static bool Continues(IDatabaseEngine earlier, IDatabaseEngine later) =>
        earlier.ReadLogBackwards(double.PositiveInfinity, 1).Transactions is not [var last, ..]
        || later.Positions.Floor.GetValueOrDefault(last.Stamp.Origin) >= last.Stamp.Version
        || (later.ReadLog(Math.BitDecrement(last.Position), 1).Transactions is [var same, ..] && same.Stamp == last.Stamp);

    internal static IEnumerable<LoggedTransaction> Entries(IDatabaseEngine database, double after)
    {
        for (; database.ReadLog(after, StretchBytes) is { Transactions.IsEmpty: false } stretch; after = stretch.ReadThrough)
            foreach (var entry in stretch.Transactions) yield return entry;
    }
}
