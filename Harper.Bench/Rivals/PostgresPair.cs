using System.Data.Common;
using Harper.Bench.Load;
using Harper.Bench.Measure;
using Harper.Bench.Systems;
using Npgsql;

namespace Harper.Bench.Rivals;

/// <summary>PostgreSQL with logical replication, one way. As installed, the first node syncs before it answers, and the second does not wait for its disk.</summary>
internal class PostgresPair(SystemUnderTest system, string parent) : SqlPair(parent, "INT")
{
    private const string Versions = "/usr/lib/postgresql";
    private const int Port = 5499;

    /// <summary>PostgreSQL refuses to run as root.</summary>
    public static readonly string[] AsUser = Environment.IsPrivilegedProcess ? ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"] : ["env"];

    /// <summary>The newest server of Debian's packages; null: none is installed.</summary>
    public static SystemUnderTest? Find() =>
        Directory.Exists(Versions) && Directory.GetFiles(Versions, "postgres", SearchOption.AllDirectories).Max(StringComparer.Ordinal) is { } server
            ? new SystemUnderTest("PostgreSQL", Tool.Run(server, "--version")!.Split(' ')[2].Trim(), [server]) : null;

    public override DbConnection Open(int node)
    {
        var connection = new NpgsqlConnection($"Host={Addresses[node]};Port={Port};Username=postgres;Pooling=false;SSL Mode=Disable;GSS Encryption Mode=Disable;Command Timeout=300");
        connection.Open();
        return connection;
    }

    public override string Parameter(int place) => $"${place + 1}";

    public override Func<RowClient> Prepared(int node, string statement, object[][] values)
    {
        var texts = Array.ConvertAll(values, row => Array.ConvertAll(row, value => $"{value}"));
        return () =>
        {
            var prepared = new PostgresStatement($"host={Addresses[node]} port={Port} user=postgres sslmode=disable gssencmode=disable", statement);
            return new RowClient(prepared, number => prepared.Run(texts[number]));
        };
    }

    public string SourceOf(int node) => $"host={Addresses[node]} port={Port} user=postgres dbname=postgres";

    protected override void SetUp()
    {
        ServeBoth();
        Ask(0, "create publication everything for all tables");
        Ask(1, $"create subscription everything connection '{SourceOf(0)}' publication everything");
    }

    protected void ServeBoth(params string[] settings)
    {
        // The driver would otherwise parse every batch, on the cores that the servers need.
        AppContext.SetSwitch("Npgsql.EnableSqlRewriting", false);
        if (Environment.IsPrivilegedProcess) Tool.Run("chown", "postgres", Folder);
        for (var node = 0; node < 2; node++)
        {
            Tool.Run(AsUser[0], [.. AsUser[1..], Path.Combine(Path.GetDirectoryName(system.Program)!, "initdb"), "-A", "trust", "-U", "postgres", "--locale=C", "-D", DataOf(node)]);
            Serve(node,
            [
                .. AsUser, system.Program, "-D", DataOf(node), $"--listen_addresses={Addresses[node]}", $"--port={Port}", "--unix_socket_directories=",
                "--wal_level=logical", "--shared_buffers=1GB", "--max_wal_size=4GB", "--wal_retrieve_retry_interval=100ms", .. settings,
            ], "select 1");
        }
    }

    protected override void Define(string table, IReadOnlyList<string> statements)
    {
        foreach (var statement in statements)
        {
            Ask(0, statement);
            Ask(1, statement);
        }

        Ask(1, "alter subscription everything refresh publication with (copy_data = false)");
        Wait.Until("the second node subscribes", Deadline, () => Ask(0, "select 1 from pg_stat_replication where state = 'streaming'") is not null);
    }
}
