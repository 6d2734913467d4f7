using Harper.Core.Messages;
using Harper.Core.Permissions;
using Harper.Core.Reading;
using Harper.Core.Residency;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>Holds a transaction to the rules by row of its caller: each row as it was before the transaction, and as it is after it (ADR 26).</summary>
internal sealed class RuledWrites(CommitGroup group, CommitRequest.Local request)
{
    /// <summary>A record that is written with a time in the past is judged too, because the log hands it to subscribers.</summary>
    private readonly VisibleRecords _records = new(double.NegativeInfinity);

    /// <param name="isHidden">The row exists, but not for the caller.</param>
    public CommitResult.Rejected? RefuseBefore(in LocalWrite write, PendingRow row, out bool isHidden)
    {
        isHidden = false;
        if (request.RightsOn(write.Table) is not { } rights) return null;
        if (!row.IsVisible(group.Now)) return RefuseUnknown(write);
        if (Read(row, out var record) is { } lacking) return lacking;
        isHidden = !rights.Read.Passes(record);
        var changesRow = write.Mode is WriteMode.Put or WriteMode.Upsert or WriteMode.Patch or WriteMode.Publish
            || (!isHidden && write.Mode is WriteMode.Update or WriteMode.Delete);
        return changesRow && (isHidden || !rights.Write.Passes(record)) ? Refusal(row.Table, "record") : null;
    }

    /// <summary>
    /// Whether the writer needs the row of a write. A message needs it only under a rule, because its subscribers take it for news of that row.
    /// </summary>
    public static bool NeedsRow(in LocalWrite write, bool isRuled) =>
        write.Mode != WriteMode.Publish || (isRuled && write.Key != Message.TableKey && !Message.Of(write.Value).IsNote);

    public CommitResult.Rejected? RefuseMessage(in LocalWrite write) => NeedsRow(write, request.RightsOn(write.Table) is not null)
        ? RefuseBefore(write, group.Find(group.State.Tables[write.Table], write.Key), out _) : null;

    /// <summary>Called when the changes are applied.</summary>
    public CommitResult.Rejected? RefuseAfter(TransactionChanges changes)
    {
        for (var at = 0; at < changes.Count; at++)
        {
            var change = changes[at];
            if (change.Kind == ChangeKind.Delete || request.RightsOn(change.Table) is not { } rights) continue;
            var table = group.State.Tables[change.Table];
            if (changes.Row(at) is { } row)
            {
                if (Read(row, out var record) is { } lacking) return lacking;
                if (!rights.MayWrite(record)) return Refusal(table, "record");
            }
            else if (Message.Of(change.Value) is { IsNote: false } message && !rights.MayWrite(RowRights.RecordOf(message, change.Key, table.Definition)))
                return Refusal(table, "message");
        }
        return null;
    }

    /// <summary>Subscribers of MQTT take a note without its write for a delete, and the row that was skipped may be another's.</summary>
    public bool LeavesOut(in LocalWrite message, bool followsWrite) =>
        !followsWrite && request.RightsOn(message.Table) is not null && Message.Of(message.Value).IsNote;

    /// <summary>The words are the same whether the row before or after fails, and name nothing of either.</summary>
    private static CommitResult.Rejected Refusal(TableState table, string what) =>
        new(CommitRejection.AgainstRule, $"The rule for the rows of '{table.Name}' does not let this user write this {what}, so nothing was written");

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
            return Refusal(row.Table, "record");
        record = seen.Record;
        return PartialRow.IsWhole(record) ? null : row.Table.Rules.AdmitComparison(record) ?? Refusal(row.Table, "record");
    }
}
