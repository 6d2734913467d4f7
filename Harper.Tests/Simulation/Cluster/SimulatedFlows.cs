using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Sessions;

namespace Harper.Tests.Simulation;

/// <summary>
/// The table filters of the links. Each end hears of a change in its own time, and still knows it after a restart.
/// </summary>
internal sealed class SimulatedFlows(SimulatedCluster cluster, IReadOnlyList<TableName> tables)
{
    private readonly Dictionary<(SimulatedMember Receiver, SimulatedMember Sender), Flow> _flows = [];

    public bool IsTold => _flows.Values.All(flow => flow.Wanted == flow.AtReceiver && flow.Wanted == flow.AtSender);

    /// <summary>Each other node takes one fixed table from this node, or none, and may have what the others take from them alone.</summary>
    public SimulatedNode? TakenInParts { get; init; }

    public TableFilter AtReceiver(SimulatedMember receiver, SimulatedMember sender) => Of(receiver, sender).AtReceiver;

    public TableFilter AtSender(SimulatedMember receiver, SimulatedMember sender) => Of(receiver, sender).AtSender;

    public string? Change()
    {
        var (receiver, sender) = cluster.Links[cluster.Chance.Next(cluster.Links.Count)];
        if (sender == TakenInParts) return null;
        var filter = Of(receiver, sender).Wanted = cluster.Chance.Next(5) switch
        {
            0 => TableFilter.AllBut([tables[0]]),
            1 => TableFilter.AllBut([tables[1]]),
            2 => TableFilter.Only([tables[cluster.Chance.Next(tables.Count)]]),
            _ => TableFilter.All,
        };
        return $"{receiver} takes [{string.Join(' ', tables.Where(filter.Allows))}] from {sender}";
    }

    public void OpenAll()
    {
        foreach (var (receiver, sender) in cluster.Links) Of(receiver, sender);
        foreach (var flow in _flows.Values) flow.Wanted = TableFilter.All;
    }

    /// <summary>One of the ends hears of a change, now and then.</summary>
    public void Tell(IEnumerable<SimulatedSession> sessions)
    {
        if (cluster.Chance.Next(8) != 0) return;
        foreach (var (between, flow) in _flows)
        {
            if (flow.Wanted == flow.AtReceiver && flow.Wanted == flow.AtSender) continue;
            if (cluster.Chance.Next(3) != 0) continue;
            var session = sessions.FirstOrDefault(each => each.Receiver == between.Receiver && each.Sender == between.Sender);
            if (cluster.Chance.Next(2) == 0)
            {
                if (flow.AtReceiver == flow.Wanted) return;
                flow.AtReceiver = flow.Wanted;
                session?.On(new ReceivingEvent.FilterChanged(flow.Wanted));
            }
            else
            {
                if (flow.AtSender == flow.Wanted) return;
                flow.AtSender = flow.Wanted;
                session?.OnSender(new SendingEvent.FilterChanged(flow.Wanted));
            }

            return;
        }
    }

    private Flow Of(SimulatedMember receiver, SimulatedMember sender)
    {
        if (_flows.TryGetValue((receiver, sender), out var flow)) return flow;
        var part = receiver.Index % (tables.Count + 1);
        var passes = sender != TakenInParts ? TableFilter.All : part == 1 ? TableFilter.None : TableFilter.Only([tables[part / 2]]);
        return _flows[(receiver, sender)] = new Flow { Wanted = passes, AtReceiver = passes, AtSender = passes };
    }

    private sealed class Flow
    {
        public TableFilter Wanted { get; set; } = TableFilter.All;

        public TableFilter AtReceiver { get; set; } = TableFilter.All;

        public TableFilter AtSender { get; set; } = TableFilter.All;
    }
}
