using Harper.Actors.Agreement;
using Harper.Actors.Consensus;
using Microsoft.Extensions.Logging;

namespace Harper.Host.Composition;

/// <summary>Connects the agreed tables to the consensus, the operations between nodes and the alarms.</summary>
internal static class AgreementComposition
{
    public static (AgreedTables Tables, MemberPositions Operations) Create(NodeComposition node, ILoggerFactory loggers)
    {
        var (cluster, databases, clock) = (node.Cluster, node.Running.Databases, node.Running.Services.Clock);
        var tables = new AgreedTables(cluster.Consensus, databases, cluster.View, cluster.Others);
        node.Running.Services.ClusterTime = new ClusterTime(cluster.Others, clock).OfMajorityAsync;
        TablesMachine? machine = null;
        cluster.Consensus.Register(
            AgreedTopic.Tables, () => machine = new TablesMachine(new AgreementParts(databases, cluster.Others, clock, loggers.CreateLogger<AgreedTables>())));
        cluster.AddAlarms(() => tables.Alarms(clock.NowMs));
        return (tables, new MemberPositions(databases, () => machine));
    }
}
