using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Schema;

namespace Harper.Core.Sessions;

/// <summary>
/// The tables that pass from a peer of ours to this node, for each origin: those that the peer has in full and lets pass, and that this node takes (rules 12,
/// 20).
/// </summary>
public sealed record PassingTables
{
    public static readonly PassingTables All = new(TableFilter.All, ImmutableDictionary<NodeName, TableFilter>.Empty, TableFilter.All);

    private readonly TableFilter _offered;
    private readonly ImmutableDictionary<NodeName, TableFilter> _covers;

    /// <summary>The tables that pass when the peer has all changes of an origin; null: all tables. Computed once, because each transaction needs it.</summary>
    private readonly TableFilter? _under;
    private readonly ImmutableDictionary<NodeName, TableFilter> _underOf;

    /// <param name="offered">The tables that the peer lets pass, of those that were asked for.</param>
    /// <param name="covers">Origin → the tables of which the peer has all changes. An origin that is not listed counts with all tables.</param>
    /// <param name="taken">The tables that this node takes.</param>
    public PassingTables(TableFilter offered, ImmutableDictionary<NodeName, TableFilter> covers, TableFilter taken)
    {
        (_offered, _covers) = (offered, covers);
        var under = offered.And(taken);
        _under = under == TableFilter.All ? null : under;
        _underOf = covers.IsEmpty ? covers : covers.ToImmutableDictionary(each => each.Key, each => each.Value.And(under));
    }

    public PassingTables Taking(TableFilter taken) => new(_offered, _covers, taken) { Through = Through, Parts = Parts, Dropped = Dropped };

    /// <summary>The tables that pass of an origin's changes; null: all.</summary>
    public TableFilter? Under(NodeName origin) => _underOf.TryGetValue(origin, out var narrower) ? narrower : _under;

    /// <summary>Up to which version the peer has all changes of an origin to a table, whether they pass or not.</summary>
    internal double WholeUpTo(NodeName origin, TableName table) =>
        _covers.GetValueOrDefault(origin, TableFilter.All).Allows(table) ? Through?.GetValueOrDefault(origin) ?? 0 : Parts.Of(origin, table);

    /// <summary>The tables that were dropped at the peer. What other nodes write to them passes, but no copy brings their rows.</summary>
    public TableFilter Dropped { get; init; } = TableFilter.None;

    /// <summary>The peer's vector when it stated all this; null when it stated none.</summary>
    public ImmutableDictionary<NodeName, double>? Through { get; init; }

    /// <summary>How far the peer has the tables that it does not have in full.</summary>
    public ImmutableDictionary<NodeName, ImmutableDictionary<TableName, double>> Parts { get; init; } = OriginParts.None;

    /// <summary>The same, without the tables that do not pass: the peer does not send them, however far it has them.</summary>
    public ImmutableDictionary<NodeName, ImmutableDictionary<TableName, double>> PassingParts(DatabaseCatalog catalog) =>
        Parts.Within(table => LocalTables.MayPass(catalog, table, _under ?? TableFilter.All));

    /// <summary>
    /// What a copy brings. For each origin that does not reach us completely: the tables that the peer has in full and may send, whether or not this node takes
    /// them.
    /// </summary>
    public ImmutableDictionary<NodeName, TableFilter> Of(IEnumerable<NodeName> origins)
    {
        if (_offered == TableFilter.All && _covers.IsEmpty && Dropped.IsNone) return _covers;
        var offered = _offered.Without(Dropped);
        var each = ImmutableDictionary.CreateBuilder<NodeName, TableFilter>();
        foreach (var origin in origins)
            if ((_covers.TryGetValue(origin, out var covered) ? offered.And(covered) : offered) is var tables && tables != TableFilter.All) each[origin] = tables;
        return each.ToImmutable();
    }
}
