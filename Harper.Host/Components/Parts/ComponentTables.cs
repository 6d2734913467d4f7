using System.Text.Json;
using Harper.Actors.Databases;
using Harper.Actors.Operations.Schema;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Host.Schema;

namespace Harper.Host.Components.Parts;

/// <summary>
/// Applies the tables of a version in steps, so that the version before it is not disturbed by one that fails: new tables first, changes of existing ones once
/// the code has loaded, and paths only when the classes that guard them answer.
/// </summary>
internal sealed class ComponentTables(IDatabaseDirectory databases, ComponentSchemas schemas)
{
    /// <exception cref="OperationError">400: a file cannot be read.</exception>
    public static List<DeclaredTable> Read(ComponentManifest manifest)
    {
        var files = manifest.Options(ComponentManifest.Schemas).ValueKind == JsonValueKind.Undefined
            ? SchemaFiles.OfComponent(manifest.Folder)
            : manifest.Files(ComponentManifest.Schemas).Select(file => new SchemaFile(Path.Combine(manifest.Folder, file.Path)));
        var tables = new List<DeclaredTable>();
        foreach (var file in files)
        {
            var schema = file.Read(new GraphQlSchemaReader());
            var problems = schema.Places.Select(problem => $"{Path.GetRelativePath(manifest.Folder, file.Path)}: {problem}").ToList();
            if (schema.IsUnreadable && file.Problem is null) throw OperationError.Bad(problems[0]);
            manifest.Warnings.AddRange(problems);
            tables.AddRange(manifest.ServesRest ? schema.Tables : schema.Tables.Select(table => WithPathOf(null, table)));
        }
        return tables;
    }

    /// <summary>Returns the tables that did not exist.</summary>
    public async Task<List<DeclaredTable>> CreateAsync(IEnumerable<DeclaredTable> tables)
    {
        var missing = tables.Where(table => Find(table) is null).ToList();
        await DeclareAsync(missing.Select(table => WithPathOf(null, table))).ConfigureAwait(false);
        return missing;
    }

    public Task AlterAsync(IEnumerable<DeclaredTable> tables) => DeclareAsync(tables.Select(table => WithPathOf(Find(table), table)));

    /// <summary>The declarations that undo <see cref="AlterAsync"/>. An attribute cannot be taken back, so a new one only loses its type and its demands.</summary>
    public List<DeclaredTable> AsTheyAre(IEnumerable<DeclaredTable> tables) =>
    [
        .. from table in tables
           let now = Find(table)
           where now is not null && !table.Database.IsSystem
           let attributes = table.Spec.Attributes.Select(wanted => now.Find(wanted.Name) ?? new AttributeDefinition(0, wanted.Name))
           select table with { Spec = TableSpec.Of(now) with { Attributes = now.PrimaryKey == table.Spec.PrimaryKey ? [.. attributes] : [] } },
    ];

    /// <summary>Takes the paths of tables away. Their records stay.</summary>
    public Task WithdrawAsync(IEnumerable<DeclaredTable> tables) => DeclareAsync(
        from table in tables
        let now = Find(table)
        where now is { Exported: true }
        select WithPathOf(null, table with { Spec = TableSpec.Of(now) }));

    public async Task DeclareAsync(IEnumerable<DeclaredTable> tables)
    {
        foreach (var table in tables)
            if (await schemas.EnsureAsync(table).ConfigureAwait(false) is { } refusal) throw OperationError.Bad(refusal);
    }

    private static DeclaredTable WithPathOf(TableDefinition? now, DeclaredTable table) =>
        table with { Spec = table.Spec with { Exported = now?.Exported ?? false, ExportPath = now?.ExportPath } };

    private TableDefinition? Find(DeclaredTable table) => databases.Find(table.Database)?.Engine.Catalog.Find(table.Spec.Name);
}
