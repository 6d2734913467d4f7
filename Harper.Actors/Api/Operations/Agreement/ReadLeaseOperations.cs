using System.Text.Json;
using Harper.Actors.Agreement;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Actors.Operations.Consensus;

/// <summary>Turns read leases on or off for a table or a database.</summary>
internal sealed class ReadLeaseOperations(DataAccess data) : IOperationFamily
{
    public IEnumerable<OperationEntry> Entries =>
    [
        new("set_read_leases", OperationAccess.SuperUser, SetAsync) { Forwardable = true },
        new(ReadLeaseOptIn.Operation, OperationAccess.Node, ConfirmAsync),
    ];

    private ReadLeaseOptIn OptIn => data.Writes.Agreed!.LeaseOptIn;

    private async ValueTask<OperationAnswer> ConfirmAsync(OperationCall call, CancellationToken cancellation)
    {
        if (call.Fields.Text("database") is { } database && call.Fields.Element("tables") is { ValueKind: JsonValueKind.Array } names)
        {
            var tables = names.EnumerateArray().Select(name => new TableName(name.ToString())).ToList();
            await OptIn.AnswerAsync(new DatabaseName(database), tables, cancellation).ConfigureAwait(false);
        }

        return OperationAnswer.Message("Confirmed");
    }

    private async ValueTask<OperationAnswer> SetAsync(OperationCall call, CancellationToken cancellation)
    {
        var check = new FieldCheck(call.Fields);
        var name = new DatabaseName(check.Database());
        var table = call.Fields.Has("table") ? check.RequiredName("table") : null;
        var setting = call.Fields.IsNull("enabled") ? null : check.Flag("enabled");
        if (!call.Fields.Has("enabled")) check.Problem("'enabled' is required");
        check.Throw();
        DatabaseLookup.RefuseSystem(name);
        var database = data.Databases.Require(name, 404);
        var outcome = setting switch { true => "on", false => "off", null => "reset" };
        var answer = OperationAnswer.Message($"Read leases are {outcome} for '{(table is null ? name.Value : $"{name}.{table}")}'");
        if (table is null)
        {
            if (call.Origin != CallOrigin.Socket) await SetForDatabaseAsync(call, database, setting, cancellation).ConfigureAwait(false);
            return answer;
        }

        var optsIn = await SetForTableAsync(call, database, new TableName(table), setting, cancellation).ConfigureAwait(false);
        return optsIn ? answer with { AfterForwarding = () => OptIn.ConfirmAsync(name, [new TableName(table)], cancellation) } : answer;
    }

    /// <returns>Whether the other nodes have to confirm the setting.</returns>
    private async Task<bool> SetForTableAsync(OperationCall call, IDatabaseHandle database, TableName name, bool? setting, CancellationToken cancellation)
    {
        var table = database.Require(name, 404);
        if (setting == true && !table.IsAgreed) throw OperationError.Bad(ReadLeaseOption.NeedsConsistency(name.Value));
        if (table.Declaration is null && call.Origin != CallOrigin.Socket && !call.Fields.Has(ReplicatedFlag.Name) && data.SharesAgreedTables())
            throw OperationError.Bad("Every node needs the setting of a table, or it goes on serving stale reads: send 'replicated': true");
        var optsIn = call.Origin != CallOrigin.Socket && table.IsAgreed && (setting ?? database.Engine.Catalog.Schema.Database.ReadLeases) == true;
        if (optsIn) await OptIn.RequireAllNodesAsync(cancellation).ConfigureAwait(false);
        var result = await database.CommitAsync(new CommitRequest.Schema([new SchemaEdit.SetReadLeases(name, setting)])).ConfigureAwait(false);
        if (result is CommitResult.Rejected) WriteResult.Of(result).OrThrow();
        return optsIn;
    }

    /// <summary>The setting is part of the database's declaration, which Raft brings to every node.</summary>
    private async Task SetForDatabaseAsync(OperationCall call, IDatabaseHandle database, bool? setting, CancellationToken cancellation)
    {
        if (database.Engine.Catalog.HasAgreedTables) await data.Writes.Agreed!.CatchUpAsync(database, cancellation).ConfigureAwait(false);
        var schema = database.Engine.Catalog.Schema;
        if ((schema.Database.ReadLeases ?? false) == (setting ?? false))
        {
            // An earlier call may have failed after it had stored the setting.
            if (setting == true)
                await OptIn.ConfirmAsync(database.Name, ReadLeaseOption.TablesOf(database.Engine.Catalog), cancellation).ConfigureAwait(false);
            return;
        }

        var (writes, _) = data.Writes.Begin(database.Name, 404);
        foreach (var write in PendingSchema.None.With(schema, schema.With(schema.Database with { ReadLeases = setting })).Writes) writes.Add(write);
        await data.CommitAsync(call.Caller, database, writes, default, cancellation).ConfigureAwait(false);
    }
}
