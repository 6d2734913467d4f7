using Harper.Actors.Analytics;
using Harper.Actors.ControlPlane;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Storage;
using Harper.Core.Time;

namespace Harper.Actors.Node;

/// <summary>Makes the engine of a database over its open store; the engine disposes the store. <paramref name="now"/>: milliseconds since 1970.</summary>
public delegate IDatabaseEngine OpenEngine(DatabaseName name, IOrderedStore store, double now);

/// <summary>What the host gives to the node, and the node to its actors. Made once, before the first actor starts.</summary>
public sealed record NodeServices
{
    public required NodeName Self { get; init; }

    public required IClock Clock { get; init; }

    public required NodeSettings Settings { get; init; }

    public required IStoreFactory Stores { get; init; }

    public required OpenEngine OpenEngine { get; init; }

    /// <summary>The dialect of the engines, for a repair, which runs without one.</summary>
    internal Core.Constraints.IExpressionDialect? Dialect { get; init; }

    public required DatabaseFolders Folders { get; init; }

    /// <summary>
    /// Called when the node cannot go on, for example because a store is lost: the host logs the reason, stops everything and ends with a failure.
    /// </summary>
    public required Action<string> Fail { get; init; }

    /// <summary>
    /// Peers may have writes of this node that it has lost itself. So databases that existed before take clients' writes only after the peers were asked
    /// (rule 16).
    /// </summary>
    public bool AsksPeers { get; init; }

    /// <summary>
    /// Whether other nodes may hold this database too, so that they can give back what damaged files lose. The engine is that of <c>system</c>, which knows the
    /// members.
    /// </summary>
    public Func<DatabaseName, IDatabaseEngine, bool> HasPeers { get; init; } = (_, _) => false;

    public IClusterMembers Members { get; init; } = NoMembers.Instance;

    /// <summary>The view into other nodes; null without a control plane.</summary>
    public IRemoteView? Others { get; init; }

    /// <summary>Takes the figures that <c>get_analytics</c> answers.</summary>
    public IAnalyticsRecorder Analytics { get; init; } = NoAnalytics.Instance;

    /// <summary>Makes the child that places the rows of a table, or gives null if the table needs none.</summary>
    internal Func<DatabaseName, Core.Schema.TableDefinition, Akka.Actor.Props?>? Placement { get; init; }

    public Metrics.NodeMeters Meters { get; init; } = new();

    /// <summary>Asks for the time of most nodes, and gives null if they cannot be heard. Set when the cluster is put together.</summary>
    internal Func<Task<double?>> ClusterTime { get; set; } = () => Task.FromResult<double?>(null);

    /// <summary>All open databases; filled once the node is ready.</summary>
    public DatabaseDirectory Databases { get; } = new();
}
