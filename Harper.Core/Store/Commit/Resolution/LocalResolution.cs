using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Harper.Core.Keys;
using Harper.Core.Operations.Writes;
using Harper.Core.Positions;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// Resolves the writes of a client of this node. The existing row decides whether a write becomes a put, a patch, a delete or nothing. Gives the transaction
/// its version.
/// </summary>
internal static class LocalResolution
{
    private const int SlotBytes = 9;

    /// <param name="draft">Gives the stamp and takes the changes in place of the log; null: the writes are this node's own.</param>
    public static CommitResult Resolve(CommitGroup group, CommitRequest.Local request, DraftResolution? draft = null)
    {
        if (Refuse(group, request, draft is not null) is { } refusal) return refusal;
        if (request.Lent is { } lent) ResidencyResolution.Fill(group, lent);
        var routed = request.Loans.IsDefaultOrEmpty ? null : new RoutedResolution(group, request);
        if (routed?.Begin() is { } stale) return stale;
        var holders = request.Holders?.ToRecord(group.Shapes);
        var transaction = group.BeginTransaction();
        var stamp = draft?.StampFor(request) ?? new Stamp(Version(group, request, routed?.Latest ?? 0), group.State.Self);
        var done = ImmutableArray.CreateBuilder<bool>(request.Writes.Length);
        var changes = new TransactionChanges(group, transaction);
        var ruled = request.Rights is null ? null : new RuledWrites(group, request);
        var incomplete = draft is null && group.Positions.Missing is not null ? new IncompleteWrites(group, request) : null;
        CommitResult.Rejected? skipped = null;
        ConstrainedWrites? constrained = null;
        foreach (ref readonly var write in request.Writes.AsSpan())
        {
            if (write.Mode == WriteMode.Publish)
            {
                if (ruled?.RefuseMessage(write) is { } stranger) return stranger;
                done.Add(ruled?.LeavesOut(write, followsWrite: done is [.., true]) != true);
                if (done[^1]) changes.AddMessage(new Change(write.Table, write.Key, ChangeKind.Message, write.Value));
                continue;
            }

            var table = group.State.Tables[write.Table];
            var (row, exists) = NamedRow.Find(group, table, write, request.SentKeys is { } sent && sent.TryGetValue(done.Count, out var key) ? key : default, changes);
            if (write.KeyOrigin != KeyOrigin.Given)
            {
                // A tombstone counts too, because other records may still refer to its key.
                if (exists || row.Current is not null) return WriteRefusals.KeyTaken(write);
                table.KeyMarks.Note(write.Key);
            }

            // A transaction with DDL has locked and checked such rows on its own node, which may be ahead of the leader.
            var isOfOtherReplica = draft is not null && table.Definition.HasLocalConstraints && write.Mode != WriteMode.Insert;
            if (draft is not null && exists && MayLackDelete(request, write, row)) return WriteRefusals.DeleteNotReceived(write);
            var existsElsewhere = isOfOtherReplica;
            if (incomplete is not null && changes.Of(row) is null or { Kind: ChangeKind.Patch }
                && incomplete.Admit(done.Count, row, exists, out existsElsewhere) is { } undetermined)
                return undetermined;
            var isHidden = false;
            var forbidden = ruled?.RefuseBefore(write, row, out isHidden);
            if (forbidden is not null && !isHidden) return forbidden;
            if (!isOfOtherReplica && write.Condition is { } condition && Unmet(group, table.Definition, row, condition, isHidden) is { } unmet)
                return unmet.Reason == CommitRejection.RecordExists ? ConstrainedWrites.RefuseTaken(group, table.Definition, write) : unmet;
            if (forbidden is not null) return forbidden;

            // A hidden row is not there for its caller, but its key is taken.
            if (isHidden) exists = write.Mode == WriteMode.Insert;
            if (!exists && write.Condition is { Device.NeedsRecord: true }) return DeviceChanges.Missing(write);
            var kind = Kind(write.Mode, exists || existsElsewhere || (routed?.IsBlind(write) == true && changes.Exists(row) is null));
            if (kind is null && write.Condition is { Refusal: UnmetCondition.Exists })
                return ConstrainedWrites.RefuseTaken(group, table.Definition, write);
            if (kind is null && skipped is null && request.Steps is { } steps && !steps.MaySkip(done.Count))
            {
                skipped = WriteRefusals.Skipped(write, steps.PlaceOf(done.Count));
                if (!steps.IsStatement) return skipped;
            }

            if (kind == ChangeKind.Put && write.IsPartial) return WriteRefusals.Partial(write, table.Definition);
            if (kind == ChangeKind.Put && write.HasOddKey) return WriteRefusals.OddKey(write, table.Definition);
            done.Add(kind is not null);
            if (kind is not { } chosen) continue;

            // A patch would bring the expired values back on the nodes that still have them (rule 10).
            if (chosen == ChangeKind.Patch && !exists && row.HasExpired(group.Now)) chosen = ChangeKind.Put;
            var before = row.IsVisible(group.Now) ? row.Current : null;
            var time = write.Condition is { Device: not null } ? DeviceChanges.TimeOf(stamp, request.Writes.Length - done.Count) : stamp.Version;
            var value = chosen == ChangeKind.Delete ? EncodedRecord.Empty
                : FillSlots(write, chosen, time, changes.Of(row) is { Kind: not ChangeKind.Patch } earlier ? earlier.Value : before?.Value);
            if ((exists || write.MayDescribeBlobs) && chosen != ChangeKind.Delete
                && KeptValues.Restore(group, table.Definition, exists ? before : null, write.MayDescribeBlobs, ref value) is { } described)
                return WriteRefusals.Described(described);
            if (write.HasAdds) value = chosen == ChangeKind.Put ? Counter.Begin(value) : Counter.EncodeLikeBase(value, row.Current);
            if (row.Key != write.Key) value = NamedRow.WithItsKey(group, row, chosen, value);
            if (ruled is not null && chosen != ChangeKind.Delete && write.Source != WriteSource.Action)
                value = ruled.Filled(row, chosen, value, exists, changes);

            // Only the writer knows that an upsert makes a record. The encoder has given other new records their defaults.
            if (write.Mode == WriteMode.Upsert && chosen == ChangeKind.Put && table.Definition.NestedTypes is not null)
                value = TableEncoder.Of(table.Definition).Defaults?.Fill(value) ?? value;
            var isOnPeer = existsElsewhere && request.ExistsOnPeer?[done.Count - 1] == true;
            if (ConstrainedWrites.Concerns(table)
                && (constrained ??= new(group, changes, request, isLeader: draft is not null) { Origin = stamp.Origin })
                    .Complete(write, row, isOnPeer, ref chosen, ref value) is { } unfit)
                return unfit;
            if (holders is { } wish && chosen != ChangeKind.Delete) value = table.Rules.WithWish(group, value, request.Holders!, wish);
            var change = table.Present(new Change(write.Table, row.Key, chosen, value, write.ExpiresAt, Operation(write.Mode)));
            if (write.Condition is { Device: not null } queued) change = DeviceChanges.Of(group, queued, row, change, changes, stamp);
            foreach (var guard in table.Guards)
                if (guard.Admit(group, row, change, changes) is { } outside) return outside;
            changes.Add(row, change);
        }

        if (changes.Count == 0)
        {
            routed?.GiveBack(changes);
            return new CommitResult.Written(default, done.MoveToImmutable(), []);
        }

        if ((skipped ?? constrained?.Finish(request, draft)) is { } broken) return broken;
        if (draft is null && request.Name is { IsInDoubt: true } name && OvertakenRepeat.Refuse(group, changes, name.Began) is { } overtaken)
            return overtaken;
        var added = DynamicAttributes.Add(group, changes);
        changes.FixExpiry(stamp.Version);
        if (draft is null) group.State.RunWriter.AddTotals(group, changes, stamp);
        routed?.NoteOwnRows(changes);
        if (draft is not null) changes.Evaluate(stamp);
        var logged = draft is null ? changes.ApplyAll(stamp, out _) : [];
        if (ruled?.RefuseAfter(changes) is { } foreign) return foreign;
        if (TooLargeRow(group, changes) is { } grown) return grown;
        if (CounterRange.Refuse(group, request.Writes, changes) is { } left) return left;
        if (draft?.Take(request, changes, stamp) is { } untaken) return untaken;
        if (draft is not null) return new CommitResult.Written(stamp, done.MoveToImmutable(), added) { Drawn = constrained?.Drawn };
        if (request.Holders is { } wished) RoutingResolution.NoteWish(group, request.Writes, wished);
        changes.KeepMessages(stamp);
        group.Log(stamp, group.Positions.Through.GetValueOrDefault(stamp.Origin), request.User, logged);
        var positions = SetBack.BeforeEarlyEndOfRecovery(group.Positions, stamp.Origin);
        group.Positions = positions with { Through = positions.Through.SetItem(stamp.Origin, stamp.Version), HasHistory = true };
        var written = new CommitResult.Written(stamp, done.MoveToImmutable(), added) { Unchecked = incomplete?.Unchecked };
        return routed?.Finish(written, changes, logged) ?? written;
    }

