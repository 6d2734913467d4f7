using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Harper.Core.Schema;

/// <summary>
/// Says which indexes over several attributes and over computed ones a table shall have. Those of a schema file stand in
/// <see cref="TableDefinition.NestedTypes"/> under <c>indexes</c>, and are stored and announced with it.
/// </summary>
internal static partial class IndexDeclarations
{
    /// <summary>The text for <see cref="TableDefinition.NestedTypes"/> with these declarations.</summary>
    public static string? AddTo(string? nestedTypes, IReadOnlyList<ImmutableArray<string>> indexes)
    {
        if (indexes.Count == 0) return nestedTypes;
        var root = JsonNode.Parse(nestedTypes ?? """{"attributes":{},"types":{}}""")!;
        root["indexes"] = new JsonArray([.. indexes.Select(names => new JsonArray([.. names.Select(name => JsonValue.Create(name))]))]);
        return root.ToJsonString();
    }

    /// <summary>The indexes that a schema asks for.</summary>
    public static List<DeclaredIndex> OfSchema(TableDefinition table) =>
    [
        .. OverValues(table).Select(names => DeclaredIndex.Of(names)),
        .. FullTextFields.Of(table).Select(field => DeclaredIndex.Of(field.Sources, isOfWords: true)),
    ];

    /// <summary>The attributes of each index over values. The text may come from a peer, so what cannot be understood declares nothing.</summary>
    private static List<ImmutableArray<string>> OverValues(TableDefinition table)
    {
        List<ImmutableArray<string>> declared = [.. table.Derived.Items.Where(derived => derived is { Indexed: true, Expression: not null }).Select(Alone)];
        try
        {
            if (table.NestedTypes?.Contains("\"indexes\"", StringComparison.Ordinal) == true
                && JsonElement.Parse(table.NestedTypes).TryGetProperty("indexes", out var all))
                declared.AddRange([.. all.EnumerateArray().Select(names => names.EnumerateArray().Select(name => name.GetString() ?? "").ToImmutableArray())]);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return declared;
        }

        return declared;

        static ImmutableArray<string> Alone(DerivedAttribute derived) => [derived.Name];
    }

    /// <summary>Why these attributes can have no index; null: they can.</summary>
    public static string? Problem(ImmutableArray<string> names, Func<string, bool> isStored, DerivedAttributes derived)
    {
        if (ProblemOfCount(names) is { } problem) return problem;
        foreach (var name in names)
        {
            if (derived.Find(name) is not { } computed)
            {
                if (!isStored(name)) return $"the table has no attribute '{name}'";
            }
            else if (computed.Expression is null)
                return $"'{name}' is a relationship or is computed by an application, so it can change while its record does not";
            else if (Unsteady().Match(computed.Expression) is { Success: true } word)
                return $"'{name}' is computed with '{word.Value}', so it can change while its record does not";
        }

        return null;
    }

    /// <summary>Why these attributes can have no index of words; null: they can.</summary>
    public static string? ProblemOfWords(ImmutableArray<string> names, Func<string, AttributeDefinition?> find, DerivedAttributes derived) =>
        ProblemOfCount(names) ?? names.Select(name => FullTextFields.Problem(name, find(name), derived)).FirstOrDefault(problem => problem is not null);

    /// <summary>Why the table can have no such index; null: it can.</summary>
    public static string? Problem(TableDefinition table, DeclaredIndex index) => index.IsOfWords
        ? ProblemOfWords(index.Attributes, table.Find, table.Derived) : Problem(index.Attributes, name => table.Find(name) is not null, table.Derived);

    /// <summary>Null: the table can have no such index.</summary>
    public static string? RecipeOf(TableDefinition table, DeclaredIndex index)
    {
        if (Problem(table, index) is not null) return null;
        if (index.IsOfWords) return DeclaredIndex.WordsRecipe;
        return string.Concat(index.Attributes.Select(name => table.Derived.Find(name) is { Expression: { } expression } derived
            ? $"({expression} of {Read(expression)}){(DeclaredForm.ConvertsComputed(derived) ? derived.Type : "")}" : "(stored)"));

        string Read(string expression) => string.Join(',', ExpressionNames.Of(table, expression).Order(StringComparer.Ordinal));
    }

    private static string? ProblemOfCount(ImmutableArray<string> names) =>
        names.Length is 0 or > DeclaredIndex.MaxAttributes || names.Distinct().Count() < names.Length
            ? $"an index has 1 to {DeclaredIndex.MaxAttributes} different attributes" : null;

    /// <summary>The words by which an expression reaches the clock, chance, the time zone, or what it kept from another record.</summary>
    [GeneratedRegex(@"\b(Date|Temporal|Intl|random|globalThis|eval|Function|constructor|prototype|toLocale\w*"
        + @"|get(FullYear|Month|Date|Day|Hours|Minutes|TimezoneOffset))\b")]
    private static partial Regex Unsteady();
}
