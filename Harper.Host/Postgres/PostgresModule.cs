using System.Net;
using System.Runtime.CompilerServices;
using Harper.Actors.Node;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Conflicts;
using Harper.Actors.Postgres;
using Harper.Core.Commit;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Sql.Indexes;
using Harper.Core.Sql.Postgres;
using Harper.Host.Composition;
using Harper.Host.Configuration;
using Harper.Host.Http;
using Harper.Host.Modules;

namespace Harper.Host.Postgres;

/// <summary>
/// Plugs in the ports of PostgreSQL's protocol, and <c>information_schema</c> for both dialects of SQL. A node without such a port loads the module's library
/// only when it needs it.
/// </summary>
internal sealed class PostgresModule(HarperConfig config) : INodeModule
{
    private readonly Lock _lock = new();
    private PostgresPorts? _ports = config.Postgres is (null, null) ? null : PortsOf(config);
    private DuplicateKeyCheck? _duplicates;
    private ViolationMonitor? _violations;

    public ClusterSessions? Sessions { get; private set; }

    /// <summary>Computes the defaults and checks of declared tables, also on a node that opens no port of this protocol.</summary>
    public static IExpressionDialect Dialect { get; } = new LateDialect();

    public static bool IsLoopback(EndPoint? remote) =>
        remote is IPEndPoint { Address: var address } && IPAddress.IsLoopback(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address);

    public IEnumerable<HttpListenerOptions> Listeners(SecurityComposition security, ILoggerFactory loggers) => _ports?.Listeners(security, loggers) ?? [];

    public void Register(ModuleContext node)
    {
        node.Sql.InformationSchema = static (source, host) => CatalogTable.Standard(source, host);
        _duplicates = new DuplicateKeyCheck(node.Data.Databases);
        node.Cluster.AddAlarms(_duplicates.Alarms);
        _violations = new ViolationMonitor(node.Data.Databases);
        node.Cluster.AddAlarms(_violations.Alarms);
        node.Monitoring.AddMetrics(_violations.AddTo);
        node.Operations.Add(new ViolationOperations(node.Data));

        // A node without these ports still lists the sessions of others, and may lead, and so have their locks.
        Sessions = new ClusterSessions(node.Cluster.Others, node.Cluster.View, node.Data);
        node.Operations.Add(new SqlSessionOperations(Sessions));
        node.Cluster.AddAlarms(() => Publishing(node).SelectMany(database => SlotMonitor.Alarms(database, Sessions.Self)));
        node.Monitoring.AddMetrics(reading => Publishing(node).ForEach(database => SlotMonitor.AddTo(reading, database, Sessions.Self)));
        node.Sql.Postgres = (call, cancellation) => RunAsync(node, call, cancellation);
        _ports?.Register(node);
    }

    public void Serve(ModuleContext node)
    {
        _duplicates?.StartIfDue();
        _violations?.OnFirstUse(() => _ = node.Running.AdoptAsync(ViolationsActor.Props(_violations), NodePaths.Violations));
        _ports?.Serve(node, Sessions!);
    }

    public Task MoveClientsAsync(bool isLeaving) => _ports?.MoveClientsAsync() ?? Task.CompletedTask;

    public ValueTask DisconnectAsync() => _ports?.DisconnectAsync() ?? default;

    private static List<Actors.Databases.IDatabaseHandle> Publishing(ModuleContext node) =>
        [.. node.Data.Databases.All.Where(database => database.Engine.Positions.DecodingFloor is not null)];

    /// <summary>Compiled into its caller, this would load the library on every node.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static PostgresPorts PortsOf(HarperConfig config) => new(config);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private Task<OperationAnswer> RunAsync(ModuleContext node, OperationCall call, CancellationToken cancellation)
    {
        lock (_lock) _ports ??= PortsOf(config);
        return _ports.ServerOf(node, Sessions!).Requests.RunAsync(call, cancellation);
    }

    private sealed class LateDialect : Core.Sql.ITypedDialect, IIndexBinder
    {
        public Core.Sql.ISqlSession? ImportSession(Dictionary<string, string> settings, Core.Sql.ISqlHost host) =>
            PgExpressionDialect.Instance.ImportSession(settings, host);

        public IExpressions Open(DatabaseName database, DatabaseSchema schema, double now) => PgExpressionDialect.Instance.Open(database, schema, now);

        public IIndexKeyWriter? OpenIndex(DatabaseName database, TypedIndex index) => PgExpressionDialect.Instance.OpenIndex(database, index);

        public BoundIndex? Bind(DatabaseName database, TypedIndex index) => PgExpressionDialect.Instance.Bind(database, index);
    }
}