    /// <summary>
    /// Returns the version for the transaction: the next one, but later than the creation of each table that it writes to, even if the clock of the creating
    /// node is ahead. By this, other nodes tell changes to the table from changes to a dropped one of the same name.
    /// </summary>
    /// <param name="lent">The latest version in the borrowed rows.</param>
    private static double Version(CommitGroup group, CommitRequest.Local request, double lent)
    {
        // A lost write may have followed a future version that a peer, or the quarantine, has brought again since the start.
        var latest = group.Now + group.State.Settings.MaxClockAheadMs;
        if (!group.State.HasWrittenSinceStart && group.Head > group.State.LowestVersion)
            group.State.LowestVersion = Math.Min(Positions.PeerMarks.FirstSafeVersion(group.Head, group.Now), latest);
        group.State.HasWrittenSinceStart = true;

        var version = Math.Max(group.NextVersion, Math.BitIncrement(lent));
        if (group.State.NewestTable < version) return version;
        foreach (ref readonly var write in request.Writes.AsSpan())
            if (group.State.Tables[write.Table].Definition.Born is var born && born >= version && born <= latest) version = Math.BitIncrement(born);
        return version;
    }

    /// <summary>The session has found the key of an insert free, and has seen later changes than the leader's row.</summary>
    private static bool MayLackDelete(CommitRequest.Local request, in LocalWrite write, PendingRow row) =>
        write.Mode == WriteMode.Insert && row.Table.Definition.HasLocalConstraints && row.Current?.Latest.Version < request.Locks?.Supersedes;

