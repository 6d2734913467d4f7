using Harper.Actors.Data;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Sql;
using Harper.Actors.Operations.Status;
using Harper.Host.Composition;
using Harper.Host.Http;
using Harper.Host.Http.Rest;
using Harper.Host.Security;

namespace Harper.Host.Modules;

/// <summary>What a module may use of the node, and the places in which it plugs in.</summary>
internal sealed class ModuleContext(NodeComposition node, OperationsComposition operations)
{
    public Actors.Node.RunningNode Running => node.Running;

    /// <summary>Membership and the node's life. It takes alarms, and sections of <c>cluster_status</c>.</summary>
    public Actors.Cluster.ClusterFeature Cluster => node.Cluster;

    /// <summary>Takes metrics.</summary>
    public MonitoringComposition Monitoring => node.Monitoring;

    /// <summary>Takes the parts that <c>get_status</c> lists.</summary>
    public NodeParts Status => operations.Status;

    /// <summary>The applications and their resources. It takes the runtimes of languages.</summary>
    public ComponentsComposition Components => operations.Components;

    /// <summary>Reads and writes records for a caller.</summary>
    public DataAccess Data => operations.Data;

    /// <summary>The same for jobs, whose reads may take hours.</summary>
    public DataAccess JobData => operations.JobData;

    public SqlSettings Sql => operations.Sql;

    /// <summary>Runs operations. It exists once all modules have registered.</summary>
    public OperationDispatcher Dispatcher => operations.Dispatcher;

    public required UserStore Users { get; init; }

    public required Authentication Authentication { get; init; }

    public required SecurityComposition Security { get; init; }

    /// <summary>Finds out who calls the data port.</summary>
    public required RequestFront DataPort { get; init; }

    public required ILoggerFactory Loggers { get; init; }

    /// <summary>Takes families for the catalogue of operations.</summary>
    public List<IOperationFamily> Operations { get; } = [];

    /// <summary>Takes paths of the data port, such as <c>/graphql</c>.</summary>
    public List<IDataPath> Paths { get; } = [];

    /// <summary>Takes handlers that see each request to the data port before REST does.</summary>
    public List<Func<RequestDelegate, RequestDelegate>> Middleware { get; } = [];
}
