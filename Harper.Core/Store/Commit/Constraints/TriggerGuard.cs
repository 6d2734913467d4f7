using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Core.Commit;

/// <summary>
/// Only a PostgreSQL session can run a trigger, so the leader refuses any other write that should fire one. It decides by its own schema,
/// and so also stops a node that has not heard of the trigger yet (ADR 55).
/// </summary>
internal static class TriggerGuard
{
    /// <param name="cause">Names the write in the error.</param>
    public static void Refuse(TableDeclaration table, TriggerEvents operation, string cause)
    {
        if (table.StagedAs is not null) return;
        foreach (var trigger in table.AllTriggers)
        {
            if (!trigger.FiresOn(operation, isReplica: false)) continue;
            throw OperationError.Bad($"{cause} would bypass the {operation.ToString().ToUpperInvariant()} trigger '{trigger.Name}' "
                + $"of table '{table.Name}': write through the PostgreSQL port, or disable the trigger");
        }
    }
}
