using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Vectors;
using static Harper.Core.Json.JsonMembers;

namespace Harper.Core.Operations;

/// <summary>The arguments of create_table (R-SCH-02, R-SEL-10). A table with <c>attributes</c> is schema defined, a table without them is dynamic.</summary>
public sealed record CreateTableArguments(DatabaseName Database, TableSpec Table)
{
    public const string CreatedTime = "__createdtime__";
    public const string UpdatedTime = "__updatedtime__";

    public static CreateTableArguments Parse(OperationFields fields)
    {
        var check = new FieldCheck(fields);
        var database = check.Database();
        var table = check.RequiredName("table");
        var vectors = new Dictionary<string, VectorMeasure>(StringComparer.Ordinal);
        var declared = DeclaredAttributes(check, vectors);
        var primaryKey = declared?.FirstOrDefault(attribute => attribute.IsPrimaryKey)?.Name;
        if (fields.Has("primary_key") || primaryKey is null) primaryKey = check.RequiredName("primary_key");
        var attributes = declared is null ? Dynamic(primaryKey) : [.. WithKey(declared, primaryKey).Select(attribute => WithDecimal(attribute, check))];
        var spec = new TableSpec(new TableName(table), primaryKey, attributes)
        {
            SchemaDefined = check.Flag("dynamic") != true && declared is not null,
            NestedTypes = ReadLeaseOption.AddTo(VectorDeclarations.AddTo(null, vectors), check.Flag(ReadLeaseOption.Field)),
            ExpirationSeconds = check.Seconds("expiration"),
            Audit = check.Flag("audit") ?? true,
            Replicate = check.Flag("replicate"),
            IsAgreed = Consistency.IsAskedIn(fields),
            Residency = ResidencyRule.Read(fields) is { } rule ? new TableResidency(rule) : null,
        };
        spec = WithDefaults(spec, check);
        check.Throw();
        return new CreateTableArguments(new DatabaseName(database), spec);
    }

    private static TableSpec WithDefaults(TableSpec table, FieldCheck check)
    {
        if (check.Fields.Element("attributes") is not { ValueKind: JsonValueKind.Array } list) return table;
        foreach (var item in list.EnumerateArray().Where(item => item.ValueKind == JsonValueKind.Object))
        {
            var name = Text(item, "name") ?? Text(item, "attribute");
            if (Find(item, AttributeDefaults.Field) is not { } value || table.Attributes.FirstOrDefault(one => one.Name == name) is not { } attribute) continue;
            if (Writes.DefaultValues.Problem(attribute, table.NestedTypes, value) is { } problem)
                check.Problem($"the default of '{name}' is refused: {problem}");
            else table = table with { NestedTypes = AttributeDefaults.With(table.NestedTypes, attribute.Name, value) };
        }

        return table;
    }

    /// <summary>A dynamic table starts with its key and the two times.</summary>
    public static ImmutableArray<AttributeDefinition> Dynamic(string primaryKey) =>
    [
        new AttributeDefinition(0, primaryKey, IsPrimaryKey: true, Nullable: false),
        new AttributeDefinition(0, CreatedTime, Indexed: true, Assigned: AssignedTime.Created),
        new AttributeDefinition(0, UpdatedTime, Indexed: true, Assigned: AssignedTime.Updated),
    ];

    private static ImmutableArray<AttributeDefinition> WithKey(List<AttributeDefinition> declared, string primaryKey)
    {
        var attributes = declared.ConvertAll(attribute => attribute.Name == primaryKey
            ? attribute with { IsPrimaryKey = true, Indexed = false, Nullable = false, IsUnique = false }
            : attribute with { IsPrimaryKey = false });
        if (!attributes.Exists(attribute => attribute.IsPrimaryKey))
            attributes.Insert(0, new AttributeDefinition(0, primaryKey, IsPrimaryKey: true, Nullable: false));
        return [.. attributes];
    }

    private static List<AttributeDefinition>? DeclaredAttributes(FieldCheck check, Dictionary<string, VectorMeasure> vectors)
    {
        if (!check.Fields.Has("attributes") || check.Fields.IsNull("attributes")) return null;
        var list = check.Fields.Element("attributes")!.Value;
        if (list.ValueKind != JsonValueKind.Array)
        {
            check.Problem("'attributes' must be an array");
            return null;
        }
        var attributes = new List<AttributeDefinition>();
        foreach (var item in list.EnumerateArray())
            if (Attribute(item, attributes.Count, check) is { } attribute)
            {
                if (attributes.Exists(other => other.Name == attribute.Name)) check.Problem($"attribute '{attribute.Name}' is declared twice");
                else attributes.Add(WithVectors(WithUnchecked(attribute, item, check), item, check, vectors));
            }
        return attributes;
    }

