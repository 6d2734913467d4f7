using System.Text.RegularExpressions;
using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Core.Commit;

/// <summary>
/// Renames the attributes of tables that SQL has not declared: by an operation, a schema file or a peer's word. Former names only accumulate, and nodes unite
/// what they know, so a rename reaches a node that was away.
/// </summary>
internal static class RenameEdits
{
    public static CommitResult.Rejected? Apply(CommitGroup group, TableState table, SchemaEdit.RenameAttribute edit)
    {
        var (definition, former) = (table.Definition, table.Renaming?.Former ?? FormerNames.None);

        // A peer's announcement may have come before its operation.
        if (former.GetValueOrDefault(edit.Attribute) == edit.To) return null;
        if (definition.Find(edit.Attribute) is null)
            return new(CommitRejection.NoSuchAttribute, $"attribute '{edit.Attribute}' does not exist in {group.State.Name}.{table.Name}");
        if (definition.Find(edit.To) is not null || definition.Derived.Find(edit.To) is not null
            || table.StoredShapes.MayName(edit.To) || former.ContainsKey(edit.To))
        {
            return new(CommitRejection.AttributeExists,
                $"Table '{table.Name}' has or has had an attribute '{edit.To}', whose values records may hold: choose another name");
        }

        if (definition.Refuses(TableFeature.Renaming) is { } spread) return Invalid(spread);
        if (RefuseFiltered(group, table.Name, [edit.Attribute]) is { } filtered) return filtered;
        if (IsMentioned(definition, edit.Attribute))
        {
            return Invalid($"The schema file of '{table.Name}' says more about '{edit.Attribute}' than its type: "
                + $"rename it there, with @renamed(from: \"{edit.Attribute}\")");
        }

        AttributeRenames.Follow(group, table, FormerNames.Adding(former, edit.Attribute, edit.To));
        return null;
    }

    /// <summary>Why the renames of a schema file cannot hold; null: they can.</summary>
    public static CommitResult.Rejected? Refuse(CommitGroup group, TableState? table, TableSpec file)
    {
        var (known, wanted) = (table?.Renaming?.Former ?? FormerNames.None, FormerNames.In(file.NestedTypes));
        var all = FormerNames.United(known, wanted);
        if (all.Count > known.Count && (!file.AllowsRenames || table?.Definition.Allows(TableFeature.Renaming) == false))
            return Invalid(Exclusions.WordsOf(TableFeature.Renaming, file.Name.Value));
        if (RefuseFiltered(group, file.Name, all.Keys.Except(known.Keys)) is { } filtered) return filtered;

        // A file from before a rename may still use the former name, but no file can give it to another attribute.
        var reused = file.Attributes.Select(attribute => attribute.Name).FirstOrDefault(name => all.GetValueOrDefault(name) is { } present
            && (wanted.ContainsKey(present) || file.Attributes.Any(other => other.Name == present)));
        return reused is null ? null
            : Invalid($"Attribute '{reused}' of '{file.Name}' was renamed to '{all[reused]}', and records may still hold it under that name: choose another");
    }

    /// <summary>A filter on rows goes by the name of an attribute. Without that name, no row would belong to its edge.</summary>
    public static CommitResult.Rejected? RefuseFiltered(CommitGroup group, TableName table, IEnumerable<string> leaving)
    {
        foreach (var (_, filter) in group.Positions.RowFilters)
        {
            if (filter.AttributesOf(table).Intersect(leaving).FirstOrDefault() is { } attribute)
                return Invalid($"The filter on rows of {filter.Edge} goes by '{attribute}' of '{table}', which must keep that name: remove the filter first");
        }

        return null;
    }

    /// <summary>Takes the renames of a schema file or an announcement. Returns it under the present names.</summary>
    public static TableSpec Take(CommitGroup group, TableSpec spec)
    {
        var table = group.State.Tables.GetValueOrDefault(spec.Name);
        var (known, told) = (table?.Renaming?.Former ?? FormerNames.None, FormerNames.In(spec.NestedTypes));
        if (table is null || (known.IsEmpty && told.IsEmpty) || table.Definition.Declaration is not null) return spec;

        // A peer that still has a dropped table of this name does not pass that table's renames on.
        var all = spec.Born > 0 && spec.Born < table.Definition.Began ? known : FormerNames.United(known, told);
        AttributeRenames.Follow(group, table, all);
        return spec with
        {
            PrimaryKey = Present(spec.PrimaryKey),
            Attributes = [.. spec.Attributes.Select(attribute => attribute with { Name = Present(attribute.Name) }).DistinctBy(attribute => attribute.Name)],
            NestedTypes = FormerNames.AddTo(spec.NestedTypes, all),
        };

        string Present(string name) => all.GetValueOrDefault(name) ?? name;
    }

    /// <summary>Rules by row, nested types, indexes and computed attributes name attributes in their texts. A default follows its attribute.</summary>
    private static bool IsMentioned(TableDefinition table, string attribute) => Regex.IsMatch(
        FormerNames.AddTo(AttributeDefaults.With(table.NestedTypes, attribute, null), FormerNames.None) + table.Derived.ToText(),
        $@"(?<!\w){Regex.Escape(attribute)}(?!\w)");

    private static CommitResult.Rejected Invalid(string message) => new(CommitRejection.InvalidSchema, message);
}
