using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Schema;

namespace Harper.Core.Commit;

/// <summary>Decides whether this node can accept a write to an eventually consistent SQL table now (ADR 68).</summary>
internal static class EventualGuard
{
    public static CommitResult.Rejected? Refuse(CommitGroup group, CommitRequest.Local request, TableDefinition table)
    {
        if (table.Declaration is not { Placement.IsByCluster: false }) return null;
        if (FenceOf(group.State.Schema, table) is { } fence)
        {
            var message = $"Nothing was written, because DDL is rewriting '{table.Name}': retry when this node has received its outcome";
            return new(CommitRejection.Overloaded, message) { State = IndexNotReady.State, BlockedBy = fence };
        }

        if (table.HasLocalConstraints && request.Holders is { IsEverywhere: false })
            return new(CommitRejection.InvalidValue, table.Refuses(TableFeature.WishedReplicas)!);
        if (table.HasLocalConstraints && !new ReplicaState(group.Positions).Allows(ReplicaUse.Read, table)) return LacksRows(group, table);
        return EarlyRows.RefuseWrite(group.Positions, table);
    }

    public static CommitResult.Rejected LacksRows(CommitGroup group, TableDefinition table) => new(
        CommitRejection.Overloaded,
        $"The constraints of '{table.Name}' depend on rows that this node may lack. {ReplicaErrors.Describe(group.State.Name, group.Positions)}");

    private static TableName? FenceOf(DatabaseSchema schema, TableDefinition table)
    {
        for (var index = 0; index < schema.Fences.Count; index++)
            if (schema.Fences[index].Name == table.Name.Value) return new TableName(schema.Fences[index].StagedAs!);
        return null;
    }
}
