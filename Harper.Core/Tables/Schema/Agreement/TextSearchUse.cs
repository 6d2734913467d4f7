using System.Text.RegularExpressions;

namespace Harper.Core.Schema;

/// <summary>Finds the types of full-text search and citext in a declaration. Releases before 0.4.0 can neither read nor compute them.</summary>
internal static partial class TextSearchUse
{
    /// <inheritdoc cref="Declaration.ExtendedFeature"/>
    public static string? FeatureOf(IEnumerable<ColumnDeclaration> columns, IEnumerable<string> expressions)
    {
        var isUsed = expressions.Any(CallOrCast().IsMatch) || columns.Any(column =>
            column.Type.Family is TypeFamily.TsVector or TypeFamily.TsQuery or TypeFamily.Regconfig or TypeFamily.Citext
            || (column.Default is { } value && CallOrCast().IsMatch(value)));
        return isUsed ? "full-text search or citext" : null;
    }

    [GeneratedRegex(
        """(tsvector|tsquery|citext|ts_headline)"?\s*[(']|(::|\bas\s|\.)\s*"?(tsvector|tsquery|citext|regconfig)\b""",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex CallOrCast();
}
