using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Spectre.Console;

namespace Harper.Host.Demo;

/// <summary><c>harper demo</c>: starts three nodes that become one database, and checks every claim that it shows, in under a minute.</summary>
internal static class DemoCommand
{
    /// <param name="exit">Stop after the checks. Otherwise the cluster stays for the user to play with, until an interrupt.</param>
    /// <param name="network">The first three numbers of an address for each node; null: all share 127.0.0.1.</param>
    /// <returns>0 when every check held, 1 otherwise.</returns>
    public static async Task<int> RunAsync(bool exit, string? network, CancellationToken cancellation)
    {
        IDemoScreen screen = Console.IsOutputRedirected ? new PlainScreen(Console.Out) : new LiveScreen(AnsiConsole.Console);
        try
        {
            using var hosts = network is null ? DemoHosts.Choose() : DemoHosts.InNetwork(network);
            return await RunAsync(exit, hosts, screen, cancellation);
        }
        catch (DemoFailure failure)
        {
            screen.Say($"FAILED: {failure.Message}");
            return 1;
        }
    }

    private static async Task<int> RunAsync(bool exit, DemoHosts hosts, IDemoScreen screen, CancellationToken cancellation)
    {
        var folder = Directory.CreateTempSubdirectory("harper-demo-").FullName;
        var started = Stopwatch.GetTimestamp();
        await using var cluster = new DemoCluster(folder, hosts);
        try
        {
            await new DemoScript(cluster, screen).RunAsync(cancellation);
            screen.Say($"Every check held, {Stopwatch.GetElapsedTime(started).TotalSeconds:0.0} s after the start.");
            if (exit) return 0;
            Invite(screen, cluster, folder);
            await UntilInterruptedAsync(cancellation);
            return 0;
        }
        catch (Exception failure) when (failure is DemoFailure or HttpRequestException or SocketException)
        {
            screen.Say($"FAILED: {failure.Message}");
            screen.Say($"The nodes' folders and logs are kept in {folder}");
            return 1;
        }
    }

    private static void Invite(IDemoScreen screen, DemoCluster cluster, string folder)
    {
        var credentials = $"-u {DemoNode.User}:{cluster.One.Password}";
        screen.Step("The cluster is yours until Ctrl-C");
        screen.Say($"  The console: {cluster.One.Url} (user {DemoNode.User}, password {cluster.One.Password})");
        screen.Say($"  psql postgresql://{DemoNode.User}:{cluster.One.Password}@{cluster.One.PostgresAddress}/{DemoCluster.Database} \\");
        screen.Say("    -c 'SELECT country, count(*) FROM airport GROUP BY 1 ORDER BY 2 DESC LIMIT 3'");
        screen.Say($"  curl -s {credentials} -H 'content-type: application/json' {cluster.Two.Url} \\");
        screen.Say("    -d '{\"operation\":\"search_by_value\",\"database\":\"demo\",\"table\":\"airport\",\"attribute\":\"municipality\",\"value\":\"Z*\",\"get_attributes\":[\"ident\",\"name\",\"municipality\"]}'");
        screen.Say($"  curl -s {credentials} -H 'content-type: application/json' {cluster.Three.Url} \\");
        screen.Say("    -d '{\"operation\":\"insert\",\"database\":\"demo\",\"table\":\"airport\",\"records\":[{\"ident\":\"MINE\",\"name\":\"My own airport\"}]}'");
        screen.Say($"  curl -s {credentials} -H 'content-type: application/json' {cluster.One.Url} \\");
        screen.Say("    -d '{\"operation\":\"search_by_id\",\"database\":\"demo\",\"table\":\"airport\",\"ids\":[\"MINE\"],\"get_attributes\":[\"*\"]}'");
        screen.Say($"  curl -s {credentials} -H 'content-type: application/json' {cluster.One.Url} -d '{{\"operation\":\"cluster_status\"}}'");
        screen.Say($"  curl -s {credentials} {cluster.One.Url}admin/actors");
        screen.Say($"  Data and logs: {folder}");
    }

    private static async Task UntilInterruptedAsync(CancellationToken cancellation)
    {
        var interrupted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        void Stop(PosixSignalContext context)
        {
            context.Cancel = true;
            interrupted.TrySetResult();
        }

        using var terminal = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
        using var service = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        await using var cancelled = cancellation.Register(() => interrupted.TrySetResult());
        await interrupted.Task;
    }
}
