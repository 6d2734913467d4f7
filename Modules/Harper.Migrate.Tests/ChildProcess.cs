using System.Collections.Concurrent;
using System.Diagnostics;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.PostgresMigration;

/// <summary>A program that runs beside a spec. Disposing kills it.</summary>
internal sealed class ChildProcess : IDisposable
{
    private readonly ConcurrentQueue<string?> _lines = new();
    private readonly Process _process;
    private long _peakMegabytes;

    public ChildProcess(params string[] command)
    {
        _process = Processes.Start(new ProcessStartInfo(command[0], command[1..]) { RedirectStandardOutput = true, RedirectStandardError = true });
        _process.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data);
        _process.ErrorDataReceived += (_, line) => _lines.Enqueue(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public string Output => string.Join('\n', _lines.OfType<string>());

    /// <summary>Runs the program to its end, and returns its output.</summary>
    public static async Task<string> RunAsync(ChildProcess process)
    {
        using (process) return await process.EndAsync();
    }

    public void AssertMemoryIsBounded()
    {
        SampleMemory();
        Assert.InRange(_peakMegabytes, 1, 299);
    }

    public async Task UntilPrintedAsync(string text)
    {
        await Wait.UntilAsync(() => _process.HasExited || Output.Contains(text, StringComparison.Ordinal), text, 5 * Wait.Seconds);
        Assert.False(_process.HasExited, Output);
    }

    public async Task<string> EndAsync(int expectedCode = 0)
    {
        await Wait.UntilAsync(() => !SampleMemory(), "the program ends", 5 * Wait.Seconds, () => Output);
        await _process.WaitForExitAsync().WaitAsync(Wait.Deadline);
        Assert.True(_process.ExitCode == expectedCode, Output);
        Assert.DoesNotContain(SecuredNode.Password, Output, StringComparison.Ordinal);
        return Output;
    }

    public void Dispose()
    {
        SampleMemory();
        _process.Kill(entireProcessTree: true);
        _process.WaitForExit();
        _process.Dispose();
        TestContext.Current.TestOutputHelper?.WriteLine($"Ended at {DateTime.UtcNow:HH:mm:ss}, with a peak of {_peakMegabytes} MB:\n{Output}");
    }

    /// <returns>False once the program has exited, when its peak can no longer be read.</returns>
    private bool SampleMemory()
    {
        try
        {
            _process.Refresh();
            _peakMegabytes = Math.Max(_peakMegabytes, _process.PeakWorkingSet64 / 1_000_000);
            return !_process.HasExited;
        }
        catch (InvalidOperationException)
        {
            return false;
        }
    }
}
