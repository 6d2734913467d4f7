using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Core.Commit;

/// <summary>Keeps operations, schema files and announcements from changing a table that SQL has declared, since only this node would hear of it.</summary>
internal static class DeclaredEdits
{
    /// <summary>False: the edit has been dealt with here, or counts for nothing.</summary>
    public static bool Pass(CommitGroup group, SchemaEdit edit, out CommitResult.Rejected? refusal)
    {
        refusal = null;
        if (TableOf(edit) is not { } name) return true;
        if (HiddenTables.Has(name)) return false;
        var table = group.State.Tables.GetValueOrDefault(name);
        if (edit is SchemaEdit.EnsureTable { Declared: false, Table: var announced })
        {
            // Of a declared table a peer tells only where its rows lie. Any other table that it announces counts if it is the successor of this one.
            if (announced.IsDeclared) return table?.Definition.Declaration?.Life.Began == announced.Born;
            if (DeferredTables.Defer(group, announced)) return false;
            if (table?.Definition.Declaration is null) return true;
            if (announced.DroppedUpTo < Math.Max(table.Definition.Born, table.Definition.RenamedAt)) return false;
            SchemaFollowing.GiveWay(group, table, announced.DroppedUpTo);
            return true;
        }

        if (table?.Definition is not { Declaration: not null } declared) return true;
        if (edit is SchemaEdit.EnsureTable { Table: var file } && OnlyExports(file, declared))
        {
            var isExported = file.Exported || declared.Declaration.IsExported;
            var exported = declared with { Exported = isExported, ExportPath = file.ExportPath, HasNoTopics = file.HasNoTopics };
            if (exported != declared) TableChanges.Become(group, table, table.Stored with { Definition = exported });
        }
        else if (edit is not SchemaEdit.WidenType)
        {
            refusal = new(CommitRejection.InvalidSchema, Exclusions.WordsOf(TableFeature.EditingDeclared, name.Value));
        }

        return false;
    }

    private static bool OnlyExports(TableSpec file, TableDefinition table) =>
        file is { Derived.Items: [], ExpirationSeconds: null, EvictionSeconds: null, Replicate: null }
        && (file.NestedTypes is null || file.NestedTypes == table.NestedTypes)
        && (file.Residency is null || file.Residency.Rule.Json == table.Residency?.Rule.Json)
        && file.Attributes.All(attribute => attribute is { Assigned: AssignedTime.None, IsUnique: false } && table.Find(attribute.Name) is not null);

    private static TableName? TableOf(SchemaEdit edit) => edit switch
    {
        SchemaEdit.EnsureTable ensure => ensure.Table.Name,
        SchemaEdit.DropTable drop => drop.Table,
        SchemaEdit.CreateAttribute create => create.Table,
        SchemaEdit.DropAttribute drop => drop.Table,
        SchemaEdit.RenameAttribute rename => rename.Table,
        SchemaEdit.AddIndex index => index.Table,
        SchemaEdit.WantIndex index => index.Table,
        SchemaEdit.SetReadLeases set => set.Table,
        SchemaEdit.WidenType widen => widen.Table,
        _ => null,
    };
}
