using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Core.Routing;

/// <summary>Says which nodes get a change of a routed table: the holders of its row before and after it. A strict table has only the latter.</summary>
internal static class RoutedShare
{
    /// <summary>Notes the recipients once, so that no stream has to work them out. A relay does so only where it needs the row for that.</summary>
    public static LoggedChange Noted(in LoggedChange logged, Layout layout, Row? before, Row? after, bool isOwn)
    {
        if (!layout.IsScattered) return isOwn ? logged with { Recipients = layout.HoldersOf(logged.Change.Key) } : logged;
        return logged with { Recipients = OfScattered(logged.Change, layout, before, after), StoresRecipients = true };
    }

    /// <summary>
    /// Redirects a superseded change of a geo-pinned record to the location for which it was written. Those nodes need it for its session token (rule 9), and
    /// the value must not follow a record that has moved (invariant 16).
    /// </summary>
    /// <param name="logged">The result of <see cref="Noted"/>.</param>
    public static LoggedChange Superseded(in LoggedChange logged, Stamp stamp, TableRouting routing, Row? row, NodeName relay)
    {
        if (routing.Layout is not { IsStrict: true, Rule.By: { } by } layout) return logged;
        var places = PossiblePlaces(logged.Change, stamp, routing, by, row, relay);
        var inside = layout.Nodes.Where(node => places.Count > 0 && places.TrueForAll(place => place.Admits(node.Name, node.Shard)));
        var names = inside.Select(node => node.Name);

        // A delete has no value, and the present replicas have its key.
        return logged with { Recipients = [.. logged.Change.Kind == ChangeKind.Delete ? names.Union(logged.Recipients) : names] };
    }

    /// <summary>Whether a record that stays has other holders than before.</summary>
    public static bool Moves(Layout layout, Keys.RecordKey key, Row? before, Row? after) => layout.IsScattered && before is { HasValues: true }
        && after is { HasValues: true } && !layout.HoldersOf(key, before).SequenceEqual(layout.HoldersOf(key, after));

    /// <summary>Whether the peer gets a change of a routed table.</summary>
    /// <param name="isOld">The change was logged under an earlier layout.</param>
    public static bool Includes(TableDefinition table, in LoggedChange logged, NodeName peer, bool isOld = false)
    {
        var layout = table.Routing!.Layout;
        if (layout.IndexOf(peer) is not (>= 0 and var index)) return !layout.IsStrict && logged.IsPublished;
        if (!isOld && !logged.Recipients.IsDefault) return logged.Recipients.Contains(peer);

        // The writer may still wait for the holders of that time, whose confirmation must not come without the change.
        if (!layout.IsStrict && logged.Recipients.AsSpan().Contains(peer)) return true;
        var change = logged.Change;
        if (change.Kind == ChangeKind.Message && !layout.IsStrict) return true;
        if (!layout.IsScattered) return layout.Holds(peer, change.Key, null);
        if (!layout.IsStrict && !logged.Recipients.IsDefault) return logged.Recipients.Contains(peer);

        // Without its row nothing tells where a patch or a delete belongs. A stray row is handed on, and what is left out comes by the slow path.
        if (change.Kind != ChangeKind.Put || logged is { IsStub: true, IsPassedOn: false }) return !layout.IsStrict;
        var holders = new int[layout.Nodes.Length];
        return holders.AsSpan(0, layout.HoldersOf(change.Key, change.Value, holders)).Contains(index);
    }

    /// <summary>What the peer gets of the changes of a log entry. Returns the same array when that is all of them.</summary>
    /// <param name="entry">Null: one that a replica has written.</param>
    /// <param name="keeps">The tables of which the peer gets all.</param>
    public static ImmutableArray<LoggedChange> Of(
        ImmutableArray<LoggedChange> changes, double position, DatabaseCatalog catalog, NodeName peer, LoggedTransaction? entry = null,
        Predicate<TableName>? keeps = null)
    {
        ImmutableArray<LoggedChange>.Builder? kept = null;
        var all = changes.AsSpan();
        var (name, table) = (default(TableName), default(TableDefinition));
        for (var i = 0; i < all.Length; i++)
        {
            if (!ReferenceEquals(all[i].Change.Table.Value, name.Value))
            {
                table = catalog.Find(name = all[i].Change.Table);
                var hasEnded = entry is { Previous: double.NaN } && all[i] is { StoresRecipients: true, Recipients.IsEmpty: true };
                if (keeps?.Invoke(name) == true || (entry is not null && !hasEnded && TravelsWhole(table, entry.Stamp.Origin))) table = null;
            }

            if (table?.Routing is not { Filters: true } routing
                || Includes(table, all[Deciding(all, i, routing.Layout.IsStrict)], peer, position <= routing.Since)) kept?.Add(all[i]);
            else if (kept is null) (kept = ImmutableArray.CreateBuilder<LoggedChange>()).AddRange(all[..i]);
        }

        return kept?.DrainToImmutable() ?? changes;
    }

