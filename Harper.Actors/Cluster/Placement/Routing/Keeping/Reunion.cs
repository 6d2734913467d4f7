using System.Collections.Immutable;
using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Routing;

namespace Harper.Actors.Routing.Keeping;

/// <summary>
/// The replicas from which this node has been apart, until each side has what it missed. Either may have old rows meanwhile, and a record may lie in two
/// places, so readers unite the answers of all. Safe for any thread.
/// </summary>
internal sealed class Reunion(RoutedTable routed, SpreadTable table)
{
    /// <summary>A node that starts has been apart from all.</summary>
    private ImmutableDictionary<NodeName, Parting> _apart = ReplicasOf(table).ToImmutableDictionary(node => node, node => PartingFrom(node, table));

    /// <summary>Such a replica answers again.</summary>
    public bool IsPending => !_apart.IsEmpty && _apart.Keys.Any(routed.IsPresent);

    public bool IsOver => _apart.IsEmpty;

    public bool Awaits(NodeName node) => _apart.ContainsKey(node);

    /// <summary>Whether a session names a write from beyond a cut. A stream may bring its version before a poll has found that the cut is over.</summary>
    public bool IsCrossedBy(ImmutableDictionary<NodeName, double>? session, NodeName? at = null) =>
        !_apart.IsEmpty && session is not null && _apart.Any(each => (at ?? each.Key) == each.Key && session.GetValueOrDefault(each.Key) > each.Value.Version);

    /// <summary>Comes before readers see who is present.</summary>
    public void Note(IReadOnlySet<NodeName> present)
    {
        foreach (var node in ReplicasOf(table))
        {
            if (present.Contains(node) && routed.Reports.GetValueOrDefault(node)?.Away.Contains(table.Self) != true) continue;
            ImmutableInterlocked.AddOrUpdate(ref _apart, node, PartingFrom(node, table), static (_, before) => new Parting(before.Version));
        }
    }

    /// <summary>A node that has no share any more comes back by a new layout, whose proof says the same. One step runs at a time.</summary>
    public async Task StepAsync(Layout layout, IReadOnlySet<NodeName> present, CancellationToken cancellation)
    {
        foreach (var (node, parting) in _apart)
        {
            var isOver = layout.IndexOf(node) < 0
                || (present.Contains(node) && HasItsShare(node, parting) && await HasGivenAsync(node, parting).ConfigureAwait(false));
            if (isOver) ImmutableInterlocked.Update(ref _apart, all => all.GetValueOrDefault(node) == parting ? all.Remove(node) : all);
        }

        bool HasItsShare(NodeName node, Parting parting) => (parting.Written ??= table.Database.Engine.Positions.Through).All(origin =>
            origin.Key == table.Self ? layout.IndexOf(table.Self) < 0 || routed.Deliveries.To(node) >= origin.Value
            : !present.Contains(origin.Key) || origin.Key == node
                || routed.Reports.GetValueOrDefault(origin.Key)?.Delivered.GetValueOrDefault(node) >= origin.Value);

        async Task<bool> HasGivenAsync(NodeName node, Parting parting)
        {
            if (layout.IndexOf(table.Self) < 0) return true;
            var (answer, _) = await routed.AskAsync(node, HandOver.Placed, HandOver.Write(keys: []), RowBorrowing.Patience, cancellation, under: layout)
                .ConfigureAwait(false);
            if (answer is null) return false;
            var from = new StoredReader(answer.Body);
            var (head, placed) = (from.Double(), from.Double());
            return placed >= (parting.Head ??= head);
        }
    }

    private static IEnumerable<NodeName> ReplicasOf(SpreadTable table) =>
        table.Definition?.Routing is { Filters: true } routing ? routing.Layout.Nodes.Select(node => node.Name).Where(node => node != table.Self) : [];

    private static Parting PartingFrom(NodeName node, SpreadTable table) => new(table.Database.Engine.Positions.Through.GetValueOrDefault(node));

    /// <param name="version">How far this node had the other's writes when they parted.</param>
    private sealed class Parting(double version)
    {
        public double Version => version;

        /// <summary>This node's vector when the other was back.</summary>
        public ImmutableDictionary<NodeName, double>? Written { get; set; }

        /// <summary>The head of the other's log then.</summary>
        public double? Head { get; set; }
    }
}
