using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Core.Constraints;

/// <summary>The refusal of a write whose constraint needs an index that is still being built. A leader sends only the message, so that identifies it.</summary>
internal static class IndexNotReady
{
    private const string Prefix = "Nothing was written, because a constraint needs an index that is still being built";

    public static OperationError Error(TableDefinition table) => new(503, $"{Prefix} on '{table.Name}': try again");

    public static bool Is(string message) => message.StartsWith(Prefix, StringComparison.Ordinal);
}
