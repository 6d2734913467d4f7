using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Actors.Operations.Data;
using Harper.Actors.Peers;
using Harper.Actors.Residency;
using Harper.Actors.Writing;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Routing;

/// <summary>Borrows the rows that a transaction writes in routed tables from their holders, so that the writer here can judge it as any other.</summary>
/// <param name="tableOf">Finds the spread table of a definition.</param>
internal sealed class RoutedWrites(Func<IDatabaseHandle, TableDefinition, SpreadTable> tableOf, GeneratedKeys generated) : WritePolicy
{
    /// <summary>How long a write waits for silent holders if it can do without them.</summary>
    private static readonly TimeSpan BlindPatience = TimeSpan.FromSeconds(2);

    public override bool Concerns(IDatabaseHandle database, WriteList writes) =>
        database.Engine.Catalog is { HasRoutedTables: true } catalog && writes.Names(catalog, static table => table.IsRouted);

    /// <exception cref="OperationError">502: a write depends on a record whose holders do not answer.</exception>
    public override async ValueTask<CommitRequest.Local> FetchAsync(PendingWrite write, CommitRequest.Local request, FetchRoom room)
    {
        // The request shares its writes with the list, so it gets the new keys too.
        if (write.Writes.HasCountedKeys) await PassKeysOfHoldersAsync(write, isTaken: false).ConfigureAwait(false);
        var borrowing = new List<Task<TableLoan>>(1);
        foreach (var table in RoutedIn(request, write.Database.Engine.Catalog))
            borrowing.Add(BorrowAsync(tableOf(write.Database, table), table, request, write.Wish.Nodes > 0, room, write.Cancellation));
        return borrowing.Count == 0 ? request : request with { Loans = ImmutableArray.Create(await Task.WhenAll(borrowing).ConfigureAwait(false)) };
    }

    /// <summary>Only holders confirm a record. Where the write does not show who they are, it fails only after the commit if they are too few.</summary>
    public override void RequireCopies(PendingWrite write, CommitRequest.Local request, IReadOnlySet<NodeName> away)
    {
        foreach (ref readonly var one in request.Writes.AsSpan())
        {
            if (write.Database.Engine.Catalog.Find(one.Table) is not { IsRouted: true } table) continue;
            var spread = tableOf(write.Database, table);
            RuledCopies.Require(write, one, table, spread.Configured);
            if (one.Mode is WriteMode.Check or WriteMode.Publish || HoldersShownBy(write, one, table) is not { } holders) continue;
            var there = Math.Min(holders.Count - 1, holders.Count(holder => holder != spread.Self && !away.Contains(holder)));
            if (there >= write.Wish.Required) continue;
            throw DefaultConfirmation.Passing(write.Wish.Required, $"{write.Database.Name}.{table.Name}", Math.Max(there, 0), holders.FindAll(away.Contains));
        }
    }

    public override IEnumerable<HashSet<NodeName>> HoldersOf(PendingWrite write, TableName table)
    {
        if (write.Database.Engine.Catalog.Find(table) is not { IsRouted: true } routed) yield break;
        for (var at = 0; at < write.Writes.Count; at++)
        {
            var one = write.Writes[at];
            if (one.Table == table && one.Mode is not (WriteMode.Check or WriteMode.Publish)) yield return [.. HoldersShownBy(write, one, routed) ?? []];
        }
    }

    public override ValueTask<bool> ReplaceKeysAsync(PendingWrite write) => PassKeysOfHoldersAsync(write, isTaken: true);

    public override Task? ConfirmAsync(PendingWrite write, CommitResult.Written written, IWriteConfirmation confirmation) =>
        written.Holders.IsDefault ? null : (confirmation as PeerConfirmations)?.WaitForHoldersAsync(
            write.Database, written, write.Wish, holder => IsPlacedOn(holder, write.Database, written.Stamp.Version), write.Cancellation);

    /// <summary>
    /// Replaces the counted keys that other nodes may hold. Those are asked before the first write, and after a key was taken. False: no key was replaced.
    /// </summary>
    public async ValueTask<bool> PassKeysOfHoldersAsync(PendingWrite write, bool isTaken)
    {
        var (database, writes, hasMoved) = (write.Database, write.Writes, false);
        foreach (var table in database.Engine.Catalog.Tables.Values)
        {
            if (!table.IsRouted || (!isTaken && generated.KnowsGreatest(table))) continue;
            var counted = Enumerable.Range(0, writes.Count)
                .Where(index => writes[index].KeyOrigin != KeyOrigin.Given && writes[index].Table == table.Name).ToList();
            if (counted.Count == 0) continue;
            var free = await generated.AskForGreatestAsync(tableOf(database, table).Routed, table, write.Cancellation).ConfigureAwait(false);
            if (!isTaken && GeneratedKeys.NumberOf(writes[counted[0]].Key) >= free) continue;
            foreach (var index in counted.Where(index => writes[index].KeyOrigin == KeyOrigin.Counted))
            {
                writes.Replace(index, TableEncoder.Of(table).WithKey(writes[index], generated.For(database, table).Next()));
                hasMoved = true;
            }
        }

        return hasMoved;
    }

    /// <summary>Null: the write alone does not say where its record lies.</summary>
    private static List<NodeName>? HoldersShownBy(PendingWrite write, in LocalWrite one, TableDefinition table)
    {
        var layout = table.Routing!.Layout;
        if (write.Writes.Holders is not null || layout.Wished > 0 || !RuledCopies.Decides(one, layout.Rule)) return null;
        var indexes = new int[layout.Nodes.Length];
        var count = layout.HoldersOf(one.Key, layout.IsScattered ? one.Value : EncodedRecord.Empty, indexes);
        return [.. indexes.Take(count).Select(index => layout.Nodes[index].Name)];
    }

