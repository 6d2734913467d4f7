using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Transactions;

namespace Harper.Core.Routing;

/// <summary>Keeps the records of a backup in the quarantine of which no node can tell whether they were deleted since (rule 47).</summary>
internal static class WithheldRecords
{
    /// <summary>These words are stored, and tell such an entry from all others.</summary>
    private const string Reason = "this node was set back, and the record may have been deleted since: 'clear_quarantine' with 'revive': true writes it again";

    /// <summary>More than an entry needs beside the record and its key.</summary>
    private const int EntryBytes = 4096;

    public static bool Is(QuarantinedTransaction held) => held is { Reason: Reason, Transaction.Changes: [_] };

    /// <summary>False: the quarantine has no room for the values, so the row must stay.</summary>
    public static bool TryKeep(CommitGroup group, TableState table, RecordKey key, Row row)
    {
        var put = new Change(table.Name, key, ChangeKind.Put, Counter.Visible(row), row.ExpiresAt);
        var bytes = EntryBytes + key.Length + put.Value.Values.Length + put.Value.Shape.Names.Sum(name => 4L * (name.Length + 1));
        if (group.State.Quarantine.Bytes + bytes > group.State.Settings.MaxQuarantineBytes) return false;
        QuarantineResolution.SetDoubtedAside(group, new CopiedChange(put, row.Latest), group.State.Self, Reason);
        return true;
    }

    public static CommitResult Resolve(CommitGroup group, Revived request)
    {
        foreach (var record in request.Records) QuarantineResolution.RemoveDoubted(group, record);
        return new CommitResult.Maintained(request.Records.Length);
    }

    /// <summary>Removes the entries of records that were written again.</summary>
    internal sealed record Revived(ImmutableArray<CopiedChange> Records) : CommitRequest;
}
