using Harper.Actors.Agreement;
using Harper.Actors.Data;
using Harper.Actors.Databases;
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
        writes.Derived = derived;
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
        if (!writes[first].IsPartial) return writes[first].Key;
        try
        {
            using var view = table.Database.OpenView();
            encoder.CheckNewRecords(writes, first, view);
        }
        catch (OperationError)
        {
            writes.RemoveLast();
            throw;
        }
        return writes[first].Key;
    }

    /// <summary>Returns at once when there is nothing to write. Waits for other nodes if the caller wishes it.</summary>
    public async Task<CommitResult.Written> CommitAsync(
        IDatabaseHandle database, WriteList writes, string? user, ConfirmationWish wish, CancellationToken cancellation)
    {
        _confirmation.Check(database.Name, wish);
        if (writes.Count == 0) return new CommitResult.Written(default, [], []);
        CommitResult.Written written;
        try
        {
            if (writes.MixesKeys) MoveTakenKeys(database, writes);
            var result = await SendAsync(database, writes.ToRequest(user), cancellation).ConfigureAwait(false);
            for (var moves = 0; result is CommitResult.Rejected { Reason: CommitRejection.KeyTaken } && moves < MaxKeyMoves && MoveTakenKeys(database, writes); moves++)
                result = await SendAsync(database, writes.ToRequest(user), cancellation).ConfigureAwait(false);
            written = DatabaseLookup.OrThrow<CommitResult.Written>(result);
        }
        finally
        {
            writes.Release();
        }
        // A local write's version is its position in the log, and positions are what peers confirm. A decided write lies anywhere before the head.
        var position = wish.Nodes > 0 && AgreedOrigin.Is(written.Stamp.Origin) ? database.Engine.Positions.Head : written.Stamp.Version;
        await _confirmation.WaitAsync(database.Name, position, wish, cancellation).ConfigureAwait(false);
        return written;
    }

    private Task<CommitResult> SendAsync(IDatabaseHandle database, CommitRequest.Local request, CancellationToken cancellation) =>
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
