using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Users;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Schema;

namespace Harper.Host.Components.Parts;

/// <summary>Turns the short form of <c>roles.yaml</c> into roles of this node. A right that the file does not name is not given.</summary>
internal sealed class ComponentRoles(IUserStore users, IDatabaseDirectory databases, Func<string, bool> isOperation)
{
    private static readonly string[] OfAttributes = ["read", "insert", "update"];
    private static readonly string[] OfTables = [.. OfAttributes, "delete"];

    /// <summary>The roles that are new or differ, checked as <c>add_role</c> checks them.</summary>
    /// <param name="planned">For a trial run: the catalogs as they will be after the deployment.</param>
    public List<UserRole> Prepare(ComponentManifest manifest, bool isConfined, Func<DatabaseName, DatabaseCatalog?>? planned = null)
    {
        var changed = new List<UserRole>();
        var definitions = manifest.Files(ComponentManifest.Roles).SelectMany(file => ComponentDocument.Read(manifest.Folder, file.Path).Members(file.Path)
            .Select(written => (Written: written, Place: $"{file.Path}: role '{written.Name}'")));
        foreach (var same in definitions.GroupBy(each => each.Written.Name))
        {
            var (written, place) = same.Last();
            if (planned is null && same.Skip(1).Any()) manifest.Warnings.Add($"{place} replaces an earlier definition of that role");
            var known = users.ListRoles().FirstOrDefault(role => role.Name == written.Name) ?? users.FindRole(written.Name);
            var role = (known ?? new UserRole(written.Name, written.Name, default)) with { Permission = PermissionOf(written.Value, place) };
            if (known is not null && JsonElement.DeepEquals(known.Permission, role.Permission)) continue;
            if (known is { IsSuperUser: true }) throw OperationError.Bad($"{place} is a role of super_users, which only alter_role changes");
            if (isConfined && (role.IsSuperUser || role.Allows.Operations is not null)) throw PeerTrust.Refusal($"{place} with 'super_user' or 'operations'");
            Check(role, place, planned ?? (name => databases.Find(name)?.Engine.Catalog));
            changed.Add(role);
        }
        return changed;
    }

    public async Task SaveAsync(IEnumerable<UserRole> roles)
    {
        foreach (var role in roles) await users.SaveAsync(role).ConfigureAwait(false);
    }

    private void Check(UserRole role, string place, Func<DatabaseName, DatabaseCatalog?> catalogOf)
    {
        var check = new RolePermissionCheck(name => catalogOf(new DatabaseName(name)), isOperation) { ConfirmAbsence = databases.ConfirmAbsence };
        try
        {
            var fields = OperationFields.ParseObject(JsonSerializer.SerializeToUtf8Bytes(new { role = role.Name, permission = role.Permission }));
            check.Check(fields, "role");
        }
        catch (OperationError error) when (error.Status == 503)
        {
            throw new OperationError(503, $"{place}: {error.Message}") { RetryAfterSeconds = error.RetryAfterSeconds };
        }
        catch (OperationError error)
        {
            throw new OperationError(400, string.Join("; ", [$"{place}: {error.Message}", .. check.Causes])) { Details = error.Details };
        }
    }

    private static JsonElement PermissionOf(JsonElement role, string place) => JsonSerializer.SerializeToElement(Within(role, "permission").Members(place).ToDictionary(
        entry => entry.Name,
        entry => entry.Value.ValueKind != JsonValueKind.Object
            ? (object)entry.Value
            : new { tables = Within(entry.Value, "tables").Members(place).ToDictionary(table => table.Name, table => TableOf(table.Value, place)) }));

    private static Dictionary<string, object?> TableOf(JsonElement table, string place)
    {
        var rights = RightsOf(table, OfTables, place);
        rights.TryAdd("attribute_permissions", !rights.Remove("attributes") ? null : table.Member("attributes").Members(place)
            .Select(attribute => new Dictionary<string, object?>(RightsOf(attribute.Value, OfAttributes, place)) { ["attribute_name"] = attribute.Name }).ToList());
        return rights;
    }

    private static Dictionary<string, object?> RightsOf(JsonElement written, string[] names, string place)
    {
        var rights = names.ToDictionary(name => name, object? (_) => false);
        foreach (var right in written.Members(place)) rights[right.Name] = right.Value;
        return rights;
    }

    /// <summary>The file may also use the long form of the operations, which has one more level here.</summary>
    private static JsonElement Within(JsonElement value, string level) => value.Member(level) is { ValueKind: JsonValueKind.Object } inner ? inner : value;
}
