using System.CommandLine;
using System.Text.Json;

namespace Harper.Host.CommandLine;

/// <summary>What <c>--json</c> does to the commands that draw a picture or write sentences.</summary>
internal static class JsonForm
{
    public static bool WantsJson(this ParseResult parsed) => parsed.GetValue<bool>(CommonOptions.JsonFlag);

    /// <summary>Prints the answer from which a command would draw its picture.</summary>
    /// <param name="repeats">One line every second, until Ctrl-C.</param>
    public static Task<int> AskAsync(Func<NodeClient, Task<JsonElement>> ask, bool repeats, CancellationToken cancellation) => CommandFailure.GuardAsync(
        async () =>
        {
            using var node = NodeClient.Connect((string?)null);
            while (true)
            {
                var answer = await ask(node).ConfigureAwait(false);
                await Console.Out.WriteLineAsync(repeats ? Terminal.JsonLine(answer) : Terminal.Json(answer)).ConfigureAwait(false);
                if (!repeats) return 0;
                await Task.Delay(LiveView.Interval, cancellation).ConfigureAwait(false);
            }
        },
        Console.Error);

    /// <summary>Runs a command that writes sentences, and prints them as one object with its exit code.</summary>
    public static async Task<int> OfLinesAsync(Func<Task<int>> command)
    {
        var output = Console.Out;
        using var said = new StringWriter();
        Console.SetOut(said);
        var code = await command().ConfigureAwait(false);
        Console.SetOut(output);
        var lines = said.ToString().Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries);
        await output.WriteLineAsync(Terminal.Json(new { exit_code = code, lines })).ConfigureAwait(false);
        return code;
    }
}
