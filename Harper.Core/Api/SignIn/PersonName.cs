using System.Text;
using System.Text.RegularExpressions;
using Harper.Core.Operations;
using Harper.Core.Unicode;

namespace Harper.Core.SignIn;

/// <summary>
/// The user of a person who signs up as <c>Ann</c> is <c>@ann</c>. The mark keeps people apart from operators and from a provider's users, whose names no node
/// knows all of. No two names differ only by case or Unicode form. An email address is a name like any other, and is not verified (ADR 33).
/// </summary>
internal static partial class PersonName
{
    public const char Mark = '@';

    public const int Shortest = 2, Longest = 64;

    public const int MaxEmailBytes = 254;

    /// <summary>Null: no person can have this name.</summary>
    public static string? UserOf(string name)
    {
        var plain = name.Trim(' ');
        if (plain.StartsWith(Mark)) plain = plain[1..];
        if (plain.Length > MaxEmailBytes) return null;
        plain = Canonical(plain);
        var isValid = plain.Split('@') is [var mailbox, var domain]
            ? Encoding.UTF8.GetByteCount(plain) <= MaxEmailBytes && IsPart(mailbox, ".-_+'") && IsDomain(domain)
            : plain.Length >= Shortest && IsPart(plain, ".-_");
        return isValid ? Mark + plain : null;
    }

    /// <exception cref="OperationError">400: no person can have this name.</exception>
    public static string Require(string name) => UserOf(name) ?? throw OperationError.Bad(
        $"A name has {Shortest} to {Longest} letters of one alphabet, digits, dots, hyphens and underscores, and begins with a letter or a digit. "
            + "It can also be an email address");

    /// <summary>What the users of all names with this beginning start with.</summary>
    public static string PrefixOf(string beginning) => Mark + Canonical(beginning.Trim(' ').TrimStart(Mark));

    private static bool IsPart(string text, string punctuation) => text.Length <= Longest && NameScripts.IsSingleScript(text, punctuation);

    private static bool IsDomain(string domain) => domain.Split('.') is { Length: > 1 } labels && Array.TrueForAll(labels, label => IsPart(label, "-"));

    private static string Canonical(string name)
    {
        if (Ascii.IsValid(name)) return name.ToLowerInvariant();

        // Invariant casing leaves the Turkish İ alone, and does not know that Greek has two small sigmas.
        var lower = Normalization.ToNfc(name).Replace('İ', 'i').ToLowerInvariant().Replace('ς', 'σ');

        // The browser client sends NFKC, which splits the vowel AM of Thai and Lao.
        var split = lower.Replace("\u0E33", "\u0E4D\u0E32", StringComparison.Ordinal).Replace("\u0EB3", "\u0ECD\u0EB2", StringComparison.Ordinal);
        return Normalization.ToNfc(FinalSigma().Replace(split, "ς"));
    }

    [GeneratedRegex(@"σ(?!\p{L})")]
    private static partial Regex FinalSigma();
}
