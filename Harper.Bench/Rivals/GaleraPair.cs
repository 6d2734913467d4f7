using System.Data.Common;
using Harper.Bench.Load;
using Harper.Bench.Measure;
using Harper.Bench.Systems;
using MySqlConnector;

namespace Harper.Bench.Rivals;

/// <summary>MariaDB with Galera: both nodes take writes, and both sync each commit.</summary>
internal sealed class GaleraPair(SystemUnderTest system, string parent) : SqlPair(parent, "TERM")
{
    private const string Server = "/usr/sbin/mariadbd";
    private const string Provider = "/usr/lib/galera/libgalera_smm.so";
    private const int Port = 3399;

    /// <summary>A node that joins runs the script for transfers of state even if it needs none, and that script needs the last three.</summary>
    private static readonly (string Package, string File)[] Needs =
    [
        ("mariadb-server", Server), ("galera-4", Provider), ("mariadb-backup", "/usr/bin/mariadb-backup"), ("socat", "/usr/bin/socat"), ("iproute2", "/bin/ss"),
    ];

    /// <summary>The packages of Debian that are not installed.</summary>
    public static IEnumerable<string> Lacking => Needs.Where(need => !File.Exists(need.File)).Select(need => need.Package);

    /// <summary>The server of Debian's packages; null: one of them is not installed.</summary>
    public static SystemUnderTest? Find() => !Lacking.Any()
        ? new SystemUnderTest("Galera", Tool.Run(Server, "--version")!.Split(' ', StringSplitOptions.RemoveEmptyEntries)[2], [Server]) : null;

    public override DbConnection Open(int node)
    {
        var connection = new MySqlConnection($"Server={Addresses[node]};Port={Port};User ID=root;Database=test;Pooling=false;SslMode=None;Default Command Timeout=300");
        connection.Open();
        return connection;
    }

    public override string Parameter(int place) => "?";

    public override Func<RowClient> Prepared(int node, string statement, object[][] values) => () =>
    {
        var connection = Open(node);
        var command = connection.CreateCommand();
        command.CommandText = statement;
        foreach (var value in values[0]) command.Parameters[command.Parameters.Add(command.CreateParameter())].Value = value;
        command.Prepare();
        return new RowClient(connection, number =>
        {
            for (var place = 0; place < values[number].Length; place++) command.Parameters[place].Value = values[number][place];
            using var answer = command.ExecuteReader();
            return answer.Read() || answer.RecordsAffected == 1;
        });
    };

    /// <summary>The second node begins as a copy of the first one's files, so that no transfer of state is needed.</summary>
    protected override void SetUp()
    {
        Tool.Run("mariadb-install-db", "--no-defaults", $"--datadir={DataOf(0)}", $"--user={Environment.UserName}", "--auth-root-authentication-method=normal");
        Serve(0);
        StopServers();
        Tool.Run("cp", "-a", DataOf(0), DataOf(1));
        File.Delete(Path.Combine(DataOf(1), "gvwstate.dat"));
        Serve(0);
        Serve(1);
    }

    protected override void Define(string table, IReadOnlyList<string> statements)
    {
        foreach (var statement in statements) Ask(0, statement);
        Wait.Until($"table {table} is known to both nodes", Deadline, () => Answers(1, $"select 1 from {table}"));
    }

    private void Serve(int node) => Serve(node,
    [
        system.Program, "--no-defaults", $"--user={Environment.UserName}", $"--datadir={DataOf(node)}", $"--socket={DataOf(node)}.sock", $"--pid-file={DataOf(node)}.pid",
        $"--bind-address={Addresses[node]}", $"--port={Port}", "--skip-name-resolve", "--binlog-format=ROW", "--innodb-autoinc-lock-mode=2",
        "--innodb-buffer-pool-size=1G", "--innodb-log-file-size=512M", "--innodb-flush-log-at-trx-commit=1",
        "--wsrep-on=ON", $"--wsrep-provider={Provider}", "--wsrep-sst-method=mariabackup", "--wsrep-sst-auth=root:", "--wsrep-slave-threads=2", $"--wsrep-node-address={Addresses[node]}",
        $"--wsrep-provider-options=gmcast.listen_addr=tcp://{Addresses[node]}:4567;ist.recv_addr={Addresses[node]}:4568;gcache.size=512M",
        $"--wsrep-cluster-address=gcomm://{(node == 0 ? "" : Addresses[0] + ":4567")}",
    ], "select count(*) from mysql.db");
}
