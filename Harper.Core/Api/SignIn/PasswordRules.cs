using Harper.Core.Operations;
using Harper.Core.Unicode;

namespace Harper.Core.SignIn;

/// <summary>The checks on a new password. Stored passwords are never checked again.</summary>
internal static class PasswordRules
{
    private const int AdvisedLength = 8, MaxLength = 1024;

    private const int MaxTrivialPattern = 4;

    private const string Advice = "choose another, such as a few unrelated words";

    private static readonly string[] Sequences = ["01234567890123456789", "abcdefghijklmnopqrstuvwxyz", "qwertyuiopasdfghjklzxcvbnm"];

    /// <exception cref="OperationError">400: it is too short or too long.</exception>
    public static void RequireLength(string password, long minLength)
    {
        if (password.Length < minLength || password.Length > MaxLength)
            throw OperationError.Bad($"A password has {minLength} to {MaxLength} characters");
    }

    /// <param name="isCommon">Looks a lowercase password up in the list of common ones.</param>
    /// <exception cref="OperationError">400: it is among the first that somebody would guess.</exception>
    public static void RequireUncommon(string password, string user, Func<string, bool> isCommon)
    {
        if (WhyGuessable(password, [user[1..], user.Split('@')[1]], isCommon) is { } reason) throw OperationError.Bad(reason);
    }

    /// <summary>The warning for a password that an operator sets, or null.</summary>
    public static string? WhyWeak(string password, string user, Func<string, bool> isCommon) => password.Length < AdvisedLength
        ? $"This password has fewer than {AdvisedLength} characters: {Advice}"
        : WhyGuessable(password, [user], isCommon);

    private static string? WhyGuessable(string password, string[] names, Func<string, bool> isCommon)
    {
        var lower = Normalization.ToNfc(password).ToLowerInvariant();
        if (Array.Exists(names, name => IsName(lower, name.ToLowerInvariant())))
            return $"This password is too similar to the account name: {Advice}";
        var pattern = RepeatedPart(lower);
        if (pattern.Length <= MaxTrivialPattern || IsSequence(lower) || isCommon(lower) || isCommon(pattern))
            return $"This password is too common: {Advice}";
        return null;
    }

    /// <summary>Digits, punctuation and repetition do not disguise a name.</summary>
    private static bool IsName(string password, string name) =>
        password == name || (LettersOf(name) is { Length: > 0 } letters && RepeatedPart(LettersOf(password)) == RepeatedPart(letters));

    private static string LettersOf(string text) => string.Concat(Normalization.ToNfd(text).Where(char.IsLetter));

    /// <summary>The shortest text that gives this one when repeated: <c>ab</c> for <c>ababab</c>.</summary>
    private static string RepeatedPart(string text) =>
        text.Length == 0 ? text : text[..(text + text).IndexOf(text, 1, StringComparison.Ordinal)];

    private static bool IsSequence(string password)
    {
        var reversed = string.Concat(password.Reverse());
        return Array.Exists(Sequences, sequence =>
            sequence.Contains(password, StringComparison.Ordinal) || sequence.Contains(reversed, StringComparison.Ordinal));
    }
}
