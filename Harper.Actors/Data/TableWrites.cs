using Harper.Actors.Agreement;
using Harper.Actors.Borders;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Peers;
using Harper.Actors.Residency;
using Harper.Actors.Routing;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Actors.Operations.Data;

/// <summary>
/// Encodes the records that clients write, on the request's thread and by the table's current definition, and commits them. The data operations, transactions
/// and bulk loads share one instance.
/// </summary>
public sealed class TableWrites(IDatabaseDirectory databases, NodeName self, OperationSettings settings, IWriteConfirmation? confirmation = null)
{
    /// <summary>How often a transaction gets other keys when concurrent writes have taken the generated ones.</summary>
    private const int MaxKeyMoves = 8;

    private readonly IWriteConfirmation _confirmation = confirmation ?? NoConfirmation.Instance;
    private readonly GeneratedKeys _keys = new(databases, self);

    /// <summary>Null: the node is part of no cluster, and the writer refuses writes to agreed tables.</summary>
    internal AgreedTables? Agreed { get; init; }

    /// <summary>Null: the node is part of no cluster, and the writer refuses writes to routed tables.</summary>
    internal SpreadTables? Spread
    {
        get;
        init => (field = value)?.Strict = new StrictWrites(value!, this);
    }

    private RoutedWrites Routed => field ??= new RoutedWrites(Spread!.Of) { KnowsGreatestKey = _keys.KnowsGreatest, Memory = settings.Memory };

    /// <summary>Writes the records of a JSON array, or deletes the records whose keys it lists, as one transaction.</summary>
    public async Task<WriteOutcome> WriteAsync(WriteArguments arguments, string? user, CancellationToken cancellation = default)
    {
        var (writes, database) = Encode(arguments);
        return new WriteOutcome(writes, await CommitAsync(database, writes, user, arguments.Confirmation, cancellation).ConfigureAwait(false));
    }

    /// <summary>Access for operations that are put together without the node's own.</summary>
    internal DataAccess Alone() => new(databases, settings, this);

    internal (WriteList Writes, IDatabaseHandle Database) Encode(WriteArguments arguments, IDerivedValues? derived = null)
    {
        var (writes, database) = Begin(arguments.Database, MissingStatus(arguments.Mode));
        (writes.Derived, writes.MaySplit) = (derived, true);
        Add(arguments, database, writes);
        return (writes, database);
    }

    public (WriteList Writes, IDatabaseHandle Database) Begin(DatabaseName name, int missing) => (NewList(), databases.Require(name, missing));

    internal WriteList NewList() => new(settings.MaxTransactionRecords, settings.MaxTransactionBytes, settings.Memory);

    internal IKeySource KeysOf(IDatabaseHandle database, TableDefinition table) => _keys.For(database, table);

    public void Add(WriteArguments arguments, IDatabaseHandle database, WriteList writes)
    {
        RefuseInternal(arguments);
        var table = database.Require(arguments.Table, MissingStatus(arguments.Mode));
        if (arguments.Mode == WriteMode.Publish) PublishedList.Encode(arguments.Items, table, writes);
        else Add(arguments, arguments.Items, database, TableEncoder.Of(table), arguments.Keys ?? KeysOf(database, table), writes);
    }

    /// <param name="items">Stands in the place of the arguments' own.</param>
    internal static void Add(WriteArguments arguments, ReadOnlyMemory<byte> items, IDatabaseHandle database, TableEncoder encoder, IKeySource keys, WriteList writes)
    {
        if (arguments.Mode == WriteMode.Delete)
        {
            encoder.ReadKeys(items, writes);
            return;
        }
        var first = writes.Count;
        encoder.Read(items, arguments.Mode, arguments.ExpiresAt, keys, writes);
        if (arguments.Mode == WriteMode.Insert || !(writes.HasOddKeys || (arguments.Mode == WriteMode.Upsert && encoder.HasRequired))) return;
        using var view = database.OpenView();
        encoder.CheckNewRecords(writes, first, view);
    }

