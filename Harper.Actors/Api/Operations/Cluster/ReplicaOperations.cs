using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Actors.Operations;
using Harper.Actors.Writing;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Sessions;

namespace Harper.Actors.Cluster;

/// <summary>The operations that concern incomplete replicas (ADR 60).</summary>
internal sealed class ReplicaOperations(MembershipView members, IDatabaseDirectory databases) : IOperationFamily
{
    public IEnumerable<OperationEntry> Entries =>
    [
        new("accept_data_loss", OperationAccess.SuperUser, (call, _) => AcceptAsync(call)),
        new(KeyLookupPolicy.Operation, OperationAccess.Node, (call, _) => new(FindKeys(call))),
        new(IncompletePeers.Operation, OperationAccess.Node, (call, _) => new(ListIncomplete(call))),
    ];

    private static OperationAnswer Answer(object body) => OperationAnswer.Json(JsonSerializer.SerializeToElement(body, OtherNodes.Json));

    private static string Required(OperationCall call, string field) => call.Fields.Text(field) ?? throw OperationError.Bad($"'{field}' is required");

    private static RecordKey KeyOf(JsonElement key) => key.ValueKind == JsonValueKind.String && key.TryGetBytesFromBase64(out var bytes)
        ? new RecordKey(bytes)
        : throw OperationError.Bad("Each key must be base64");

    private async ValueTask<OperationAnswer> AcceptAsync(OperationCall call)
    {
        var database = databases.Require(new DatabaseName(Required(call, "database")), 404);
        await database.CommitOrThrowAsync<CommitResult.Applied>(new CommitRequest.Positions([new PositionUpdate.AcceptRows(null)])).ConfigureAwait(false);
        return OperationAnswer.Message($"This node now serves database '{database.Name}' with the rows that it has");
    }

    private OperationAnswer FindKeys(OperationCall call)
    {
        var database = databases.Require(new DatabaseName(Required(call, "database")), 404);
        var table = database.Require(new TableName(Required(call, "table")), 404);
        if (call.Caller.Node is { } node && !IsSentTo(new NodeName(node), database, table.Name))
            throw new OperationError(403, $"Table '{table.Name}' does not replicate to {node} in full");
        if (call.Fields.Element("keys") is not { ValueKind: JsonValueKind.Array } keys || keys.GetArrayLength() > KeyLookupPolicy.MostKeys)
            throw OperationError.Bad($"'keys' must be a list of at most {KeyLookupPolicy.MostKeys} keys");

        database.RequireReplica(ReplicaUse.TrustAbsence, table);
        if (database.Engine.Positions is { Through.IsEmpty: true } or { Since: not null } || !ReplicaState.IsFilledByCopy(table))
            throw new OperationError(503, $"This node may not have all keys of '{table.Name}'");
        using var view = database.OpenView();
        return Answer(new { Exists = keys.EnumerateArray().Select(key => view.ReadRow(table, KeyOf(key))?.IsSeen(view.Now) == true) });
    }

    private bool IsSentTo(NodeName peer, IDatabaseHandle database, TableName table) =>
        members.Current.Plan.Find(peer) is { } plan && LocalTables.MayPass(database.Engine.Catalog, table, plan.SendsFor(database.Name));

    /// <summary>Answers only about the databases that the caller names, so that it learns of no others.</summary>
    private OperationAnswer ListIncomplete(OperationCall call)
    {
        if (call.Fields.Element("databases") is not { ValueKind: JsonValueKind.Array } names) throw OperationError.Bad("'databases' must be a list");
        var incomplete = databases.All.Where(database => database.Replica().GapFor(ReplicaUse.Count) == ReplicaGap.Rows)
            .Select(database => database.Name).Concat(databases.Closed).Select(name => name.Value);
        return Answer(new { Incomplete = incomplete.Intersect(names.EnumerateArray().Select(name => name.ToString())) });
    }
}
