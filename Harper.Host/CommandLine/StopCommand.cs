using System.Diagnostics;
using System.Globalization;
using Harper.Host.Composition;
using Harper.Host.Configuration;

namespace Harper.Host.CommandLine;

/// <summary><c>harper stop</c>: asks the node of the root folder to stop, and waits until it has.</summary>
internal static class StopCommand
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(40);

    public static Task<int> RunAsync(TextWriter output, TextWriter errors, CancellationToken cancellation) =>
        CommandFailure.GuardAsync(
            async () =>
            {
                var root = HarperConfigLoader.OfThisProcess([]).Load().Config?.RootPath ?? throw new CommandFailure("the configuration cannot be read; see harper config check");
                using var node = RootFolder.ProcessOn(root) ?? throw new CommandFailure($"no node runs on {root}");
                if (OperatingSystem.IsWindows()) throw new CommandFailure($"Windows cannot ask process {node.Id} to stop: press Ctrl-C in the node's window");
                using (var terminate = Process.Start("kill", ["-TERM", node.Id.ToString(CultureInfo.InvariantCulture)]))
                    await terminate.WaitForExitAsync(cancellation).ConfigureAwait(false);
                var watch = Stopwatch.StartNew();
                while (!node.HasExited && !IsUnreaped(node.Id))
                {
                    if (watch.Elapsed > Deadline) throw new CommandFailure($"process {node.Id} does not stop; its log says what it is doing");
                    await Task.Delay(50, cancellation).ConfigureAwait(false);
                }
                await output.WriteLineAsync($"The node on {root} has stopped.").ConfigureAwait(false);
                return 0;
            },
            errors);

    /// <summary>A node of <c>harper start</c> has no parent that waits for it, and the first process of a container may not do so either.</summary>
    private static bool IsUnreaped(int id)
    {
        try
        {
            return File.ReadAllText($"/proc/{id}/status") is var status
                && status.Contains("State:\tZ", StringComparison.Ordinal) && status.Contains("Threads:\t1\n", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }
}
