using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Transactions;

namespace Harper.Core.Operations.Writes;

/// <summary>One step of a transaction.</summary>
public sealed record TransactionStep(string Operation, WriteArguments Arguments)
{
    /// <summary>A key that an insert finds taken, or that an update or a delete does not find, is passed over instead of aborting the transaction.</summary>
    internal bool MaySkip { get; init; }

    /// <summary>For a check, whose items are one key: the version that the record must have; null: there must be no record.</summary>
    internal string? Version { get; init; }
}

/// <summary>Several writes to several tables of one database (R-TXN-20). Every step is parsed before the first is prepared.</summary>
public sealed record TransactionArguments(DatabaseName Database, ImmutableArray<TransactionStep> Steps)
{
    public ConfirmationWish Confirmation { get; init; }

    public static TransactionArguments Parse(OperationFields fields)
    {
        var check = new FieldCheck(fields);
        var database = check.Database();
        if (fields.Raw("operations") is not { } operations) check.Problem("'operations' is required");
        else if (operations.Span[0] != (byte)'[') check.Problem("'operations' must be an array");
        if (fields.IsGiven("expiresAt")) check.Problem("'expiresAt' belongs into each of the 'operations' whose records are to expire");
        var confirmation = ConfirmationWish.Parse(check, fields);
        var maySkip = check.Flag(WriteSteps.Allowance) ?? false;
        check.Throw();
        return new TransactionArguments(new DatabaseName(database), ReadSteps(fields.Raw("operations")!.Value, database, maySkip)) { Confirmation = confirmation };
    }

    /// <summary>Adds the number of the step to an error, so that the caller knows which one failed.</summary>
    public static OperationError AtStep(int index, OperationError error) =>
        new(error.Status, $"operations[{index}]: {error.Message}") { RetryAfterSeconds = error.RetryAfterSeconds, Case = error.Unwritten().Case };

    private static ImmutableArray<TransactionStep> ReadSteps(ReadOnlyMemory<byte> operations, string database, bool maySkip)
    {
        var steps = ImmutableArray.CreateBuilder<TransactionStep>();
        var json = new Utf8JsonReader(operations.Span, new JsonReaderOptions { MaxDepth = OperationEnvelope.MaxDepth });
        json.Read();
        while (json.Read() && json.TokenType != JsonTokenType.EndArray)
        {
            var start = (int)json.TokenStartIndex;
            json.Skip();
            try
            {
                steps.Add(ReadStep(operations[start..(int)json.BytesConsumed], database, maySkip));
            }
            catch (OperationError error)
            {
                throw AtStep(steps.Count, error);
            }
        }
        if (steps.Count == 0) throw OperationError.Bad("'operations' must contain at least 1 items");
        return steps.ToImmutable();
    }

    private static TransactionStep ReadStep(ReadOnlyMemory<byte> json, string database, bool maySkip)
    {
        var fields = OperationFields.ParseObject(json);
        UnsupportedFields.Refuse(fields.Text("operation") ?? "", fields);
        var operation = fields.Text("operation");
        var mode = operation switch
        {
            "insert" => WriteMode.Insert,
            "update" => WriteMode.Update,
            "upsert" => WriteMode.Upsert,
            "delete" => WriteMode.Delete,
            "publish" => WriteMode.Publish,
            "check" => WriteMode.Check,
            null => throw OperationError.Bad("'operation' is required"),
            _ => throw OperationError.Bad($"'{operation}' cannot be part of a transaction: use insert, update, upsert, delete, publish or check"),
        };
        if (fields.Has("database") && fields.Text("database") != database)
            throw OperationError.Bad($"a transaction stays in one database, and this one is in '{database}'");
        if (mode == WriteMode.Check) return ReadCheck(fields, database);
        if (fields.IsGiven("version")) throw OperationError.Bad("'version' belongs into a 'check' of its own, beside the write");
        var arguments = WriteArguments.Parse(fields, mode);
        if (arguments.Confirmation.Nodes > 0) throw OperationError.Bad("'replicatedConfirmation' belongs beside 'operations': a transaction is confirmed as a whole");
        if (arguments.Confirmation.Holders is { IsEverywhere: false }) throw OperationError.Bad("'replicateTo' belongs beside 'operations': it holds for the whole transaction");
        var check = new FieldCheck(fields);
        maySkip = check.Flag(WriteSteps.Allowance) ?? maySkip;
        check.Throw();
        return new TransactionStep(operation, arguments with { Database = new DatabaseName(database) }) { MaySkip = maySkip };
    }

    private static TransactionStep ReadCheck(OperationFields fields, string database)
    {
        var check = new FieldCheck(fields);
        var table = check.RequiredName("table");
        if (!fields.Has("id") || fields.IsNull("id")) check.Problem("'id' is required");
        if (fields.Raw("version") is not { Span: [(byte)'"' or (byte)'n', ..] })
            check.Problem("'version' must be the text that a search with 'versions': true has given, or null for a record that must not exist");
        check.Throw();
        var arguments = new WriteArguments(new DatabaseName(database), new TableName(table), WriteMode.Check, fields.Raw("id")!.Value, null);
        return new TransactionStep("check", arguments) { MaySkip = true, Version = fields.Text("version") };
    }
}
