using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.Callers;

/// <summary>What became of a named write, where its status does not say it.</summary>
internal enum WriteOutcomeKind
{
    Ran,

    /// <summary>An earlier attempt has run, and this is its answer.</summary>
    Replayed,

    /// <summary>This attempt has changed nothing, and another node may take it.</summary>
    Untouched,

    /// <summary>This attempt has come or waited too long, and has changed nothing.</summary>
    Late,

    /// <summary>The node cannot tell what became of this attempt, and a repeat may find out.</summary>
    Undecided,

    /// <summary>No node can tell whether an earlier attempt has run.</summary>
    Unknown,

    /// <summary>A browser may send this write to several nodes, so it runs only when it names the node that lets one of them go on.</summary>
    NeedsArbiter,
}

/// <summary>What a client knows of earlier attempts of its write.</summary>
internal enum Attempt
{
    First,

    /// <summary>The client knows of none, but its browser may have sent the request a moment before, on a connection that broke.</summary>
    PerhapsResent,
    Repeat,
}

/// <summary>What is done with a repeat when a member cannot tell whether it has run the write.</summary>
internal enum DoubtfulRepeat
{
    Refused,

    /// <summary>It runs, because two runs leave the records that one leaves. The writer refuses it if it would undo a write between them.</summary>
    Harmless,

    /// <summary>It goes to the leader, who decides each name once.</summary>
    Decided,
}

/// <summary>Says which writes can be repeated, and what may be done where no node knows what became of the first attempt.</summary>
internal static class RepeatRules
{
    public const string Operations = "insert, update, upsert, delete, transaction, publish and sql";

    private static readonly JsonDocumentOptions Deep = new() { MaxDepth = OperationFields.MaxDepth };

    public static bool Serves(string? operation) => operation is "insert" or "update" or "upsert" or "delete" or "transaction" or "publish" or "sql";

    /// <param name="find">Null: there is no such table.</param>
    public static DoubtfulRepeat Judge(OperationFields fields, Func<DatabaseName, TableName, TableDefinition?> find)
    {
        WriteArguments[] steps = fields.Text("operation") switch
        {
            "insert" => [WriteArguments.Parse(fields, WriteMode.Insert)],
            "update" => [WriteArguments.Parse(fields, WriteMode.Update)],
            "upsert" => [WriteArguments.Parse(fields, WriteMode.Upsert)],
            "delete" => [WriteArguments.Parse(fields, WriteMode.Delete)],
            "transaction" => [.. TransactionArguments.Parse(fields).Steps.Select(step => step.Arguments)],
            _ => [],
        };
        var tables = steps.Select(step => find(step.Database, step.Table)).OfType<TableDefinition>().ToList();
        if (steps.Length == 0 || tables.Count < steps.Length || !steps.Zip(tables, HasKeys).All(has => has)) return DoubtfulRepeat.Refused;
        return DecidedRepeats.Judge(fields, steps, tables) ?? (steps.All(IsPlain) ? DoubtfulRepeat.Harmless : DoubtfulRepeat.Refused);
    }

    /// <summary>Whether an answer tells of a skipped record, which the first attempt may have written or deleted.</summary>
    public static bool HasSkips(JsonElement answer) =>
        (answer.TryGetProperty("skipped_hashes", out var skipped) && skipped.GetArrayLength() > 0)
        || (answer.TryGetProperty("results", out var results) && results.EnumerateArray().Any(HasSkips));

    /// <summary>What an answer says of its attempt. A fault of the node (500) and a missed deadline (504) are final, so a repeat gets them again.</summary>
    public static WriteOutcomeKind OutcomeOf(int status, WriteCase outcome) => outcome switch
    {
        WriteCase.Refused when status == 408 => WriteOutcomeKind.Late,
        WriteCase.Unavailable or WriteCase.Replan => WriteOutcomeKind.Untouched,
        WriteCase.Unknown when status is 502 or 503 or 507 => WriteOutcomeKind.Undecided,
        _ => WriteOutcomeKind.Ran,
    };

    /// <summary>Each attempt would generate other keys.</summary>
    private static bool HasKeys(WriteArguments step, TableDefinition table) => step.Mode is WriteMode.Publish or WriteMode.Check or WriteMode.Delete
        || AllRecords(step, record => record.TryGetProperty(table.PrimaryKey, out var key) && key.ToString().Length > 0);

    /// <summary>Additions and messages would count twice, and a condition may hold a second time.</summary>
    private static bool IsPlain(WriteArguments step) => step.Mode == WriteMode.Delete || (step.Mode is not (WriteMode.Publish or WriteMode.Check)
        && AllRecords(step, record => !record.EnumerateObject().Any(attribute => IsAddition(attribute.Value))));

    public static bool IsAddition(JsonElement value) => value.ValueKind == JsonValueKind.Object && value.TryGetProperty("__op__", out _);

    private static bool AllRecords(WriteArguments step, Func<JsonElement, bool> holds)
    {
        using var records = JsonDocument.Parse(step.Items, Deep);
        return records.RootElement.EnumerateArray().All(record => record.ValueKind == JsonValueKind.Object && holds(record));
    }
}
