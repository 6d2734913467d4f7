namespace Harper.Core.Rest;

/// <summary>A path with parameters. <c>:name</c> stands for one part of a URL's path, and a last <c>*name</c> for all that is left.</summary>
internal sealed class PathPattern(string path)
{
    private readonly string[] _parts = path.Split('/');

    /// <summary>Puts the pattern first that is more exact: from the left, a fixed part before a parameter, and that before the rest.</summary>
    public string Rank => string.Concat(_parts.Select(part => part is [':', ..] ? 'c' : part is ['*', ..] ? 'd' : 'a'));

    public IEnumerable<string> Parameters => _parts.Select(ParameterOf).OfType<string>();

    /// <summary>The path as OpenAPI writes it.</summary>
    public string Template => "/" + string.Join('/', _parts.Select(part => ParameterOf(part) is { } name ? $"{{{name}}}" : part));

    /// <param name="url">Begins with a slash; no query.</param>
    public bool Matches(ReadOnlySpan<char> url)
    {
        var given = url is [_, .. var inner, '/'] ? inner : url[1..];
        var parts = given.Split('/');
        foreach (var part in _parts)
        {
            if (part is ['*', ..]) return true;
            if (!parts.MoveNext() || (part is [':', ..] ? given[parts.Current].IsEmpty : !given[parts.Current].SequenceEqual(part))) return false;
        }
        return !parts.MoveNext();
    }

    private static string? ParameterOf(string part) => part == "*" ? "wildcard" : part is [':' or '*', .. var name] ? name : null;
}
