using System.Collections.Immutable;

namespace Harper.Core.Schema;

/// <summary>
/// An index of SQL whose keys are computed from typed values, because the indexes of stored values cannot serve it (ADR 45).
/// Each node derives these from the table's declaration.
/// </summary>
internal sealed class TypedIndex(TableDeclaration table, IndexDeclaration declaration)
{
    /// <summary>Raise the version when the key of any value changes. The indexes are then rebuilt as their database opens.</summary>
    private const string RecipePrefix = "typed-1 ", NullsRecipePrefix = RecipePrefix + "nulls ";

    public TableDeclaration Table => table;

    public IndexDeclaration Declaration => declaration;

    /// <summary>It holds the rows that the index of a single column leaves out: those in which the column is null.</summary>
    public bool IsOfNulls { get; private init; }

    public bool IsInverted => declaration.Method is "gin" or "gist";

    /// <summary>The columns on which its entries depend.</summary>
    public ImmutableArray<string> Columns { get; } = [.. (declaration with { Included = [] }).Reads.Distinct()];

    /// <inheritdoc cref="DeclaredIndex.Recipe"/>
    public string Recipe => field ??= (IsOfNulls ? NullsRecipePrefix : RecipePrefix) + string.Join(
        '\0', [IsInverted ? "gin" : "btree", declaration.Where?.Text, .. declaration.Parts.Select(RecipeOf), .. Columns.Select(RecipeOf)])
        + (MayUseRegex ? ExpressionTraits.RegexRecipe : "");

    private bool MayUseRegex =>
        !IsOfNulls && declaration.Parts.Select(part => part.Expression).Append(declaration.Where).Any(ExpressionTraits.MayUseRegex);

    public static bool Is(DeclaredIndex stored) => stored.Recipe.StartsWith(RecipePrefix, StringComparison.Ordinal);

    public static bool HoldsNulls(DeclaredIndex stored) => stored.Recipe.StartsWith(NullsRecipePrefix, StringComparison.Ordinal);

    /// <summary>A sharded table has none, because its replicas cannot be asked to scan them.</summary>
    public static IEnumerable<TypedIndex> AllOf(TableDefinition table) =>
        table.Declaration is { } declared && table.Allows(TableFeature.IndexAlone)
            ? declared.Indexes.Select(index => For(declared, index)).OfType<TypedIndex>().DistinctBy(index => index.Recipe)
            : [];

    /// <summary>Null if the indexes of stored values serve the declaration completely.</summary>
    public static TypedIndex? For(TableDeclaration table, IndexDeclaration index)
    {
        var isPlain = index is { Where: null, Method: not "gin" } && index.Parts.All(part =>
            part.Column is { } name && table.Find(name)!.Type.HasKeyOrder && part.IsDescending == index.Parts[0].IsDescending);
        if (!isPlain) return new TypedIndex(table, index);
        if (index.Parts is not [{ Column: { } column }] || table.Find(column)!.IsRequired || column == table.Key) return null;

        var isNull = new DeclaredExpression($"\"{column.Replace("\"", "\"\"", StringComparison.Ordinal)}\" IS NULL", [column]);
        return new TypedIndex(table, index with { Parts = [new IndexPart(column)], Where = isNull }) { IsOfNulls = true };
    }

    /// <summary>The index before it is built. No attribute can have its name.</summary>
    public DeclaredIndex ToStored() => new(0, [$"/{declaration.Name}"], Recipe, IsOwn: false);

    private string RecipeOf(IndexPart part) =>
        $"{part.Column}|{part.Expression?.Text}|{part.IsDescending}|{part.AreNullsFirst}|{(IsInverted ? part.OperatorClass : null)}";

    private string RecipeOf(string column)
    {
        var declared = table.Find(column)!;
        var type = declared.Type is { Family: TypeFamily.Varchar, IsArray: false } ? declared.Type with { Size = null } : declared.Type;
        return IsOfNulls ? column : $"{column} {type.Spelling} {declared.Collation}";
    }
}
