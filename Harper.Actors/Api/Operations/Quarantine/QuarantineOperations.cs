using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Operations.Data;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Permissions;

namespace Harper.Actors.Operations.Quarantine;

/// <summary>
/// <c>get_quarantine</c> lists the transactions that this node received and cannot apply. <c>clear_quarantine</c> removes those that will never be applied, once
/// an operator has repaired their rows or does without them. With <c>revive</c> it writes the records that a restore has left there.
/// </summary>
public sealed class QuarantineOperations(IDatabaseDirectory databases) : IOperationFamily
{
    private const int UsualLimit = 100;

    /// <summary>Null: no record can be revived.</summary>
    internal TableWrites? Writes { get; init; }

    public IEnumerable<OperationEntry> Entries =>
    [
        OperationEntry.Of("get_quarantine", OperationAccess.SuperUser, ParseList, List),
        OperationEntry.Of("clear_quarantine", OperationAccess.SuperUser, ParseClear, ClearAsync),
    ];

    private static (DatabaseName? Database, int Limit) ParseList(OperationCall call)
    {
        var check = new FieldCheck(call.Fields);
        DatabaseName? database = call.Fields.Has("database") ? new DatabaseName(check.Database()) : null;
        var limit = check.Count("limit", 1) ?? UsualLimit;
        check.Flag("values");
        check.Throw();
        return (database, limit);
    }

    private static (DatabaseName Database, double? Version) ParseClear(OperationCall call)
    {
        var check = new FieldCheck(call.Fields);
        var database = check.RequiredName("database");
        check.Flag("revive");
        if (call.Fields.Has("timestamp") && call.Fields.Number("timestamp") is null) check.Problem("'timestamp' must be a number, as get_quarantine shows it");
        check.Throw();
        return (new DatabaseName(database), call.Fields.Number("timestamp"));
    }

    private ValueTask<OperationAnswer> List((DatabaseName? Database, int Limit) arguments, OperationCall call, CancellationToken cancellation)
    {
        var withValues = call.Fields.Flag("values");
        if (withValues && !call.Caller.SuperUser) throw OperationError.Forbidden("Only a super_user may read quarantined values: omit 'values'");
        var asked = arguments.Database is { } name ? [databases.Require(name, 404)] : databases.All.OrderBy(database => database.Name.Value, StringComparer.Ordinal).ToList();
        return ValueTask.FromResult(new OperationAnswer(200, writer =>
        {
            var left = arguments.Limit;
            writer.WriteStartArray();
            foreach (var database in asked.TakeWhile(_ => left > 0))
                foreach (var held in call.Caller.SuperUser ? database.Engine.ReadQuarantine(left) : SeenBy(call.Caller, database).Take(left))
                {
                    Write(writer, database.Name, held, withValues);
                    left--;
                }
            writer.WriteEndArray();
        }));
    }

    /// <summary>The changes of the tables that a role may read. A reason may quote any value of its transaction.</summary>
    private static IEnumerable<QuarantinedTransaction> SeenBy(Caller caller, IDatabaseHandle database)
    {
        foreach (var held in database.Engine.ReadQuarantine(int.MaxValue))
        {
            var changes = held.Transaction.Changes.RemoveAll(change => !caller.On(database.Name, change.Table).Granted.HasFlag(Grants.Read));
            if (changes.IsEmpty) continue;
            yield return held.Transaction.Changes.All(change => caller.On(database.Name, change.Table).HasWhole(Grants.Read)) ? held : held with
            {
                Transaction = held.Transaction with { Changes = changes },
                Reason = "(withheld: it may quote values that the role may not read)",
            };
        }
    }

    private async ValueTask<OperationAnswer> ClearAsync((DatabaseName Database, double? Version) arguments, OperationCall call, CancellationToken cancellation)
    {
        var database = databases.Require(arguments.Database, 404);
        if (call.Fields.Flag("revive"))
        {
            if (!call.Caller.SuperUser || Writes is null) throw OperationError.Forbidden("Only a super_user may revive records");
            var revived = await Routing.Revival.RunAsync(database, Writes, arguments.Version, call.Caller.User, cancellation).ConfigureAwait(false);
            return OperationAnswer.Message($"{revived} records revived from the quarantine of database '{arguments.Database}'");
        }

        var cleared = 0L;
        while (await database.CommitOrThrowAsync<CommitResult.Maintained>(new CommitRequest.ClearQuarantine(arguments.Version)).ConfigureAwait(false) is { Count: > 0 } some)
            cleared += some.Count;
        return OperationAnswer.Message($"{cleared} transactions removed from the quarantine of database '{arguments.Database}'");
    }

    private static void Write(Utf8JsonWriter writer, DatabaseName database, QuarantinedTransaction held, bool withValues)
    {
        writer.WriteStartObject();
        writer.WriteString("database", database.Value);
        writer.WriteNumber("timestamp", held.Transaction.Stamp.Version);
        writer.WriteString("node", held.Transaction.Stamp.Origin.Value);
        writer.WriteString("received_from", held.Via.Value);
        writer.WriteString("reason", held.Reason);
        writer.WriteNumber("since", held.At);
        if (held.ReleaseAt is { } release) writer.WriteNumber("applied_at", release);
        else writer.WriteNull("applied_at");
        writer.WriteStartArray("changes");
        foreach (var change in held.Transaction.Changes)
        {
            writer.WriteStartObject();
            writer.WriteString("table", change.Table.Value);
            writer.WritePropertyName("hash_value");
            KeyCodec.WriteJson(change.Key.Span, writer);

            // The system tables contain password hashes and keys.
            if (withValues && !database.IsSystem) QuarantinedValues.Write(writer, change);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
        writer.WriteEndObject();
    }
}
