namespace Harper.Core.Outside;

/// <summary>
/// Makes URLs from outside fit to be shown in messages, answers, rows of jobs and logs. The user information and the query may hold credentials such as
/// signatures and tokens (RFC 3986, sections 3.2.1 and 3.4), so both are hidden. A text that is not a URL is hidden as a whole.
/// </summary>
public static class OutsideUrl
{
    private const string Hidden = "*****";
    private const int MaxChars = 200;

    /// <summary>Cuts long URLs and replaces control characters, so that the text cannot look like another line of a log.</summary>
    public static string Shown(string url)
    {
        if (!Uri.TryCreate(url, UriKind.Absolute, out var parsed)) return Hidden;
        if (parsed.Scheme is not ("http" or "https" or "ws" or "wss")) return $"{parsed.Scheme}:{Hidden}";
        var shown = parsed.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped);
        if (shown.Length > MaxChars) shown = shown[..MaxChars] + "...";
        return string.Concat(shown.Select(letter => char.IsControl(letter) ? '?' : letter)) + (parsed.Query.Length > 0 ? "?" + Hidden : "");
    }
}
