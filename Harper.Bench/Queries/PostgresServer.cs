using System.Diagnostics;
using Harper.Bench.Measure;
using Harper.Bench.Rivals;
using Harper.Bench.Systems;
using Npgsql;

namespace Harper.Bench.Queries;

/// <summary>
/// One PostgreSQL server that answers each query in one process and compiles none, so that the CPU of that process is all that a query costs.
/// </summary>
internal sealed class PostgresServer : IDisposable
{
    private const string Address = "127.0.0.51";
    private const int Port = 5499;

    private readonly Process _server;

    /// <param name="folder">A server that was stopped in it goes on with its data.</param>
    public PostgresServer(SystemUnderTest system, string folder, bool syncs = false)
    {
        var (asUser, data) = (PostgresPair.AsUser, Path.Combine(Directory.CreateDirectory(folder).FullName, "data"));
        if (Environment.IsPrivilegedProcess) Tool.Run("chown", "postgres", folder);
        var initdb = Path.Combine(Path.GetDirectoryName(system.Program)!, "initdb");
        if (!Directory.Exists(data))
            Tool.Run(asUser[0], [.. asUser[1..], initdb, "-A", "trust", "-U", "postgres", "--locale=C", "-E", "UTF8", "-N", "-D", data]);
        string[] command =
        [
            .. asUser, system.Program, "-D", data, $"--listen_addresses={Address}", $"--port={Port}", "--unix_socket_directories=", "--shared_buffers=512MB",
            "--max_parallel_workers_per_gather=0", "--jit=off", syncs ? "--fsync=on" : "--fsync=off",
        ];
        _server = RunningNodes.Start(data + ".log", folder, command);
        Wait.Until("PostgreSQL answers", TimeSpan.FromMinutes(2),
            () => _server.HasExited ? throw new BenchFailure($"PostgreSQL stopped: see {data}.log") : Opens(), pauseMs: 100);
    }

    public int ProcessId => _server.Id;

    public NpgsqlConnection Connection { get; } =
        new($"Host={Address};Port={Port};Username=postgres;Pooling=false;SSL Mode=Disable;GSS Encryption Mode=Disable;Command Timeout=3600");

    public List<object[]> Rows(string statement)
    {
        using var command = new NpgsqlCommand(statement, Connection);
        using var reader = command.ExecuteReader();
        List<object[]> rows = [];
        while (reader.Read())
        {
            rows.Add(new object[reader.FieldCount]);
            reader.GetValues(rows[^1]);
        }

        return rows;
    }

    public void Dispose()
    {
        Connection.Dispose();
        RunningNodes.Stop(_server, "INT");
        _server.Dispose();
    }

    private bool Opens()
    {
        try
        {
            Connection.Open();
            return true;
        }
        catch (NpgsqlException)
        {
            return false;
        }
    }
}
