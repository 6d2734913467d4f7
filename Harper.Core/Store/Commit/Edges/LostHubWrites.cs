using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;

namespace Harper.Core.Edges;

/// <summary>
/// Tracks the lost writes of a hub that an edge has returned in rows outside its filter, which the hub must refuse (rule 51). The hub may only lack
/// the change that moved such a row, so it copies from that edge once more after its next copy from a complete peer.
/// </summary>
internal sealed class LostHubWrites
{
    /// <summary>For each edge the newest refused version. A write that is refused again causes no further copy.</summary>
    private readonly Dictionary<NodeName, double> _refusedUpTo = [];

    private readonly HashSet<NodeName> _edgesToCopy = [];

    public void OnRefused(CommitGroup group, NodeName edge, Row? row, List<CopiedChange> changes)
    {
        var isRecovering = group.Positions.SetBackAt is not null || PeerMarks.HasLostOf(group.Positions, edge);
        if (!isRecovering) return;
        var newest = changes.Where(copied => copied.Stamp.Origin == group.State.Self && row?.Has(copied.Stamp) != true)
            .Select(copied => copied.Stamp.Version).DefaultIfEmpty().Max();
        if (newest <= _refusedUpTo.GetValueOrDefault(edge)) return;
        _refusedUpTo[edge] = newest;
        _edgesToCopy.Add(edge);
    }

    public void OnCopyEnd(CommitGroup group, CopyCursor copy)
    {
        if (_edgesToCopy.Count == 0 || group.Positions.FilterOfEdge(copy.Source) is not null) return;
        group.Positions = SetBack.MarkUnchecked(group.Positions, _edgesToCopy);
        _edgesToCopy.Clear();
    }
}
