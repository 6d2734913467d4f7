using Harper.Actors.Data;
using Harper.Core.Keys;
using Harper.Core.Rest;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Actors.Resources;

/// <summary>Lets a write pass <c>If-Unmodified-Since</c> in the second of the record's change, if the log shows that this was the only one.</summary>
internal static class DatedWrite
{
    private const int StretchBytes = 64 << 10, MostStretches = 64;

    /// <summary>The condition of a request for the write of one record; null: it writes in any case.</summary>
    public static WriteCondition? ConditionOf(RequestConditions asked, TableAccess table, KeyName key)
    {
        var condition = asked.OfWrite(table.Readable);
        return asked is { Match: null, UnmodifiedSince: { } date } && OnlyChange(table, key.Key, date) is { } version
            ? condition! with { UnmodifiedSince = version } : condition;
    }

    private static double? OnlyChange(TableAccess table, RecordKey key, double date)
    {
        // Where other nodes hold records too, this log may lack a change.
        if (!table.Definition.Allows(TableFeature.Snapshot)) return null;
        using var view = table.Database.OpenView();
        if (view.ReadRow(table.Definition, key)?.Latest.Version is not { } version || version < date || version >= date + RecordDates.Second) return null;
        var after = Math.BitDecrement(date);
        for (var read = 0; read < MostStretches && table.Database.Engine.ReadLog(after, StretchBytes) is { Transactions.IsEmpty: false } stretch; read++)
        {
            if (RecordDates.FirstChange(stretch.Transactions, table.Definition.Name, key, date) is { } first) return first == version ? version : null;
            after = stretch.ReadThrough;
        }

        return null;
    }
}
