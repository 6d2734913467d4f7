using System.Diagnostics;
using Harper.Bench.Measure;
using Harper.Bench.Rivals;
using Harper.Bench.Systems;

namespace Harper.Bench.Transfers;

/// <summary>A primary, alone or with standbys. Commits wait for the disk of any one standby, as a quorum of three voters does.</summary>
internal sealed class PostgresBank : IBank
{
    private const int Port = 5499;

    private readonly List<Process> _servers = [];
    private readonly string _programs, _folder;

    /// <param name="first">The last number of the primary's address.</param>
    public PostgresBank(SystemUnderTest system, string folder, int nodes = 3, int first = 52, string walLevel = "replica")
    {
        var primary = $"127.0.0.{first}";
        Connections = [$"host={primary} port={Port} user=postgres sslmode=disable"];
        (_programs, _folder) = (Path.GetDirectoryName(system.Program)!, Directory.CreateDirectory(folder).FullName);
        if (Environment.IsPrivilegedProcess) Tool.Run("chown", "postgres", _folder);
        Run("initdb", "-A", "trust", "-U", "postgres", "--locale=C", "-E", "UTF8", "-D", Path.Combine(_folder, primary));
        Serve(primary, $"--wal_level={walLevel}", $"--synchronous_standby_names={(nodes == 1 ? "" : "ANY 1 (*)")}");
        Wait.Until("the primary answers", TimeSpan.FromMinutes(1), () => Ask("SELECT 1") == "1", pauseMs: 100);
        foreach (var standby in Enumerable.Range(first + 1, nodes - 1).Select(number => $"127.0.0.{number}"))
        {
            Run("pg_basebackup", "--checkpoint=fast", "--write-recovery-conf", "-d", Connections[0], "-D", Path.Combine(_folder, standby));
            Serve(standby);
        }

        const string Following = "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'";
        Wait.Until("the standbys follow", TimeSpan.FromMinutes(1), () => Ask(Following) == $"{nodes - 1}", pauseMs: 100);
    }

    public IReadOnlyList<string> Connections { get; }

    public IEnumerable<int> ProcessIds => _servers.Select(server => server.Id);

    public void Dispose()
    {
        foreach (var server in _servers)
        {
            RunningNodes.Stop(server, "INT");
            server.Dispose();
        }
    }

    private string? Run(string program, params string[] arguments) =>
        Tool.Run(PostgresPair.AsUser[0], [.. PostgresPair.AsUser[1..], Path.Combine(_programs, program), .. arguments]);

    private string? Ask(string query) => Tool.Run(Path.Combine(_programs, "psql"), "-XAtc", query, Connections[0])?.Trim();

    private void Serve(string address, params string[] settings)
    {
        var data = Path.Combine(_folder, address);
        string[] command =
        [
            .. PostgresPair.AsUser, Path.Combine(_programs, "postgres"), "-D", data, $"--listen_addresses={address}", $"--port={Port}",
            "--unix_socket_directories=", "--shared_buffers=512MB", "--max_wal_size=4GB", .. settings,
        ];
        var start = new ProcessStartInfo("/bin/sh", ["-c", "exec \"$@\" >>\"$0\" 2>&1 </dev/null", data + ".log", .. command]) { WorkingDirectory = _folder };
        _servers.Add(Process.Start(start)!);
        RunningNodes.Add(_servers[^1]);
    }
}
