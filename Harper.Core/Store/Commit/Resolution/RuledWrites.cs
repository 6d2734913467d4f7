using Harper.Core.Messages;
using Harper.Core.Permissions;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>Holds a transaction to the rules by row of its caller: each row as it was before the transaction, and as it is after it (ADR 26, 32).</summary>
internal sealed class RuledWrites(CommitGroup group, CommitRequest.Local request)
{
    /// <summary>A row may rest on a later one of its transaction, and that on a later one, as far as a path leads.</summary>
    private const int MostPasses = 5;

    /// <summary>A record that is written with a time in the past is judged too, because the log hands it to subscribers.</summary>
    private readonly VisibleRecords _records = new(double.NegativeInfinity);

    /// <summary>Null: all rights so far were simple.</summary>
    private WriterScope? _scope;
    private RowRights? _admitted;

    /// <summary>What the transaction writes under these keys afterwards is a new row.</summary>
    private HashSet<PendingRow>? _deleted;

    /// <summary>The rows of declared tables that the caller has written itself. No rule holds for those that only an action changes.</summary>
    private HashSet<PendingRow>? _named;

    /// <param name="isHidden">The row exists, but not for the caller.</param>
    public CommitResult.Rejected? RefuseBefore(in LocalWrite write, PendingRow row, out bool isHidden) =>
        UnlessUnready(JudgeBefore(write, row, out isHidden));

    private CommitResult.Rejected? UnlessUnready(CommitResult.Rejected? verdict) =>
        _scope?.UnresolvedIntents is { } intents ? Constraints.IntentConflict.Rejection(intents) :
        _scope?.Unready is { } table ? ConstrainedWrites.RefusalOf(Constraints.IndexNotReady.Error(table)) : verdict;

    private CommitResult.Rejected? JudgeBefore(in LocalWrite write, PendingRow row, out bool isHidden)
    {
        isHidden = false;
        if (request.RightsOn(write.Table) is not { } rights || write.Source == WriteSource.Action) return null;
        if (row.Table.Definition.Declaration is not null) (_named ??= []).Add(row);
        if (Admit(rights, row.Table) is { } unjudged) return unjudged;
        if (!rights.AreSimple) _scope!.Withhold(row);
        if (!row.IsVisible(group.Now)) return RefuseUnknown(write) ?? RefuseInherited(write, rights);
        if (Read(row, out var record) is { } lacking) return lacking;
        isHidden = !rights.Read.Passes(record, _scope);
        var changesRow = write.Mode is WriteMode.Put or WriteMode.Upsert or WriteMode.Patch or WriteMode.Publish
            || (!isHidden && write.Mode is WriteMode.Update or WriteMode.Delete);
        if (_deleted?.Contains(row) == true) return RefuseInherited(write, rights);
        if (!changesRow) return null;
        var isDelete = write.Mode == WriteMode.Delete;
        if (isDelete && !rights.AreSimple) (_deleted ??= []).Add(row);
        var unmet = isHidden ? RuleName.Read : rights.Unmet(isDelete ? WriteMoments.BeforeDelete : WriteMoments.BeforeUpdate, record, _scope);
        return unmet is { } name ? Refusal(row.Table, "record", name) : null;
    }

    /// <inheritdoc cref="RowRights.Filled"/>
    public EncodedRecord Filled(PendingRow row, ChangeKind kind, EncodedRecord value, bool exists, TransactionChanges changes) =>
        request.RightsOn(row.Table.Name) is { Fills.IsEmpty: false } rights
            ? rights.Filled(value, replaces: kind == ChangeKind.Put, exists ? SoFar(row, changes) : null, group.Shapes) : value;

    /// <summary>
    /// Whether the writer needs the row of a write. A message needs it only under a rule, because its subscribers take it for news of that row.
    /// </summary>
    public static bool NeedsRow(in LocalWrite write, bool isRuled) =>
        write.Mode != WriteMode.Publish || (isRuled && write.Key != Message.TableKey && !Message.Of(write.Value).IsNote);

    public CommitResult.Rejected? RefuseMessage(in LocalWrite write) => NeedsRow(write, request.RightsOn(write.Table) is not null)
        ? RefuseBefore(write, group.Find(group.State.Tables[write.Table], write.Key), out _) : null;

    /// <summary>Called when the changes are applied. A row that fails is judged again if later ones have passed, as a task before its new team.</summary>
    public CommitResult.Rejected? RefuseAfter(TransactionChanges changes) => UnlessUnready(JudgeAfter(changes));

    private CommitResult.Rejected? JudgeAfter(TransactionChanges changes)
    {
        _scope?.NoteApplied();
        List<int>? open = null;
        for (var pass = 1; ; pass++)
        {
            var (count, failed, first) = (open?.Count ?? changes.Count, (List<int>?)null, (CommitResult.Rejected?)null);
            for (var at = 0; at < count; at++)
            {
                var index = open?[at] ?? at;
                if (RefuseChange(changes[index], changes.Row(index)) is not { } refusal) continue;
                if (_scope is null || refusal.Reason != CommitRejection.AgainstRule) return refusal;
                (failed ??= []).Add(index);
                first ??= refusal;
            }
            if (failed is null || failed.Count == count || pass == MostPasses) return first;
            open = failed;
        }
    }

    /// <summary>Subscribers of MQTT take a note without its write for a delete, and the row that was skipped may be another's.</summary>
    public bool LeavesOut(in LocalWrite message, bool followsWrite) =>
        !followsWrite && request.RightsOn(message.Table) is not null && Message.Of(message.Value).IsNote;

