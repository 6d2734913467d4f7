using System.Collections.Immutable;
using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.Wire.Control;

namespace Harper.Actors.Routing;

/// <summary>The spread tables of one database whose rows a peer keeps although it is no replica, so that streams and copies must bring them.</summary>
internal sealed class SuppliedTables(NodeName peer, Func<TableDefinition, SpreadTable> tableOf)
{
    private const int PauseMs = 250;
    private static readonly TimeSpan ListPatience = TimeSpan.FromSeconds(10);

    private ImmutableDictionary<TableName, EdgeKeys> _keys = [];

    public NodeName Peer => peer;

    /// <inheritdoc cref="EdgeKeys.IsOutgrown"/>
    public bool AreKeysOutgrown => !_keys.IsEmpty && _keys.Values.Any(keys => keys.IsOutgrown);

    /// <summary>What a task that has ended gave; null: nothing yet.</summary>
    public static T? OutcomeOf<T>(Task<T?> task)
        where T : class => task is { IsCompletedSuccessfully: true, Result: var result } ? result
        : task.Exception is { } failure ? throw failure.GetBaseException() : null;

    /// <summary>Null: the table is not spread, or is strict.</summary>
    public SpreadTable? Find(DatabaseCatalog catalog, TableName name) =>
        catalog.Find(name) is { Residency: not null, IsStrict: false } definition ? tableOf(definition) : null;

    /// <summary>The keys that the peer may have, if it is an edge. All copies and streams of one connection add to them.</summary>
    public EdgeKeys KeysOf(TableName table) => ImmutableInterlocked.GetOrAdd(ref _keys, table, static _ => new EdgeKeys());

    /// <summary>The rows of a copy may still be on their way when the edge lists its keys.</summary>
    public void NoteCopied(CopyChunkRead chunk, DatabaseCatalog catalog)
    {
        if (chunk.Range?.Table is not { } table || Find(catalog, table) is null) return;
        foreach (var copied in chunk.Changes) KeysOf(table).Add(copied.Change.Key);
    }

    /// <exception cref="OperationError">502: the edge does not answer.</exception>
    public async Task ListKeysAsync(SpreadTable table)
    {
        var (keys, hashes) = (KeysOf(table.Name), new List<ulong>());
        for (byte[] after = []; !keys.IsListed;)
        {
            try
            {
                var asking = table.Holders.AskAsync(peer, HubQuestions.Of(table, HubQuestions.Keys, after), ListPatience, CancellationToken.None);
                after = EdgeKeys.ReadPage(await asking.ConfigureAwait(false), hashes);
            }
            catch (OperationError failure)
            {
                throw new OperationError(502, $"{peer} does not list its keys ({failure.Message})");
            }

            if (after.Length == 0) keys.List(hashes);
        }
    }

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
            && Find(catalog, announced.Table) is { } table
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
