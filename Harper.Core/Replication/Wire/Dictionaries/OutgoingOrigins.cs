using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Wire.Dictionaries;

/// <summary>
/// The short ids of origins on one connection. This node is 0; every other origin gets the next number and keeps it. An id may be used only after a map of
/// origins (141) with it was sent, because a 4.7 node takes changes with an id that it does not know for its own (rule 19).
/// </summary>
public sealed class OutgoingOrigins
{
    private readonly Dictionary<NodeName, int> _ids = [];
    private int _sent;
    private ImmutableArray<NodeName> _subscribed = [];
    private TableFilter? _offered;
    private ReplicationPositions? _positions;
    private TableFilter _dropped = TableFilter.None;
    private (NodeName Name, int Id) _last;

    public OutgoingOrigins(NodeName self)
    {
        _ids.Add(self, 0);
        _last = (self, 0);
    }

    /// <summary>The form that compiled programs call.</summary>
    public bool Offer(TableFilter offered, ReplicationPositions positions) => Offer(offered, positions, dropped: null);

    /// <summary>Sets what later maps say about tables and positions. Returns false when the last map said the same.</summary>
    /// <param name="dropped">Tables that were dropped here.</param>
    public bool Offer(TableFilter offered, ReplicationPositions positions, TableFilter? dropped = null)
    {
        var before = (Offered: _offered, Positions: _positions, Dropped: _dropped);
        (_offered, _positions, _dropped) = (offered == TableFilter.All ? null : offered, positions, dropped ?? TableFilter.None);
        return _offered != before.Offered || _dropped != before.Dropped || !ReferenceEquals(positions.Covers, before.Positions?.Covers) || !ReferenceEquals(positions.Parts, before.Positions?.Parts);
    }

    /// <summary>Gives the origin an id; it may be used after the next 141.</summary>
    public void Add(NodeName origin)
    {
        if (!_ids.ContainsKey(origin)) _ids.Add(origin, _ids.Count);
    }

    /// <summary>True when the origin's id stood in the last 141.</summary>
    public bool IsAnnounced(NodeName origin) => _ids.TryGetValue(origin, out var id) && id < _sent;

    /// <summary>Makes the map of origins (141), which the caller sends at once. From here on its ids may be used.</summary>
    public ControlFrame.NodeNameToIdMap Map(ImmutableArray<NodeName> subscribed)
    {
        _subscribed = subscribed;
        _sent = _ids.Count;
        var map = new ControlFrame.NodeNameToIdMap(_ids.ToImmutableDictionary(), subscribed);
        return _positions is not { } here ? map : map with { Offered = _offered, Covers = here.Covers, Parts = _offered is { } offered ? here.Parts.Within(offered.Allows) : here.Parts, Through = here.Through, Dropped = _dropped };
    }

    /// <summary>Makes the map of origins again, with the ones added since.</summary>
    public ControlFrame.NodeNameToIdMap Map() => Map(_subscribed);

    /// <exception cref="FrameError">NotAnnounced: no 141 on this connection had it.</exception>
    public int IdOf(NodeName origin)
    {
        if (_last.Id < _sent && _last.Name == origin) return _last.Id;
        if (!_ids.TryGetValue(origin, out var id) || id >= _sent)
            throw new FrameError(FrameErrorCode.NotAnnounced, $"origin {origin} was not in the last map of origins sent on this connection");
        _last = (origin, id);
        return id;
    }
}
