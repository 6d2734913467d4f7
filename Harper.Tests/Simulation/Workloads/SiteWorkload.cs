using Harper.Actors.Commit;
using Harper.Actors.Operations.Conflicts;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>
/// Runs the background work of <see cref="ActiveActiveWorkload"/>'s nodes, which reserve keys (ADR 71) and look for violations (ADR 72).
/// Checks the results of both, and the rows of the edges.
/// </summary>
internal sealed class SiteWorkload(SimulatedCluster cluster) : Workload(cluster)
{
    public static readonly TableName Receipts = new("receipt"), Buyers = new("buyer");

    private readonly Dictionary<SimulatedNode, Site> _sites = [];

    public override void Stopped(SimulatedNode node)
    {
        _sites.Remove(node);
        node.LocalWrites = new LocalWriteGate { IsUnconfirmed = true };
    }

    public override void Recovered() => Nodes.ForEach(node => node.LocalWrites = null);

    /// <summary>Stands for the timers of <c>AgreedDatabaseActor</c> and <c>ViolationsActor</c>.</summary>
    public override void Tick()
    {
        foreach (var node in Nodes.FindAll(node => node.Engine.Catalog.HasLocalLocks))
        {
            var (site, server) = (SiteOf(node), Cluster.Get<SqlWorkload>().ServerOn(node));
            if (site.Commits == node.Engine.Counts.Commits && !LacksKeys(node)) continue;
            site.Commits = node.Engine.Counts.Commits;
            if (site.Reserving.IsCompleted) Cluster.Calls.Watch(site.Reserving = server.Tables.Sequences.MaintainAsync(node, default));
            if (site.Counting.IsCompleted) Cluster.Calls.Watch(site.Counting = CountViolationsAsync(node, site.Checker));
        }
    }

    public override string? FindDifference()
    {
        foreach (var edge in Nodes.Where(node => node.Role == NodeRole.Edge))
        {
            foreach (var table in ActiveActiveWorkload.Tables.Select(name => new TableName(name)))
            {
                var wanted = RowText.Scan(Nodes[0], table).Where(row => table != Receipts || RowText.ValueOf(row.Value, "site") == $"{edge.Index}");
                if (RowText.Difference(RowText.Scan(edge, table), wanted.ToDictionary()) is { } difference)
                    return $"An edge has other rows of {table} than its hub\n{edge} {difference}";
            }
        }

        return Nodes.Find(LacksKeys) is { } node ? $"A node does not reserve keys ahead\n{node}" : null;
    }

    public override void CheckHistory()
    {
        foreach (var node in Nodes.FindAll(node => node.Engine.Catalog.HasLocalLocks))
        {
            var site = SiteOf(node);
            Cluster.Until(
                "the violation checker is idle", () => site.Counting.IsCompleted && !node.Engine.Catalog.HasIndexBuilds && node.Replica.ServesAllReads);
            var counting = site.Counting = CountViolationsAsync(node, site.Checker);
            Cluster.Until("the violations are counted", () => counting.IsCompleted);
            var expected = ViolationsInRows(node);
            if (counting.Result != $"{expected}") Assert.Fail($"A node lists other violations than its rows have\n{node}: {counting.Result} for {expected}");
            if (expected > 0) Cluster.Reach(Branch.ViolationListed);
        }
    }

    private static bool LacksKeys(SimulatedNode node) => node.Engine.Catalog.HasLocalLocks
        && !((IDatabaseEngine)node.Engine).ReadSequenceRanges().Values
            .Any(values => values.Count > 0 && values.Owner.Incarnation == node.Engine.Positions.Incarnation);

    private static async Task<string> CountViolationsAsync(SimulatedNode node, ViolationChecker checker)
    {
        long? count = 0;
        foreach (var table in ViolationChecker.TablesOf(node).ToList())
        {
            if (await checker.CatchUpAsync(table, default) is { } reason) return $"none, because {reason}, at {ReplicationTrace.Text(node)}";
            count += await checker.CountAsync(table, default);
        }

        return $"{count}";
    }

    private static int ViolationsInRows(SimulatedNode node)
    {
        var buyers = RowText.Scan(node, Buyers);
        var duplicates = buyers.Values.CountBy(row => RowText.ValueOf(row, "email")!).Count(email => email.Value > 1);
        return duplicates + RowText.Scan(node, Receipts).Values.Count(row => RowText.ValueOf(row, "buyer") is { } buyer && !buyers.ContainsKey(buyer));
    }

    private Site SiteOf(SimulatedNode node) => _sites.GetValueOrDefault(node) ?? (_sites[node] = new Site(new ViolationChecker(node)));

    private sealed record Site(ViolationChecker Checker)
    {
        public long Commits { get; set; } = -1;

        public Task Reserving { get; set; } = Task.CompletedTask;

        public Task<string> Counting { get; set; } = Task.FromResult("");
    }
}
