using System.Diagnostics;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Installing;

/// <summary>Runs commands as a user types them. The first one that fails ends the spec, and jobs in the background end with the script.</summary>
internal static class Shell
{
    private const string Beginning = """
        set -eo pipefail; exec 2>&1
        trap 'kill $(jobs -p) 2>/dev/null || true; wait' EXIT
        export MSBUILDDISABLENODEREUSE=1 UseSharedCompilation=false DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1

        """;

    public static string Configuration { get; } = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;

    /// <summary>The folder of the program that was built with the specs.</summary>
    public static string Built { get; } = Path.Combine(Repository.Root, "Harper.Host", "bin", Configuration, new DirectoryInfo(AppContext.BaseDirectory).Name);

    public static async Task<string> RunAsync(string folder, string script, int minutes = 10)
    {
        Directory.CreateDirectory(folder);
        var start = new ProcessStartInfo("bash", ["-c", Beginning + script]) { WorkingDirectory = folder, RedirectStandardOutput = true };
        using var shell = Processes.Start(start);
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(minutes));
        await using var killing = deadline.Token.Register(() => shell.Kill(entireProcessTree: true));
        var output = await shell.StandardOutput.ReadToEndAsync();
        await shell.WaitForExitAsync();
        Assert.True(shell.ExitCode == 0, $"{script}\nended with {shell.ExitCode}:\n{output}");
        return output;
    }
}
