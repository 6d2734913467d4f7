using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>
/// Refuses what another cluster has declared under a name that this one has used too. A declaration comes before its rows, so none of them gets past it, and
/// each side keeps what it has (rule 54).
/// </summary>
internal static class OtherLines
{
    public static CommitResult.Rejected? Refuse(CommitGroup group, CommitRequest request)
    {
        if (group.State.Schema.Versions.IsEmpty) return null;
        return request switch
        {
            CommitRequest.Remote { Transaction: { Changes: [var first, ..] } sent, Via: var via } when first.Table == HiddenTables.Schema => Refuse(
                group, via, sent.Changes.TakeWhile(change => change.Table == HiddenTables.Schema).Select(change => new CopiedChange(change, sent.Stamp))),
            CommitRequest.CopyChunk chunk => Refuse(group, chunk.Cursor.Source, chunk.Changes),
            CommitRequest.MergeRows rows => Refuse(group, rows.From, rows.Changes),
            _ => null,
        };
    }

    /// <summary>Whether the peer keeps sending such a declaration. Then its declared tables may be others than those of their names here.</summary>
    public static bool ComeFrom(NodeName peer, EngineStatistics counts, double now) =>
        counts.Undecided.TryGetValue((HiddenTables.Schema, peer), out var noted) && noted.IsOtherLine && now - noted.At < noted.AlarmMs;

    /// <summary>A node that was away may meet the next declarations before it hears that its own have ended with their database.</summary>
    public static void Forget(CommitGroup group) =>
        group.State.Undecided = group.State.Undecided.RemoveRange(group.State.Undecided.Where(noted => noted.Value.IsOtherLine).Select(noted => noted.Key));

    private static CommitResult.Rejected? Refuse(CommitGroup group, NodeName peer, IEnumerable<CopiedChange> changes)
    {
        if (!group.State.Tables.TryGetValue(HiddenTables.Schema, out var table)) return null;
        foreach (var copied in changes)
        {
            // The declarations of a database that was dropped have ended with it.
            if (copied.Change.Table != HiddenTables.Schema || copied.Change.Kind != ChangeKind.Put || copied.Stamp.Version <= table.Definition.DroppedUpTo)
                continue;
            var key = copied.Change.Key;
            if (Clashes(group, table, copied.Change))
            {
                UndecidedWrite.NoteOtherLine(group, SchemaRow.KeyOf(key), peer);
                return new(CommitRejection.InvalidSchema, SchemaRow.DeclaredTwice(group.State.Name, SchemaRow.KeyOf(key)));
            }
        }

        return null;
    }

    /// <summary>Within one cluster a table may follow a view of its name, and a copy may bring it before the drop of that view.</summary>
    private static bool Clashes(CommitGroup group, TableState table, Change change)
    {
        var line = SchemaRow.LineOf(change.Value);
        if (group.Find(table, change.Key).Current is { Alive: true } own) return SchemaRow.LineOf(own.Value) != line;
        return SchemaRow.Namesakes(SchemaRow.KeyOf(change.Key)).Where(group.State.Schema.Versions.ContainsKey).Any(key =>
            group.Find(table, KeyCodec.FromText(key)).Current is { Alive: true } namesake && SchemaRow.LineOf(namesake.Value) is var other && other != line
            && SchemaRow.IsFirstIn(other > line ? namesake.Value : change.Value));
    }
}
