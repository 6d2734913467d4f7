using Spectre.Console;
using Spectre.Console.Rendering;

namespace Harper.Host.CommandLine;

/// <summary>What the commands share that keep a picture of a node up to date.</summary>
internal static class LiveView
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>Has a deadline, so that the last good picture of a node that hangs does not stay on the screen.</summary>
    public static async Task<T> InTimeAsync<T>(Func<CancellationToken, Task<T>> read, CancellationToken cancellation)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        late.CancelAfter(Patience);
        try
        {
            return await read(late.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new CommandFailure($"the node has not answered for {Patience.TotalSeconds} s");
        }
    }

    /// <summary>Draws until Ctrl-C. A failure is shown and ends nothing, because the viewer wants to see the node come back.</summary>
    public static Task ShowAsync(IRenderable first, Func<CancellationToken, Task<IRenderable>> next, CancellationToken cancellation) =>
        AnsiConsole.Live(first).Cropping(VerticalOverflowCropping.Bottom).StartAsync(async live =>
        {
            live.Refresh();
            while (true)
            {
                await Task.Delay(Interval, cancellation).ConfigureAwait(false);
                try
                {
                    live.UpdateTarget(await InTimeAsync(next, cancellation).ConfigureAwait(false));
                }
                catch (CommandFailure failure)
                {
                    live.UpdateTarget(new Text(failure.Message, Color.Red));
                }
            }
        });
}