    private static AttributeDefinition? Attribute(JsonElement item, int index, FieldCheck check)
    {
        if (item.ValueKind != JsonValueKind.Object)
        {
            check.Problem($"'attributes[{index}]' must be of type object");
            return null;
        }
        var name = Text(item, "name") ?? Text(item, "attribute");
        if (string.IsNullOrEmpty(name)) check.Problem($"'attributes[{index}].name' is required");
        else if (AttributeNames.Problem(name) is { } problem) check.Problem(problem);
        var (type, elements) = AttributeTypes.Parse(Text(item, "type"));
        if (Text(item, "elements") is { } given) elements = given;
        if (AttributeTypes.Problem(name ?? "", type, elements) is { } unknown) check.Problem(unknown);
        if (Find(item, "unique") is { ValueKind: not (JsonValueKind.True or JsonValueKind.False or JsonValueKind.Null) })
            check.Problem($"'attributes[{index}].unique' must be a boolean");
        if (Set(item, "required") == true && Set(item, "nullable") != false)
            check.Problem($"'attributes[{index}].required' is not supported: say 'nullable': false");
        var isUnique = Set(item, "unique") ?? false;
        return name is null ? null : new AttributeDefinition(
            0, name, type, isUnique || (Set(item, "indexed") ?? false), Set(item, "is_primary_key") ?? Set(item, "isPrimaryKey") ?? false,
            Set(item, "nullable") ?? true, Times(item, name), elements)
        { IsUnique = isUnique };
    }

    private static AttributeDefinition WithDecimal(AttributeDefinition attribute, FieldCheck check)
    {
        var resolved = Decimals.Resolved(attribute, out var problem);
        if (problem.Length > 0) check.Problem($"attribute '{attribute.Name}': {problem}");
        return resolved;
    }

    private static AttributeDefinition WithUnchecked(AttributeDefinition attribute, JsonElement item, FieldCheck check)
    {
        if (Find(item, UncheckedTypes.Field) is not { ValueKind: not JsonValueKind.Null } given) return attribute;
        var type = UncheckedTypes.Of(given.ToString());
        if (type == UncheckedType.None || attribute.Type is not null)
            check.Problem($"'{UncheckedTypes.Field}' of '{attribute.Name}' stands in place of 'type', and is one of {string.Join(", ", UncheckedTypes.Names)}");
        return attribute with { Unchecked = type };
    }

    /// <summary>An index of vectors takes the place of the ordered one.</summary>
    private static AttributeDefinition WithVectors(AttributeDefinition attribute, JsonElement item, FieldCheck check, Dictionary<string, VectorMeasure> vectors)
    {
        if (Find(item, "indexed") is not { ValueKind: JsonValueKind.Object } indexed || Find(indexed, "type") is not { } type) return attribute;
        var distance = Find(indexed, "distance")?.ToString();
        if (VectorDeclarations.IsOrdinary(attribute, type.ToString(), distance)) return attribute with { Indexed = true };
        var measure = VectorDeclarations.Read(attribute, type.ToString(), distance, out var problem);
        if (measure is null) check.Problem($"attribute '{attribute.Name}' gets no index: {problem}");
        else vectors[attribute.Name] = measure.Value;
        return attribute with { Indexed = false };
    }

    private static AssignedTime Times(JsonElement item, string name) =>
        Set(item, "assigned_created_time") == true || name == CreatedTime ? AssignedTime.Created
        : Set(item, "assigned_updated_time") == true || name == UpdatedTime ? AssignedTime.Updated
        : AssignedTime.None;

    private static bool? Set(JsonElement item, string name) => !item.TryGetProperty(name, out var value) ? null : value.ValueKind switch
    {
        JsonValueKind.True or JsonValueKind.Object => true,
        JsonValueKind.False => false,
        JsonValueKind.String when bool.TryParse(value.GetString(), out var flag) => flag,
        _ => null,
    };
}
