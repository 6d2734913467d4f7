using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// Keeps the directions and filters in this node's record, without which everything would flow. Our nodes end such an attribute with a null, but an original
/// replaces the whole record of the node through which it joins.
/// </summary>
internal static class OwnLinks
{
    /// <summary>Comes after the last request of a group, so that the record is never stored without them.</summary>
    public static void Keep(CommitGroup group)
    {
        var own = group.Touched.FirstOrDefault(row => row.Table.Name == SystemTables.Nodes && row.Key == KeyCodec.FromText(group.State.Self.Value));
        if (own is not { Changed: true, Stored: { Exists: true } before, Current: { Exists: true } now }) return;
        if (!IsLost(SystemTables.Links) && !IsLost(SystemTables.LinkOptions)) return;

        var lost = RecordBuilder.Only(before.Value, name => name == SystemTables.NodesKey || IsLost(name), group.Shapes);
        GroupResolution.Resolve(group, new CommitRequest.Local([new LocalWrite(SystemTables.Nodes, own.Key, WriteMode.Patch, lost, TimeSlots.None)], null));

        bool IsLost(string name) => name is SystemTables.Links or SystemTables.LinkOptions && !RecordReader.TryFind(now.Value, name, out _)
            && RecordReader.TryFind(before.Value, name, out var value) && new ValueReader(value).Kind != ValueKind.Null;
    }
}
