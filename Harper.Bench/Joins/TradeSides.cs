using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Harper.Bench.Load;
using Harper.Bench.Queries;
using Harper.Bench.Rivals;
using Harper.Bench.Systems;
using Npgsql;

namespace Harper.Bench.Joins;

/// <summary>A system that answers the queries.</summary>
internal interface ITradeSide : IDisposable
{
    int ProcessId { get; }

    /// <summary>All whose CPU counts.</summary>
    int[] ProcessIds => [ProcessId];

    /// <summary>How many bytes its nodes have sent to each other so far.</summary>
    long BytesBetween => 0;

    void Load(TradeTable table);

    string[][] Rows(string statement);
}

internal sealed class OurSide : ITradeSide
{
    private readonly BenchNode _node;
    private readonly BenchClient _client;
    private readonly NpgsqlConnection? _port;
    private readonly bool _isMadeBySql;

    public OurSide(SystemUnderTest system, string folder, TradeSet set)
    {
        (var tables, _isMadeBySql) = (set.Tables, set.IsMadeBySql);
        _node = new BenchNode(system, "node", "127.0.0.52", folder) { PostgresPort = set.IsThroughPort ? PortRows.Port : null };
        var schema = string.Concat(tables.Select(table => table.Schema));
        if (!_isMadeBySql) _node.AddApplication("trade", ("schema.graphql", schema), ("config.yaml", "graphqlSchema:\n  files: '*.graphql'\n"));
        _node.Start();
        _client = new BenchClient(_node.Operations);
        Wait.Until("the tables exist", TimeSpan.FromMinutes(1),
            () => _isMadeBySql || _client.Try($$"""{"operation":"describe_table","table":"{{tables[^1].Name}}"}""").Status == 200);
        _port = set.IsThroughPort ? PortRows.Open(_node) : null;
    }

    public int ProcessId => _node.ProcessId;

    public void Load(TradeTable table)
    {
        if (_isMadeBySql)
        {
            PortRows.Load(_port!, table);
            return;
        }

        foreach (var records in table.Rows.Select(row => table.Fields.Select(one => one.Name).Zip(row).ToDictionary()).Chunk(2000))
            _client.Run(JsonSerializer.Serialize(new { operation = "insert", database = "data", table = table.Name, records }));
    }

    public string[][] Rows(string statement) => _port is null ? Rows(_client, statement) : PortRows.Ask(_port, statement);

    /// <summary>A refusal counts as an answer that differs, so that the other queries are still measured.</summary>
    public static string[][] Rows(BenchClient client, string statement)
    {
        var (status, body) = client.Try(JsonSerializer.Serialize(new { operation = "sql", sql = statement }));
        return status != 200 ? [[body]] : [.. JsonElement.Parse(body).EnumerateArray()
            .Select(row => row.EnumerateObject().Select(column => column.Value.ToString().Replace("T00:00:00.000Z", "", StringComparison.Ordinal)).ToArray())];
    }

    public void Dispose()
    {
        _port?.Dispose();
        _client.Dispose();
        _node.Dispose();
    }
}

/// <summary>It gets as much memory for one step as a node takes, and its numbers are floats as ours are, which it adds faster than decimals.</summary>
internal sealed class PostgresSide : ITradeSide
{
    private readonly PostgresServer _server;
    private readonly bool _asText;

    public PostgresSide(string folder, TradeSet set)
    {
        _asText = set.IsThroughPort;
        _server = new PostgresServer(PostgresPair.Find() ?? throw new BenchFailure("PostgreSQL is missing: install the package postgresql"), folder);
        _server.Rows("SET work_mem = '64MB'");
    }

    public int ProcessId => _server.Connection.ProcessID;

    public void Load(TradeTable table)
    {
        _server.Rows(table.Create);
        using (var copy = _server.Connection.BeginTextImport($"COPY {table.Name} FROM STDIN"))
            foreach (var line in table.Lines) copy.WriteLine(line);
        _server.Rows($"ALTER TABLE {table.Name} ADD PRIMARY KEY ({table.Fields[0].Name})");
        foreach (var (name, _, _) in table.Fields.Where(one => one.IsIndexed)) _server.Rows($"CREATE INDEX ON {table.Name} ({name})");
        _server.Rows($"VACUUM ANALYZE {table.Name}");
    }

    public string[][] Rows(string statement) => _asText ? PortRows.Ask(_server.Connection, statement) : [.. _server.Rows(statement).Select(row =>
        Array.ConvertAll(row, value => value is DateOnly or DateTime ? $"{value:yyyy-MM-dd}" : Convert.ToString(value, CultureInfo.InvariantCulture)!))];

    public void Dispose() => _server.Dispose();
}

/// <summary>DuckDB's command line with one thread, and without indexes, which it does not use for such queries.</summary>
internal sealed class DuckSide : ITradeSide
{
    private const string End = "(end)";

    private readonly Process _shell;
    private readonly string _folder;

    public DuckSide(string folder)
    {
        _folder = Directory.CreateDirectory(folder).FullName;
        _shell = Process.Start(new ProcessStartInfo("duckdb", ["-batch", "-list", "-noheader", "-nullvalue", "", "trade.db"])
        { WorkingDirectory = _folder, RedirectStandardInput = true, RedirectStandardOutput = true })!;
        Rows("SET threads = 1; SET autoinstall_known_extensions = false");
    }

    public int ProcessId => _shell.Id;

    public void Load(TradeTable table)
    {
        File.WriteAllLines(Path.Combine(_folder, "rows.tsv"), table.Lines);
        Rows($"{table.Create.Replace(" Float", " Double", StringComparison.Ordinal)}; COPY {table.Name} FROM 'rows.tsv' (DELIMITER '\t', HEADER false)");
        File.Delete(Path.Combine(_folder, "rows.tsv"));
    }

    public string[][] Rows(string statement)
    {
        _shell.StandardInput.WriteLine($"{statement};\n.print {End}");
        List<string[]> rows = [];
        while ((_shell.StandardOutput.ReadLine() ?? throw new BenchFailure("DuckDB has ended")) is not End and var line) rows.Add(line.Split('|'));
        return [.. rows];
    }

    public void Dispose()
    {
        _shell.StandardInput.Close();
        _shell.WaitForExit();
        _shell.Dispose();
    }
}
