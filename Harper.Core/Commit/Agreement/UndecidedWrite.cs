using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Records;

namespace Harper.Core.Commit;

/// <summary>
/// The latest write that a node has made to an agreed table without asking the cluster. It is merged like any change, because nodes would differ otherwise.
/// </summary>
/// <param name="Key">The key of its record, as JSON.</param>
/// <param name="At">When it came here.</param>
internal sealed record UndecidedWrite(string Key, double At)
{
    /// <summary>Notes a change that came from another node, unless the cluster has decided it or it is older than the table's consistency.</summary>
    public static void Note(CommitGroup group, PendingRow row, Stamp stamp)
    {
        if (AgreedOrigin.Is(stamp.Origin) || stamp.Version <= row.Table.Definition.AgreedSince) return;
        group.State.Undecided = group.State.Undecided.SetItem((row.Table.Name, stamp.Origin), new UndecidedWrite(WriteRefusals.TextOf(row.Key), group.Now));
    }

    public string Describe(DatabaseName database, TableName table, NodeName origin) =>
        $"{origin} has written to '{database}.{table}' without the agreement of the cluster, last to the record {Key}. The write was taken, and may have "
        + "broken a condition or a unique value: check the table, and send its writes to nodes of this version only, not to originals or older nodes";
}
