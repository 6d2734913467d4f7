using System.Text.Json.Nodes;
using Harper.Actors.Resources;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Host.Http.Rest;

/// <summary>Describes the resources in OpenAPI 3.1, for generators of clients.</summary>
internal static class OpenApi
{
    public const string Path = "/openapi";

    public static JsonObject Describe(IReadOnlyDictionary<string, IResource> resources, string server)
    {
        var (paths, schemas, names) = (new JsonObject(), new JsonObject(), new HashSet<string>(StringComparer.OrdinalIgnoreCase));
        // Resources get their names first, so that a name that is made up below takes none of theirs.
        var named = resources.Values.OrderBy(resource => resource.Path, StringComparer.Ordinal)
            .Select(resource => (Resource: resource, Name: Unique(NameOf(resource.Path), names))).ToList();
        foreach (var (resource, name) in named)
        {
            if (resource is not TableResource table)
            {
                schemas[name] = new JsonObject { ["description"] = "What the application takes and answers" };
                AddPaths(paths, resource, name, names);
                continue;
            }
            schemas[name] = SchemaOf(table.Table);
            var patch = name;
            if (SchemaOf(table.Table) is var partial && partial.Remove("required")) schemas[patch = Unique(name + "Patch", names)] = partial;
            AddPaths(paths, table, name, patch);
        }
        return new JsonObject
        {
            ["openapi"] = "3.1.0",
            ["info"] = new JsonObject { ["title"] = "HarperDB HTTP REST interface", ["version"] = Version.Text },
            ["servers"] = new JsonArray(new JsonObject { ["url"] = server }),
            ["security"] = new JsonArray(new JsonObject { ["basic"] = new JsonArray() }, new JsonObject { ["bearer"] = new JsonArray() }),
            ["paths"] = paths,
            ["components"] = new JsonObject
            {
                ["schemas"] = schemas,
                ["securitySchemes"] = new JsonObject
                {
                    ["basic"] = new JsonObject { ["type"] = "http", ["scheme"] = "basic" },
                    ["bearer"] = new JsonObject { ["type"] = "http", ["scheme"] = "bearer" },
                    // The original's names for the same.
                    ["basicAuth"] = new JsonObject { ["type"] = "http", ["scheme"] = "basic" },
                    ["bearerAuth"] = new JsonObject { ["type"] = "http", ["scheme"] = "bearer" },
                },
            },
        };
    }

    /// <summary>A class does not say which paths below its own it serves, so each method is shown where it usually is.</summary>
    private static void AddPaths(JsonObject paths, IResource resource, string name, HashSet<string> names)
    {
        var pattern = resource.HasParameters ? new Core.Rest.PathPattern(resource.Path) : null;
        void Add(string path, string id, params string[] methods)
        {
            var item = new JsonObject();
            foreach (var method in methods.Where(method => resource.Methods.Contains(method, StringComparer.OrdinalIgnoreCase)))
            {
                var operation = Operation(method + id, "What the application answers", Answer("200", null));
                var parameters = pattern?.Parameters ?? (path.EndsWith('}') ? ["id"] : []);
                if (parameters.Any()) operation["parameters"] = new JsonArray([.. parameters.Select(one => Parameter(one, "path", TypeOf("ID", null)))]);
                if (method is "post" or "put" or "patch") operation["requestBody"] = Body(Reference(name));
                item[method] = operation;
            }
            if (item.Count > 0) paths[path] = item;
        }

        if (pattern is not null)
        {
            Add(pattern.Template, name, "get", "post", "put", "patch", "delete");
            return;
        }
        var below = resource.Path.Length == 0 ? "/" : $"/{resource.Path}/";
        if (resource.Path.Length > 0) Add($"/{resource.Path}", name, "get");
        Add(below, Unique(name + "Collection", names), "get", "post");
        Add(below + "{id}", Unique(name + "ById", names), "get", "post", "put", "patch", "delete");
    }

    /// <param name="patch">The name of the schema in which no attribute is required.</param>
    private static void AddPaths(JsonObject paths, TableResource table, string name, string patch)
    {
        JsonObject One() => Reference(name);
        var key = TypeOf(table.Table.Find(table.Table.PrimaryKey)?.Type, null);
        var many = Operation($"list{name}", "The records whose attributes have the given values", Answer("200", new JsonObject { ["type"] = "array", ["items"] = One() }));
        many["parameters"] = new JsonArray([.. table.Table.Attributes.Where(attribute => attribute.Type is not (AttributeTypes.Array or "Any" or null) && IsScalar(attribute.Type))
            .Select(attribute => Parameter(attribute.Name, "query", TypeOf(attribute.Type, null)))]);
        var create = Operation($"create{name}", "Creates a record; its key is answered", Answer("201", key.DeepClone()));
        create["requestBody"] = Body(One());
        var below = table.Path.Length == 0 ? "/" : $"/{table.Path}/";
        paths[below] = new JsonObject { ["get"] = many, ["post"] = create };

        JsonObject OfOne(string id, string summary, JsonObject answers, string? body = null)
        {
            var operation = Operation(id, summary, answers);
            operation["parameters"] = new JsonArray(Parameter("id", "path", key.DeepClone()));
            if (body is not null) operation["requestBody"] = Body(Reference(body));
            return operation;
        }

        paths[below + "{id}"] = new JsonObject
        {
            ["get"] = OfOne($"get{name}", "One record", Answer("200", One())),
            ["put"] = OfOne($"put{name}", "Creates or replaces a record", Answer("204", null), name),
            ["patch"] = OfOne($"patch{name}", "Changes the attributes that are sent", Answer("204", null), patch),
            ["delete"] = OfOne($"delete{name}", "Deletes a record", Answer("200", new JsonObject { ["type"] = "boolean" })),
        };
    }

