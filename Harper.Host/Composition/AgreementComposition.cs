using Harper.Actors.Agreement;
using Harper.Actors.Consensus;
using Microsoft.Extensions.Logging;

namespace Harper.Host.Composition;

/// <summary>Connects the agreed tables to the consensus, the operations between nodes and the alarms.</summary>
internal static class AgreementComposition
{
    public static (AgreedTables Tables, MemberPositions Positions) Create(NodeComposition node, ILoggerFactory loggers)
    {
        var (cluster, databases, clock) = (node.Cluster, node.Running.Databases, node.Running.Services.Clock);
        var all = new AgreedDatabases(cluster.Consensus, databases, cluster.View, node.Running.AdoptAsync);
        var tables = new AgreedTables(cluster.Consensus, databases, cluster.View, cluster.Others, all);
        var parts = all.Parts = new AgreementParts(databases, cluster.Others, clock, loggers.CreateLogger<AgreedTables>())
        {
            Wake = all.Wake,
            MayAskForReadLeases = cluster.Consensus.MayAskForReadLeases,
            MayGrantReadLeases = cluster.Consensus.MayGrantReadLeases,
            MayGrantShortLeases = cluster.Consensus.MayGrantShortLeases,
            Voters = () => cluster.Consensus.OtherVoters,
            OlderMembers = () => tables.OlderMembers(),
        };
        node.Running.Services.ClusterTime = new ClusterTime(parts).OfMajorityAsync;
        var attached = new AttachedProposals(cluster.View, databases, cluster.Consensus, tables);
        cluster.Consensus.Register(AgreedTopic.Tables, () => all.Machine = new TablesMachine(parts), attached.RelayAsync);
        var leases = new ReadLeaseMachine(all);
        all.Leases = new ReadLeases(all, tables);
        cluster.Consensus.Register(AgreedTopic.ReadLeases, () => leases, (asker, request, passOn, _) => leases.RelayAsync(asker, request, passOn));
        cluster.Consensus.WriteReadLeases = all.Leases.WriteStatus;
        cluster.Consensus.Leaving = all.Leases.StopAsync;
        cluster.AddAlarms(() => tables.Alarms(clock.NowMs));
        all.Sequences = tables.Sequences;
        cluster.AddAlarms(tables.Sequences.Alarms);
        return (tables, new MemberPositions(all));
    }
}
