using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Core;
using Harper.Core.Buckets;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Journal;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;
using Harper.Core.Values;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Buckets;

/// <summary>What a database has committed since the last segment.</summary>
/// <param name="Reached">The time up to which that is all; infinite: nothing is left.</param>
/// <param name="Origins">For each origin, the position of its last transaction among the changes.</param>
internal sealed record Followed(DatabaseHead Head, ReadOnlyMemory<byte> Changes, HashSet<string> Blobs, double Reached, Dictionary<NodeName, double> Origins);

/// <summary>Reads the log and the journal of a database from where the bucket stands, and begins a new run after a gap.</summary>
internal sealed class DatabaseFollower(BucketParts parts, bool isInPlace)
{
    private const int StretchBytes = 256 << 10;

    private ChangeList _changes = new();
    private ByteBuilder _read = new();

    /// <summary>Ends what was read before. Buffers stay while there are changes, because each new large one brings a full collection nearer.</summary>
    public void BeginRound() => (_changes, _read) = _read.Length == 0 ? (new ChangeList(), new ByteBuilder()) : (_changes, _read.Clear());

    public static Task EndAsync(IDatabaseHandle database) =>
        database.Engine.Journal is null ? Task.CompletedTask : database.CommitAsync(new CommitRequest.KeepJournal(null));

    /// <summary>The position of the oldest transaction that the bucket lacks; null: there is none.</summary>
    public static double? OldestWaiting(IDatabaseHandle database) =>
        database.Engine.Journal is { } mark && database.ReadLog(mark.Position, 1).Transactions is [var oldest, ..] ? oldest.Position : null;

    public static Task ConfirmAsync(IDatabaseHandle database, DatabaseHead head) =>
        database.Engine.Journal is { } mark && mark.Run == head.Run && (mark.Position < head.Position || mark.Confirmed < head.Journal)
            ? database.CommitAsync(new CommitRequest.ConfirmJournal(head.Run, head.Position, head.Journal))
            : Task.CompletedTask;

    /// <summary>Why the database must not go to this bucket; null: it may.</summary>
    public string? RefusalOf(IDatabaseHandle database) => !isInPlace && BucketRules.Confined(database.Engine, parts.Node.Self) is { } table
        ? Exclusions.WordsOf(TableFeature.ForeignBucket, table.Value, database.Name.Value)
        : null;

    /// <param name="mark">That of the last segment.</param>
    public async Task<Followed> ReadAsync(IDatabaseHandle database, DatabaseHead? before, double mark, int mostBytes)
    {
        // A write that has its version already must be in this segment, and so must a peer's change that readers have seen.
        if (database.HasLocalWrites || database.Engine.Unsynced is not null)
            await database.CommitAsync(new CommitRequest.Positions([])).ConfigureAwait(false);
        if (before is not null && Continues(database, before))
        {
            var read = await ReadOnAsync(database, before, mostBytes).ConfigureAwait(false);
            if (Continues(database, before) && RefusalOf(database) is null) return read;
        }

        if (before is { Bytes: > 0 })
            parts.Log.LogWarning("The bucket lacks the database '{Database}' from {Time} until its next base", database.Name, MomentPlan.Text(mark));
        var head = new DatabaseHead(Guid.Empty, before?.Run == Guid.Empty ? before.Since : mark, 0, 0)
        {
            Obstacle = RefusalOf(database) ?? (database.Engine.Positions.IsFirstCopyRunning ? "it was taking its first copy"
                : database.Replica().Allows(ReplicaUse.Copy) ? null : "its replica was incomplete"),
        };
        if (head.Obstacle is not null) await EndAsync(database).ConfigureAwait(false);
        else if (await database.CommitAsync(new CommitRequest.KeepJournal(Guid.NewGuid())).ConfigureAwait(false) is CommitResult.Rejected refused)
            head = head with { Obstacle = refused.Message };
        else if (database.Engine.Journal is { } begun) head = head with { Run = begun.Run, Position = begun.Position };
        return new Followed(Described(head, database.Name, database.Engine.Positions), default, [], double.PositiveInfinity, []);
    }

