using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Sessions;

namespace Harper.Actors.Peers;

/// <summary>
/// Keeps what a peer announced on <c>system</c> and this node may not take from it yet. The two ends of a link may open at different times, and a peer
/// announces only when its own end opens. So this node looks at the announcements again when its end may have opened. At most <see cref="MostAttributes"/>
/// attributes are kept.
/// </summary>
internal sealed class WithheldAnnouncements
{
    /// <summary>The limit for all databases together. A table counts as one attribute more than it has.</summary>
    public const int MostAttributes = 100_000;

    private readonly Dictionary<DatabaseName, (ReceivingEffect.EnsureElsewhere Announcement, int Attributes)> _tables = [];
    private int _attributes;

    /// <summary>
    /// Keeps the announced tables of a database instead of those that were kept before. False: there is no room, and nothing is kept of this database.
    /// </summary>
    public bool Keep(ReceivingEffect.EnsureElsewhere announcement)
    {
        var (database, kept) = (announcement.Database, announcement.Tables);
        if (_tables.Remove(database, out var before)) _attributes -= before.Attributes;
        if (kept.IsEmpty) return true;
        var attributes = kept.Sum(table => 1 + table.Attributes.Length);
        if (_attributes + attributes > MostAttributes) return false;
        _attributes += attributes;
        _tables.Add(database, (announcement, attributes));
        return true;
    }

    /// <summary>Returns everything that is kept, and forgets it.</summary>
    public ImmutableArray<ReceivingEffect.EnsureElsewhere> Take()
    {
        ImmutableArray<ReceivingEffect.EnsureElsewhere> all = [.. _tables.Values.Select(kept => kept.Announcement)];
        _tables.Clear();
        _attributes = 0;
        return all;
    }
}
