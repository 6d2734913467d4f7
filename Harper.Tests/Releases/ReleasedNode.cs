using System.Diagnostics;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Releases;

internal static class ReleasedNode
{
    /// <summary>The <c>harper.dll</c> of a release. Only the first call on a machine builds it, which takes minutes.</summary>
    public static async Task<string> BuildAsync(string commit)
    {
        var script = Path.Combine(Repository.Root, "Harper.Tests", "Releases", "build-node.sh");
        using var build = Processes.Start(new ProcessStartInfo(script, [commit]) { RedirectStandardOutput = true, RedirectStandardError = true });
        var (said, program) = (build.StandardError.ReadToEndAsync(), build.StandardOutput.ReadLineAsync());
        await build.WaitForExitAsync();
        if (build.ExitCode != 0) Assert.Fail($"{commit} could not be built: {await said}");
        return (await program)!;
    }
}
