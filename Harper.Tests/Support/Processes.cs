using System.Diagnostics;
using Xunit;

namespace Harper.Tests.Support;

/// <summary>The only way in which specs start other programs, so that none of them can get into the quick run by mistake.</summary>
internal static class Processes
{
    public static Process Start(string program, params string[] arguments) => Start(new ProcessStartInfo(program, arguments));

    public static Process Start(ProcessStartInfo start)
    {
        AssertAnnounced();
        return Process.Start(start)!;
    }

    /// <summary>For helpers that let the product start processes.</summary>
    public static void AssertAnnounced()
    {
        var running = TestContext.Current;
        if ((running.TestMethod?.Traits ?? running.TestClass?.Traits)?.ContainsKey(StartsProcessesAttribute.Trait) == true) return;
        Assert.Fail("This spec starts a process. Put [StartsProcesses] on it or on its class, or take a node in this process, such as LocalNode.");
    }

    /// <summary>The folder into which <c>Harper.Tests/NAME/install.sh</c> installs. There is no run without it, because a skipped spec proves nothing.</summary>
    /// <param name="name">A folder of Harper.Tests, or a full path.</param>
    public static string InstallationOf(string name, params string[] arguments)
    {
        var script = Path.Combine(Repository.Root, "Harper.Tests", name, "install.sh");
        using var install = Process.Start(new ProcessStartInfo(script, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var said = install.StandardError.ReadToEndAsync();
        var folder = install.StandardOutput.ReadToEnd().Trim();
        install.WaitForExit();
        if (install.ExitCode != 0) Assert.Fail($"{Repository.Relative(script)} says: {said.Result}");
        return folder;
    }
}
