using Harper.Core.Permissions;
using Harper.Core.Schema;

namespace Harper.Core.Commit;

/// <summary>Changes the rules of a table that exists, by a declaration on this node or after one on a peer.</summary>
internal static class TableRules
{
    /// <summary>Gives an attribute other rules. An index stays once it is built, unless an index of vectors takes its place.</summary>
    public static void Alter(CommitGroup group, TableState table, AttributeDefinition present, AttributeDefinition wanted)
    {
        var isIndexed = (present.Indexed || wanted.Indexed) && Vectors.VectorDeclarations.Find(table.Definition, present.Name) is null;
        if (present.Indexed && !isIndexed) (group.Unindexed ??= []).Add((table, present.Id));
        var next = wanted with { Id = present.Id, Indexed = isIndexed, IsPrimaryKey = present.IsPrimaryKey };
        if (next != present) TableChanges.ReplaceAttribute(group, table, present, next);
    }

    public static void AddIndex(CommitGroup group, TableState table, string attribute)
    {
        if (table.Definition.Find(attribute) is not { Indexed: false, IsPrimaryKey: false } present) return;
        Alter(group, table, present, present with { Indexed = true });
        if (table.Stored.Declared) NoteChange(group, table);
    }

    /// <param name="value">Null: the attribute has none.</param>
    public static void SetDefault(CommitGroup group, TableState table, string attribute, System.Text.Json.JsonElement? value) =>
        SetNested(group, table, AttributeDefaults.With(table.Definition.NestedTypes, attribute, value));

    public static void SetReadLeases(CommitGroup group, TableState table, bool? setting) =>
        SetNested(group, table, ReadLeaseOption.AddTo(table.Definition.NestedTypes, setting));

    private static void SetNested(CommitGroup group, TableState table, string? nested)
    {
        if (nested == table.Definition.NestedTypes) return;
        TableChanges.Become(group, table, table.Stored with { Definition = table.Definition with { NestedTypes = nested } });
        NoteChange(group, table);
    }

    /// <summary>The rules do not become the newest by this: peers merge unchecked types, so that two nodes may widen at the same time.</summary>
    public static void Widen(CommitGroup group, TableState table, string attribute, UncheckedType type)
    {
        if (table.Definition.Find(attribute) is { } present) Alter(group, table, present, present.WidenedTo(type));
        else if (table.Renaming?.Former.GetValueOrDefault(attribute) is { } renamed) Widen(group, table, renamed, type);
        else if (!table.Definition.SchemaDefined && table.Stored.LastAttributeId < DynamicAttributes.MaxAttributes)
            TableChanges.AddAttribute(group, table, new AttributeDefinition(0, attribute, Indexed: true) { Unchecked = type });
    }

    /// <summary>Makes the present rules the newest, so that peers without a declaration of their own follow them.</summary>
    public static void NoteChange(CommitGroup group, TableState table) => TableChanges.Become(group, table, table.Stored with
    {
        Definition = table.Definition with { Ruled = Math.Max(group.NextVersion, Math.BitIncrement(table.Definition.Ruled)) },
    });

    /// <summary>The declaration with the rule by row that holds after it.</summary>
    public static TableSpec WithRowsOfFile(CommitGroup group, TableSpec spec)
    {
        var known = DeclaredRule.Of(group.State.Tables.GetValueOrDefault(spec.Name)?.Definition.NestedTypes);
        return spec with { NestedTypes = known.AfterFile(DeclaredRule.Of(spec.NestedTypes), group.NextVersion).In(spec.NestedTypes) };
    }

    /// <summary>Takes a peer's rule by row, also for a table that is declared here. Returns the announcement with the rule that holds then.</summary>
    public static TableSpec TakeRowsOfPeer(CommitGroup group, TableSpec announced)
    {
        var table = group.State.Tables.GetValueOrDefault(announced.Name);
        var known = DeclaredRule.Of(table?.Definition.NestedTypes);
        var next = known.AfterPeer(DeclaredRule.Of(announced.NestedTypes));
        if (table is { Definition: var own } && next != known)
            TableChanges.Become(group, table, table.Stored with { Definition = own with { NestedTypes = next.In(own.NestedTypes) } });
        return announced with { NestedTypes = next.In(announced.NestedTypes) };
    }

    /// <summary>Takes over a peer's newer rules. Its path is left out, because the classes that guard the path run only where they were deployed.</summary>
    public static void Follow(CommitGroup group, TableState table, TableSpec announced)
    {
        var own = table.Definition;
        if (announced.Ruled <= own.Ruled || announced.PrimaryKey != own.PrimaryKey) return;
        var next = TableChanges.WithOptions(own, announced) with
        {
            Exported = own.Exported,
            HasNoTopics = own.HasNoTopics,
            ExportPath = own.ExportPath,
            Replicate = own.Replicate,
            Ruled = announced.Ruled,
        };
        TableChanges.Become(group, table, table.Stored with { Definition = next });
        foreach (var wanted in announced.Attributes)
        {
            // An older node says nothing of what is unique.
            if (table.Definition.Find(wanted.Name) is { } present)
                Alter(group, table, present, wanted with { Born = present.Born, IsUnique = announced.AgreedSince > 0 ? wanted.IsUnique : present.IsUnique });
        }
    }
}
