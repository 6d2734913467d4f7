using System.Collections.Frozen;

namespace Harper.Core.Schema;

/// <summary>Finds the attributes that the expression of a computed attribute gets as its variables.</summary>
internal static class ExpressionNames
{
    /// <summary>No parameter of a strict JavaScript function can have one of these names.</summary>
    private static readonly FrozenSet<string> Reserved = FrozenSet.ToFrozenSet(
        ("arguments break case catch class const continue debugger default delete do else enum eval export extends false finally for function if "
            + "implements import in instanceof interface let new null package private protected public return static super switch this throw true try "
            + "typeof var void while with yield").Split(' '), StringComparer.Ordinal);

    /// <summary>It may name more than the expression reads, because a part of a word counts too.</summary>
    public static string[] Of(TableDefinition table, string expression) =>
        [.. table.Attributes.Select(attribute => attribute.Name).Where(name => IsVariable(name) && expression.Contains(name, StringComparison.Ordinal))];

    private static bool IsVariable(string name) =>
        name.Length > 0 && !char.IsAsciiDigit(name[0]) && name.All(letter => char.IsLetterOrDigit(letter) || letter is '_' or '$') && !Reserved.Contains(name);
}
