using System.Diagnostics;
using Xunit;

namespace Harper.Tests.Support;

/// <summary>A real PostgreSQL in a temporary folder. It listens on a socket in that folder, and its times are in UTC.</summary>
internal sealed class PostgresServer : IAsyncDisposable
{
    private const string Versions = "/usr/lib/postgresql";

    /// <summary>PostgreSQL refuses to run as root.</summary>
    private static readonly string[] AsUser =
        Environment.IsPrivilegedProcess ? ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"] : ["env"];

    private readonly TemporaryFolder _folder = new();
    private readonly string _programs;

    private PostgresServer(string programs) => _programs = programs;

    /// <summary>What a client names as its host. The user is <c>postgres</c>, who needs no password.</summary>
    public string Host => _folder.Path;

    public string Programs => _programs;

    private string Data => _folder.Below("data");

    /// <param name="address">A loopback address on which it also listens, and asks for passwords.</param>
    /// <param name="programs">The folder of another version's programs.</param>
    public static async Task<PostgresServer> StartAsync(string address = "", string? programs = null)
    {
        var found = Directory.Exists(Versions) ? Directory.GetFiles(Versions, "initdb", SearchOption.AllDirectories).Max(StringComparer.Ordinal) : null;
        programs ??= Environment.GetEnvironmentVariable("HARPER_POSTGRES_BIN");
        if (programs is { Length: > 0 }) found = Path.Combine(programs, "initdb");
        Assert.True(found is not null, $"This spec needs PostgreSQL in {Versions}: install the package postgresql.");
        var server = new PostgresServer(Path.GetDirectoryName(found)!);
        try
        {
            if (Environment.IsPrivilegedProcess) await server.RunAsync(["chown", "postgres", server.Host]);
            await server.AsOwnerAsync("initdb", "--auth-local=trust", "--auth-host=password", "-U", "postgres", "--locale=C", "-E", "UTF8", "-N");
            await server.AsOwnerAsync(
                "pg_ctl", "start", "-t", $"{Wait.Seconds}", "-l", server._folder.Below("log"),
                "-o", $"--listen_addresses={address} --unix_socket_directories='{server.Host}' --port=5432 --fsync=off --jit=off --timezone=UTC");
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs statements in one session, and fails at the first that is refused. Each gives its rows, with commas between the columns.</summary>
    public async Task<List<string[]>> AskAsync(IEnumerable<string> statements)
    {
        const string End = "(end)";
        var script = _folder.Below("script.sql");
        await File.WriteAllLinesAsync(script, statements.Select(statement => $"{statement};\n\\echo {End}"), TestContext.Current.CancellationToken);
        var said = await RunAsync(
        [
            Path.Combine(_programs, "psql"), "-h", Host, "-p", "5432", "-U", "postgres", "-XqAtb", "-F", ",", "-P", "null=null", "-v", "ON_ERROR_STOP=1",
            "-f", script,
        ]);
        return [.. said.Split(End + "\n").SkipLast(1).Select(rows => rows.Split('\n', StringSplitOptions.RemoveEmptyEntries))];
    }

    /// <summary>Stops the server without a checkpoint, and starts it again.</summary>
    public Task CrashAsync() => AsOwnerAsync("pg_ctl", "restart", "-m", "immediate", "-t", $"{Wait.Seconds}", "-l", _folder.Below("log"));

    public async ValueTask DisposeAsync()
    {
        if (File.Exists(Path.Combine(Data, "postmaster.pid"))) await AsOwnerAsync("pg_ctl", "stop", "-m", "immediate");
        _folder.Dispose();
    }

    private Task<string> AsOwnerAsync(string program, params string[] arguments) =>
        RunAsync([.. AsUser, Path.Combine(_programs, program), "-D", Data, .. arguments]);

    private async Task<string> RunAsync(string[] command)
    {
        var start = new ProcessStartInfo(command[0], command[1..]) { WorkingDirectory = Host, RedirectStandardOutput = true, RedirectStandardError = true };
        // Such variables would lead a program to another server, or change what it shows.
        foreach (var name in start.Environment.Keys.Where(name => name.StartsWith("PG", StringComparison.Ordinal)).ToList()) start.Environment.Remove(name);

        // A subscription looks for a client certificate there, and fails if it may not read that folder.
        start.Environment["HOME"] = Host;
        using var process = Processes.Start(start);
        using var deadline = new CancellationTokenSource(5 * Wait.Deadline);
        var (said, complaint) = (process.StandardOutput.ReadToEndAsync(deadline.Token), process.StandardError.ReadToEndAsync(deadline.Token));
        try
        {
            await process.WaitForExitAsync(deadline.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill();
            throw new MissedDeadlineException($"{string.Join(' ', command)} has not ended");
        }
        Assert.True(process.ExitCode == 0, $"{string.Join(' ', command)} says: {await complaint}");
        return await said;
    }
}
