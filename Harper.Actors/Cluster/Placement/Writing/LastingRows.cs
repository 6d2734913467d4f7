using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.SignIn;
using Harper.Core.Transactions;

namespace Harper.Actors.Writing;

/// <summary>Refuses the writes that would end a row of a table whose rows must stay, at once or by an expiry.</summary>
internal sealed class LastingRows(Func<IDatabaseHandle, bool> isIn, TableName table, Func<WriteMode, bool> ends, string refusal) : WritePolicy
{
    /// <summary>Somebody else could take the name of a person who was removed, and with it the rows (ADR 33).</summary>
    public static readonly LastingRows People =
        new(static database => database.Name == DatabaseName.Access, Person.Table, static mode => mode == WriteMode.Delete, Person.NamesStay);

    /// <summary>A device's round could run again if its end were removed or edited (ADR 37).</summary>
    public static readonly LastingRows Rounds = new(
        static database => database.Engine.Catalog.Find(RoundTable.Name) is not null, RoundTable.Name,
        static mode => mode is not (WriteMode.Put or WriteMode.Insert), RoundTable.RowsStay);

    public override bool Concerns(IDatabaseHandle database, WriteList writes)
    {
        if (!isIn(database)) return false;
        for (var at = 0; at < writes.Count; at++)
            if (writes[at].Table == table && (ends(writes[at].Mode) || writes[at].ExpiresAt is not null)) return true;
        return false;
    }

    public override ValueTask<WritePlan?> PlanAsync(PendingWrite write) => throw new OperationError(403, refusal);
}