    private static JsonObject SchemaOf(TableDefinition table)
    {
        var properties = new JsonObject();
        foreach (var attribute in table.Attributes)
        {
            var type = TypeOf(attribute.Type, attribute.Elements);
            if (attribute.Column is { } column) Narrow(type["items"]?.AsObject() ?? type, column);
            if (attribute is { Nullable: true, IsPrimaryKey: false }) AllowNull(type);
            if (type["items"] is JsonObject items) AllowNull(items);
            if (attribute.IsWriteTime) type["readOnly"] = true;
            if (AttributeDefaults.In(table.NestedTypes).TryGetValue(attribute.Name, out var value)) type["default"] = JsonNode.Parse(value.GetRawText());
            properties[attribute.Name] = type;
        }
        var schema = new JsonObject { ["type"] = "object", ["properties"] = properties };
        var required = Core.Operations.Writes.TablePolicy.RequiredOf(table).Select(attribute => (JsonNode)attribute.Name).ToArray();
        if (required.Length > 0) schema["required"] = new JsonArray(required);
        if (table.Sealed) schema["additionalProperties"] = false;
        return schema;
    }

    private static void AllowNull(JsonObject schema)
    {
        if ((string?)schema["type"] is { } type) schema["type"] = new JsonArray(type, "null");
        schema["enum"]?.AsArray().Add(null);
    }

    private static void Narrow(JsonObject schema, ColumnType column)
    {
        if (column.Descriptor.OpenApiFormat is { } format) schema["format"] = format;
        if (column is { Family: TypeFamily.Varchar or TypeFamily.Char, Size: { } most }) schema["maxLength"] = most;
        if (column.Family == TypeFamily.Enum) schema["enum"] = new JsonArray([.. column.Labels.Select(label => (JsonNode)label)]);
    }

    private static JsonObject Reference(string schema) => new() { ["$ref"] = $"#/components/schemas/{schema}" };

    private static bool IsScalar(string type) => type is "ID" or "String" or "Int" or "Long" or "Float" or "BigInt" or "Boolean" or "Date";

    private static JsonObject TypeOf(string? type, string? elements) => type switch
    {
        AttributeTypes.Array => new JsonObject { ["type"] = "array", ["items"] = TypeOf(elements, null) },
        "ID" or "String" => new JsonObject { ["type"] = "string" },
        "Int" => new JsonObject { ["type"] = "integer", ["format"] = "int32" },
        "Long" => new JsonObject { ["type"] = "integer", ["format"] = "int64" },
        "BigInt" => new JsonObject { ["type"] = "integer" },
        "Float" => new JsonObject { ["type"] = "number", ["format"] = "double" },
        "Boolean" => new JsonObject { ["type"] = "boolean" },
        "Date" => new JsonObject { ["type"] = "string", ["format"] = "date-time" },
        "Bytes" or "Blob" => new JsonObject { ["type"] = "string", ["contentEncoding"] = "base64" },
        null or "Any" => [],
        _ => new JsonObject { ["type"] = "object" },
    };

    private static JsonObject Operation(string id, string summary, JsonObject answers) => new() { ["operationId"] = id, ["summary"] = summary, ["responses"] = answers };

    private static JsonObject Answer(string status, JsonNode? schema)
    {
        var answer = new JsonObject { ["description"] = schema is null ? "Done" : "The answer" };
        if (schema is not null) answer["content"] = new JsonObject { ["application/json"] = new JsonObject { ["schema"] = schema } };
        return new JsonObject { [status] = answer };
    }

    private static JsonObject Body(JsonNode schema) =>
        new() { ["required"] = true, ["content"] = new JsonObject { ["application/json"] = new JsonObject { ["schema"] = schema } } };

    private static JsonObject Parameter(string name, string place, JsonNode schema)
    {
        var parameter = new JsonObject { ["name"] = name, ["in"] = place, ["schema"] = schema };
        if (place == "path") parameter["required"] = true;
        return parameter;
    }

    /// <summary>Turns a path into a name that programs can use.</summary>
    private static string NameOf(string path)
    {
        var words = string.Concat(path.Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : ' ')).Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return words.Length == 0 ? "Resource" : string.Concat(words.Select(word => char.ToUpperInvariant(word[0]) + word[1..]));
    }

    /// <summary>Generators make files of the names, so two that differ only in case count as one.</summary>
    private static string Unique(string wanted, HashSet<string> taken)
    {
        var name = wanted;
        for (var number = 2; !taken.Add(name); number++) name = $"{wanted}{number}";
        return name;
    }
}
