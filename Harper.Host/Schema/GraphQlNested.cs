using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using GraphQLParser.AST;
using Harper.Core.Operations;

namespace Harper.Host.Schema;

/// <summary>Collects the types below the fields of a table, in the form in which the table stores and announces them.</summary>
internal static class GraphQlNested
{
    /// <summary>Each table carries its types to every peer, so a file must not give large ones to thousands of tables.</summary>
    public const int MaxLength = 64 * 1024;

    private static readonly ConditionalWeakTable<GraphQLDocument, Dictionary<string, GraphQLTypeDefinition>> Definitions = [];

    /// <param name="text">Null: the definitions of the attributes say all.</param>
    /// <returns>False: the types are too large.</returns>
    public static bool TryRead(GraphQLObjectTypeDefinition table, GraphQLDocument document, out string? text) =>
        TryRead(Stored(table).Concat(Computed(table)), document, out text) || TryRead(Stored(table), document, out text);

    /// <summary>The name within a type such as <c>[Address!]</c>.</summary>
    public static string NameOf(GraphQLType type) => NameIn(Spell(type));

    private static bool TryRead(IEnumerable<GraphQLFieldDefinition> fields, GraphQLDocument document, out string? text)
    {
        var defined = Definitions.GetValue(document, static file => file.Definitions.OfType<GraphQLTypeDefinition>()
            .Where(type => type is GraphQLObjectTypeDefinition or GraphQLEnumTypeDefinition && !AttributeTypes.IsKnown(type.Name.StringValue))
            .DistinctBy(type => type.Name.StringValue).ToDictionary(type => type.Name.StringValue, StringComparer.Ordinal));
        var (attributes, types, wanted) = (new JsonObject(), new JsonObject(), new Queue<string>());
        foreach (var field in fields)
        {
            var spelled = Spell(field.Type).TrimEnd('!');
            if (!defined.ContainsKey(NameIn(spelled)) && spelled.Length <= NameIn(spelled).Length + "[]".Length) continue;
            attributes[field.Name.StringValue] = spelled;
            wanted.Enqueue(NameIn(spelled));
        }
        for (var length = 0; length <= MaxLength && wanted.TryDequeue(out var name);)
            if (!types.ContainsKey(name) && defined.TryGetValue(name, out var type))
                length += (types[name] = Describe(type, wanted)).ToJsonString().Length + name.Length;
        text = attributes.Count == 0 ? null : new JsonObject { ["attributes"] = attributes, ["types"] = types }.ToJsonString();
        return !(text?.Length > MaxLength);
    }

    private static JsonObject Describe(GraphQLTypeDefinition type, Queue<string> wanted)
    {
        if (type is GraphQLEnumTypeDefinition choice)
            return new JsonObject { ["values"] = new JsonArray([.. (choice.Values?.Items ?? []).Select(value => (JsonNode)value.Name.StringValue)]) };
        var (owner, fields) = ((GraphQLObjectTypeDefinition)type, new JsonObject());
        foreach (var field in owner.Fields?.Items ?? [])
        {
            // The node fills these fields only in the records of a table, so an object within a record need not have them.
            var isFilled = GraphQlDirectives.Has(field, "primaryKey")
                || GraphQlDirectives.Has(field, "createdTime") || GraphQlDirectives.Has(field, "updatedTime");
            var spelled = GraphQlDerived.Is(field) ? "Any" : Spell(field.Type);
            fields[field.Name.StringValue] = isFilled ? spelled.TrimEnd('!') : spelled;
            wanted.Enqueue(NameIn(spelled));
        }
        var described = new JsonObject { ["fields"] = fields };
        if (GraphQlDirectives.Has(owner, "sealed")) described["sealed"] = true;
        return described;
    }

    private static IEnumerable<GraphQLFieldDefinition> Stored(GraphQLObjectTypeDefinition type) =>
        (type.Fields?.Items ?? []).Where(field => !GraphQlDerived.Is(field));

    /// <summary>Their types check no write. They only say how a value is compared, so they are left out if they do not fit.</summary>
    private static IEnumerable<GraphQLFieldDefinition> Computed(GraphQLObjectTypeDefinition type) =>
        (type.Fields?.Items ?? []).Where(field => GraphQlDirectives.Has(field, "computed"));

    private static string NameIn(string spelled) => spelled.Trim('[', ']', '!');

    private static string Spell(GraphQLType type) => type switch
    {
        GraphQLNonNullType required => Spell(required.Type) + "!",
        GraphQLListType list => $"[{Spell(list.Type)}]",
        GraphQLNamedType named => named.Name.StringValue,
        _ => "Any",
    };
}
