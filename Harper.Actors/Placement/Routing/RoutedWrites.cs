using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Actors.Residency;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Memory;
using Harper.Core.Operations;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Actors.Routing;

/// <summary>Borrows the rows that a transaction writes in routed tables from their holders, so that the writer here can judge it as any other.</summary>
/// <param name="tableOf">Finds the spread table of a definition.</param>
internal sealed class RoutedWrites(Func<IDatabaseHandle, TableDefinition, SpreadTable> tableOf)
{
    /// <summary>How often a transaction borrows again because rows have moved meanwhile.</summary>
    private const int MostAttempts = 8;

    /// <summary>How long a write waits for silent holders if it can do without them.</summary>
    private static readonly TimeSpan BlindPatience = TimeSpan.FromSeconds(2);

    /// <summary>Whether this node knows the greatest of its counted keys of a table in the whole cluster; null: it knows none.</summary>
    public Func<TableDefinition, bool>? KnowsGreatestKey { get; init; }

    /// <summary>What the borrowed rows of a transaction take their memory from.</summary>
    public MemoryBudget Memory { get; init; } = MemoryBudget.Unbounded;

    /// <param name="tellsHolders">The result shall name the holders of what was written.</param>
    /// <exception cref="OperationError">502: a write depends on a record whose holders do not answer.</exception>
    public async Task<CommitResult> CommitAsync(
        IDatabaseHandle database, CommitRequest.Local request, bool tellsHolders, Func<CommitRequest.Local, Task<CommitResult>> send,
        CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            using var room = new Room(Memory);
            var borrowing = new List<Task<TableLoan>>(1);
            foreach (var table in RoutedIn(request, database.Engine.Catalog))
                borrowing.Add(BorrowAsync(tableOf(database, table), table, request, tellsHolders, room, cancellation));
            var loans = borrowing.Count == 0 ? default : ImmutableArray.Create(await Task.WhenAll(borrowing).ConfigureAwait(false));
            var result = await send(request with { Loans = loans }).ConfigureAwait(false);
            if (result is not CommitResult.Rejected { Reason: CommitRejection.StaleLoan } || attempt == MostAttempts) return result;
        }
    }

    public static List<TableDefinition> RoutedIn(CommitRequest.Local request, DatabaseCatalog catalog)
    {
        var (tables, last) = (new List<TableDefinition>(1), default(TableName));
        foreach (ref readonly var write in request.Writes.AsSpan())
        {
            if (write.Mode == WriteMode.Publish || write.Table == last) continue;
            if (catalog.Find(last = write.Table) is { IsRouted: true } table && !tables.Exists(known => known.Id == table.Id)) tables.Add(table);
        }

        return tables;
    }

    private async Task<TableLoan> BorrowAsync(
        SpreadTable spread, TableDefinition table, CommitRequest.Local request, bool tellsHolders, Room room, CancellationToken cancellation)
    {
        var layout = table.Routing!.Layout;
        var loan = new TableLoan(table.Name, layout.Id, spread.Database.Engine.Counts.Commits, spread.Database.Now) { TellsHolders = tellsHolders };
        var (keys, writes) = KeysToBorrow(spread.Routed, table, request);
        if (keys.Count == 0) return loan;
        var areCountedFree = KnowsGreatestKey?.Invoke(table) == true;
        bool MayBeBlind(int write) => BlindWrites.MayBeBlind(request.Writes.ItemRef(write), table, areCountedFree);
        var options = new LookupOptions { OthersOnly = true, Patience = writes.TrueForAll(MayBeBlind) ? BlindPatience : null, Takes = room.Take };
        var found = await RoutedLookup.FindAsync(spread, keys, options, cancellation).ConfigureAwait(false);
        var rows = new List<(RecordKey Key, Core.Records.Row Row)>();
        HashSet<RecordKey>? blind = null;
        for (var i = 0; i < keys.Count; i++)
        {
            if (found[i] is { } row) rows.Add((keys[i], row));
            if (found.IsKnown(i)) continue;
            var write = request.Writes[writes[i]];
            if (layout.IsScattered && IsKnownByPlace(spread, table, write, keys[i], found, i)) continue;
            if (!MayBeBlind(writes[i])) throw new OperationError(502, $"{found.Failure!.Message.TrimEnd('.')}. {BlindWrites.Remedy(write)}");
            if (keys[i] == write.Key && write.KeyOrigin == KeyOrigin.Given) (blind ??= []).Add(write.Key);
        }

        if (rows.Count > 0) await Following.RoutedBlobs.BringAsync(spread.Routed, rows.Select(each => each.Row), cancellation).ConfigureAwait(false);
        return loan with { Rows = rows, Blind = blind };
    }

    private static bool IsKnownByPlace(SpreadTable spread, TableDefinition table, in LocalWrite write, RecordKey key, FoundRows found, int at)
    {
        using var view = spread.Database.OpenView();
        var row = found[at] is { Alive: true } lent ? lent : view.ReadRow(table, key);
        return BlindWrites.IsKnownByPlace(write, table.Routing!.Layout, row, node => node == spread.Self || found.Answered(node));
    }

    /// <summary>The keys in all their forms of which other nodes may know more than this one, each with the place of its write.</summary>
    private static (List<RecordKey> Keys, List<int> Writes) KeysToBorrow(RoutedTable routed, TableDefinition table, CommitRequest.Local request)
    {
        var (keys, writes, layout, keyType) = (new List<RecordKey>(), new List<int>(), table.Routing!.Layout, table.KeyType);
        var hasItsShare = !layout.IsScattered && routed.IsProven && !routed.IsBehind && routed.Layout.Id == layout.Id;
        for (var i = 0; i < request.Writes.Length; i++)
        {
            ref readonly var write = ref request.Writes.ItemRef(i);
            if (write.Table != table.Name || write.Mode == WriteMode.Publish || write.HasRandomKey) continue;
            Add(write.Key, i);
            foreach (var other in new KeyName(write.Key, request.SentKeys?.GetValueOrDefault(i) ?? default).Others(keyType)) Add(other.Key, i);
        }

        return (keys, writes);

        void Add(RecordKey key, int write)
        {
            if (hasItsShare && layout.Holds(routed.Self, key, null)) return;
            keys.Add(key);
            writes.Add(write);
        }
    }

    /// <summary>A short list of keys may borrow many long records.</summary>
    private sealed class Room(MemoryBudget budget) : IDisposable
    {
        private const int FreeBytes = 1 << 20;

        private readonly Lock _lock = new();
        private MemoryLease? _lease;
        private long _bytes;

        /// <exception cref="OperationError">413 or 503: the node has no memory for them.</exception>
        public void Take(int bytes)
        {
            lock (_lock)
            {
                // The writer makes a changed row beside each borrowed one.
                if ((_bytes += 2L * bytes) > FreeBytes) (_lease ??= new MemoryLease(budget)).Need(_bytes);
            }
        }

        public void Dispose() => _lease?.Dispose();
    }
}
