using Harper.Core.Metrics;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace Harper.Host.CommandLine;

/// <summary><c>harper top</c>: shows every second what a node is busy with. A pipe or a file gets one picture, with all its lines.</summary>
internal static class TopCommand
{
    public static Task<int> RunAsync(string? target, TextWriter errors, CancellationToken cancellation) => CommandFailure.GuardAsync(
        async () =>
        {
            using var client = NodeClient.Connect(target);
            var last = await ReadAsync(cancellation).ConfigureAwait(false);
            await Task.Delay(LiveView.Interval, cancellation).ConfigureAwait(false);
            var first = await NextAsync(cancellation).ConfigureAwait(false);
            if (Console.IsOutputRedirected) AnsiConsole.Write(first);
            else await LiveView.ShowAsync(first, NextAsync, cancellation).ConfigureAwait(false);
            return 0;

            async Task<MetricReading> ReadAsync(CancellationToken end) => MetricJson.Read(await client.RunAsync(new { operation = "get_metrics" }, end).ConfigureAwait(false));

            async Task<IRenderable> NextAsync(CancellationToken end)
            {
                var before = last;
                last = await ReadAsync(end).ConfigureAwait(false);
                return new TopPicture(before, last).Draw(Console.IsOutputRedirected ? int.MaxValue : AnsiConsole.Profile.Height);
            }
        },
        errors);
}
