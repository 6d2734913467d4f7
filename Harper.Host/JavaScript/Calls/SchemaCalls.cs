using System.Text.Json;
using Harper.Actors.Data;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Queries;
using Harper.Core.Rest;
using Harper.Core.Schema;
using Harper.Host.JavaScript.Engine;

namespace Harper.Host.JavaScript.Calls;

/// <summary>Tells code which tables there are, what a user may do with them, and what the parts of a URL mean.</summary>
internal sealed class SchemaCalls(IReadOnlyList<DeclaredTable> declared, ScriptServices services, ScriptValues values) : IHostCalls
{
    public void AddTo(Dictionary<string, HostCall> host)
    {
        host["databaseNames"] = (in _) => JsonSerializer.Serialize(
            services.Databases.All.Select(database => database.Name).Union(services.Databases.Closed).Select(name => name.Value).Order(StringComparer.Ordinal));
        host["tableNames"] = (in a) => JsonSerializer.Serialize(Catalog(a.GetString(0))?.Tables.Values.Select(table => table.Name.Value).Order(StringComparer.Ordinal).ToList() ?? []);
        host["table"] = (in a) => Find(a.GetString(0), a.GetString(1)) is { } table ? Describe(WithComingPath(a.GetString(0), table)) : null;
        host["ownTables"] = (in _) => JsonSerializer.Serialize(declared.Select(own => (string[])[own.Database.Value, own.Spec.Name.Value]));
        host["grants"] = (in a) => Grants(a.GetString(0), a.GetString(1), a.GetString(2));
        host["parseKey"] = (in a) => Find(a.GetString(0), a.GetString(1)) is { } table ? Key(a.GetString(2), table) : "null";
        host["parseQuery"] = (in a) => Query(a.GetString(0));
    }

    private DatabaseCatalog? Catalog(string database)
    {
        var name = new DatabaseName(database);
        var found = services.Databases.WhyClosed(name) is null ? services.Databases.Find(name) : services.Databases.Require(name, 404);
        return found?.Engine.Catalog;
    }

    private TableDefinition? Find(string database, string table) => Catalog(database)?.Find(new TableName(table));

    private TableDefinition WithComingPath(string database, TableDefinition table) =>
        declared.FirstOrDefault(own => own.Database.Value == database && own.Spec.Name == table.Name) is { Spec: var spec } ? table with { Exported = spec.Exported, ExportPath = spec.ExportPath } : table;

    private string Key(string text, TableDefinition table) => values.ToScript(json => KeyCodec.WriteJson(PathKey.Parse(text, table).Key.Span, json));

    private string Query(string text) => values.ToScript(json => JsonQueryWriter.Write(UrlQueryParser.Parse(text), json));

    private string Grants(string database, string table, string user)
    {
        var permission = services.CallerOf(user).On(new DatabaseName(database), new TableName(table));
        return JsonSerializer.Serialize(new { table = permission.Granted, attributes = permission.Attributes });
    }

    private static string Describe(TableDefinition table) => JsonSerializer.Serialize(new
    {
        primaryKey = table.PrimaryKey,
        keyType = table.KeyType,
        path = table.Exported ? table.ExportPath ?? table.Name.Value : null,
        attributes = table.WithAllIndexes.Attributes
            .Select(attribute => new { name = attribute.Name, type = attribute.Type, indexed = attribute.Indexed, isPrimaryKey = attribute.IsPrimaryKey }),
        derived = table.Derived.Items.Select(attribute => new { name = attribute.Name, type = attribute.Type, database = attribute.Relationship?.Database.Value, table = attribute.Relationship?.Table.Value }),
    });
}