    /// <summary>The words name the condition, but neither its text nor anything of a row. A hidden row always fails <c>read</c>.</summary>
    private static CommitResult.Rejected Refusal(TableState table, string what, RuleName condition) => Refusal(table.Name, what, condition);

    public static CommitResult.Rejected Refusal(Identity.TableName table, string what, RuleName condition) => new(
        CommitRejection.AgainstRule,
        $"The rule for the rows of '{table}' does not let this user write this {what}, so nothing was written: "
        + $"its '{TableRule.NameOf(condition)}' condition does not hold");

    /// <summary>The record as the earlier writes of the transaction leave it.</summary>
    private EncodedRecord SoFar(PendingRow row, TransactionChanges changes)
    {
        var stored = row.Current is { } current ? Counter.Visible(current) : EncodedRecord.Empty;
        return changes.Of(row) is not { } earlier ? stored
            : earlier.Kind == ChangeKind.Patch ? RecordBuilder.Overlay(stored, earlier.Value, group.Shapes) : earlier.Value;
    }

    private CommitResult.Rejected? Admit(RowRights rights, TableState table)
    {
        if (rights.AreSimple || ReferenceEquals(rights, _admitted)) return null;
        var scope = _scope ??= new WriterScope(group);
        if (rights.Checks.Select(check => check.Test).Prepend(rights.Read).Select(scope.FaultOf).FirstOrDefault(fault => fault is not null) is { } why)
            return new(CommitRejection.AgainstRule, RowRights.Unjudged(table.Name, why));
        _admitted = rights;
        return null;
    }

    private CommitResult.Rejected? RefuseChange(in Change change, PendingRow? row)
    {
        if (change.Kind == ChangeKind.Delete || request.RightsOn(change.Table) is not { } rights) return null;
        if (row is { Table.Definition.Declaration: not null } && _named?.Contains(row) != true) return null;
        var table = group.State.Tables[change.Table];
        if (Admit(rights, table) is { } unjudged) return unjudged;
        _scope?.Old = null;
        if (row is null)
        {
            return Message.Of(change.Value) is { IsNote: false } message
                && rights.Unmet(WriteMoments.Inserted, RowRights.RecordOf(message, change.Key, table.Definition), _scope) is { } failed
                ? Refusal(table, "message", failed) : null;
        }
        if (Read(row, out var record) is { } lacking) return lacking;
        if (_scope?.EarlierFormOf(row) is { } earlier && earlier.IsSeen(group.Now) && _deleted?.Contains(row) != true
            && _records.TrySee(table.Definition, row.Key, earlier, out var old))
            _scope.Old = old.Record;
        if (rights.Unmet(_scope?.Old is null ? WriteMoments.Inserted : WriteMoments.AfterUpdate, record, _scope) is { } unmet)
            return Refusal(table, "record", unmet);
        _scope?.Accept(row);
        return null;
    }

    /// <inheritdoc cref="Referrers"/>
    private CommitResult.Rejected? RefuseInherited(in LocalWrite write, RowRights rights)
    {
        if (write.Mode is not (WriteMode.Insert or WriteMode.Put or WriteMode.Upsert or WriteMode.Patch)) return null;
        if (write.HasRandomKey || write.KeyOrigin != KeyOrigin.Given || _scope is not { } scope) return null;
        foreach (var (hop, shown) in rights.Referrers.Value)
        {
            if (scope.FaultOf(hop) is not null) continue;
            if (scope.Linked(hop, scope.TableOf(hop.Table)!, hop.LinksOfOwner(write.Value)).All(row => shown.Passes(row.Record, scope))) continue;
            return new(
                CommitRejection.AgainstRule,
                $"The rule for the rows of '{write.Table}' does not let this user take this key, because hidden records still refer to it: choose another");
        }
        return null;
    }

    /// <summary>A node that lacks rows of the table cannot tell a free key from that of a hidden row.</summary>
    private CommitResult.Rejected? RefuseUnknown(in LocalWrite write)
    {
        if (write.Mode is WriteMode.Update or WriteMode.Delete or WriteMode.Check || write.HasRandomKey || write.KeyOrigin != KeyOrigin.Given) return null;
        if (group.Positions.IsFirstCopyRunning)
            return new(CommitRejection.Overloaded, $"This node is still copying '{write.Table}', so it cannot judge the rule for its rows: try again");

        // A hub refuses the change of a row that its edge may not give.
        foreach (var (_, filter) in group.Positions.RowFilters)
        {
            if (filter.Edge != group.State.Self || filter.Down.GetValueOrDefault(write.Table)?.IsSame(filter.Up.GetValueOrDefault(write.Table)) != false)
                continue;
            return new(
                CommitRejection.AgainstRule, $"This edge has only some rows of '{write.Table}', so it cannot judge their rule: let it generate the key");
        }
        return null;
    }

    private CommitResult.Rejected? Read(PendingRow row, out EncodedRecord record)
    {
        record = default;
        if (row.Current is null || !_records.TrySee(row.Table.Definition, row.Key, row.Current, out var seen) || Referral.Is(seen.Record))
            return Refusal(row.Table, "record", RuleName.Read);
        record = seen.Record;
        return PartialRow.IsWhole(record) ? null : row.Table.Rules.AdmitComparison(record) ?? Refusal(row.Table, "record", RuleName.Read);
    }
}
