using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Installing;

/// <summary>The downloads under a real systemd and Docker, in an emulated Debian guest. <c>Guest/steps.py</c> has the assertions.</summary>
[StartsProcesses]
public sealed class GuestSpecs(ITestOutputHelper log) : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [LongRunFact]
    public async Task The_unit_should_survive_an_upgrade_and_twenty_power_cuts_and_Compose_should_start_a_cluster()
    {
        var downloads = await Downloads.FolderAsync("linux-x64");
        var check = Path.Combine(Repository.Root, "Harper.Tests", "Installing", "Guest", "check.py");
        var output = await Shell.RunAsync(_folder.Path, $"'{check}' . --downloads '{downloads}'", minutes: 240);
        log.WriteLine(output);
        Assert.Contains("cut-20, rebooted", output, StringComparison.Ordinal);
        Assert.Contains("Passed compose", output, StringComparison.Ordinal);
    }
}
