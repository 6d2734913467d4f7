using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace Harper.Core.Schema;

/// <summary>What the text of a stored expression shows without binding it. A false positive only costs time.</summary>
internal static partial class ExpressionTraits
{
    /// <summary>Ends the recipe of an index whose keys may differ from those that releases up to 0.4.0 computed (ADR 62).</summary>
    public const string RegexRecipe = "\0regex-2";

    private static readonly ConditionalWeakTable<string, StrongBox<bool>> Slow = [];

    /// <summary>Any user-defined function counts, because its body or a default may use one.</summary>
    public static bool MayUseRegex(DeclaredExpression? expression) => expression is not null && RegexUse().IsMatch(expression.Text);

    /// <summary>Whether it can take much longer than reading its columns.</summary>
    public static bool MayBeSlow(DeclaredExpression? expression) =>
        expression is not null && Slow.GetValue(expression.Text, static text => new(SlowOperation().IsMatch(text))).Value;

    [GeneratedRegex(@"(?<!~)~(?!~)|regex|similar|substring|jsonb_path|@[?@]|routine:", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex RegexUse();

    /// <summary>Patterns, powers, and all calls except those of a few common functions that take linear time.</summary>
    [GeneratedRegex(
        """
        [~^] | @[?@] | /\* | -- | routine: | \b(i?like|similar)\b
        | \b(?!(and|or|not|in|any|all|cast|coalesce|nullif|lower|upper|b?trim|left|length|md5|abs|date_trunc|to_tsvector|setweight)\b)\w+"?\s*\(
        """,
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex SlowOperation();
}
