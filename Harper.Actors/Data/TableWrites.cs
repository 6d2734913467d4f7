using Harper.Actors.Agreement;
using Harper.Actors.Borders;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Residency;
using Harper.Actors.Routing;
using Harper.Actors.Writing;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Positions;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Actors.Operations.Data;

/// <summary>
/// Encodes the records that clients write, on the request's thread and by the table's current definition, and commits them. The data operations, transactions
/// and bulk loads share one instance.
/// </summary>
public sealed class TableWrites(IDatabaseDirectory databases, NodeName self, OperationSettings settings, IWriteConfirmation? confirmation = null)
{
    private readonly GeneratedKeys _keys = new(databases, self);

    internal WritePipeline Pipeline => field ??= new WritePipeline(self, _keys, confirmation ?? NoConfirmation.Instance, settings.Memory);

    /// <summary>Whether the node has no peers, so that no change of a record can be on its way here.</summary>
    internal Func<bool> IsAlone { get; init; } = () => false;

    /// <summary>Null: the node is part of no cluster, and the writer refuses writes to agreed tables.</summary>
    internal AgreedTables? Agreed
    {
        get;
        init
        {
            if ((field = value) is not { } agreed) return;
            Pipeline.Add(agreed.LocalLocks);
            Pipeline.Add(agreed);
            Pipeline.Add(Sequences);
            Pipeline.Add(new CompositeKeyUpserts());
        }
    }

    internal ClusterSequences Sequences => field ??= new ClusterSequences(databases, Pipeline, NewList, Agreed!.Sequences);

    /// <summary>Null: the node is part of no cluster, and the writer refuses writes to routed tables. It is set once, while the node is put together.</summary>
    internal SpreadTables? Spread
    {
        get;
        set
        {
            if ((field = value) is not { } tables) return;
            Agreed?.OlderMembers = tables.Peers.WithoutSchemas;
            Agreed?.LacksReplicaRole = tables.Peers.LacksReplicaRole;
            var routed = new RoutedWrites(tables.Of, _keys);
            Pipeline.Add(routed);
            Pipeline.Add(new SpreadWrites(tables));
            Pipeline.Add(new StrictWrites(tables, routed));
            Pipeline.Forwarding = new WriteForwarding(tables);
            tables.Forwarded ??= new ForwardedWrites(tables, Pipeline, _keys, NewList);
        }
    }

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
        try
        {
            Add(arguments, database, writes);
            return (writes, database);
        }
        catch (OperationError error)
        {
            writes.Release();
            throw error.Unwritten();
        }
    }

    public (WriteList Writes, IDatabaseHandle Database) Begin(DatabaseName name, int missing)
    {
        try
        {
            return (NewList(), databases.Require(name, missing));
        }
        catch (OperationError error)
        {
            throw error.Unwritten();
        }
    }

    internal WriteList NewList() => new(settings.MaxTransactionRecords, settings.MaxTransactionBytes, settings.Memory);

    internal GeneratedKeys Keys => _keys;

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

        // On an incomplete replica only the writer learns which records are new.
        if (!writes.HasOddKeys && !database.Replica().Allows(ReplicaUse.TrustAbsence)) return;
        using var view = database.OpenClientView();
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
        encoder.Read(record, key, mode, writes.Keys ?? _keys.For(table.Database, table.Definition), writes, condition, isText, cleared);
        var putsAdditions = writes[first].HasAdds && (mode == WriteMode.Put || cleared is not null);
        var checksNew = writes[first].IsPartial && table.Database.Replica().Allows(ReplicaUse.TrustAbsence, table.Definition);
        if (!checksNew && !putsAdditions) return writes[first].Key;
        try
        {
            using var view = table.Database.OpenClientView();
            if (putsAdditions) PutAdditions.BeginCounters(writes, table.Definition, view, table.MayRead, stored => table.Shows(stored, view));
            if (checksNew) encoder.CheckNewRecords(writes, first, view);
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
        Pipeline.CommitAsync(database, writes, user, wish, cancellation);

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