    /// <summary>Adds one record, a JSON object.</summary>
    /// <param name="key">The key, even if the record names another one; null: the record's own key, or a generated one.</param>
    /// <returns>The record's key.</returns>
    internal RecordKey Add(
        TableAccess table, WriteMode mode, KeyName? key, ReadOnlyMemory<byte> record, WriteCondition? condition, bool isText, WriteList writes, IEnumerable<string>? cleared)
    {
        var encoder = TableEncoder.Of(table.Definition);
        var first = writes.Count;
        encoder.Read(record, key, mode, _keys.For(table.Database, table.Definition), writes, condition, isText, cleared);
        var putsAdditions = writes[first].HasAdds && (mode == WriteMode.Put || cleared is not null);
        if (!writes[first].IsPartial && !putsAdditions) return writes[first].Key;
        try
        {
            using var view = table.Database.OpenView();
            if (putsAdditions) PutAdditions.BeginCounters(writes, table.Definition, view, table.MayRead);
            if (writes[first].IsPartial) encoder.CheckNewRecords(writes, first, view);
        }
        catch (OperationError)
        {
            writes.RemoveLast();
            throw;
        }
        return writes[first].Key;
    }

    /// <summary>Returns at once when there is nothing to write. Waits for other nodes if the caller wishes it.</summary>
    public Task<CommitResult.Written> CommitAsync(
        IDatabaseHandle database, WriteList writes, string? user, ConfirmationWish wish, CancellationToken cancellation) =>
        database.Engine.Catalog is { HasStrictTables: true } catalog && Spread?.Strict is { } strict && StrictWrites.StrictIn(writes, catalog).Count > 0
            ? strict.CommitAsync(database, writes, user, wish, cancellation)
            : CommitHereAsync(database, writes, user, wish, cancellation);

    /// <summary>Commits with this node as the origin.</summary>
    internal async Task<CommitResult.Written> CommitHereAsync(
        IDatabaseHandle database, WriteList writes, string? user, ConfirmationWish wish, CancellationToken cancellation)
    {
        _confirmation.Check(database.Name, wish);
        if (writes.Count == 0) return new CommitResult.Written(default, [], []);
        CommitResult.Written written;
        try
        {
            if (writes.MixesKeys) MoveTakenKeys(database, writes);
            if (writes.HasCountedKeys && database.Engine.Catalog.HasRoutedTables)
                await MoveKeysOfHoldersAsync(database, writes, isTaken: false, cancellation).ConfigureAwait(false);
            var result = await SendAsync(database, writes.ToRequest(user), wish, cancellation).ConfigureAwait(false);

            // The table has become routed while the write waited.
            if (result is CommitResult.Rejected { Reason: CommitRejection.StaleLoan })
                result = await SendAsync(database, writes.ToRequest(user), wish, cancellation).ConfigureAwait(false);
            for (var moves = 0; result is CommitResult.Rejected { Reason: CommitRejection.KeyTaken } && moves < MaxKeyMoves; moves++)
            {
                var hasMoved = await MoveKeysOfHoldersAsync(database, writes, isTaken: true, cancellation).ConfigureAwait(false);
                if (!MoveTakenKeys(database, writes) && !hasMoved) break;
                result = await SendAsync(database, writes.ToRequest(user), wish, cancellation).ConfigureAwait(false);
            }

            written = DatabaseLookup.OrThrow<CommitResult.Written>(result);
        }
        finally
        {
            writes.Release();
        }
        await ConfirmAsync(database, written, wish, cancellation).ConfigureAwait(false);
        return written;
    }

    /// <summary>Waits for as many other nodes as the caller wishes.</summary>
    internal Task ConfirmAsync(IDatabaseHandle database, CommitResult.Written written, ConfirmationWish wish, CancellationToken cancellation)
    {
        if (!written.Holders.IsDefault && _confirmation is PeerConfirmations peers)
            return peers.WaitForHoldersAsync(database, written, wish, holder => IsPlacedOn(holder, database, written.Stamp.Version), cancellation);

        // A local write's version is its position in the log, and positions are what peers confirm. A decided write lies anywhere before the head.
        var position = wish.Nodes > 0 && AgreedOrigin.Is(written.Stamp.Origin) ? database.Engine.Positions.Head : written.Stamp.Version;
        return _confirmation.WaitAsync(database.Name, position, wish, cancellation);
    }

    /// <summary>The one gate for the writes of clients.</summary>
    internal Task<CommitResult> SendAsync(IDatabaseHandle database, CommitRequest.Local request, ConfirmationWish wish, CancellationToken cancellation) =>
        Spread is not null && database.Engine.Catalog.HasRoutedTables
            ? BorrowAndJudgeAsync(database, request, wish, cancellation)
            : JudgeAsync(database, request, cancellation);

