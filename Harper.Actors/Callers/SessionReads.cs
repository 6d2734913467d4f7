using System.Collections.Immutable;
using Harper.Core.Callers;
using Harper.Core.Identity;
using Harper.Core.Records;

namespace Harper.Actors.Callers;

/// <summary>
/// The session of one request, for its reads of routed tables. Their holders must have what its token names, and the next token must name what they have shown,
/// which this node may not have heard of. Safe for any thread.
/// </summary>
internal sealed class SessionReads(SessionToken? brought)
{
    private readonly Dictionary<(DatabaseName Database, NodeName Origin), double> _seen = [];

    /// <summary>The versions of the token, for the origins among these nodes but one.</summary>
    public ImmutableDictionary<NodeName, double> AtLeast(DatabaseName database, IEnumerable<NodeName> nodes, NodeName except) =>
        nodes.Where(node => node != except)
            .Join(brought?.Marks ?? [], node => SessionMark.KeyOf(database, node), mark => mark.Key, (node, mark) => (node, mark))
            .Where(each => !each.mark.IsTable).DistinctBy(each => each.node).ToImmutableDictionary(each => each.node, each => each.mark.Version);

    public void Saw(DatabaseName database, Row row)
    {
        lock (_seen)
        {
            Note(row.Base);
            foreach (var patched in row.Patched) Note(patched.Stamp);
            foreach (var add in row.Adds) Note(add.Stamp);
        }

        void Note(Stamp stamp)
        {
            if (stamp.Version > _seen.GetValueOrDefault((database, stamp.Origin))) _seen[(database, stamp.Origin)] = stamp.Version;
        }
    }

    /// <summary>Only members are named, because the last changes of a node that has left may never reach every node.</summary>
    public SessionMark[] Marks(Func<DatabaseName, NodeName, bool> isMember)
    {
        lock (_seen)
        {
            return [.. _seen.Where(seen => isMember(seen.Key.Database, seen.Key.Origin))
                .Select(seen => new SessionMark(SessionMark.KeyOf(seen.Key.Database, seen.Key.Origin), seen.Value))];
        }
    }
}
