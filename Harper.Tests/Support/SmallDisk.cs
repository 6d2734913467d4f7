using System.Diagnostics;
using System.Globalization;
using Xunit;

namespace Harper.Tests.Support;

/// <summary>A disk in memory, mounted in a namespace that a waiting shell keeps alive. An ordinary user gets the right to mount from a user namespace.</summary>
internal sealed class SmallDisk : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly Process _keeper;

    public SmallDisk(int megabytes)
    {
        var said = "";
        foreach (var user in (string[][])[[], ["--user"]])
        {
            string[] asRoot = user is [] ? [] : ["--map-root-user"];
            var script = $"exec 2>&1; mount -t tmpfs -o size={megabytes}m tmpfs \"$0\" && echo mounted && read -r end";
            _keeper = Processes.Start(new ProcessStartInfo("unshare", ["--mount", .. asRoot, "sh", "-c", script, Path])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            });
            Inside = ["nsenter", "--target", _keeper.Id.ToString(CultureInfo.InvariantCulture), "--mount", .. user, "--preserve-credentials", "--"];
            if (_keeper.StandardOutput.ReadLine() is var line && line == "mounted") return;
            said += $"{line}{_keeper.StandardError.ReadToEnd()}";
            _keeper.Dispose();
        }

        _folder.Dispose();
        throw new InvalidOperationException($"A small disk needs the right to mount, or user namespaces: {said}");
    }

    /// <summary>Where the disk is for programs that are started by <see cref="Inside"/>.</summary>
    public string Path => _folder.Path;

    /// <summary>Where it is for this process.</summary>
    public string PathFromOutside => $"/proc/{_keeper.Id}/root{Path}";

    /// <summary>The beginning of a command line that runs a program where it sees the disk.</summary>
    public string[] Inside { get; }

    public void MakeReadOnly()
    {
        using var mount = Processes.Start(Inside[0], [.. Inside[1..], "mount", "-o", "remount,ro,bind", Path]);
        mount.WaitForExit();
        Assert.Equal(0, mount.ExitCode);
    }

    public void Dispose()
    {
        _keeper.StandardInput.Close();
        _keeper.WaitForExit();
        _keeper.Dispose();
        _folder.Dispose();
    }
}
