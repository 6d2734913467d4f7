using GraphQL;
using GraphQLParser.AST;
using GraphQLParser.Visitors;

namespace Harper.Host.GraphQl;

/// <summary>
/// All fields of a query that have the same place in the answer. The schema has no interfaces or unions, so they can be merged exactly if they have the same
/// name and arguments. The library's rule compares each pair instead, which takes seconds for a query within the limits.
/// </summary>
internal sealed class MergedField(GraphQLField? first = null)
{
    private readonly Dictionary<string, MergedField> _below = [];

    /// <summary>A fragment brings the same field again and again.</summary>
    private readonly HashSet<GraphQLField?> _alike = [first];

    private string? _spelled;

    /// <summary>Adds a field below this one, and returns its place.</summary>
    /// <exception cref="ExecutionError">Another field has that place.</exception>
    public MergedField Add(GraphQLField field)
    {
        var name = (field.Alias?.Name ?? field.Name).StringValue;
        if (!_below.TryGetValue(name, out var known)) return _below[name] = new MergedField(field);
        return known.Takes(field) ? known
            : throw new ExecutionError($"Fields with other names or arguments cannot both be answered as '{name}': give each an alias of its own");
    }

    private static string Spell(GraphQLField field) => field.Name.StringValue + string.Concat((field.Arguments?.Items ?? [])
        .Select(argument => $" {argument.Name.StringValue}:{new SDLPrinter().Print(argument.Value)}").Order(StringComparer.Ordinal));

    private bool Takes(GraphQLField field) => !_alike.Add(field) || Spell(field) == (_spelled ??= Spell(first!));
}