    /// <summary>Under a later layout the node may hold nothing of the write, so its share would prove nothing.</summary>
    private bool IsPlacedOn(NodeName holder, IDatabaseHandle database, double version) =>
        Spread is { } spread && database.Engine.Catalog is { HasRoutedTables: true } catalog && catalog.Tables.Values.All(table =>
            table.Routing is not { IsRouted: true } routing
            || (routing.Since < version && spread.Of(database, table).Routed.Keeper.PlacedOn(holder, routing) >= version));

    private Task<CommitResult> BorrowAndJudgeAsync(IDatabaseHandle database, CommitRequest.Local request, ConfirmationWish wish, CancellationToken token) =>
        Routed.CommitAsync(database, request, wish.Nodes > 0, lent => JudgeAsync(database, lent, token), token);

    /// <summary>
    /// Replaces the counted keys of routed tables that other nodes may hold. Those are asked before the first write, and after a key was taken. False: no key
    /// was replaced.
    /// </summary>
    internal async Task<bool> MoveKeysOfHoldersAsync(IDatabaseHandle database, WriteList writes, bool isTaken, CancellationToken cancellation)
    {
        var hasMoved = false;
        foreach (var table in database.Engine.Catalog.Tables.Values)
        {
            if (Spread is null || !table.IsRouted || (!isTaken && _keys.KnowsGreatest(table))) continue;
            var counted = Enumerable.Range(0, writes.Count)
                .Where(index => writes[index].KeyOrigin != KeyOrigin.Given && writes[index].Table == table.Name).ToList();
            if (counted.Count == 0) continue;
            var free = await _keys.AskForGreatestAsync(Spread.Of(database, table).Routed, table, cancellation).ConfigureAwait(false);
            if (!isTaken && GeneratedKeys.NumberOf(writes[counted[0]].Key) >= free) continue;
            foreach (var index in counted.Where(index => writes[index].KeyOrigin == KeyOrigin.Counted))
            {
                writes.Replace(index, TableEncoder.Of(table).WithKey(writes[index], KeysOf(database, table).Next()));
                hasMoved = true;
            }
        }

        return hasMoved;
    }

    private Task<CommitResult> JudgeAsync(IDatabaseHandle database, CommitRequest.Local request, CancellationToken cancellation) =>
        database.Engine.Catalog.HasAgreedTables && Agreed is { } agreed ? agreed.CommitAsync(database, request, cancellation) : database.CommitAsync(request);

    /// <summary>Replaces the counted keys that a stored row has, or that another write of the list names. False: there were none.</summary>
    private bool MoveTakenKeys(IDatabaseHandle database, WriteList writes)
    {
        var places = Enumerable.Range(0, writes.Count).ToLookup(index => writes[index].KeyOrigin == KeyOrigin.Counted);
        var named = places[false].Select(index => (writes[index].Table, writes[index].Key)).ToHashSet();
        var hasMoved = false;
        using var view = database.OpenView();
        foreach (var ofTable in places[true].GroupBy(index => writes[index].Table))
        {
            if (view.Catalog.Find(ofTable.Key) is not { } table) continue;
            var keys = KeysOf(database, table);
            (keys as ICountedKeys)?.LookAgain();
            foreach (var index in ofTable)
            {
                var key = writes[index].Key;
                while (named.Contains((table.Name, key)) || view.ReadRow(table, key) is not null) key = keys.Next();
                if (key == writes[index].Key) continue;
                writes.Replace(index, TableEncoder.Of(table).WithKey(writes[index], key));
                hasMoved = true;
            }
        }
        return hasMoved;
    }

    private static int MissingStatus(WriteMode mode) => mode == WriteMode.Delete ? 404 : 400;

    /// <summary>Refuses writes to system tables, except to the node records, users and roles.</summary>
    private static void RefuseInternal(WriteArguments arguments)
    {
        if (arguments.Database.IsSystem && (arguments.Mode == WriteMode.Publish || arguments.Table.Value is not ("hdb_nodes" or "hdb_user" or "hdb_role")))
            throw new OperationError(403, DatabaseLookup.SystemIsInternal);
    }
}

/// <summary>The writes of a transaction in order, and for each whether it was done.</summary>
public sealed record WriteOutcome(WriteList Writes, CommitResult.Written Result);
