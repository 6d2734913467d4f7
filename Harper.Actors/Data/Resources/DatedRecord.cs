using Harper.Actors.Data;
using Harper.Core.Keys;
using Harper.Core.Rest;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Actors.Resources;

/// <summary>Judges the dates of a request by the row and the log. A date within the second of a change serves if that change was the only one.</summary>
internal static class DatedRecord
{
    private const int StretchBytes = 64 << 10, MostStretches = 64;

    /// <summary>The condition of a request for the write of one record; null: it writes in any case.</summary>
    public static WriteCondition? ConditionOf(RequestConditions asked, TableAccess table, KeyName key)
    {
        var condition = asked.OfWrite(table.Readable);
        return asked is { Match: null, UnmodifiedSince: { } date } && OnlyChange(table, key.Key, date) is { } version
            ? condition! with { UnmodifiedSince = version } : condition;
    }

    /// <summary>Whether the reader's <c>If-Modified-Since</c> may pass over a change of the record that has just been found.</summary>
    public static bool MayHideChange(RequestConditions asked, TableAccess table, RecordKey key, double version)
    {
        if (asked is not { NoneMatch: null, ModifiedSince: { } date }) return false;
        using (var view = table.Database.OpenView())
        {
            if (view.ReadRow(table.Definition, key) is not { } row || row.Latest.Version != version
                || !RecordDates.ShowsEveryChange(row, table.Definition, table.Database.Engine.Readable)) return true;
        }

        return version >= date && OnlyChange(table, key, date) != version;
    }

    private static double? OnlyChange(TableAccess table, RecordKey key, double date)
    {
        // Where other nodes hold records too, this log may lack a change.
        if (!table.Definition.Allows(TableFeature.Snapshot)) return null;
        using var view = table.Database.OpenView();
        var version = view.TryRead(table.Definition, key, out var record) ? table.Database.Engine.DateOf(table.Definition, record) : 0;
        if (version < date || version >= date + RecordDates.Second) return null;
        var after = Math.BitDecrement(date);
        for (var read = 0; read < MostStretches && table.Database.Engine.ReadLog(after, StretchBytes) is { Transactions.IsEmpty: false } stretch; read++)
        {
            if (RecordDates.FirstChange(stretch.Transactions, table.Definition.Name, key, date) is { } first) return first == version ? version : null;
            after = stretch.ReadThrough;
        }

        return null;
    }
}
