using System.Runtime.InteropServices;
using Harper.Actors.Platforms;
using Harper.Host.Composition;
using Harper.Host.Configuration;

namespace Harper.Host.CommandLine;

/// <summary><c>harper</c> or <c>harper run</c>: runs a node in the foreground, until SIGTERM, SIGINT, SIGHUP or SIGQUIT.</summary>
internal static class RunCommand
{
    public const string Flags = "--KEY value for any configuration key, such as --ROOTPATH /data --NODE_HOSTNAME server-two. --join TOKEN joins a cluster";

    private static readonly string[] NotFlagsOfANode = ["--help", "-h", "-?", "--version"];

    public static bool Is(string[] args) =>
        !args.Any(NotFlagsOfANode.Contains)
            && (args.Length == 0 || args[0] == "run" || (args[0].StartsWith("--", StringComparison.Ordinal) && !HasCommand(args)));

    public static string[] FlagsOf(string[] args) => args is ["run", ..] ? args[1..] : args;

    public static async Task<int> RunAsync(string[] flags, TextWriter output, TextWriter errors)
    {
        // The original's templates begin with "harper run .".
        if (flags is [[not '-', ..] folder, ..] && Directory.Exists(folder))
        {
            await errors.WriteLineAsync($"harper: run takes no folder. 'harper dev {folder}' runs it here, and 'harper deploy {folder}' on a running node")
                .ConfigureAwait(false);
            return HostStartException.BadConfiguration;
        }
        return await ServeAsync(flags, mayAsk: true, output, errors, CancellationToken.None).ConfigureAwait(false)
            ?? await AskAndServeAsync(flags, output, errors).ConfigureAwait(false);
    }

    /// <summary>Runs a node that has no terminal, and that its caller stops.</summary>
    public static async Task<int> RunUntilAsync(string[] flags, TextWriter printed, CancellationToken stopping) =>
        (await ServeAsync(flags, mayAsk: false, printed, printed, stopping).ConfigureAwait(false))!.Value;

    /// <summary>Whether a word follows the flags and their values, as in <c>harper --target server-one status</c>.</summary>
    private static bool HasCommand(string[] args) => args[0] is "--json" or "--insecure"
        || Enumerable.Range(1, args.Length - 1)
            .Any(i => !args[i].StartsWith('-') && !args[i].Contains('=') && (!args[i - 1].StartsWith('-') || args[i - 1].Contains('=')));

    /// <summary>The questions come only after a start has failed for want of their answers, so that no other start pays for them.</summary>
    private static async Task<int> AskAndServeAsync(string[] flags, TextWriter output, TextWriter errors)
    {
        var loader = HarperConfigLoader.OfThisProcess(flags);
        try
        {
            if (loader.Load().Config is { } config)
                flags = [.. flags, .. FirstQuestions.OnTerminal().Ask(loader, config).Select(one => $"--{one.Key}={one.Value}")];
        }
        catch (HostStartException failure)
        {
            await errors.WriteLineAsync("harper: " + failure.Message).ConfigureAwait(false);
            return failure.ExitCode;
        }
        return (await ServeAsync(flags, mayAsk: false, output, errors, CancellationToken.None).ConfigureAwait(false))!.Value;
    }

    /// <returns>The exit code; null: the node has no administrator, and a person can name one.</returns>
    private static async Task<int?> ServeAsync(string[] flags, bool mayAsk, TextWriter output, TextWriter errors, CancellationToken stopping)
    {
        var stop = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var hurry = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var starting = new CancellationTokenSource();
        void Stop()
        {
            stop.TrySetResult();
            starting.Cancel();
        }

        void OnSignal(PosixSignalContext context)
        {
            context.Cancel = true;
            if (stop.Task.IsCompleted && context.Signal == PosixSignal.SIGINT) hurry.TrySetResult();
            Stop();
        }

        using var term = PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal);
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal);
        // Closing the terminal sends SIGHUP, and Ctrl-\ sends SIGQUIT. Without these handlers both would end the process at once.
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, OnSignal);
        using var quit = PosixSignalRegistration.Create(PosixSignal.SIGQUIT, OnSignal);
        using var asked = Platform.Current.ListenForStop(Stop);
        using var cancelled = stopping.Register(Stop);
        Platform.Current.ConfigureHeap();
        using var service = ServiceManager.Of(Environment.GetEnvironmentVariable, errors);
        try
        {
            for (var isRestart = false; !stop.Task.IsCompleted; isRestart = true)
            {
                // Where the process cannot be replaced, the new node runs within this one.
                if (isRestart) Platform.Current.ReplaceProcess();
                var host = await HarperHost.StartAsync(HarperConfigLoader.OfThisProcess(flags), output, errors, starting.Token).ConfigureAwait(false);
                await using (host.ConfigureAwait(false))
                {
                    using var trimming = QuietTrim.Start(host.Databases, host.Stores);
                    service?.Serves(host.AnswersWithinAsync);
                    var ended = await Task.WhenAny(stop.Task, host.Lost, host.RestartAsked).ConfigureAwait(false);
                    service?.Ends(startsAgain: ended == host.RestartAsked);

                    // A second Ctrl-C cuts the drain short.
                    if (ended != host.Lost) await Task.WhenAny(host.DrainAsync(), hurry.Task, host.Lost).ConfigureAwait(false);
                    if (ended == stop.Task) return 0;
                    if (ended == host.RestartAsked) continue;
                    await errors.WriteLineAsync($"harper: the node cannot continue: {await host.Lost.ConfigureAwait(false)}", CancellationToken.None)
                        .ConfigureAwait(false);
                    return HostStartException.StoreFailed;
                }
            }
            return 0;
        }
        catch (HostStartException failure)
        {
            if (mayAsk && failure.ExitCode == HostStartException.NoAdministrator && Terminal.CanAsk) return null;
            await errors.WriteLineAsync("harper: " + failure.Message, CancellationToken.None).ConfigureAwait(false);
            return failure.ExitCode;
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            // An error in the program: its report needs the whole exception.
            await errors.WriteLineAsync($"harper: the node cannot start: {failure}", CancellationToken.None).ConfigureAwait(false);
            return HostStartException.Fault;
        }
        catch (OperationCanceledException) when (stop.Task.IsCompleted)
        {
            return 0;
        }
    }
}
