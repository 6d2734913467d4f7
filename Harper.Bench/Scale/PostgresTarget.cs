using Harper.Bench.Queries;
using Harper.Bench.Systems;
using Npgsql;

namespace Harper.Bench.Scale;

internal sealed class PostgresTarget : IScaleTarget
{
    private readonly PostgresServer _server;

    public PostgresTarget(SystemUnderTest system, string folder)
    {
        (Name, DataFolder) = ($"PostgreSQL {system.Version}", folder);
        _server = new PostgresServer(system, folder, syncs: true);
        _server.Rows("CREATE TABLE upload (id int PRIMARY KEY, content bytea)");
    }

    public string Name { get; }

    public string ConnectionString => _server.Connection.ConnectionString;

    public int ProcessId => _server.ProcessId;

    public string DataFolder { get; }

    public void Upload(int id, byte[] content)
    {
        using var command = new NpgsqlCommand($"INSERT INTO upload VALUES ({id}, $1)", _server.Connection);
        command.Parameters.AddWithValue(content);
        command.ExecuteNonQuery();
    }

    public void Maintain(bool freesSpace = true)
    {
        _server.Rows("VACUUM ANALYZE");
        _server.Rows("CHECKPOINT");
    }

    public void Dispose() => _server.Dispose();
}
