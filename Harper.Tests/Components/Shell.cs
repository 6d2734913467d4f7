using System.Diagnostics;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Components;

/// <summary>Runs the programs with which authors make their packages, such as tar and git.</summary>
internal static class Shell
{
    /// <returns>What the commands printed.</returns>
    public static async Task<string> RunAsync(string folder, string commands)
    {
        var start = new ProcessStartInfo("sh", ["-ec", commands])
        {
            WorkingDirectory = Directory.CreateDirectory(folder).FullName,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var role in (string[])["AUTHOR", "COMMITTER"])
            (start.Environment[$"GIT_{role}_NAME"], start.Environment[$"GIT_{role}_EMAIL"]) = ("spec", "spec@localhost");
        using var shell = Processes.Start(start);
        var said = await Task.WhenAll(shell.StandardOutput.ReadToEndAsync(), shell.StandardError.ReadToEndAsync());
        await shell.WaitForExitAsync();
        Assert.True(shell.ExitCode == 0, said[1]);
        return said[0].Trim();
    }
}
