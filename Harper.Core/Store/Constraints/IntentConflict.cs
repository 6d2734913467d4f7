using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Core.Constraints;

/// <summary>The refusal of a write that meets another transaction's write intents. Only its message travels from the leader.</summary>
internal static class IntentConflict
{
    private const string Words = "Nothing was written, because a large transaction has locked rows";

    public static string MessageOf(TableName intents) =>
        $"{Words} of '{HiddenTables.TargetOf(intents)}': try again when it has ended ({HiddenTables.IdOf(intents)})";

    public static OperationError Error(TableName intents) => new OperationError(503, MessageOf(intents)) { RetryAfterSeconds = 1 }.Unwritten();

    /// <summary>The intent table that a refusal names, or null if it has ended.</summary>
    public static TableName? FindIn(DatabaseCatalog catalog, string message) =>
        WriteIntents.In(catalog).FirstOrDefault(table => MessageOf(table.Name) == message)?.Name;

    public static bool Is(string message) => message.StartsWith(Words, StringComparison.Ordinal);
}
