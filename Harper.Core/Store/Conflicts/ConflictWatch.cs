using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Conflicts;

/// <summary>
/// Notices conflicts among the changes that come from other nodes (rule 38). A change that comes for the first time was unknown to every earlier write of this
/// node. So the node that wins needs nothing but its row to tell a conflict from an overwrite, and no write carries anything for it.
/// </summary>
internal sealed class ConflictWatch
{
    /// <summary>For each origin of which changes beyond the vector are here: the head of the log when the first of them came.</summary>
    private readonly Dictionary<NodeName, double> _aheadSince = [];

    /// <summary>For each routed table: the newest change that came within a row. A later write here may have known every change up to it.</summary>
    private readonly Dictionary<int, double> _lentTo = [];

    /// <summary>The newest write of this node that a peer gave back. What the node knew when it made such a write is lost (rule 16).</summary>
    public double GivenBackTo { get; private set; }

    public void OnLent(int table, Row row) => _lentTo[table] = Math.Max(_lentTo.GetValueOrDefault(table), row.Latest.Version);

    public void OnAheadOfVector(NodeName origin, double head) => _aheadSince[origin] = head;

    public void OnGivenBack(double version) => GivenBackTo = Math.Max(GivenBackTo, version);

    /// <summary>Looks at a change that was merged into a row with a later write, before the positions move.</summary>
    /// <returns>Whether a third node may need the change, to find that it has won against it.</returns>
    public bool OnLate(CommitGroup group, PendingRow row, Row before, in Change change, Stamp stamp, string? user)
    {
        var (self, table) = (group.State.Self, row.Table.Definition);
        if (stamp.Origin == self || group.State.Name.IsSystem || stamp.Version <= group.Positions.Through.GetValueOrDefault(stamp.Origin)) return false;
        if (before.Has(stamp) || row.Table.Rules.MergedAt(group, before, stamp.Version) != default) return false;
        if (_lentTo.Count > 0 && stamp.Version <= _lentTo.GetValueOrDefault(table.Id)) return WasWonElsewhere(before, stamp, self);
        var unknownUpTo = stamp.Version > group.Positions.Seen.GetValueOrDefault(stamp.Origin) ? double.MaxValue : _aheadSince.GetValueOrDefault(stamp.Origin);
        var loss = ConflictRule.Of(table, before, change, stamp, own => own.Origin == self && own.Version > GivenBackTo && own.Version <= unknownUpTo);
        if (loss is null || (change.Kind == ChangeKind.Delete && DeviceEdit.IsVoid(row.Current ?? before))) return WasWonElsewhere(before, stamp, self);

        var after = row.Current ?? before;
        var lost = change.Kind == ChangeKind.Delete || !PartialRow.IsWhole(change.Value) ? null : Kept(change.Value, group.Shapes);
        var won = after.HasValues ? Kept(Counter.Visible(after), group.Shapes) : null;
        group.Conflicts.Add(table.Id, new Conflict(
            group.State.Name, table.Name, row.Key, loss.Attributes, new ConflictSide(stamp, change.Kind, lost),
                new ConflictSide(loss.Winner, loss.WinnerKind, won))
        {
            NoticedAt = group.Now,
            User = user,
            EndsAt = change.ExpiresAt is null || after.ExpiresAt < change.ExpiresAt ? after.ExpiresAt : change.ExpiresAt,
            OwnExpiry = change.ExpirySource == ExpirySource.Own ? change.ExpiresAt : null,
        });
        return WasWonElsewhere(before, stamp, self);
    }

    /// <summary>Looks at a change that has left its row evicted. If the row's latest patch is marked, a patch then loses against an earlier delete.</summary>
    public static void OnEvicted(CommitGroup group, PendingRow row, in Change change, Stamp stamp, string? user)
    {
        var (after, table) = (row.Current!, row.Table.Definition);
        if (change.Kind != ChangeKind.Patch || after.Base.Origin != group.State.Self || !DeviceEdit.IsVoid(after)) return;

        // Where records move, a put since the delete may have gone to other nodes only. So the delete proves nothing about the edit.
        if (row.Table.Rules.MovesRecords(table)) return;
        ImmutableArray<string> attributes = [.. change.Value.Shape.Names.Where(name => ConflictRule.IsWritten(table, name))];
        if (attributes.IsEmpty && table.Declaration is not null) return;
        var lost = new ConflictSide(stamp, change.Kind, PartialRow.IsWhole(change.Value) ? Kept(change.Value, group.Shapes) : null);
        group.Conflicts.Add(table.Id, new Conflict(
            group.State.Name, table.Name, row.Key, attributes, lost, new ConflictSide(after.Base, ChangeKind.Delete, null))
        {
            NoticedAt = group.Now,
            User = user,
            EndsAt = change.ExpiresAt,
        });
    }

    /// <summary>Looks at a put that reaches a deleted row with patches. An edit that overtook it on its way here has not lost after all.</summary>
    public static void OnLatePut(CommitGroup group, PendingRow row, Row deleted, Stamp put)
    {
        if (deleted.Base.Origin == group.State.Self && deleted.Patched.Any(patched => patched.Name == DeviceEdit.Attribute && patched.Stamp > put))
            group.Conflicts.Withdraw(row.Table.Id, row.Key, deleted.Base, put);
    }

    private static bool WasWonElsewhere(Row row, Stamp late, NodeName self) =>
        row.Patched.Select(patched => patched.Stamp).Append(row.Base).Any(stamp => stamp > late && stamp.Origin != self && stamp.Origin != late.Origin);

    /// <summary>What a conflict keeps of a value; null: it is too long.</summary>
    public static EncodedRecord? Kept(EncodedRecord value, ShapeCache shapes)
    {
        if (value.Values.Length > Conflict.MaxValueBytes) return null;
        var shown = new RecordBuilder(shapes);
        for (var reader = new RecordReader(value); reader.MoveNext();)
        {
            if (reader.Name is Placement.Attribute or DeviceEdit.Attribute || PartialRow.IsElsewhere(reader.Value)) continue;

            // A restored increment is a new one, outside its former run.
            shown.Set(reader.Name, RunningTotal.IncrementIn(reader.Value) is { } lost ? (lost with { Total = null }).Encode() : reader.Value);
        }

        return shown.Build();
    }
}
