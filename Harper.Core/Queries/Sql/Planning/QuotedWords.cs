using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>
/// Double quotes make a text in the original and a name in standard SQL. So a word in them that names a column is that column, except where it is compared
/// with a column, is assigned to one, or is a unit or a format.
/// </summary>
internal static class QuotedWords
{
    public static Expression AsText(Expression expression) => expression is Literal { MayBeName: true } word ? word with { MayBeName = false } : expression;

    public static bool Compares(Call call) => call.IsComparison || call.Name is "LIKE" or "REGEXP_LIKE" or "IS" or "NULLIF";

    /// <summary>The arguments of a call, with those words made texts that can be no columns there.</summary>
    public static Expression[] Settle(Call call)
    {
        if (!Compares(call)) return [.. call.Arguments.Select((argument, place) => IsSetting(call.Name, place) ? AsText(argument) : argument)];
        return call.Arguments switch
        {
            [Column or Field, ..] => Array.ConvertAll(call.Arguments, AsText),
            [var first, .. var others] when Array.Exists(others, other => other is Column or Field) => [AsText(first), .. others],
            _ => call.Arguments,
        };
    }

    /// <summary>
    /// The first word of a comparison that looks like a name. If the comparison then reads no column, the word is a column that is misspelt or hidden from the
    /// role, and the comparison would hold for all records or for none.
    /// </summary>
    /// <param name="isWrite">A SELECT may compare texts that are all in double quotes, as programs do that leave out an empty filter that way.</param>
    public static Literal? NameIn(Call written, bool isWrite) =>
        !isWrite && Array.TrueForAll(written.Arguments, argument => argument is Literal { MayBeName: true }) ? null : Names(written.Arguments).FirstOrDefault();

    /// <summary>The words in double quotes that look like names.</summary>
    public static IEnumerable<Literal> Names(Expression[] values) =>
        values.SelectMany(Words).Where(word => word.Value is string and [var first, ..] && (char.IsLetter(first) || first == '_'));

    /// <summary>
    /// Whether the statement shows that a word is a text: it is compared with the same text, or elsewhere with a column, as in a filter that may be left empty.
    /// </summary>
    public static bool IsShownAsText(string word, Call comparison, Expression clause) =>
        Array.Exists(comparison.Arguments, side => side is Literal { MayBeName: false } text && word.Equals(text.Value))
        || clause.Parts().Any(part => part is Call other && Compares(other) && other.Arguments is [var first, ..] && first.Parts().Any(inner => inner is Column)
            && other.Arguments.Skip(1).SelectMany(Words).Any(known => word.Equals(known.Value)));

    private static IEnumerable<Literal> Words(Expression expression) => expression switch
    {
        Literal { MayBeName: true } word => [word],
        Call call when !Compares(call) => Settle(call).SelectMany(Words),
        _ => [],
    };

    private static bool IsSetting(string function, int place) => (function, place) is ("SEARCH_JSON", 0)
        or ("EXTRACT" or "DATE_FORMAT" or "GROUP_CONCAT" or "GEOLENGTH" or "GEOCONVERT", 1)
        or ("DATE_ADD" or "DATE_SUB" or "DATE_DIFF" or "GEODISTANCE", 2)
        or ("GEONEAR", 3);
}
