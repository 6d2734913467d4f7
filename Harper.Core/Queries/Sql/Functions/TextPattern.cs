using System.Globalization;
using System.Text.RegularExpressions;

namespace Harper.Core.Sql.Functions;

/// <summary>
/// A regular expression in .NET's syntax. The backtracking engine compiles much faster, so the linear one takes over only where
/// backtracking is slow or could take much memory. It supports no lookarounds or back references.
/// </summary>
internal sealed partial class TextPattern
{
    private const int BytesPerEntry = 24, FreeBytes = 1 << 20, MaxBytes = 256 << 20, LongText = 1 << 16;

    private static readonly TimeSpan FirstAttempt = TimeSpan.FromMilliseconds(50), LongestMatch = TimeSpan.FromSeconds(2);

    private readonly Regex _first;
    private readonly double _stackEntries;
    private readonly bool _repeatsGroup;
    private Regex? _fallback;

    public TextPattern(string pattern, RegexOptions options)
    {
        _first = new Regex(pattern, options, FirstAttempt);
        (_stackEntries, _repeatsGroup) = Measure(pattern);
    }

    private Regex Fallback => _fallback ??= CreateFallback();

    public bool IsMatch(string text, SqlRun run)
    {
        if (text.Length > LongText) run.Host.CheckDeadline();
        var stackBytes = BytesPerEntry * _stackEntries * (_repeatsGroup ? text.Length + 1 : 1);
        var isLarge = stackBytes > FreeBytes;
        if (IsLinear(isLarge ? Fallback : _fallback)) return TryMatch(Fallback, text) ?? throw TooSlow();
        if (!isLarge && TryMatch(_first, text) is { } matches) return matches;
        if (stackBytes > MaxBytes) throw new FormatException($"the pattern may need more than {MaxBytes >> 20} MiB for one value: make it simpler");
        run.Host.CheckDeadline();
        run.Host.Memory.Need(run.Held + (long)stackBytes);

        // A Regex keeps its largest stack, so a large one must not stay in the statement's cache.
        return TryMatch(isLarge ? Create(RegexOptions.None) : Fallback, text) ?? throw TooSlow();
    }

    private static FormatException TooSlow() => new($"the pattern took more than {LongestMatch.TotalSeconds} s for one value: make it simpler");

    private static bool IsLinear(Regex? regex) => regex is not null && regex.Options.HasFlag(RegexOptions.NonBacktracking);

    private static bool? TryMatch(Regex regex, string text)
    {
        try
        {
            return regex.IsMatch(text);
        }
        catch (RegexMatchTimeoutException)
        {
            return null;
        }
    }

    /// <summary>Estimates how many entries backtracking can push without reading a character. The timeout does not bound them.</summary>
    private static (double Entries, bool RepeatsGroup) Measure(string pattern)
    {
        if (!Repetition().IsMatch(pattern)) return (0, false);

        // Comments, extended syntax and subtracted classes can hide the structure, so all counts are taken as nested.
        if (Obscuring().IsMatch(pattern))
            return (Count().Matches(pattern).Aggregate((double)pattern.Count('('), (all, count) => all * Minimum(count)), true);

        var (outer, entries, last, repeatsGroup) = (new Stack<double>(), 0d, 0d, false);
        foreach (Match token in Token().Matches(pattern))
        {
            if (token.Value == "(")
            {
                outer.Push(entries);
                entries = last = 0;
            }
            else if (token.Value == ")" && outer.TryPop(out var before))
            {
                last = entries + 1;
                entries = before + last;
            }
            else if (token.Groups["loop"].Success)
            {
                repeatsGroup |= last > 0 && (!token.Groups["min"].Success || token.Value.Contains(','));
                entries = Math.Min(MaxBytes, entries + (last * (Minimum(token) - 1)));
            }
            else
            {
                entries += last = token.Groups["empty"].Success ? 1 : 0;
            }
        }

        return (entries, repeatsGroup);
    }

    private static double Minimum(Match count) =>
        count.Groups["min"] is { Success: true } min ? Math.Clamp(double.Parse(min.ValueSpan, CultureInfo.InvariantCulture), 1, MaxBytes) : 1;

    [GeneratedRegex(@"\(\?(#|[-+imnsIMNS]*[xX])|-\[\^?\]")]
    private static partial Regex Obscuring();

    /// <summary>Finds nothing in a translated LIKE pattern.</summary>
    [GeneratedRegex(@"(?<!\.)\*|[+{]")]
    private static partial Regex Repetition();

    /// <summary>Excludes counts of single characters, which push nothing.</summary>
    [GeneratedRegex(@"(?<!\\[dsw]|[\].])\{(?<min>[0-9]+)")]
    private static partial Regex Count();

    [GeneratedRegex(
        @"(?<empty>\\([0-9]+|k?[<']\w+[>']|[bBAGzZ])|[$^])|\\c?.|\[\^?\]?(?>\\c?.|[^\]])*\]|(?<loop>[*+]|\{(?<min>[0-9]+),?[0-9]*\})|.",
        RegexOptions.Singleline | RegexOptions.ExplicitCapture)]
    private static partial Regex Token();

    private Regex Create(RegexOptions engine) => new(_first.ToString(), _first.Options | engine, LongestMatch);

    private Regex CreateFallback()
    {
        try
        {
            return Create(RegexOptions.NonBacktracking);
        }
        catch (NotSupportedException)
        {
            return Create(RegexOptions.None);
        }
    }
}