    private static CommitResult.Rejected? Refuse(CommitGroup group, CommitRequest.Local request, bool isDraft)
    {
        var settings = group.State.Settings;
        var bytes = 0L;
        (TableState? Table, int Form) admitted = default;
        foreach (ref readonly var write in request.Writes.AsSpan())
        {
            if (!group.State.Tables.TryGetValue(write.Table, out var table))
                return new(CommitRejection.NoSuchTable, $"Table '{write.Table}' does not exist in database '{group.State.Name}'");
            if (write.Form != 0 && admitted != (table, write.Form))
            {
                if (table.Definition.Declaration is not { } declared || (write.Form != declared.Life.Form && write.Form != declared.FormWithDefaults()))
                    return new(CommitRejection.ConditionFailed, $"The schema of table '{write.Table}' {WriteCondition.StaleRead}");
                admitted = (table, write.Form);
            }

            if (!isDraft && EventualGuard.Refuse(group, request, table.Definition) is { } early) return early;
            foreach (var guard in table.Guards)
                if (guard.Admit(group, request, table.Definition, write, isDraft) is { } refused) return refused;
            if (write.Value.Shape is { NamesHolders: true } or { IsReferral: true })
                return new(CommitRejection.InvalidValue, $"The names '{Placement.Attribute}' and '{Referral.Attribute}' are reserved: say with 'replicateTo' where a record shall lie");
            if (write.ExpiresAt is not null && DecodingGaps.RefuseExpiry(group.State.Schema, table.Definition) is { } expiring) return expiring;
            if (request.Holders is { IsEverywhere: false } && DecodingGaps.RefuseSharding(group.State.Schema, table.Definition) is { } published)
                return new(CommitRejection.InvalidValue, published);
            if (table.Rules.Admit(group, request, table, write) is { } stale) return stale;
            bytes += write.Key.Length + write.Value.Values.Length;
        }

        return new TransactionBounds(settings.MaxRecordsPerTransaction, settings.MaxTransactionBytes).Refusal(request.Writes.Length, bytes) is { } refusal
            ? new(CommitRejection.TooLarge, refusal) : null;
    }

    /// <summary>Refuses a patch that makes a row larger than a transaction may be, because a copy sends each row whole.</summary>
    private static CommitResult.Rejected? TooLargeRow(CommitGroup group, TransactionChanges changes)
    {
        var most = group.State.Settings.MaxTransactionBytes;
        for (var i = 0; i < changes.Count; i++)
            if (changes[i].Kind == ChangeKind.Patch && changes.Row(i)?.Current is { } row && row.Value.Values.Length > most)
                return new(CommitRejection.TooLarge, $"The record would have {row.Value.Values.Length} bytes; at most {most} are possible");
        return null;
    }

