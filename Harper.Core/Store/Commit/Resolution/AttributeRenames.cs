using System.Collections.Immutable;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Commit;

/// <summary>Gives the attributes of a table their present names. Stored rows stay as they are, because a <see cref="Renaming"/> reads them.</summary>
internal static class AttributeRenames
{
    /// <param name="former">All <see cref="FormerNames"/> that the table has from now on.</param>
    public static void Follow(CommitGroup group, TableState table, ImmutableDictionary<string, string?> former)
    {
        var (before, last) = (table.Definition, table.Stored.LastAttributeId);
        var known = FormerNames.In(before.NestedTypes);
        if (FormerNames.AreSame(known, former)) return;
        var renaming = new Renaming(former);
        var attributes = ImmutableArray.CreateBuilder<AttributeDefinition>();
        foreach (var same in before.Attributes.GroupBy(attribute => renaming.Present(attribute.Name)).Where(same => same.Key is not null))
        {
            // Values that came under the new name before this node knew of the rename are missing in the index, so it is built again under a new id.
            var kept = same.First();
            var isRebuilt = kept is { Indexed: true, IsPrimaryKey: false } && NewNamesOf(kept.Name, same.Key!).Any(table.StoredShapes.MayName);
            attributes.Add(kept with { Name = same.Key!, Id = isRebuilt ? ++last : kept.Id });
        }

        var after = before with
        {
            PrimaryKey = renaming.Present(before.PrimaryKey)!,
            Attributes = attributes.ToImmutable(),
            NestedTypes = FormerNames.AddTo(before.NestedTypes, former),
            Indexes = [.. before.Indexes.Select(index => index.IsOwn ? index with { Attributes = [.. index.Attributes.Select(Present)] } : index)],
        };
        table.Surveying.Forget(group, attribute => former.ContainsKey(attribute) || former.ContainsValue(attribute));
        Revise(group, table, after, last);
        Relabel(group, table, renaming);
        table.Columns.ForgetUpTo(long.MaxValue);

        string Present(string name) => renaming.Present(name) ?? name;

        // A copy can skip several renames, and values may have come under any of their names.
        IEnumerable<string> NewNamesOf(string attribute, string present) =>
            former.Where(name => name.Value == present).Select(name => name.Key).Append(present)
                .Where(name => known.GetValueOrDefault(name, name) != attribute);
    }

    /// <summary>
    /// Gives a table other attributes. An index is built for each new id and removed with each id that goes, so one that readers use is never touched.
    /// </summary>
    public static void Revise(CommitGroup group, TableState table, TableDefinition after, int lastAttributeId)
    {
        var (before, formerLast) = (table.Definition, table.Stored.LastAttributeId);
        TableChanges.Become(group, table, table.Stored with { Definition = after, LastAttributeId = lastAttributeId });
        foreach (var gone in before.Attributes.Where(old => old.Indexed && !after.Attributes.Any(now => now.Id == old.Id && now.Indexed)))
        {
            group.RemoveRange(Family.Index, StoreKeys.Attribute(table.Id, gone.Id));
            group.Removes = true;
        }

        foreach (var added in after.Attributes.Where(now => now is { Indexed: true, IsPrimaryKey: false } && now.Id > formerLast))
            IndexBuilding.Build(group, table, added);
    }

    /// <summary>The rows that the group holds were read under the earlier names.</summary>
    public static void Relabel(CommitGroup group, TableState table, Renaming renaming)
    {
        foreach (var row in group.Touched.Where(row => row.Table == table))
        {
            var (stored, current) = (row.Stored, row.Current);
            row.Relabel(stored is null ? null : renaming.Apply(stored), current is null ? null : renaming.Apply(current));
            group.OnUndo(() => row.Relabel(stored, current));
        }
    }
}