    /// <summary>Under a later layout the node may hold nothing of the write, so its share would prove nothing.</summary>
    private bool IsPlacedOn(NodeName holder, IDatabaseHandle database, double version) =>
        database.Engine.Catalog is { HasRoutedTables: true } catalog && catalog.Tables.Values.All(table =>
            table.Routing is not { IsRouted: true } routing
            || (routing.Since < version && tableOf(database, table).Routed.Keeper.PlacedOn(holder, routing) >= version));

    private static List<TableDefinition> RoutedIn(CommitRequest.Local request, DatabaseCatalog catalog)
    {
        var (tables, last) = (new List<TableDefinition>(1), default(TableName));
        foreach (ref readonly var write in request.Writes.AsSpan())
        {
            if (!RuledWrites.NeedsRow(write, request.RightsOn(write.Table) is not null) || write.Table == last) continue;
            if (catalog.Find(last = write.Table) is { IsRouted: true } table && !tables.Exists(known => known.Id == table.Id)) tables.Add(table);
        }

        return tables;
    }

    private async Task<TableLoan> BorrowAsync(
        SpreadTable spread, TableDefinition table, CommitRequest.Local request, bool tellsHolders, FetchRoom room, CancellationToken cancellation)
    {
        var layout = table.Routing!.Layout;
        var loan = new TableLoan(table.Name, layout.Id, spread.Database.Engine.Counts.Commits, spread.Database.Now) { TellsHolders = tellsHolders };
        var (keys, writes) = KeysToBorrow(spread.Routed, table, request);
        if (keys.Count == 0) return loan;
        var areCountedFree = generated.KnowsGreatest(table);
        var isRuled = request.RightsOn(table.Name) is not null;
        bool MayBeBlind(int write) => BlindWrites.MayBeBlind(request.Writes.ItemRef(write), table, areCountedFree)
            && !(isRuled && request.Writes[write].KeyOrigin == KeyOrigin.Given) && SentBackIn(write) is null;
        string? SentBackIn(int write) => spread.Notes?.Disguised.SentBackIn(request.Writes.ItemRef(write), table);
        var options = new LookupOptions { OthersOnly = true, Patience = writes.TrueForAll(MayBeBlind) ? BlindPatience : null, Takes = room.Take };
        var found = await RoutedLookup.FindAsync(spread, keys, options, cancellation).ConfigureAwait(false);
        var rows = new List<(RecordKey Key, Core.Records.Row Row)>();
        HashSet<RecordKey>? blind = null;
        for (var i = 0; i < keys.Count; i++)
        {
            if (found[i] is { } row) rows.Add((keys[i], row));
            if (found.IsKnown(i)) continue;
            var write = request.Writes[writes[i]];
            if (layout.IsScattered && !isRuled && IsKnownByPlace(spread, table, write, keys[i], found, i)) continue;
            var remedy = isRuled ? "Nothing was written, because the rule for the rows must be judged on the stored record"
                : SentBackIn(writes[i]) is { } attribute ? BlindWrites.RemedyForUntyped(attribute) : BlindWrites.Remedy(write);
            if (!MayBeBlind(writes[i])) throw new OperationError(502, $"{found.Failure!.Message.TrimEnd('.')}. {remedy}");
            if (keys[i] == write.Key && write.KeyOrigin == KeyOrigin.Given) (blind ??= []).Add(write.Key);
        }

        if (rows.Count > 0) await Following.RoutedBlobs.BringAsync(spread.Routed, rows.Select(each => each.Row), cancellation).ConfigureAwait(false);
        return loan with { Rows = rows, Blind = blind };
    }

    private static bool IsKnownByPlace(SpreadTable spread, TableDefinition table, in LocalWrite write, RecordKey key, FoundRows found, int at)
    {
        if (found.Unverified?.Contains(at) == true) return false;
        using var view = spread.Database.OpenView();
        var row = found[at] is { Alive: true } lent ? lent : view.ReadRow(table, key);
        return BlindWrites.IsKnownByPlace(write, table.Routing!.Layout, row, node => node == spread.Self || found.Answered(node));
    }

    /// <summary>The keys in all their forms of which other nodes may know more than this one, each with the place of its write.</summary>
    private static (List<RecordKey> Keys, List<int> Writes) KeysToBorrow(RoutedTable routed, TableDefinition table, CommitRequest.Local request)
    {
        var (keys, writes, layout) = (new List<RecordKey>(), new List<int>(), table.Routing!.Layout);
        var hasItsShare = !layout.IsScattered && routed.IsProven && !routed.IsBehind && routed.Layout.Id == layout.Id;
        for (var i = 0; i < request.Writes.Length; i++)
        {
            ref readonly var write = ref request.Writes.ItemRef(i);
            if (write.Table != table.Name || !RuledWrites.NeedsRow(write, request.RightsOn(write.Table) is not null) || write.HasRandomKey) continue;
            Add(write.Key, i);
            foreach (var other in table.OtherKeysOf(new KeyName(write.Key, request.SentKeys?.GetValueOrDefault(i) ?? default))) Add(other.Key, i);
        }

        return (keys, writes);

        void Add(RecordKey key, int write)
        {
            if (hasItsShare && layout.Holds(routed.Self, key, null)) return;
            keys.Add(key);
            writes.Add(write);
        }
    }
}
