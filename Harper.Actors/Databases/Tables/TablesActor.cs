using Akka.Actor;
using Akka.Event;
using Harper.Actors.Databases;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Actors.Supervision;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Storage;

namespace Harper.Actors.Tables;

/// <summary>
/// Has one child per table of the database, as the catalog lists them. A table that is dropped and created again gets a new child. Child of DatabaseActor. It
/// is restarted after a failure, and creates its children from the catalog again. It also drives the index builds of the database.
/// </summary>
internal sealed class TablesActor : DescribedActor, IWithTimers
{
    /// <summary>Tables without a timer of their own are looked at after this many of the shortest intervals, so that an idle node wakes less often.</summary>
    private const int IntervalsPerLook = 5;

    private static readonly TimeSpan BuildRetryInterval = TimeSpan.FromSeconds(1);

    private readonly DatabaseHandle _database;
    private readonly NodeServices _services;
    private readonly Dictionary<TableName, Child> _tables = [];
    private readonly HashSet<string> _stopping = [];
    private bool _isBuilding;
    private string? _buildFailure;

    public TablesActor(DatabaseHandle database, NodeServices services)
    {
        _database = database;
        _services = services;
        Receive<TableProtocol.CatalogChanged>(message => Follow(message.Catalog));
        Receive<Terminated>(message => OnTerminated(message.ActorRef));
        Receive<TableProtocol.EvictionDue>(OnEvictionDue);
        Receive<CommitResult>(OnSliceDone);
        Receive<NextSlice>(_ => BuildIndexes());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(DatabaseHandle database, NodeServices services) =>
        ActorProps.Of(() => new TablesActor(database, services)).WithDeploy(Deploy.Local);

    protected override void PreStart()
    {
        Follow(_database.Engine.Catalog);
        var interval = _services.Settings.Tables.MinScanInterval * IntervalsPerLook;
        Timers.StartPeriodicTimer(nameof(TableProtocol.EvictionDue), TableProtocol.EvictionDue.Instance, interval);
    }

    protected override SupervisorStrategy SupervisorStrategy() => SupervisionPolicies.Tables();

    protected override string DescribeState() => $"{_tables.Count} tables";

    private void Follow(DatabaseCatalog catalog)
    {
        foreach (var (name, table) in _tables)
        {
            var definition = catalog.Find(name);
            if (ReferenceEquals(definition, table.Definition)) continue;
            if (definition is null || definition.Incarnation != table.Definition.Incarnation)
            {
                Stop(name, table.Actor);
                continue;
            }

            _tables[name] = new(definition, table.Actor);
            table.Actor.Tell(new TableProtocol.DefinitionChanged(definition));
        }

        foreach (var definition in _tables.Count < catalog.Tables.Count ? catalog.Tables.Values : [])
            if (!_tables.ContainsKey(definition.Name)) Start(definition);

        if (!_isBuilding) BuildIndexes();
    }

    /// <summary>Only one slice waits for the writer at a time, so a commit is never behind more than one.</summary>
    private void BuildIndexes()
    {
        _isBuilding = _database.Engine.Catalog.HasIndexBuilds;
        if (!_isBuilding) return;
        _database.CommitAsync(new IndexBuilds.Slice()).PipeTo(Self, failure: error => new CommitResult.Rejected(CommitRejection.StoreFailed, error.Message));
    }

    private void OnSliceDone(CommitResult result)
    {
        if (result is not CommitResult.Rejected rejected)
        {
            BuildIndexes();
            return;
        }

        if (rejected.Reason != CommitRejection.Stopping && rejected.Message != _buildFailure)
            Context.GetLogger().Warning("Database [{0}]: an index build is paused, and will be retried: {1}", _database.Name, rejected.Message);
        _buildFailure = rejected.Message;
        Timers.StartSingleTimer(nameof(NextSlice), new NextSlice(), BuildRetryInterval);
    }

    /// <summary>A write can give a row a time in any table, so the tables that do not scan by themselves are told when one is due.</summary>
    private void OnEvictionDue(TableProtocol.EvictionDue due)
    {
        foreach (var definition in _database.Engine.Catalog.Tables.Values)
        {
            if (definition is not { ScanIntervalSeconds: null, ExpirationSeconds: null } || !_tables.TryGetValue(definition.Name, out var table)) continue;
            try
            {
                if (_database.Engine.HasRowsToEvict(definition, _services.Clock.NowMs)) table.Actor.Tell(due);
            }
            catch (StoreException failure)
            {
                // Readers and the writer report a damaged store, and a restart of this actor would not mend it.
                Context.GetLogger().Debug("Table [{0}.{1}] was not searched for expired rows: {2}", _database.Name, definition.Name, failure.Message);
            }
        }
    }

    private void Start(TableDefinition definition)
    {
        var name = NodePaths.Escape(definition.Name.Value);
        // The old actor of this name is still stopping. When it has stopped, the catalog is followed again.
        if (_stopping.Contains(name)) return;
        _tables[definition.Name] = new(definition, Context.ActorOf(TableActor.Props(_database, definition, _services), name));
    }

    private void Stop(TableName name, IActorRef table)
    {
        _tables.Remove(name);
        _stopping.Add(table.Path.Name);
        Context.Watch(table);
        Context.Stop(table);
    }

    private void OnTerminated(IActorRef table)
    {
        _stopping.Remove(table.Path.Name);
        Follow(_database.Engine.Catalog);
    }

    private sealed record NextSlice;

    private sealed record Child(TableDefinition Definition, IActorRef Actor);
}
