using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

/// <summary>The case conversions of the collation C, in which only ASCII characters are letters.</summary>
internal static class AsciiFunctions
{
    public static IEnumerable<PgFunction> All => Functions.Select(AsVariant);

    private static IEnumerable<PgFunction> Functions =>
    [
        Total("lower", "text > text", a => PgNames.Folded(a.Text(0))),
        Total("upper", "text > text", a => string.Concat(a.Text(0).Select(Upper))),
        Total("initcap", "text > text", a => Capitalized(PgNames.Folded(a.Text(0)))),
        .. PgPatterns.Test("~~*", a => PgPatterns.IsLike(a, PgNames.Folded)),
    ];

    public static PgFunction AsVariant(PgFunction function) => function with { Names = function.Names + Collation.AsciiSuffix };

    private static char Upper(char letter) => char.IsAsciiLetterLower(letter) ? char.ToUpperInvariant(letter) : letter;

    private static string Capitalized(string text) =>
        string.Concat(text.Select((letter, index) => index > 0 && char.IsAsciiLetterOrDigit(text[index - 1]) ? letter : Upper(letter)));
}
