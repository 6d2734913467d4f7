using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Edges;

/// <summary>
/// For each row of an edge: the version of the last write that it gives to its hubs (rule 50). A row that was given away looks like one that stays on the
/// edge, and the log that tells them apart is trimmed. The marks lie among the declared indexes, under an id that none has.
/// </summary>
internal static class GivenMarks
{
    public static byte[] PrefixOf(int table) => StoreKeys.Attribute(DeclaredIndex.SpaceOf(table), ushort.MaxValue);

    /// <summary>0: the row has no mark.</summary>
    public static double Of(IOrderedStore store, int table, RecordKey key) =>
        new ByteBuilder(8) is var mark && store.TryGet(Family.Index, KeyOf(table, key), mark) ? VersionIn(mark) : 0;

    /// <summary>0: the row has no mark.</summary>
    public static double Of(IReadView view, TableDefinition table, RecordKey key) =>
        new ByteBuilder(8) is var mark && view.StoreOf(table)?.Snapshot.TryGet(Family.Index, KeyOf(table.Id, key), mark) == true ? VersionIn(mark) : 0;

    /// <summary>Whether the edge gives its write with this stamp to its hubs. A write of this group has no mark yet.</summary>
    public static bool Reaches(CommitGroup group, PendingRow row, Stamp stamp) => Of(group.State.Store, row.Table.Id, row.Key) >= stamp.Version
        || (row.Changed && group.Logged.Any(entry => entry.Stamp == stamp && entry.Changes.Any(logged => logged.Change.Key == row.Key
            && logged.Change.Table == row.Table.Name && logged.Note is { } note && (double.IsNaN(entry.Previous) || note.Kind.HasFlag(RowNoteKind.Given)))));

    /// <summary>Marks the rows that a group gives, and removes the marks of those that it ends. A write that a hub brings back was given too.</summary>
    public static void Write(CommitGroup group)
    {
        foreach (var entry in group.Logged.Where(entry => entry.Stamp.Origin == group.State.Self).OrderBy(entry => entry.Stamp.Version))
        {
            foreach (var logged in entry.Changes)
            {
                if (logged.Note is not { } note || !group.State.Tables.TryGetValue(logged.Change.Table, out var table)) continue;
                var (key, version) = (logged.Change.Key, entry.Stamp.Version);
                if (double.IsNaN(entry.Previous) ? version > Of(group.State.Store, table.Id, key) : note.Kind.HasFlag(RowNoteKind.Given))
                    group.Batch.Put(Family.Index, KeyOf(table.Id, key), new ByteBuilder(8).Double(version).Written);
            }
        }

        foreach (var row in group.Touched)
            if (row is { Changed: true, Current: null } && !group.Watched(row.Table.Name).IsDefault)
                group.Batch.Delete(Family.Index, KeyOf(row.Table.Id, row.Key));
    }

    private static double VersionIn(ByteBuilder mark) => mark.Length == sizeof(double) ? new ByteParser(mark.Written).Double() : 0;

    private static byte[] KeyOf(int table, RecordKey key) => [.. PrefixOf(table), .. key.Span];
}
