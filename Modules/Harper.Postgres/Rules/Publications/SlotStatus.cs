using Harper.Core.Commit;
using Harper.Core.TransactionLog;

namespace Harper.Core.Sql.Postgres;

/// <summary>A slot as one node sees it.</summary>
/// <param name="Gap">Why this node cannot serve it, or null.</param>
/// <param name="LagSeconds">The age of the oldest unconfirmed transaction. Null if this node does not have that log.</param>
internal sealed record SlotStatus(string Database, ReplicationSlot Slot, string? Gap = null, double? LagSeconds = null)
{
    private const int ScannedBytes = 64 << 10;

    public static SlotStatus Of(ReplicationSlot slot, IDatabaseEngine engine, string self, double now)
    {
        var status = new SlotStatus(engine.Name.Value, slot);
        if ((slot.Node ?? self) != self || LogCursor.IsFiltered(engine.Positions) || slot.Confirmed == 0) return status;
        if (slot.FindGap(engine) is { } gap) return status with { Gap = gap };

        // Storing a confirmation is a commit itself, which must not count as lag.
        var oldest = now;
        foreach (var entry in engine.ReadLog(slot.Confirmed, ScannedBytes).Transactions)
        {
            oldest = entry.Position;
            if (LogCursor.PositionOf(entry, slot) is var position && position <= slot.Confirmed) continue;
            if (!IsSlotWrite(entry)) break;
            slot = slot with { Confirmed = position };
        }

        var isCurrent = slot.Confirmed >= slot.EndOf(engine.Positions);
        return status with { Slot = slot, LagSeconds = isCurrent ? 0 : Math.Max(0, now - oldest) / 1000 };
    }

    public static bool IsSlotWrite(LoggedTransaction entry) => entry.Changes is [{ Change: var only }] && ReplicationSlot.IsRow(only.Table, only.Key);
}