    private static CommitResult.Rejected? Unmet(CommitGroup group, TableDefinition table, PendingRow row, WriteCondition condition, bool isHidden)
    {
        VisibleRecord seen = default;
        var exists = !isHidden && row.Current is { } current && group.Visible.TrySee(table, row.Key, current, out seen);
        if (!exists && !condition.MayCreate) return new(CommitRejection.MayNotCreate, "The record does not exist, and the role of this user may not create it");
        if (exists && condition.ComparesTags && Referral.Is(seen.Record))
            return new(CommitRejection.InvalidValue, $"An original has placed the record on {string.Join(", ", Referral.HoldersOf(seen.Record))}: send a write with conditions there");
        if (exists && condition.ComparesTags && row.Table.Rules.AdmitComparison(seen.Record) is { } lacking) return lacking;

        // This very group may have settled the row's additions.
        var changedAt = condition.UnmodifiedSince is null ? seen.Version
            : SumDates.Of(group.State.Store, row.Table, row.Key, Math.Max(seen.Version, row.Stored?.Latest.Version ?? 0));
        if (condition.Holds(exists ? seen.Record : null, changedAt)) return null;
        return condition.Refusal switch
        {
            UnmetCondition.Exists => new(CommitRejection.RecordExists, "Record already exists"),
            UnmetCondition.Stale =>
                new(CommitRejection.ConditionFailed, $"The record {WriteRefusals.TextOf(row.Key)} of table '{table.Name}' {WriteCondition.StaleRead}"),
            _ => new(CommitRejection.ConditionFailed, exists
                ? "The record is not, or no longer, the one that the conditions of the request name: read it again"
                : "There is no record for which the conditions of the request could hold"),
        };
    }

    private static ChangeKind? Kind(WriteMode mode, bool exists) => mode switch
    {
        WriteMode.Insert => exists ? null : ChangeKind.Put,
        WriteMode.Update => exists ? ChangeKind.Patch : null,
        WriteMode.Upsert => exists ? ChangeKind.Patch : ChangeKind.Put,
        WriteMode.Put => ChangeKind.Put,
        WriteMode.Patch => ChangeKind.Patch,
        WriteMode.Delete => exists ? ChangeKind.Delete : null,
        WriteMode.Check => null,
        _ => throw new ArgumentOutOfRangeException(nameof(mode), mode, "no such write mode"),
    };

    private static OriginatingOperation Operation(WriteMode mode) => mode switch
    {
        WriteMode.Insert => OriginatingOperation.Insert,
        WriteMode.Update => OriginatingOperation.Update,
        WriteMode.Upsert => OriginatingOperation.Upsert,
        _ => OriginatingOperation.None,
    };

    /// <summary>
    /// Writes the times of creation and update into the places that the encoder left for them (rule 7). A patch carries no time of creation; a put over an
    /// existing record keeps the old one.
    /// </summary>
    private static EncodedRecord FillSlots(in LocalWrite write, ChangeKind kind, double version, EncodedRecord? before)
    {
        var value = write.Value;
        if (write.Slots == TimeSlots.None) return value;
        var end = value.Values.Length;
        if ((write.Slots & TimeSlots.Created) != 0)
        {
            var isDate = (write.Slots & TimeSlots.CreatedIsDate) != 0;
            var size = isDate ? DateForm.SlotBytes : SlotBytes;
            if (kind == ChangeKind.Patch) value = new EncodedRecord(value.Shape.WithoutLast, value.Values[..(end - size)]);
            else if ((write.Slots & TimeSlots.CreatedIsGiven) == 0) Fill(value.Values[(end - size)..end], CreatedBefore(before, value.Shape) ?? version, isDate);
            end -= size;
        }

        if ((write.Slots & TimeSlots.Updated) == 0) return value;
        var updatedIsDate = (write.Slots & TimeSlots.UpdatedIsDate) != 0;
        Fill(value.Values[(end - (updatedIsDate ? DateForm.SlotBytes : SlotBytes))..end], version, updatedIsDate);
        return value;
    }

    private static double? CreatedBefore(EncodedRecord? before, Shape shape)
    {
        if (before is not { } record || !RecordReader.TryFind(record, shape.Names[^1], out var created)) return null;
        var reader = new ValueReader(created);
        return reader.Kind switch
        {
            ValueKind.Number => reader.ReadNumber(),
            ValueKind.Date when reader.ReadDate() is var date && date is >= 0 and < 1.7e13 => date,
            _ => null,
        };
    }

    private static void Fill(ReadOnlyMemory<byte> slot, double version, bool isDate)
    {
        // The request has handed its bytes over to the committer, and no other code reads them.
        var target = MemoryMarshal.AsMemory(slot).Span;
        if (isDate)
        {
            DateForm.WriteSlot(target, version);
            return;
        }

        target[0] = 0xcb;
        BinaryPrimitives.WriteDoubleBigEndian(target[1..], version);
    }
}
