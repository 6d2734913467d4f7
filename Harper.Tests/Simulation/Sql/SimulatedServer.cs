using Harper.Actors.Agreement;
using Harper.Actors.Cluster;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Data;
using Harper.Actors.Operations.Sql;
using Harper.Actors.Postgres;
using Harper.Actors.Residency;
using Harper.Core.Postgres;
using Harper.Host.Sql;

namespace Harper.Tests.Simulation;

/// <summary>The real PostgreSQL server and data access layer of one process of a node. None of it runs after that process has ended.</summary>
internal sealed class SimulatedServer
{
    /// <summary>Longer than any history.</summary>
    private static readonly TimeSpan Never = TimeSpan.FromDays(30);

    private readonly List<SimulatedConnection> _connections = [];
    private readonly SimulatedCluster _cluster;

    public SimulatedServer(SimulatedCluster cluster, SimulatedNode node)
    {
        (_cluster, Process) = (cluster, cluster.Get<SimulatedRaft>().ProcessOf(node));
        Process.RefreshMembers();

        // These sessions read no sharded table.
        var (view, others) = (Process.View, Process.Others);
        var sharded = new SpreadTables(view, Process, new ResidencySettings(), dial: null!);
        var operations = new OperationSettings { ReadClock = node.Time, ReadSlice = Never };
        var writes = new TableWrites(Process, node.Self, operations) { Agreed = Tables };
        var data = new DataAccess(Process, operations with { ReadDeadline = TimeSpan.MaxValue }, writes, spread: sharded);
        var sql = new SqlSettings(operations, Path.GetTempPath(), new PlaneShapes(), node.Time) { Jitter = new Random(cluster.Chance.Next()) };
        var limits = new PgLimits { LockWait = Never, ParsesAhead = false };
        Postgres = new PgServer(new PgParts(
            data, sql, limits, LogInOf: null!, WhyNoClients: () => null, Adopt: null!, Process.Log,
            new ClusterSessions(others, view, data), new AuditLog(null, node.Time))
        {
            RightsOf = _ => () => true,
            Roles = () => [],
            FindUser = _ => SimulatedConnection.Admin,
            Conflicts = new(Process, view, others),
        });
    }

    public SimulatedProcess Process { get; }

    public SimulatedNode Node => Process.Node;

    public PgServer Postgres { get; }

    public AgreedTables Tables => Process.Tables;

    public bool HasEnded { get; private set; }

    /// <summary>Reuses connections as a pool does, since a session keeps state between its transactions.</summary>
    public SimulatedConnection Rent()
    {
        var connection = _connections.Find(each => each.IsIdle);
        if (connection is null) _connections.Add(connection = new SimulatedConnection(_cluster, this, _connections.Count + 1));
        connection.IsIdle = false;
        return connection;
    }

    public void End()
    {
        HasEnded = true;
        _connections.ForEach(connection => connection.Dispose());
    }
}
