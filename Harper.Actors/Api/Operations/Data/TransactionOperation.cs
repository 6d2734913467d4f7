using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Permissions;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Operations.Data;

/// <summary>
/// Writes to several tables of one database, all or none, on every node (R-TXN-20, R-TXN-21). All steps become one commit request. So a step that cannot be
/// prepared or done leaves nothing behind, and the committed writes replicate as one transaction.
/// </summary>
public sealed class TransactionOperation(DataAccess data) : IOperationFamily
{
    public TransactionOperation(TableWrites tables) : this(tables.Alone())
    {
    }

    public IEnumerable<OperationEntry> Entries =>
    [
        OperationEntry.OfRole("transaction", call => TransactionArguments.Parse(call.Fields), Demand, (arguments, call, cancellation) =>
            RunAsync(arguments, call.Caller, cancellation)),
    ];

    private static AccessDemand Demand(TransactionArguments arguments) => new()
    {
        Tables = [.. arguments.Steps.Select(step => DataOperations.DemandOn(step.Arguments))],
        Steps = [.. arguments.Steps.Select(step => step.Arguments.Mode == WriteMode.Check ? "search_by_id" : step.Operation)],
    };

    private async ValueTask<OperationAnswer> RunAsync(TransactionArguments arguments, Caller caller, CancellationToken cancellation)
    {
        var (writes, database) = data.Writes.Begin(arguments.Database, missing: 400);
        (writes.Steps, writes.Derived, writes.Name) = (new WriteSteps(), new ShownValues(data, caller, arguments.Database), caller.WriteName);
        var ends = new int[arguments.Steps.Length];
        for (var index = 0; index < ends.Length; index++)
        {
            try
            {
                if (arguments.Steps[index].Arguments.Mode == WriteMode.Check) AddCheck(arguments.Steps[index], caller, database, writes);
                else data.Writes.Add(arguments.Steps[index].Arguments, database, writes);
            }
            catch (OperationError error)
            {
                writes.Release();
                throw TransactionArguments.AtStep(index, error);
            }
            writes.Steps.Add(ends[index] = writes.Count, arguments.Steps[index].MaySkip);
        }
        var result = await data.CommitAsync(caller, database, writes, arguments.Confirmation, cancellation).ConfigureAwait(false);
        return Answer(arguments, writes, result, ends);
    }

    private static void AddCheck(TransactionStep step, Caller caller, IDatabaseHandle database, WriteList writes)
    {
        DatabaseLookup.RefuseSystem(database.Name);
        var table = new TableAccess(database, database.Require(step.Arguments.Table, 400), caller);
        var json = new Utf8JsonReader(step.Arguments.Items.Span);
        json.Read();
        try
        {
            var (key, condition) = (KeyName.Of(ref json, table.Definition.KeyCastType), WriteCondition.AsRead(step.Version, table.Readable));
            writes.Add(new LocalWrite(table.Definition.Name, key.Key, WriteMode.Check, EncodedRecord.Empty) { Condition = condition }, key.Sent);
        }
        catch (KeyFormatException error)
        {
            throw OperationError.Bad(error.Message);
        }
    }

    private static OperationAnswer Answer(TransactionArguments arguments, WriteList writes, CommitResult.Written result, int[] ends) => new(200, json =>
    {
        json.WriteStartObject();
        json.WriteString("message", $"committed {ends.Length} operations in one transaction");
        json.WriteStartArray("results");
        for (int index = 0, first = 0; index < ends.Length; first = ends[index++])
        {
            var step = arguments.Steps[index];
            json.WriteStartObject();
            json.WriteString("operation", step.Operation);
            json.WriteString("table", step.Arguments.Table.Value);
            if (step.Arguments.Mode != WriteMode.Check) WriteAnswer.WriteProperties(json, step.Arguments.Mode, writes, result, first, ends[index] - first);
            json.WriteEndObject();
        }
        json.WriteEndArray();
        WriteAnswer.WriteExtras(json, result, withTable: true);
        json.WriteEndObject();
    });
}
