using System.Globalization;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Jobs;
using Harper.Actors.Residency;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Json;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;

namespace Harper.Actors.Operations.Logs;

/// <summary>Operations to read and trim this node's transaction log (R-LOG-01 to 03). Trimming does not affect other nodes (R-NRP-13).</summary>
public sealed class LogOperations(IDatabaseDirectory databases, IJobs jobs) : IOperationFamily
{
    /// <summary>Null: no table is routed.</summary>
    internal SpreadTables? Spread { get; init; }

    public IEnumerable<OperationEntry> Entries =>
    [
        OperationEntry.Of("read_audit_log", OperationAccess.SuperUser, LogArguments.ParseAudit, Read),
        OperationEntry.Of("read_transaction_log", OperationAccess.SuperUser, LogArguments.ParseTransactions, Read),
        OperationEntry.Of("delete_audit_logs_before", OperationAccess.SuperUser, ParseTrim, TrimAsync),
        OperationEntry.Of("delete_transaction_logs_before", OperationAccess.SuperUser, ParseTrim, TrimAsync),
    ];

    private static (DatabaseName Database, TableName Table, double Before) ParseTrim(OperationCall call)
    {
        var check = new FieldCheck(call.Fields);
        var database = check.Database();
        var table = check.RequiredName("table");
        if ((call.Fields.Number("timestamp") ?? NumberIn(call.Fields.Text("timestamp"))) is not { } before)
        {
            before = 0;
            check.Problem(call.Fields.Has("timestamp") ? "'timestamp' must be a number" : "'timestamp' is required");
        }

        check.Throw();
        return (new DatabaseName(database), new TableName(table), before);
    }

    private static double? NumberIn(string? text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && double.IsFinite(number) ? number : null;

    private ValueTask<OperationAnswer> Read(LogArguments arguments, OperationCall call, CancellationToken cancellation)
    {
        var database = databases.Require(arguments.Database, 404);
        var table = database.Require(arguments.Table, 404);
        if (arguments.Database.IsSystem && arguments.Table.Value is "hdb_user" or "hdb_shared_account")
            throw OperationError.Forbidden(
                $"The log of 'system.{arguments.Table}' holds the hashes of passwords, and is not shown: list_users has the present users");
        if (arguments.Database == DatabaseName.Access)
            throw OperationError.Forbidden($"The log of '{arguments.Database}' holds keys and the hashes of passwords, and is not shown: see list_people");
        var keys = arguments.Search == AuditSearch.HashValue ? RecordKeys.ReadNames(call.Fields.Raw("search_values")!.Value, table.KeyCastType) : [];
        var readable = !call.Caller.SuperUser && new TableAccess(database, table, call.Caller).Readable is { } names
            ? new JsonSelection(names, absentAsNull: false) : null;

        // The log may still have the changes of a dropped table of this name. A renamed table keeps its history.
        arguments = arguments with { From = Math.Max(arguments.From, table.Declaration?.Life.Began ?? table.Began) };
        var answer = new LogAnswer(database, arguments, keys, table.KeyType, readable) { Routed = Spread?.RoutedOf(database, table.Name) };
        return ValueTask.FromResult(OperationAnswer.Streamed(answer.WriteAsync));
    }

    /// <summary>Log entries are whole transactions, so trimming a table's log trims the log of its whole database.</summary>
    private async ValueTask<OperationAnswer> TrimAsync(
        (DatabaseName Database, TableName Table, double Before) arguments, OperationCall call, CancellationToken cancellation)
    {
        var database = databases.Require(arguments.Database, 404);
        database.Require(arguments.Table, 404);
        return await OperationAnswer.AsJobAsync(jobs, call, async (_, stopping) =>
        {
            var deleted = 0L;
            // One commit trims only a bounded stretch of the log.
            while (await database.CommitOrThrowAsync<CommitResult.Maintained>(new CommitRequest.TrimLog(Math.BitDecrement(arguments.Before)))
                .ConfigureAwait(false) is { Count: > 0 } trimmed)
            {
                deleted += trimmed.Count;
                stopping.ThrowIfCancellationRequested();
            }
            return $"{deleted} transactions deleted from the log of database '{arguments.Database}'. Successfully completed";
        }).ConfigureAwait(false);
    }
}
