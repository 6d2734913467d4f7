using System.Collections.Frozen;
using System.Text.Json;
using static Harper.Core.Json.JsonMembers;

namespace Harper.Core.Permissions;

/// <summary>Reads a role's permission object. It may have been written by hand and be malformed. Whatever in it is unclear grants nothing.</summary>
public static class RolePermissionReader
{
    public static RolePermission Read(JsonElement permission)
    {
        if (permission.ValueKind != JsonValueKind.Object) return RolePermission.None;
        var tables = new Dictionary<(string, string), JsonElement>();
        foreach (var database in permission.EnumerateObject())
            if (RoleFlags.IsDatabase(database)) AddTables(database, tables);
        return new RolePermission
        {
            SuperUser = Flag(permission, RoleFlags.SuperUser),
            ClusterUser = Flag(permission, RoleFlags.ClusterUser),
            StructureUser = Flag(permission, RoleFlags.StructureUser),
            StructureDatabases = Names(permission, RoleFlags.StructureUser)?.ToFrozenSet(StringComparer.Ordinal) ?? [],
            MayReplicate = Flag(permission, RoleFlags.Replication),
            MayCreateTemporary = !permission.TryGetProperty(RoleFlags.TemporaryTables, out var temporary)
                || temporary.ValueKind is JsonValueKind.True or JsonValueKind.Object,
            Operations = permission.TryGetProperty(RoleFlags.Operations, out _)
                ? OperationGroups.Resolve(Names(permission, RoleFlags.Operations) ?? [])
                : null,
            Tables = tables.ToFrozenDictionary(table => table.Key, table => ReadTable(table.Value)),
            Rows = tables.Select(table => (table.Key, Rule: TableRule.In(table.Value))).Where(table => table.Rule is not null)
                .ToFrozenDictionary(table => table.Key, table => table.Rule!),
        };
    }

    private static void AddTables(JsonProperty database, Dictionary<(string, string), JsonElement> tables)
    {
        if (database.Value.ValueKind != JsonValueKind.Object || !database.Value.TryGetProperty("tables", out var list)) return;
        if (list.ValueKind != JsonValueKind.Object) return;
        foreach (var table in list.EnumerateObject())
            if (table.Value.ValueKind == JsonValueKind.Object) tables[(database.Name, table.Name)] = table.Value;
    }

    private static TablePermission ReadTable(JsonElement table)
    {
        var granted = Grants(table);
        if (!table.TryGetProperty("attribute_permissions", out var list) || list.ValueKind == JsonValueKind.Null) return new TablePermission(granted, null);
        // Any other value was meant as a restriction, so it allows nothing.
        if (list.ValueKind != JsonValueKind.Array) return TablePermission.Nothing;
        if (list.GetArrayLength() == 0) return new TablePermission(granted, null);
        var attributes = new Dictionary<string, Grants>(StringComparer.Ordinal);
        foreach (var item in list.EnumerateArray())
            if (item.ValueKind == JsonValueKind.Object && item.TryGetProperty("attribute_name", out var name) && name.ValueKind == JsonValueKind.String)
                attributes[name.GetString()!] = Grants(item) & granted & ~Permissions.Grants.Delete;
        var used = attributes.Values.Aggregate(granted & Permissions.Grants.Delete, static (all, one) => all | one);
        return new TablePermission(used, attributes.ToFrozenDictionary(StringComparer.Ordinal)) { Idle = granted & ~used };
    }

    private static Grants Grants(JsonElement from)
    {
        var granted = Permissions.Grants.None;
        foreach (var grant in GrantNames.Each)
            if (Flag(from, GrantNames.Of(grant))) granted |= grant;
        return granted;
    }

    private static IEnumerable<string>? Names(JsonElement from, string name) =>
        from.TryGetProperty(name, out var list) && list.ValueKind == JsonValueKind.Array
            ? list.EnumerateArray().Where(item => item.ValueKind == JsonValueKind.String).Select(item => item.GetString()!)
            : null;
}

/// <summary>The names in a permission object that are not databases.</summary>
public static class RoleFlags
{
    public const string SuperUser = "super_user";
    public const string ClusterUser = "cluster_user";
    public const string StructureUser = "structure_user";
    public const string Operations = "operations";
    internal const string TemporaryTables = "temporary_tables";
    internal const string Replication = "replication";

    public static readonly FrozenSet<string> Names = FrozenSet.ToFrozenSet([SuperUser, ClusterUser, StructureUser, Operations], StringComparer.Ordinal);

    /// <summary>An existing database may be named like one of the later flags.</summary>
    internal static bool IsDatabase(JsonProperty member) =>
        member.Name is TemporaryTables or Replication ? member.Value.ValueKind == JsonValueKind.Object : !Names.Contains(member.Name);
}
