using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Schema;

namespace Harper.Core.Commit;

/// <summary>
/// The latest write that a node has made to an agreed table without asking the cluster. It is merged like any change, because nodes would differ otherwise.
/// Only a table that SQL has declared leaves it out, as the node that made it will when it hears of the declaration.
/// </summary>
/// <param name="Key">The key of its record, as JSON.</param>
/// <param name="At">When it came here.</param>
/// <param name="IsTwin">It was made while the table was an ordinary one, and has brought a unique value that is taken.</param>
internal sealed record UndecidedWrite(string Key, double At, bool IsTwin)
{
    private const double DayMs = 86_400_000, RepeatedMs = 600_000;

    /// <summary>How long its alarm stays. A declaration of another cluster is sent again for as long as that is there.</summary>
    public double AlarmMs => IsOtherLine ? RepeatedMs : DayMs;

    public bool IsOtherLine { get; private init; }

    private bool IsLeftOut { get; init; }

    /// <summary>Notes a declaration that <see cref="OtherLines"/> has refused.</summary>
    public static void NoteOtherLine(CommitGroup group, string key, NodeName peer) => group.State.Undecided =
        group.State.Undecided.SetItem((HiddenTables.Schema, peer), new UndecidedWrite(key, group.Now, IsTwin: false) { IsOtherLine = true });

    /// <summary>Whether a change was made to another table of this name, by a node that had not heard of the declaration. If so, it is noted.</summary>
    public static bool LeavesOut(CommitGroup group, PendingRow row, Stamp stamp)
    {
        if (row.Table.Definition.Declaration is not { Placement.IsByCluster: true } || AgreedOrigin.Is(stamp.Origin)) return false;
        group.State.Undecided = group.State.Undecided.SetItem(
            (row.Table.Name, stamp.Origin), new UndecidedWrite(WriteRefusals.TextOf(row.Key), group.Now, IsTwin: false) { IsLeftOut = true });
        return true;
    }

    /// <summary>Notes a change that came from another node, unless the cluster has decided it or it is older than the table's consistency.</summary>
    public static void Note(CommitGroup group, PendingRow row, Stamp stamp)
    {
        if (AgreedOrigin.Is(stamp.Origin) || stamp.Version <= row.Table.Definition.AgreedSince) return;
        Note(group, row, stamp, isTwin: false);
    }

    /// <summary>Notes the merged changes from before the table's consistency whose unique values another record has too.</summary>
    public static void NoteTwins(CommitGroup group, TransactionChanges changes, Stamp stamp)
    {
        if (AgreedOrigin.Is(stamp.Origin)) return;
        UniqueValues? unique = null;
        for (var i = 0; i < changes.Count; i++)
        {
            if (changes.Row(i) is not { Table.Definition: { HasUnique: true } table } row || stamp.Version > table.AgreedSince) continue;
            if ((unique ??= new UniqueValues(group)).HasTwin(row)) Note(group, row, stamp, isTwin: true);
        }
    }

    /// <summary>The same for the changes of a copy or a comparison, once all of them are merged: a later one may have given the row another value.</summary>
    public static void NoteTwins(CommitGroup group, List<(PendingRow Row, Stamp Stamp)> copied)
    {
        var unique = new UniqueValues(group);
        foreach (var (row, stamp) in copied)
            if (!AgreedOrigin.Is(stamp.Origin) && unique.HasTwin(row)) Note(group, row, stamp, isTwin: stamp.Version <= row.Table.Definition.AgreedSince);
    }

    public string Describe(DatabaseName database, TableName table, NodeName origin) => IsOtherLine ? SchemaRow.DeclaredTwice(database, Key)
        : IsLeftOut
        ? $"{origin} has written to a table of its own with the name of '{database}.{table}', which SQL has declared, last to the record {Key}. "
        + "The write was not taken: copy what you need from that node"
        : IsTwin
        ? $"{origin} wrote the record {Key} of '{database}.{table}' before the table was agreed, and another record has its unique value: change one of them"
        : $"{origin} has written to '{database}.{table}' without the agreement of the cluster, last to the record {Key}. The write was taken, and may have "
        + "broken a condition or a unique value: check the table, and send its writes to nodes of this version only, not to originals or older nodes";

    private static void Note(CommitGroup group, PendingRow row, Stamp stamp, bool isTwin) => group.State.Undecided =
        group.State.Undecided.SetItem((row.Table.Name, stamp.Origin), new UndecidedWrite(WriteRefusals.TextOf(row.Key), group.Now, isTwin));
}
