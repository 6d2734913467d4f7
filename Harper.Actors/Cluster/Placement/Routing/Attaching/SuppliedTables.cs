using System.Collections.Immutable;
using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Wire.Control;

namespace Harper.Actors.Routing;

/// <summary>The spread tables of one database whose rows a peer keeps although it is no replica, so that streams and copies must bring them.</summary>
internal sealed class SuppliedTables(NodeName peer, Func<TableDefinition, SpreadTable> tableOf)
{
    private const int PauseMs = 250;

    public NodeName Peer => peer;

    /// <summary>What a task that has ended gave; null: nothing yet.</summary>
    public static T? OutcomeOf<T>(Task<T?> task)
        where T : class => task is { IsCompletedSuccessfully: true, Result: var result } ? result
        : task.Exception is { } failure ? throw failure.GetBaseException() : null;

    public ImmutableDictionary<TableName, SpreadTable> In(DatabaseCatalog catalog)
    {
        var kept = ImmutableDictionary<TableName, SpreadTable>.Empty;
        if (!catalog.HasSpreadTables) return kept;
        foreach (var (name, definition) in catalog.Tables)
        {
            if (definition is { Residency: not null, IsStrict: false } && tableOf(definition) is var table && table.Holders.Keeps(table, peer))
                kept = kept.Add(name, table);
        }

        return kept;
    }

    /// <summary>
    /// The routed tables for which the peer is this node's hub. A copy brings it the rows that are still here, because a keeper hands them over without a log,
    /// and nodes that keep rows would never hear of them.
    /// </summary>
    public IEnumerable<TableName> HandedUp(DatabaseCatalog catalog) => catalog.Tables.Values
        .Where(table => table is { IsRouted: true, IsStrict: false } && tableOf(table).Roles?.Hubs.Contains(peer) == true).Select(table => table.Name);

    /// <summary>A node that hears that a table is routed stops trusting its own rows. Neither a node that keeps them may do so, nor this node's hub.</summary>
    public ControlFrame.DbSchema Announced(ControlFrame.DbSchema schema, DatabaseCatalog catalog)
    {
        return schema with { Tables = [.. schema.Tables.Select(each => Hides(each) ? each with { Options = each.Options! with { IsRouted = false } } : each)] };

        bool Hides(AnnouncedTable announced) => announced.Options is { IsRouted: true }
            && catalog.Find(announced.Table) is { Residency: not null, IsStrict: false } definition && tableOf(definition) is var table
            && (table.Holders.Keeps(table, peer) || (table.Roles is { IsAttached: true } roles && !roles.Behind.Contains(peer)));
    }

    /// <summary>Null: the replicas have not answered, and the stream may try again.</summary>
    /// <param name="stillWaits">Says what waits in spite of the result.</param>
    public async Task<T?> TryAsync<T>(SpreadTable table, Task<T> reading, Func<T, string?> stillWaits)
        where T : class
    {
        try
        {
            var read = await reading.ConfigureAwait(false);
            table.Waits.Note(peer, stillWaits(read));
            return read;
        }
        catch (OperationError failure)
        {
            table.Waits.Note(peer, failure.Message);
            await table.Holders.PauseAsync(PauseMs, CancellationToken.None).ConfigureAwait(false);
            return null;
        }
    }
}
