using Harper.Tests.Support;
using Harper.Tests.WebConsole;
using Xunit;

namespace Harper.Tests.Releases.Client;

/// <summary>The specs and the guide that came with each released TypeScript client pass against today's nodes.</summary>
[StartsProcesses]
public sealed class TypeScriptReleaseSpecs
{
    /// <summary>The guide installs the client from this folder, which today's <c>harper new</c> has written.</summary>
    private const string TodaysClient = "./orders/web/harper";

    [Theory]
    [InlineData("c732892a", true)]
    [InlineData("c732892a", false)]
    [InlineData("55334727", true)]
    [InlineData("55334727", false)]
    public async Task The_specs_of_a_release_should_pass_with_its_own_client_and_with_that_of_today(string commit, bool keepsClient)
    {
        using var folder = new TemporaryFolder();
        var client = keepsClient ? folder.Below("Harper.Host/Development/Templates/bundle") : TodaysClient;
        var release = await ClientRelease.OfAsync(commit);
        Assert.Contains(TodaysClient, release.Files("docs/guides/", "typescript.md").Single().Text, StringComparison.Ordinal);
        foreach (var (path, text) in release.Files("", ""))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(folder.Below(path))!);
            File.WriteAllText(folder.Below(path), text.Replace(TodaysClient, client, StringComparison.Ordinal));
        }

        var prefix = Loopback.TakePrefix();
        await using LocalNode first = new($"{prefix}.2"), second = new($"{prefix}.3");
        await Task.WhenAll(first.StartAndWaitAsync(), second.StartAndWaitAsync());
        var authorization = new { username = "admin", password = SecuredNode.Password };
        await second.CallAsync(new { operation = "add_node", url = $"ws://{first.Address}:9933", authorization });

        var output = await ConsoleBrowserSpecs.RunAsync("release-test", ("PREFIX", prefix), ("RELEASE", folder.Path));
        Assert.Matches(@"pass [1-9]\d+\s", output);
    }
}
