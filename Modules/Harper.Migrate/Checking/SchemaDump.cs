using System.ComponentModel;
using System.Diagnostics;
using System.Text;

namespace Harper.Migrate;

internal static class SchemaDump
{
    private const string Remedy = "Install a pg_dump that is at least as new as the source, and put it on the PATH or name it with --pg-dump.";

    private static readonly string[] Options =
    [
        "--no-owner", "--no-privileges", "--no-publications", "--no-subscriptions", "--no-security-labels", "--no-tablespaces", "--no-password",
        "--schema-only", "--encoding=UTF8", "--lock-wait-timeout=60000",
    ];

    public static async Task<List<DumpEntry>> ReadAsync(string program, ServerUrl source, IEnumerable<string> excludedTables, CancellationToken cancellation)
    {
        string[] arguments = [.. Options, "--dbname=" + source.ForLibpq(withPassword: false), .. excludedTables.Select(name => "--exclude-table=" + name)];
        var before = await RunAsync(program, [.. arguments, "--section=pre-data"], source.Password, cancellation);
        var after = await RunAsync(program, [.. arguments, "--section=post-data"], source.Password, cancellation);
        return [.. DumpEntry.Parse(before, isPostData: false), .. DumpEntry.Parse(after, isPostData: true)];
    }

    private static async Task<string> RunAsync(string program, string[] arguments, string? password, CancellationToken cancellation)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.UTF8,
            Environment = { ["PGOPTIONS"] = "-c standard_conforming_strings=on", ["PGCONNECT_TIMEOUT"] = "15" },
        };

        // Other users can see the arguments of a process, but not its environment.
        if (password is not null) start.Environment["PGPASSWORD"] = password;
        try
        {
            using var process = Process.Start(start)!;
            await using var kill = cancellation.Register(process.Kill);
            var errors = process.StandardError.ReadToEndAsync(cancellation);
            var dump = await process.StandardOutput.ReadToEndAsync(cancellation);
            await process.WaitForExitAsync(cancellation);
            if (process.ExitCode == 0) return dump;
            var message = (await errors).Trim();
            throw new MigrationException(message.Contains("version", StringComparison.Ordinal) ? $"{message}. {Remedy}" : $"{program} failed: {message}");
        }
        catch (Win32Exception)
        {
            throw new MigrationException($"{program} cannot be started. {Remedy}");
        }
    }
}
