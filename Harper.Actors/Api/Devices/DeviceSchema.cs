using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Resources;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Permissions;
using Harper.Core.Schema;

namespace Harper.Actors.Devices;

/// <summary>
/// Describes the types and relationships of a table, so that a device can validate, cast and join offline. Attributes that the caller's role
/// hides are left out.
/// </summary>
internal sealed class DeviceSchema(DataSession session, ResourceDirectory resources, TableAccess table, Utf8JsonWriter json)
{
    /// <summary>Stands for the types of SQL, such as numeric(10, 2), which only a node validates and casts.</summary>
    private const string SqlColumn = "$column";

    private readonly TableDefinition _definition = table.Definition;

    /// <summary>The object types and enumerations that the fields written so far refer to.</summary>
    private readonly List<FieldType> _named = [];

    public void Write()
    {
        json.WriteStartObject("schema");
        WriteFields();
        WriteNamedTypes();
        WriteRenames();
        WriteRelationships();
        json.WriteBoolean("sealed", _definition.Sealed);
        WriteList("required", TablePolicy.RequiredOf(_definition).Select(attribute => attribute.Name).Where(IsVisible));
        WriteList("enumerable", _definition.Derived.Items.Where(one => one.IsEnumerable).Select(one => one.Name).Where(table.MayRead));
        json.WriteEndObject();
    }

    private bool IsVisible(string attribute) => table.Permission.Knows(attribute, attribute == _definition.PrimaryKey);

    private void WriteFields()
    {
        var nested = FieldType.Of(_definition);
        json.WriteStartObject("fields");
        foreach (var attribute in _definition.Attributes.Where(one => !one.HasLeft && IsVisible(one.Name)))
        {
            var isRequired = !attribute.Nullable && !attribute.IsPrimaryKey;
            var type = attribute.Column is { Narrows: true }
                ? new FieldType(SqlColumn, isRequired)
                : nested?.GetValueOrDefault(attribute.Name) ?? new FieldType(attribute.Type ?? "Any", isRequired);
            json.WriteString(attribute.Name, Spell(type with { IsRequired = isRequired }));
        }

        json.WriteEndObject();
    }

    /// <summary>The type in GraphQL's notation, such as <c>[Address!]</c>.</summary>
    private string Spell(FieldType type)
    {
        var isNamed = type.Fields is not null || type.Values is not null;
        if (isNamed && !_named.Exists(known => known.Name == type.Name)) _named.Add(type);
        var name = type.Element is { } element ? $"[{Spell(element)}]" : type.Name;
        return type.IsRequired ? $"{name}!" : name;
    }

    private void WriteNamedTypes()
    {
        json.WriteStartObject("types");

        // The list grows while the fields of its types are spelled.
        for (var at = 0; at < _named.Count; at++)
        {
            var type = _named[at];
            json.WriteStartObject(type.Name);
            if (type.Values is { } values) WriteList("values", values);
            json.WriteStartObject("fields");
            foreach (var (name, field) in type.Fields ?? []) json.WriteString(name, Spell(field));
            json.WriteEndObject();
            json.WriteBoolean("sealed", type.IsSealed);
            WriteList("required", type.Required);
            json.WriteEndObject();
        }

        json.WriteEndObject();
    }

    private void WriteRenames()
    {
        json.WriteStartObject("renamed");
        if (FormerNames.RenamingOf(_definition) is { } renaming)
        {
            foreach (var (former, present) in renaming.Former.OrderBy(pair => pair.Key, StringComparer.Ordinal))
                if (present is not null && IsVisible(present)) json.WriteString(former, present);
        }

        json.WriteEndObject();
    }

    private void WriteRelationships()
    {
        json.WriteStartObject("relationships");
        foreach (var derived in _definition.Derived.Items.Where(one => table.MayRead(one.Name)))
        {
            if (derived.Relationship is not { } relationship || Readable(relationship) is not { } other) continue;
            var from = relationship.From ?? _definition.PrimaryKey;
            var to = relationship.To ?? other.Definition.PrimaryKey;
            if (!table.MayRead(from) || !other.MayRead(to)) continue;

            json.WriteStartObject(derived.Name);
            json.WriteString("table", PathOf(relationship));
            json.WriteString("key", other.Definition.PrimaryKey);
            json.WriteString("from", from);
            json.WriteString("to", to);
            json.WriteBoolean("isList", derived.IsList);
            json.WriteEndObject();
        }

        json.WriteEndObject();
    }

    /// <summary>Null: this node lacks the related table, or the caller may not read it.</summary>
    private TableAccess? Readable(Relationship relationship)
    {
        if (!session.Caller.On(relationship.Database, relationship.Table).Granted.HasFlag(Grants.Read)) return null;
        try
        {
            return session.Table(relationship.Database, relationship.Table, Grants.Read);
        }
        catch (OperationError)
        {
            return null;
        }
    }

    /// <summary>Prefers a path that takes offline writes. Null: the related table is not exported.</summary>
    private string? PathOf(Relationship relationship) => resources.All
        .Where(resource => resource.Value.ShownTable == (relationship.Database, relationship.Table))
        .OrderBy(resource => !resource.Value.WritesAsTable)
        .ThenBy(resource => resource.Key, StringComparer.Ordinal)
        .Select(resource => resource.Key)
        .FirstOrDefault();

    private void WriteList(string name, IEnumerable<string> items)
    {
        json.WriteStartArray(name);
        foreach (var item in items) json.WriteStringValue(item);
        json.WriteEndArray();
    }
}
