using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.Callers;

/// <summary>Says which doubtful repeats the leader can settle, because it decides each name once.</summary>
internal static class DecidedRepeats
{
    /// <summary>For a write of one record under a known key. Null: the table is not agreed.</summary>
    public static DoubtfulRepeat? Judge(TableDefinition table) => table.IsAgreed ? DoubtfulRepeat.Decided : null;

    /// <summary>Null: the write names no agreed table.</summary>
    public static DoubtfulRepeat? Judge(OperationFields fields, WriteArguments[] steps, List<TableDefinition> tables)
    {
        if (!tables.Exists(table => table.IsAgreed)) return null;

        // Messages without a record stay on this node, and a caller who acts for another loses the name.
        var reachesLeader = steps.Any(step => step.Mode is not (WriteMode.Publish or WriteMode.Check)) || steps.All(step => step.Mode == WriteMode.Check);
        return reachesLeader && tables.TrueForAll(table => table.IsAgreed) && !fields.Has("impersonate") ? DoubtfulRepeat.Decided : DoubtfulRepeat.Refused;
    }
}
