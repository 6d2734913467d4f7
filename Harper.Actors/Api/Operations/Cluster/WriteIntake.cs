using System.Collections.Immutable;
using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Actors.Operations;
using Harper.Actors.Residency;
using Harper.Actors.Routing;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Sessions;
using Harper.Core.Storage;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;

namespace Harper.Actors.Cluster;

/// <summary>One call of <c>take_writes</c>. An empty one only asks how far the member has the writes of the origin.</summary>
internal sealed record HandedBatch(string Origin, string Database)
{
    public string Operation { get; } = WriteIntake.Operation;

    /// <summary>How far the removed node has the changes of each origin.</summary>
    public Dictionary<string, double>? Seen { get; init; }

    /// <summary>Whether records are taken of which no log says if the cluster has deleted them; null: they are refused.</summary>
    public bool? Revive { get; init; }

    /// <summary>A DB_SCHEMA message with the tables of the writes, which may have been made after the removal.</summary>
    public byte[]? Tables { get; init; }

    public BlobPiece? Blob { get; init; }

    public IReadOnlyList<HandedWrite>? Writes { get; init; }

    /// <summary>The routed table of <see cref="Rows"/>.</summary>
    public string? Table { get; init; }

    public ReadOnlyMemory<byte> Rows { get; init; }
}

/// <summary><c>take_writes</c>: a member takes what a removed node hands in. That node is no longer trusted, so it needs a super_user's credentials.</summary>
internal sealed class WriteIntake(MembershipView view, IDatabaseDirectory databases, SpreadTables spread) : IOperationFamily
{
    public const string Operation = "take_writes", Through = "through", LeftOut = "left_out";

    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Kept between the batches of a hand-in, which begins and ends with an empty one.</summary>
    private readonly Dictionary<(NodeName, IDatabaseHandle, TableName), MissedDeletes> _deletes = [];

    public IEnumerable<OperationEntry> Entries => [new(Operation, OperationAccess.SuperUser, RunAsync) { Deadline = RemovalOptions.Deadline }];

    private async ValueTask<OperationAnswer> RunAsync(OperationCall call, CancellationToken cancellation)
    {
        var check = new FieldCheck(call.Fields);
        var (origin, name) = (new NodeName(check.Required("origin")), new DatabaseName(check.Database()));
        check.Throw();
        DatabaseLookup.RefuseSystem(name);
        if (!view.Current.Records.IsRemoved(origin))
            throw new OperationError(409, $"{origin} is not known as removed here. If a new node has taken its name, export the records and load them");
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            var leftOut = await TakeAsync(origin, name, call.Body.Deserialize<HandedBatch>(OtherNodes.Json)!, cancellation).ConfigureAwait(false);
            return LifeOperations.Answer(new { Through = databases.Find(name)?.Engine.Positions.Through.GetValueOrDefault(origin) ?? 0, LeftOut = leftOut });
        }
        catch (Exception malformed) when (malformed is JsonException or FrameError or InvalidDataException or ValueFormatException or StoreException)
        {
            throw OperationError.Bad($"The writes cannot be read: {malformed.Message}");
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <returns>How many changes and rows were left out, because their records were deleted meanwhile.</returns>
    private async Task<int> TakeAsync(NodeName origin, DatabaseName name, HandedBatch batch, CancellationToken cancellation)
    {
        if (batch is { Tables: null, Blob: null, Writes: null, Table: null })
        {
            _deletes.Clear();
            return 0;
        }

        var (database, _) = await databases.CreateAsync(name).ConfigureAwait(false);
        if (batch.Tables is { } tables && ControlFrameCodec.Decode(tables, FrameLimits.Default) is ControlFrame.DbSchema schema)
        {
            var catalog = database.Engine.Catalog;
            var edits = SchemaAnnouncement.Edits(catalog, name, schema.Tables.Where(each => catalog.Find(each.Table) is null));
            if (!edits.IsEmpty) await database.CommitOrThrowAsync<CommitResult.SchemaChanged>(new CommitRequest.Schema(edits)).ConfigureAwait(false);
        }

        if (batch.Blob is { } piece)
            await database.CommitOrThrowAsync<CommitResult.Applied>(new CommitRequest.LooseBlob(origin, piece) { IsAwaited = true }).ConfigureAwait(false);
        var leftOut = await TakeWritesAsync(origin, database, batch, cancellation).ConfigureAwait(false);
        if (batch.Table is { } named && database.Engine.Catalog.Find(new TableName(named)) is { } table)
        {
            var routed = spread.RoutedOf(database, table.Name)
                ?? throw new OperationError(409, $"'{named}' is no longer routed: export its records and load them");
            var deletes = await DeletesAsync(origin, database, table.Name, batch, cancellation).ConfigureAwait(false);
            leftOut += await StrandedRows
                .PlaceAsync(routed, batch.Rows, (key, stamp) => deletes.AfterAsync(key, stamp, isInsert: false, batch.Revive, cancellation), cancellation)
                .ConfigureAwait(false);
        }

        await database.CommitOrThrowAsync<CommitResult.Maintained>(new CommitRequest.Sync()).ConfigureAwait(false);
        return leftOut;
    }

    private async Task<int> TakeWritesAsync(NodeName origin, IDatabaseHandle database, HandedBatch batch, CancellationToken cancellation)
    {
        var (requests, leftOut) = ((batch.Writes ?? []).Select(write => write.ToRequest()).ToList(), 0);
        if (requests.Exists(request => request.Via != origin)) throw OperationError.Bad($"{origin} may hand in only its own writes");
        var deletes = new Dictionary<TableName, MissedDeletes>();
        foreach (var table in requests.SelectMany(request => request.Transaction.Changes).Select(change => change.Table).Distinct())
            deletes[table] = await DeletesAsync(origin, database, table, batch, cancellation).ConfigureAwait(false);
        for (var i = 0; i < requests.Count; i++)
        {
            var (transaction, kept) = (requests[i].Transaction, new List<Change>());
            foreach (var change in transaction.Changes)
            {
                var (missed, isInsert) = (deletes[change.Table], change is { Kind: ChangeKind.Put, Operation: OriginatingOperation.Insert });
                if (change.Kind is ChangeKind.Delete or ChangeKind.Message
                    || await missed.AfterAsync(change.Key, transaction.Stamp, isInsert, batch.Revive, cancellation).ConfigureAwait(false) is null)
                    kept.Add(change);
            }

            leftOut += transaction.Changes.Length - kept.Count;
            requests[i] = requests[i] with { Transaction = transaction with { Changes = [.. kept] } };
        }

        await Task.WhenAll(requests.Select(database.CommitOrThrowAsync<CommitResult.Applied>)).ConfigureAwait(false);
        return leftOut;
    }

    private async Task<MissedDeletes> DeletesAsync(NodeName origin, IDatabaseHandle database, TableName table, HandedBatch batch, CancellationToken token)
    {
        var seen = (batch.Seen ?? []).ToImmutableDictionary(each => new NodeName(each.Key), each => each.Value);
        if (!_deletes.TryGetValue((origin, database, table), out var deletes))
            _deletes[(origin, database, table)] = deletes = new MissedDeletes(database, table, spread.RoutedOf(database, table), seen);
        await deletes.ReadAsync(origin, token).ConfigureAwait(false);
        return deletes;
    }
}
