using System.Text.RegularExpressions;
using Harper.Core.Operations;

namespace Harper.Core.Components;

public enum PackageKind { Path, Git, Registry }

/// <summary>Where the <c>package</c> of a deployment is, read from the forms that npm knows.</summary>
/// <param name="Revision">Of a repository: the branch, tag or commit.</param>
public sealed partial record PackageAddress(PackageKind Kind, string Place, string Revision = "HEAD")
{
    /// <summary>The name of the component if the deployment gives none.</summary>
    public string Name => Ending().Replace(Place.TrimEnd('/', '\\').Split('/', '\\', ':')[^1], "");

    /// <exception cref="OperationError">400: a program would read the text as one of its options.</exception>
    public static PackageAddress Parse(string text)
    {
        var address = Read(text);
        return address.Place is "" or ['-', ..] || address.Revision is "" or ['-', ..] || text.Any(char.IsControl)
            ? throw OperationError.Bad("'package' must be the name of a package, the URL of a git repository, or the path of a folder or an archive")
            : address;
    }

    /// <summary>The text without the credentials and queries of the URLs in it.</summary>
    public static string WithoutSecrets(string text) => Secrets().Replace(text, "$1$2");

    private static PackageAddress Read(string text)
    {
        if (text.StartsWith("file:", StringComparison.Ordinal)) return new(PackageKind.Path, text[(text.StartsWith("file://", StringComparison.Ordinal) ? 7 : 5)..]);
        if (text is ['/' or '.', ..] or [_, ':', '\\', ..]) return new(PackageKind.Path, text);
        var parts = text.Split('#', 2);
        var revision = parts is [_, var named] ? named.Replace("semver:", "", StringComparison.Ordinal) : "HEAD";
        if (OnGitHub().Match(parts[0]) is { Success: true } hub) return new(PackageKind.Git, $"https://github.com/{hub.Groups[1].Value}", revision);
        return Repository().IsMatch(parts[0]) ? new(PackageKind.Git, NpmPrefix().Replace(parts[0], ""), revision) : new(PackageKind.Registry, text);
    }

    [GeneratedRegex(@"^(?:github:)?(\w[\w.-]*/[\w.-]+)$")]
    private static partial Regex OnGitHub();

    [GeneratedRegex(@"^(git(\+\w+)?://|ssh://|git@|https?://.*\.git$|https://([^/]*@)?(github\.com|gitlab\.com|bitbucket\.org)/[^/]+/[^/]+/?$)")]
    private static partial Regex Repository();

    /// <summary>npm allows <c>git+ssh://host:path</c>, which git only knows without the scheme.</summary>
    [GeneratedRegex(@"^git\+(ssh://(?=[^/]*:(?!\d+/)))?")]
    private static partial Regex NpmPrefix();

    [GeneratedRegex(@"[@.?].*$")]
    private static partial Regex Ending();

    [GeneratedRegex(@"(://)(?:[^/\s]*@)?([^\s?]*)(?:\?\S*)?")]
    private static partial Regex Secrets();
}
