using Harper.Core.Residency;

namespace Harper.Core.Routing;

/// <summary>
/// Finds the layout that a node should be in. About a member that does not answer it follows its peers, so that nodes which started at different times come to
/// the same layout.
/// </summary>
internal static class LayoutChoice
{
    public static Layout Of(RoutingSituation now, bool isEverywhere)
    {
        var heard = now.Heard.ToList();
        var routings = heard.Prepend(now.Own).Select(report => report.Routing).OfType<TableRouting>().ToList();
        var layouts = routings.Select(routing => routing.Layout).Distinct().ToList();
        List<LayoutNode> nodes = [], lost = [], leaving = [];

        // When routing ends, each node takes its own rows for the whole table, so none may go without.
        var mayGoWithout = !isEverywhere && now.Members.Any(member => !member.TakesNoShare && now.ReportOfPresent(member) is not null);
        foreach (var member in now.Members)
        {
            var report = now.ReportOfPresent(member);
            if (report is not null && member.TakesNoShare && mayGoWithout) continue;

            // A peer that has yet to enter a routed table gets a new life when it does.
            if (report is not null && (report.Routing is not null || member.Name == now.Self || !routings.Exists(routing => routing.IsRouted)))
            {
                nodes.Add(new LayoutNode(member.Name, member.Shard, report.Life));
                continue;
            }

            var isUnseen = report is null && heard.TrueForAll(each => each.Away.Contains(member.Name));
            var isLost = isUnseen && (member.State == HolderState.Lost || layouts.Exists(layout => layout.Lost.Any(node => node.Name == member.Name)));
            var known = layouts.SelectMany(layout => layout.Nodes).Where(node => node.Name == member.Name).MaxBy(node => node.Life, StringComparer.Ordinal);
            if (known is not null) (isLost ? leaving : nodes).Add(known);
            else if (layouts.SelectMany(layout => layout.Lost).FirstOrDefault(node => node.Name == member.Name) is { } gone) lost.Add(gone);
        }

        // Nodes that may have the last copy of a record keep their share, so that readers go on missing them.
        var relied = routings.SelectMany(routing => routing.Relied).Distinct().ToList();
        var canLeave = relied.Count > 0
            && relied.TrueForAll(layout => layout.IsCoveredBy(node => nodes.Exists(kept => kept.Name == node.Name && kept.Life == node.Life)));
        (canLeave ? lost : nodes).AddRange(leaving);

        var chosen = new Layout(now.Rule, now.ConfiguredCopies, nodes, lost, Wished(now), isEverywhere);
        return layouts.Find(chosen.Equals) ?? chosen;
    }

    public static int Wished(RoutingSituation now) =>
        now.Heard.Prepend(now.Own).Select(report => report.Routing?.Wished ?? 0).Aggregate(now.Wished, TableRouting.Fewest);
}
