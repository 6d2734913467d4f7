using System.Data.Common;
using System.Diagnostics;
using Harper.Bench.Load;
using Harper.Bench.Measure;
using Harper.Bench.Systems;

namespace Harper.Bench.Rivals;

/// <summary>Two SQL servers on loopback addresses, with their processes and a folder that goes with them.</summary>
/// <param name="stopSignal">The signal on which a server stops in order without waiting for its clients.</param>
internal abstract class SqlPair(string parent, string stopSignal) : IContender
{
    protected static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    private readonly Stack<Process> _servers = new();
    private readonly DbConnection?[] _connections = new DbConnection?[2];
    private Action? _serveLast;
    private int _tables;

    public double CpuSeconds => _servers.Sum(server => ProcessUsage.CpuSecondsWithChildren(server.Id));

    public IEnumerable<int> ProcessIds => _servers.Select(server => server.Id);

    /// <summary>The first three numbers of the servers' addresses.</summary>
    public string Prefix { get; init; } = "127.0.0";

    protected string[] Addresses => [$"{Prefix}.51", $"{Prefix}.52"];

    protected string Folder { get; } = Directory.CreateDirectory(Path.Combine(parent, "run-" + Guid.NewGuid().ToString("N")[..8])).FullName;

    /// <summary>Runs a statement and returns its first value; null: it has none.</summary>
    public static object? Ask(DbConnection connection, string statement)
    {
        using var command = connection.CreateCommand();
        command.CommandText = statement;
        return command.ExecuteScalar();
    }

    public object? Ask(int node, string statement) => Ask(_connections[node] ??= Open(node), statement);

    public abstract DbConnection Open(int node);

    /// <summary>How a statement names its parameter at this place, counted from 0.</summary>
    public abstract string Parameter(int place);

    /// <summary>Clients of a node that run a statement which writes or finds one row, with the values of each request.</summary>
    public abstract Func<RowClient> Prepared(int node, string statement, object[][] values);

    public SqlPair Start()
    {
        try
        {
            SetUp();
            return this;
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public IContenderTable MakeTable(bool indexed)
    {
        var name = $"t{++_tables}";
        Define(name, [.. SqlTable.Definition(name, indexed)]);
        return new SqlTable(this, name);
    }

    /// <summary>The second node is the one that was started last.</summary>
    public void StopSecond()
    {
        _connections[1]?.Dispose();
        _connections[1] = null;
        RunningNodes.Stop(_servers.Pop(), stopSignal);
    }

    public void StartSecond() => _serveLast!();

    public void Dispose()
    {
        StopServers();
        Directory.Delete(Folder, recursive: true);
    }

    protected abstract void SetUp();

    /// <summary>Makes a table on both nodes, and returns when its rows would replicate.</summary>
    protected abstract void Define(string table, IReadOnlyList<string> statements);

    protected string DataOf(int node) => Path.Combine(Folder, $"{node}");

    /// <summary>Starts a server and returns when it answers a statement.</summary>
    protected void Serve(int node, IEnumerable<string> command, string probe)
    {
        var log = DataOf(node) + ".log";
        var server = RunningNodes.Start(log, Folder, command);
        _servers.Push(server);
        _serveLast = () => Serve(node, command, probe);
        Wait.Until($"the server on {Addresses[node]} answers", Deadline, () =>
            server.HasExited ? throw new BenchFailure($"a server stopped while starting: {CauseIn(log)}") : Answers(node, probe), pauseMs: 20);
    }

    /// <summary>A server logs many lines while it shuts down, so its first errors say more than its last words.</summary>
    private static string CauseIn(string log)
    {
        var errors = File.ReadLines(log).Where(line => line.Contains("ERROR", StringComparison.Ordinal) || line.Contains("FATAL", StringComparison.Ordinal)).Take(3).ToList();
        return string.Join(' ', errors.Count > 0 ? errors : File.ReadLines(log).TakeLast(3));
    }

    protected bool Answers(int node, string statement)
    {
        try
        {
            using var connection = Open(node);
            Ask(connection, statement);
            return true;
        }
        catch (DbException)
        {
            return false;
        }
    }

    protected void StopServers()
    {
        foreach (var connection in _connections) connection?.Dispose();
        Array.Clear(_connections);
        while (_servers.TryPop(out var server)) RunningNodes.Stop(server, stopSignal);
    }
}
