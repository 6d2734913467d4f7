using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Residency;
using Harper.Core.SignIn;
using Harper.Core.Transactions;

namespace Harper.Actors.Writing;

/// <summary>Refuses a write that would remove a person, since somebody else could then take the name, and with it the rows (ADR 33).</summary>
internal sealed class LastingNames : WritePolicy
{
    public override bool Concerns(IDatabaseHandle database, WriteList writes)
    {
        for (var at = 0; at < writes.Count && database.Name == DatabaseName.Access; at++)
            if (writes[at].Table == Person.Table && writes[at] is { Mode: WriteMode.Delete } or { ExpiresAt: not null }) return true;
        return false;
    }

    public override ValueTask<WritePlan?> PlanAsync(PendingWrite write) => throw new OperationError(403, Person.NamesStay);
}
