using Harper.Actors.Databases;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Actors.Writing;

/// <summary>Refuses a write that would remove or edit the end of a device's round, since that round could then run again (ADR 37).</summary>
internal sealed class LastingRounds : WritePolicy
{
    public override bool Concerns(IDatabaseHandle database, WriteList writes)
    {
        if (database.Engine.Catalog.Find(RoundTable.Name) is null) return false;
        for (var at = 0; at < writes.Count; at++)
        {
            if (writes[at].Table == RoundTable.Name && writes[at] is { Mode: not (WriteMode.Put or WriteMode.Insert) } or { ExpiresAt: not null })
                return true;
        }

        return false;
    }

    public override ValueTask<WritePlan?> PlanAsync(PendingWrite write) => throw new OperationError(403, RoundTable.RowsStay);
}
