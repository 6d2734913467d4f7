using System.Text.RegularExpressions;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Finds syntax that release 0.3.0 cannot parse. A stored expression with it needs storage format 15 (ADR 53).</summary>
internal static partial class BaselineSyntax
{
    /// <summary>Names the first such construct in a valid query or expression, if there is one.</summary>
    public static string? FeatureOf(string text, IReadOnlyList<SqlToken> tokens) =>
        Enumerable.Range(0, tokens.Count).Select(index => FeatureAt(text, tokens, index)).FirstOrDefault(name => name is not null);

    /// <summary>That release ignores COLLATE. The expressions of tables have a format of their own for it.</summary>
    public static string? CollationIn(IReadOnlyList<SqlToken> view) => view.Any(token => token.Is("collate")) ? "COLLATE in a view" : null;

    private static string? FeatureAt(string text, IReadOnlyList<SqlToken> tokens, int index)
    {
        var token = tokens[index];
        if (token.Kind == TokenKind.Text)
        {
            if (text[token.At] == '\'' && ContinuedString().IsMatch(text, token.At)) return "a string constant in several parts";
            return Is(-1, "zone") && Is(-3, "with", "without") && Is(-4, ")") ? "a time constant with a precision" : null;
        }

        if (token.Is("bpchar") && text[token.At] is 'n' or 'N') return "a string constant with N";
        if (token.Is("select") && Is(1, "where", "union", "intersect", "except", ")")) return "an empty select list";
        if (token.Is(")") && Is(1, ".") && Is(2, "*")) return "(value).*";
        if (token.Is(":=")) return "a named argument with :=";
        if (token.Is("variadic")) return "VARIADIC";
        if (token.Is("similar") && Is(DistanceTo("escape"), "escape")) return "SIMILAR with ESCAPE";
        if (token.Is("using") && Is(1, "(") && Is(DistanceTo(")") + 1, "as")) return "an alias for USING";
        return token.Is("operator") && Is(1, "(") && Is(3, ".") && !Is(2, PgCatalog.Own) ? "an operator with a schema" : null;

        bool Is(int distance, params string[] words) => index + distance is >= 0 and var at && at < tokens.Count && words.Any(tokens[at].Is);

        int DistanceTo(string word) => tokens.Skip(index).TakeWhile(other => !other.Is(word)).Count();
    }

    [GeneratedRegex(@"\G'(?>(?:[^']+|'')*)'(?>(?:\s+|--[^\n\r]*)+)'")]
    private static partial Regex ContinuedString();
}
