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
using Harper.Core.Values;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;

namespace Harper.Actors.Cluster;

/// <summary>One call of <c>take_writes</c>. An empty one only asks how far the member has the writes of the origin.</summary>
internal sealed record HandedBatch(string Origin, string Database)
{
    public string Operation { get; } = WriteIntake.Operation;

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
    public const string Operation = "take_writes", Through = "through", Settled = "settled";

    public IEnumerable<OperationEntry> Entries => [new(Operation, OperationAccess.SuperUser, RunAsync)];

    private async ValueTask<OperationAnswer> RunAsync(OperationCall call, CancellationToken cancellation)
    {
        var check = new FieldCheck(call.Fields);
        var (origin, name) = (new NodeName(check.Required("origin")), new DatabaseName(check.Database()));
        check.Throw();
        DatabaseLookup.RefuseSystem(name);
        if (!view.Current.Records.IsRemoved(origin))
            throw new OperationError(409, $"{origin} is not known as removed here. If a new node has taken its name, export the records and load them");
        try
        {
            await TakeAsync(origin, name, call.Body.Deserialize<HandedBatch>(OtherNodes.Json)!, cancellation).ConfigureAwait(false);
        }
        catch (Exception malformed) when (malformed is JsonException or FrameError or InvalidDataException or ValueFormatException or StoreException)
        {
            throw OperationError.Bad($"The writes cannot be read: {malformed.Message}");
        }

        var positions = databases.Find(name)?.Engine.Positions;
        return LifeOperations.Answer(new { Through = positions?.Through.GetValueOrDefault(origin) ?? 0, Settled = positions?.SettledTo ?? 0 });
    }

    private async Task TakeAsync(NodeName origin, DatabaseName name, HandedBatch batch, CancellationToken cancellation)
    {
        if (batch is { Tables: null, Blob: null, Writes: null, Table: null }) return;
        var (database, _) = await databases.CreateAsync(name).ConfigureAwait(false);
        if (batch.Tables is { } tables && ControlFrameCodec.Decode(tables, FrameLimits.Default) is ControlFrame.DbSchema schema)
        {
            var catalog = database.Engine.Catalog;
            var edits = SchemaAnnouncement.Edits(catalog, name, schema.Tables.Where(each => catalog.Find(each.Table) is null));
            if (!edits.IsEmpty) await database.CommitOrThrowAsync<CommitResult.SchemaChanged>(new CommitRequest.Schema(edits)).ConfigureAwait(false);
        }

        if (batch.Blob is { } piece) await database.CommitOrThrowAsync<CommitResult.Applied>(new CommitRequest.LooseBlob(origin, piece)).ConfigureAwait(false);
        var requests = (batch.Writes ?? []).Select(write => write.ToRequest()).ToList();
        if (requests.Exists(request => request.Via != origin)) throw OperationError.Bad($"{origin} may hand in only its own writes");
        await Task.WhenAll(requests.Select(database.CommitOrThrowAsync<CommitResult.Applied>)).ConfigureAwait(false);

        if (batch.Table is { } named && database.Engine.Catalog.Find(new TableName(named)) is { } table)
        {
            var routed = spread.RoutedOf(database, table.Name)
                ?? throw new OperationError(409, $"'{named}' is no longer routed: export its records and load them");
            await StrandedRows.PlaceAsync(routed, batch.Rows, cancellation).ConfigureAwait(false);
        }

        await database.CommitOrThrowAsync<CommitResult.Maintained>(new CommitRequest.Sync()).ConfigureAwait(false);
    }
}
