using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.Callers;

/// <summary>Says which writes can be repeated, and what may be done where no node knows what became of the first attempt.</summary>
internal static class RepeatRules
{
    public const string Operations = "insert, update, upsert, delete, transaction, publish and sql";

    private static readonly JsonDocumentOptions Deep = new() { MaxDepth = OperationFields.MaxDepth };

    public static bool Serves(string? operation) => operation is "insert" or "update" or "upsert" or "delete" or "transaction" or "publish" or "sql";

    /// <summary>
    /// Whether two runs leave what one leaves. Additions, generated keys and messages would count twice, a condition may hold a second time, and an agreed
    /// table promises each write one place in its order.
    /// </summary>
    /// <param name="find">Null: there is no such table.</param>
    public static bool IsHarmlessTwice(OperationFields fields, Func<DatabaseName, TableName, TableDefinition?> find)
    {
        IEnumerable<WriteArguments> steps = fields.Text("operation") switch
        {
            "insert" => [WriteArguments.Parse(fields, WriteMode.Insert)],
            "update" => [WriteArguments.Parse(fields, WriteMode.Update)],
            "upsert" => [WriteArguments.Parse(fields, WriteMode.Upsert)],
            "delete" => [WriteArguments.Parse(fields, WriteMode.Delete)],
            "transaction" => TransactionArguments.Parse(fields).Steps.Select(step => step.Arguments),
            _ => [],
        };
        return steps.Any() && steps.All(step => find(step.Database, step.Table) is { } table && IsHarmlessTwice(step, table));
    }

    /// <summary>Whether an answer tells of a skipped record, which the first attempt may have written or deleted.</summary>
    public static bool HasSkips(JsonElement answer) =>
        (answer.TryGetProperty("skipped_hashes", out var skipped) && skipped.GetArrayLength() > 0)
        || (answer.TryGetProperty("results", out var results) && results.EnumerateArray().Any(HasSkips));

    /// <summary>Whether a refusal says that the node could not take the write, and is certain that nothing of it is kept.</summary>
    public static bool LeftNothing(int status, ReadOnlySpan<byte> answer) =>
        status is 503 or 507 && answer.IndexOf("may or may not"u8) < 0 && answer.IndexOf("is not known"u8) < 0;

    private static bool IsHarmlessTwice(WriteArguments step, TableDefinition table)
    {
        if (step.Mode is WriteMode.Publish or WriteMode.Check || table.IsAgreed) return false;
        if (step.Mode == WriteMode.Delete) return true;
        using var records = JsonDocument.Parse(step.Items, Deep);
        return records.RootElement.EnumerateArray().All(record =>
            record.ValueKind == JsonValueKind.Object && record.TryGetProperty(table.PrimaryKey, out var key) && key.ToString().Length > 0
            && !record.EnumerateObject().Any(attribute => attribute.Value.ValueKind == JsonValueKind.Object
                && attribute.Value.TryGetProperty("__op__", out _)));
    }
}