    /// <summary>An attached origin has no stream to each replica, so every node passes its changes on as in an ordinary table.</summary>
    public static bool TravelsWhole(TableDefinition? table, NodeName origin) => table is { IsStrict: false, Routing.Layout: { IsStrict: false } layout }
        && !layout.Names(origin);

    /// <summary>Leaves out the changes of strict tables that <see cref="Of"/> does not judge: those of dropped tables, and all for an original.</summary>
    /// <param name="peer">Null: an original. Its filter loses a strict table only a moment after the table has got its rule.</param>
    public static ImmutableArray<LoggedChange> WithinBorders(
        ImmutableArray<LoggedChange> changes, LoggedTransaction entry, DatabaseCatalog catalog, NodeName? peer) => changes.RemoveAll(logged =>
        catalog.Find(logged.Change.Table) is { } table
            ? (peer is null && table.IsStrict) || (entry.Stamp.Version < table.Began && catalog.OnceStrict.Contains(table.Name))
            : catalog.FindInLog(logged.Change.Table) is { IsStrict: true } dropped && !(peer is { } ours
                && dropped.Routing is { Layout.IsStrict: true } routing && Includes(dropped, logged, ours, entry.Position <= routing.Since)));

    /// <summary>What a stream may send of the changes of a log entry. In a database of plain tables that is all of them.</summary>
    /// <param name="peer">Null: an original.</param>
    public static ImmutableArray<LoggedChange> For(
        NodeName? peer, ImmutableArray<LoggedChange> changes, LoggedTransaction entry, DatabaseCatalog catalog, Predicate<TableName>? keeps)
    {
        if (peer is { } ours && catalog.HasRoutedTables) changes = Of(changes, entry.Position, catalog, ours, entry, keeps);
        return catalog.OnceStrict.Count > 0 || (peer is null && catalog.HasStrictTables) ? WithinBorders(changes, entry, catalog, peer) : changes;
    }

    /// <summary>The tables with new attributes that a peer may not learn from its share of the changes.</summary>
    public static List<TableDefinition> Grown(DatabaseCatalog before, DatabaseCatalog now) =>
        [.. now.Tables.Values.Where(table => table.IsRouted && before.Find(table.Name)?.Attributes.Length < table.Attributes.Length)];

    /// <summary>False: the entry surely has nothing for the peer, so its stream need not wake. The writer's thread asks this.</summary>
    public static bool MayConcern(LoggedTransaction entry, NodeName peer)
    {
        foreach (ref readonly var change in entry.Changes.AsSpan())
            if (change.Recipients.IsDefault || change.Recipients.Contains(peer)) return true;
        return entry.Changes.IsEmpty;
    }

    /// <summary>The tables that a copy brings. The rows of routed ones come from all their holders, by the slow path.</summary>
    /// <param name="kept">The routed tables that the receiver keeps, which a copy does bring.</param>
    public static TableFilter Copied(TableFilter filter, DatabaseCatalog catalog, IEnumerable<TableName>? kept = null) => !catalog.HasRoutedTables ? filter
        : filter.Without(TableFilter.Only(catalog.Tables.Values.Where(table => table.IsRouted).Select(table => table.Name).Except(kept ?? [])));

    private static ImmutableArray<NodeName> OfScattered(in Change change, Layout layout, Row? before, Row? after)
    {
        var (earlier, later) = (layout.HoldersOf(change.Key, before), layout.HoldersOf(change.Key, after));
        if (layout.IsStrict) return change.Kind == ChangeKind.Delete ? earlier.Union(later).ToImmutableArray() : later;
        if (change.Kind == ChangeKind.Delete && before is null) return layout.HoldersOf(change.Key);
        return earlier.IsEmpty ? later : [.. later.Union(earlier)];
    }

    /// <summary>The places for which a superseded change may have been written. Empty: it may be any.</summary>
    private static List<Placement> PossiblePlaces(in Change change, Stamp stamp, TableRouting routing, string by, Row? row, NodeName relay)
    {
        var layout = routing.Layout;
        if (Border.PlaceOf(layout.Rule, change) is { } written) return [written];
        if (row is not null && Border.PlaceOf(layout.Rule, change.Key, row, out _) is { } present && new AttributeStamps(row, 1).Of(by) < stamp)
            return [present];

        // The relay got the change because it is in the change's place, unless the sender had another layout.
        var index = layout.IndexOf(relay);
        if (index < 0 || routing.Relied.Length != 1 || stamp.Version <= routing.Since) return [];
        return [.. layout.Rule.Placements.Where(place => place.Admits(relay, layout.Nodes[index].Shard))];
    }

    /// <summary>The properties of a retained publish go where the write before them goes.</summary>
    /// <remarks>They may hold its payload. So in a strict table they do not follow a write that has lost against one of another place.</remarks>
    private static int Deciding(ReadOnlySpan<LoggedChange> changes, int at, bool isStrict)
    {
        if (changes[at] is not { IsStub: false, IsNote: true, Change: var note }) return at;
        for (var i = at - 1; i >= 0; i--)
            if (changes[i].Change is { Kind: not ChangeKind.Message } write && write.Table == note.Table && write.Key == note.Key)
                return isStrict && changes[i].IsStub ? at : i;
        return at;
    }
}