    private static bool Continues(IDatabaseHandle database, DatabaseHead head) => database.Engine is { Journal: { } mark, Positions: var positions }
        && (mark.Run, mark.Incarnation) == (head.Run, positions.Incarnation)
        && mark.Position <= head.Position && head.Position <= positions.Head && mark.Confirmed <= head.Journal && head.Journal <= mark.Last;

    private static IEnumerable<LoggedTransaction> Entries(Func<double, int, LogStretch> read, double after, double end)
    {
        for (; after < end && read(after, StretchBytes) is { Transactions.IsEmpty: false } stretch; after = stretch.ReadThrough)
            foreach (var entry in stretch.Transactions.TakeWhile(entry => entry.Position <= end))
                yield return entry;
    }

    private async Task<Followed> ReadOnAsync(IDatabaseHandle database, DatabaseHead head, int mostBytes)
    {
        var (engine, positions) = (database.Engine, database.Engine.Positions);
        var (position, number, last) = (head.Position, head.Journal, engine.Journal?.Last ?? 0);
        var read = new Followed(Described(head, database.Name, positions), default, [], double.PositiveInfinity, []);
        if (position == positions.Head && number == last) return read;

        // The bucket must have nothing that a loss of power could take from this node.
        var isSynced = await database.CommitAsync(new CommitRequest.Sync()).ConfigureAwait(false) is not CommitResult.Rejected;
        using var log = Entries(isSynced ? database.ReadLog : engine.ReadLog, position, positions.Head).GetEnumerator();
        var (logged, journal, hasBlobs) = (NextLogged(), NextJournal(), engine.Counts.HasBlobs);
        for (_changes.Clear(); (logged is not null || journal is not null) && !Threshold.SegmentBytes.IsExceeded(_changes.Length, mostBytes);)
        {
            if (logged is not null && !(journal?.After < logged.Position))
            {
                _changes.Add(logged);
                if (hasBlobs) NoteBlobs(logged.Changes.Where(change => change.Held == HeldKind.WithBlobs).Select(change => change.Change.Value));
                read.Origins[logged.Stamp.Origin] = position = logged.Position;
                logged = NextLogged();
                continue;
            }

            _changes.Add(journal!);
            if (hasBlobs) NoteBlobs(journal!.Open().Rows.Select(image => image.Row?.Value ?? EncodedRecord.Empty));
            number++;
            journal = NextJournal();
        }

        var next = Math.Min(logged?.Position ?? double.PositiveInfinity, journal?.Time ?? double.PositiveInfinity);
        return read with
        {
            Head = read.Head with { Position = logged is null ? positions.Head : position, Journal = number, Bytes = head.Bytes + _changes.Length },
            Changes = _changes.Length == 0 ? default : _changes.AppendTo(_read),
            Reached = double.IsFinite(next) ? Math.BitDecrement(next) : next,
        };

        LoggedTransaction? NextLogged() => log.MoveNext() ? log.Current : null;

        JournalEntry? NextJournal() => number < last && engine.ReadJournal(number + 1) is { } entry && entry.After <= positions.Head ? entry : null;

        void NoteBlobs(IEnumerable<EncodedRecord> records) => read.Blobs.UnionWith(records.SelectMany(record => BlobValue.Files(record) ?? []));
    }

    private DatabaseHead Described(DatabaseHead head, DatabaseName name, ReplicationPositions positions) => head with
    {
        Through = positions.Through.ToImmutableDictionary(origin => origin.Key.Value, origin => origin.Value),
        SettledTo = positions.SettledTo,
        Members = [.. (parts.Members.Of(name) ?? []).Select(member => member.Name).Concat(parts.Members.FarOf(name)).Select(member => member.Value)],
        HasOriginals = !positions.Cursors.IsEmpty,
        IsWhole = positions is { Copy: null, Rest: null, Since: null, Missing: null }
            && positions.Covers.Values.All(covered => covered == TableFilter.All)
            && positions.RowFilters.Values.All(filter => filter.Edge != parts.Node.Self),
    };
}
