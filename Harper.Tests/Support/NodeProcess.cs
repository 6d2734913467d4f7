using System.Diagnostics;

namespace Harper.Tests.Support;

/// <summary>A node in a process of its own, of either kind.</summary>
internal abstract class NodeProcess(string address) : TestNode(address)
{
    private Process? _process;

    public int Id => _process!.Id;

    public override bool IsRunning => _process is { HasExited: false };

    /// <summary>Bytes that the process has in memory.</summary>
    public long Memory() => 1024 * long.Parse(
        File.ReadLines($"/proc/{Id}/status").First(line => line.StartsWith("VmRSS:", StringComparison.Ordinal)).Split(':')[1].Replace("kB", "", StringComparison.Ordinal).Trim(),
        System.Globalization.CultureInfo.InvariantCulture);

    public override void Start(params string[] arguments)
    {
        _process?.Dispose();
        var start = Command();
        start.RedirectStandardOutput = start.RedirectStandardError = true;
        foreach (var argument in arguments) start.ArgumentList.Add(argument);
        _process = Processes.Start(start);
        _process.OutputDataReceived += (_, line) => Keep(line.Data);
        _process.ErrorDataReceived += (_, line) => Keep(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>Waits for the process to end by itself.</summary>
    public async Task<int> EndAsync(int seconds = 60)
    {
        await _process!.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(seconds));
        return _process.ExitCode;
    }

    /// <summary>SIGTERM.</summary>
    public void Terminate() => Signal("TERM");

    /// <param name="name">Without SIG.</param>
    public void Signal(string name)
    {
        using var kill = Processes.Start("kill", [$"-{name}", Id.ToString()]);
        kill.WaitForExit();
    }

    /// <summary>SIGTERM, and the end of the process.</summary>
    public override async Task StopAsync()
    {
        Terminate();
        await EndAsync();
    }

    /// <summary>SIGKILL: no goodbye, no flush.</summary>
    public async Task KillAsync()
    {
        if (_process is not { HasExited: false }) return;
        _process.Kill();
        await _process.WaitForExitAsync();
    }

    protected override async Task EndNowAsync()
    {
        await KillAsync();
        _process?.Dispose();
    }

    /// <summary>The program, its fixed arguments and its environment.</summary>
    protected abstract ProcessStartInfo Command();
}
