using System.Text.Json;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Permissions;
using Harper.Core.Identity;
using Harper.Core.Permissions;
using Microsoft.AspNetCore.Http;

namespace Harper.Host.Http;

/// <summary>
/// <c>GET /admin/access</c>: what the caller may do, so that a client need not interpret roles. The answer follows from the caller's role alone, and so does not
/// tell whether a table exists.
/// </summary>
internal static class AccessAnswer
{
    public static OperationAnswer Of(Caller caller, OperationCatalog catalog, IQueryCollection query) => new(200, json =>
    {
        json.WriteStartObject();
        json.WriteString("username", caller.User);
        json.WriteBoolean("super_user", caller.SuperUser);
        json.WriteBoolean("structure_user", caller.SuperUser || caller.Role.StructureUser);
        WriteList(json, "structure_databases", caller.Role.StructureDatabases.Order(StringComparer.Ordinal));
        WriteList(json, "operations", catalog.Entries.Where(entry => RolePermissions.MayCall(caller, entry)).Select(entry => entry.Name).Order(StringComparer.Ordinal));
        if (query["table"] is [{ } table]) WriteTable(json, caller.On(query["database"] is [{ } database] ? new DatabaseName(database) : DatabaseName.Data, new TableName(table)));
        json.WriteEndObject();
    });

    private static void WriteTable(Utf8JsonWriter json, TablePermission permission)
    {
        WriteList(json, "grants", GrantNames.Split(permission.Granted));
        if (permission.Attributes is not { } attributes) return;
        json.WriteStartObject("attributes");
        foreach (var (name, grants) in attributes) WriteList(json, name, GrantNames.Split(grants));
        json.WriteEndObject();
    }

    private static void WriteList(Utf8JsonWriter json, string name, IEnumerable<string> texts)
    {
        json.WriteStartArray(name);
        foreach (var text in texts) json.WriteStringValue(text);
        json.WriteEndArray();
    }
}
