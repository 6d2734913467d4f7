using System.Collections.Immutable;
using Harper.Core.Callers;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Schema;

namespace Harper.Actors.Callers;

/// <summary>
/// The session of one request, for its reads of routed tables. Their holders must have what its token names, and the next token must name what they have shown,
/// which this node may not have heard of. Safe for any thread.
/// </summary>
internal sealed class SessionReads(SessionToken? brought)
{
    private readonly Dictionary<(DatabaseName Database, NodeName Origin), double> _seen = [];

    /// <summary>The session may have heard of any change, so it names a version even if it has no token.</summary>
    public bool IsOfSubscriber { get; init; }

    /// <summary>Null: no read of the database asks other nodes for versions.</summary>
    public static SessionReads? OfRequest(DatabaseCatalog? catalog, SessionToken? brought) => catalog is { HasRoutedTables: true } ? new(brought) : null;

    /// <summary>Without it, a record from the strict place that it has left would stay with a reader whose events have passed the move.</summary>
    public static SessionReads? OfSubscriber(DatabaseCatalog catalog) =>
        catalog is { HasRoutedTables: true, HasStrictTables: true } ? new(null) { IsOfSubscriber = true } : null;

    /// <summary>The versions that holders must have, of the origins among these nodes but one.</summary>
    public ImmutableDictionary<NodeName, double> AtLeast(DatabaseName database, IEnumerable<NodeName> nodes, NodeName except)
    {
        var (marks, versions) = (brought?.Marks ?? [], ImmutableDictionary<NodeName, double>.Empty);
        if (IsOfSubscriber) versions = versions.Add(except, 0);
        foreach (var node in marks.Length == 0 ? [] : nodes.Where(node => node != except))
        {
            var key = SessionMark.KeyOf(database, node);
            foreach (var mark in marks)
                if (mark.Key == key && !mark.IsTable) versions = versions.SetItem(node, mark.Version);
        }

        return versions;
    }

    public void Saw(DatabaseName database, Row row)
    {
        lock (_seen)
        {
            Note(database, row.Base);
            foreach (var patched in row.Patched) Note(database, patched.Stamp);
            foreach (var add in row.Adds) Note(database, add.Stamp);
        }
    }

    public void Saw(DatabaseName database, Stamp[] changes)
    {
        lock (_seen) Array.ForEach(changes, stamp => Note(database, stamp));
    }

    /// <param name="counts">Whether a token may name an origin.</param>
    public SessionMark[] Marks(Func<DatabaseName, NodeName, bool> counts)
    {
        lock (_seen)
        {
            return [.. _seen.Where(seen => counts(seen.Key.Database, seen.Key.Origin))
                .Select(seen => new SessionMark(SessionMark.KeyOf(seen.Key.Database, seen.Key.Origin), seen.Value))];
        }
    }

    private void Note(DatabaseName database, Stamp stamp)
    {
        if (stamp.Version > _seen.GetValueOrDefault((database, stamp.Origin))) _seen[(database, stamp.Origin)] = stamp.Version;
    }
}
