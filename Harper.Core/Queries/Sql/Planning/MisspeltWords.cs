using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>
/// A word in double quotes that names no column is a text. Where it was plainly meant as a column, a write would store or compare that text in every record.
/// </summary>
internal static class MisspeltWords
{
    /// <summary>Among shorter words too many differ in only one letter.</summary>
    private const int LeastLetters = 4;

    /// <summary>How two names differ. One other letter often makes another word, so that counts only in a value that reads no column.</summary>
    private enum Slip { Case, Swap, Letter, Many }

    /// <summary>The words among the arguments of a call that may be meant as columns. A comparison has its own rules.</summary>
    /// <param name="arguments">As <see cref="QuotedWords.Settle"/> gives them.</param>
    public static IEnumerable<Literal> In(Call call, Expression[] arguments)
    {
        // JSON has its texts in double quotes.
        if (call.Name is "{}" or "[]") return [];
        // A choice among constants assigns one of them.
        var isChoice = call.Name is "CASE" or "IF" or "IIF" && arguments.Where((_, place) => IsResult(place)).All(result => result is Literal);
        return QuotedWords.Compares(call) ? [] : QuotedWords.Names([.. arguments.Where((word, place) => word is Literal && !(isChoice && IsResult(place)))]);

        bool IsResult(int place) => place % 2 == 1 || place == arguments.Length - 1;
    }

    /// <summary>The call gives null or nonsense for any word.</summary>
    public static bool NeedsNumbers(Call call) =>
        call.Name is "-" or "*" or "/" or "%" or "DIV" or "MOD" or "ABS" or "ROUND" or "FLOOR" or "CEIL" or "SUM" or "AVG"
        || call is { Name: "+", Arguments: [_, Literal { Value: double }] or [Literal { Value: double }, _] };

    /// <summary>The column that a word was meant for; null: none. Beside the right spelling of a column it is a text, as in a label.</summary>
    /// <param name="clause">The whole value or condition in which the word stands, as it was written.</param>
    public static string? Meant(string word, Expression clause, List<string> columns)
    {
        // A word such as "item_" or "note:" is the beginning of a text.
        if (word.EndsWith('_') || !word.All(letter => char.IsLetterOrDigit(letter) || letter == '_')) return null;
        var alike = columns.Select(column => (Name: column, Slip: SlipBetween(Letters(word), Letters(column))))
            .Where(column => column.Slip != Slip.Many).ToList();
        if (alike.Count == 0) return null;
        var named = clause.Parts().Select(NameIn).OfType<string>().Where(columns.Contains).ToHashSet(StringComparer.Ordinal);
        return alike.Find(column => column.Slip == Slip.Letter || word.Length < LeastLetters ? named.Count == 0 : !named.Contains(column.Name)).Name;
    }

    private static string? NameIn(Expression part) =>
        part switch { Column column => column.Name, Literal { MayBeName: true } word => word.Value as string, _ => null };

    private static string Letters(string name) => name.Replace("_", "", StringComparison.Ordinal).ToUpperInvariant();

    private static Slip SlipBetween(string one, string other)
    {
        if (one == other) return Slip.Case;
        if (Math.Min(one.Length, other.Length) < LeastLetters - 1 || Math.Max(one.Length, other.Length) < LeastLetters) return Slip.Many;
        var same = one.AsSpan().CommonPrefixLength(other);
        var (left, right) = (one[same..], other[same..]);
        return (left.Length - right.Length) switch
        {
            1 when left[1..] == right => Slip.Letter,
            -1 when left == right[1..] => Slip.Letter,
            0 when left[1..] == right[1..] => Slip.Letter,
            0 when left[0] == right[1] && left[1] == right[0] && left[2..] == right[2..] => Slip.Swap,
            _ => Slip.Many,
        };
    }
}
