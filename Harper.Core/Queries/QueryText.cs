using System.Text.RegularExpressions;
using Harper.Core.Rest;

namespace Harper.Core.Queries;

/// <summary>Decodes the names and values in the query of a URL, where a plus sign is a blank, as forms and libraries write it.</summary>
internal static partial class QueryText
{
    /// <summary>The plus sign in the offset of a time or in the exponent of a number stays, since a blank means nothing there.</summary>
    public static string Decode(ReadOnlySpan<char> text)
    {
        var last = text.LastIndexOf('+');
        if (last < 0) return ResourceTarget.Decode(text);
        var (before, after) = (ResourceTarget.Decode(text[..last].ToString().Replace('+', ' ')), ResourceTarget.Decode(text[(last + 1)..]));
        return TimeOrNumber().IsMatch($"{before}+{after}") ? $"{before}+{after}" : $"{before} {after}";
    }

    [GeneratedRegex(@"\A(?:\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d(?:\.\d+)?)?\+\d\d(?::?\d\d)?|-?\d+(?:\.\d+)?[eE]\+\d+)\z")]
    private static partial Regex TimeOrNumber();
}
