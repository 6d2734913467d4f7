using System.Collections.Immutable;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Conflicts;

/// <summary>What a late change loses, and against which write.</summary>
internal sealed record Loss(Stamp Winner, ChangeKind WinnerKind, ImmutableArray<string> Attributes);

/// <summary>Says what a change loses against later writes of a row. Equal values lose nothing, and neither do the times that a node assigns.</summary>
internal static class ConflictRule
{
    /// <param name="row">The row before the change is merged.</param>
    /// <param name="wasUnaware">Whether the write with this stamp is known to have been made without the change.</param>
    /// <returns>Null: the change loses nothing against such a write.</returns>
    public static Loss? Of(TableDefinition table, Row row, in Change change, Stamp stamp, Func<Stamp, bool> wasUnaware)
    {
        if (row.IsGoneHere || Referral.Is(row.Value) || Referral.Is(change.Value)) return null;
        return row.Base > stamp
            ? wasUnaware(row.Base) ? AgainstBase(table, row, change) : null
            : AgainstPatches(table, row, change, stamp, wasUnaware);
    }

    private static Loss? AgainstBase(TableDefinition table, Row row, in Change change)
    {
        var kind = row.Alive ? ChangeKind.Put : ChangeKind.Delete;
        if (change.Kind == ChangeKind.Delete) return row.Alive ? new Loss(row.Base, kind, []) : null;
        var names = change.Kind == ChangeKind.Put ? change.Value.Shape.Names.Union(row.Value.Shape.Names) : change.Value.Shape.Names;
        var lost = Differing(table, names, change.Value, row.Value);
        return lost.IsEmpty && (row.Alive || change.Kind == ChangeKind.Patch) ? null : new Loss(row.Base, kind, lost);
    }

    private static Loss? AgainstPatches(TableDefinition table, Row row, in Change change, Stamp stamp, Func<Stamp, bool> wasUnaware)
    {
        var later = row.Patched.Where(patched => patched.Stamp > stamp && wasUnaware(patched.Stamp)).ToList();
        if (change.Kind == ChangeKind.Delete)
        {
            // Additions keep a record alive too (rule 2).
            List<Stamp> keeping =
                [.. later.Select(patched => patched.Stamp), .. row.OpenAdds.Select(add => add.Stamp).Where(add => add > stamp && wasUnaware(add))];
            return keeping.Count == 0 ? null : new Loss(keeping.Max(), ChangeKind.Patch, []);
        }

        var shape = change.Value.Shape;
        var lost = Differing(table, later.Select(patched => patched.Name).Where(name => shape.IndexOf(name) >= 0), change.Value, row.Value);
        var names = lost.ToHashSet(StringComparer.Ordinal);
        return lost.IsEmpty ? null : new Loss(later.Where(patched => names.Contains(patched.Name)).Max(patched => patched.Stamp), ChangeKind.Patch, lost);
    }

    private static ImmutableArray<string> Differing(TableDefinition table, IEnumerable<string> names, EncodedRecord lost, EncodedRecord won)
    {
        var (theirs, ours) = (new RowOverlay(lost), new RowOverlay(won));
        return [.. names.Where(name => IsChosen(name) && !AreEqual(theirs.Get(name).Span, ours.Get(name).Span))];

        bool IsChosen(string name) => IsWritten(table, name) && table.Declaration?.Find(name)?.Generated is null;
    }

    /// <summary>Whether a client chooses the attribute's value.</summary>
    public static bool IsWritten(TableDefinition table, string name) =>
        name != table.PrimaryKey && name != Placement.Attribute && table.Find(name)?.IsWriteTime != true
        && name is not ("__createdtime__" or "__updatedtime__" or DeviceEdit.Attribute);

    public static bool AreEqual(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        if (left.IsEmpty || right.IsEmpty) return left.IsEmpty && right.IsEmpty;
        if (PartialRow.IsElsewhere(left) || PartialRow.IsElsewhere(right)) return false;
        try
        {
            return ValueComparison.Equal(left, right);
        }
        catch (ValueFormatException)
        {
            return false;
        }
    }
}
