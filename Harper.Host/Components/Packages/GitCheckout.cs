using System.Text.RegularExpressions;
using Harper.Core.Components;
using Harper.Core.Operations;
using Semver;

namespace Harper.Host.Components.Packages;

/// <summary>Puts one commit of a repository into a new folder, with its submodules. It takes the references that npm takes.</summary>
internal sealed partial class GitCheckout(OutsideProgram programs, string folder, PackageAddress address, CancellationToken cancellation)
{
    private const string Tags = "refs/tags/";

    /// <exception cref="OperationError">The reference names no commit, or the repository or a submodule cannot be fetched.</exception>
    public async Task RunAsync()
    {
        Directory.CreateDirectory(folder);
        var revision = address.IsRange ? await TagInRangeAsync().ConfigureAwait(false) : address.Revision;
        var commit = await FetchAsync(revision).ConfigureAwait(false);
        await GitAsync("checkout", "--quiet", "--force", "--detach", commit).ConfigureAwait(false);
        await GitAsync("config", "--", "remote.origin.url", address.Place).ConfigureAwait(false);

        // A repository from elsewhere must not name one on this machine as its submodule.
        var isLocal = address.Place.StartsWith("file:", StringComparison.Ordinal);
        await programs.RunAsync(folder, "git", ["submodule", "update", "--quiet", "--init", "--recursive"], isLocal, cancellation).ConfigureAwait(false);
    }

    /// <summary>The tag of the highest version in the range, or else the branch or tag that has the range as its name.</summary>
    private async Task<string> TagInRangeAsync()
    {
        var listed = await GitAsync("ls-remote", "--heads", "--tags", "--refs", "--", address.Place).ConfigureAwait(false);
        var names = listed.Split('\n').Select(line => line.Split('\t')[^1].TrimEnd()).ToList();
        var range = SemVersionRange.TryParseNpm(address.Revision, out var parsed) ? parsed : SemVersionRange.Empty;
        var fitting =
            from name in names
            where name.StartsWith(Tags, StringComparison.Ordinal)
            let version = SemVersion.TryParse(VersionOfTag().Match(name).Value, SemVersionStyles.Strict, out var read) ? read : null
            where version is not null && range.Contains(version)
            select (Name: name, Version: version);
        return fitting.OrderByDescending(tag => tag.Version, SemVersion.PrecedenceComparer).Select(tag => tag.Name).FirstOrDefault()
            ?? names.Find(name => name.Split('/', 3)[^1] == address.Revision)
            ?? throw OperationError.Bad($"{PackageAddress.WithoutSecrets(address.Place)} has no tag within '{address.Revision}', such as v1.2.3");
    }

    /// <summary>Servers give single commits only by name or by whole hash, so any other reference is looked up in the whole history.</summary>
    private async Task<string> FetchAsync(string revision)
    {
        if (!revision.AsSpan().ContainsAny("~^:*{"))
        {
            await GitAsync("init", "--quiet").ConfigureAwait(false);
            try
            {
                await GitAsync("fetch", "--quiet", "--depth=1", "--", address.Place, revision).ConfigureAwait(false);
                return "FETCH_HEAD";
            }
            catch (OperationError failure) when (failure.Status == 400 && EndsWithHash().IsMatch(revision))
            {
                FileTree.Delete(Path.Combine(folder, ".git"));
            }
        }
        await GitAsync("clone", "--quiet", "--bare", "--", address.Place, ".git").ConfigureAwait(false);
        await GitAsync("config", "core.bare", "false").ConfigureAwait(false);
        try
        {
            return (await GitAsync("rev-parse", "--verify", revision + "^{commit}").ConfigureAwait(false)).Trim();
        }
        catch (OperationError failure) when (failure.Status == 400)
        {
            throw OperationError.Bad($"{PackageAddress.WithoutSecrets(address.Place)} has no commit '{revision}': {failure.Message}");
        }
    }

    private Task<string> GitAsync(params string[] arguments) => programs.RunAsync(folder, "git", arguments, cancellation);

    [GeneratedRegex(@"\d+\.\d+\.\d+([-+].+)?$")]
    private static partial Regex VersionOfTag();

    /// <summary>A hash, or what <c>git describe</c> prints.</summary>
    [GeneratedRegex("(^|-g)[0-9a-f]{4,64}$", RegexOptions.IgnoreCase)]
    private static partial Regex EndsWithHash();
}
