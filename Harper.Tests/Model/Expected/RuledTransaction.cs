namespace Harper.Tests.Model.Expected;

/// <summary>Says whether the rule of a tenant lets it make a transaction (docs/guides/row-rules.md).</summary>
/// <param name="find">Gives the living record under a key, as it is at the time of the call.</param>
internal sealed class RuledTransaction(
    Tenant tenant, Write[] writes, Func<Table, string, RecordValues?> find, IEnumerable<(Table Table, string Key)> written, int now)
{
    public const string Generated = "(generated)";

    /// <summary>The rows that have not met the rule yet, as they were before.</summary>
    private readonly Dictionary<(Table, string), RecordValues?> _withheld = [];
    private readonly HashSet<(Table, string)> _deleted = [];

    private Surroundings Around => Surroundings.Of((table, key) => _withheld.TryGetValue((table, key), out var old) ? old : find(table, key), written, now);

    /// <summary>Asked before the writes are applied.</summary>
    public bool MayBegin() => writes.All(write =>
    {
        var (row, paths) = (RowOf(write), tenant.PathsOn(write.Table));
        if ((_withheld[row] = find(row.Table, row.Key)) is not { } before) return write.Verb == Verb.Delete || !Inherits(write);
        if (_deleted.Contains(row)) return true;
        if (write.Verb == Verb.Delete) _deleted.Add(row);
        return Writes(write.Table, before) && (write.Verb == Verb.Delete ? paths?.Deletes(before) : paths?.Updates(before, Around)) != false;
    });

    /// <summary>Asked after that. A row counts for the others once it has passed.</summary>
    /// <param name="stored">Gives a record even if it was written with a time in the past.</param>
    public bool MayEnd(Func<Table, string, RecordValues?> stored)
    {
        // Deleting an expired row leaves it stored, but does not write it.
        var open = writes.Where(write => write.Verb != Verb.Delete)
            .Select(RowOf).Distinct().Where(row => stored(row.Table, row.Key) is not null).ToList();
        while (open.RemoveAll(row => Passes(row, stored(row.Table, row.Key)!) && _withheld.Remove(row)) > 0) continue;
        return open.Count == 0;
    }

    private static (Table Table, string Key) RowOf(Write write) => (write.Table, write.Key ?? Generated);

    private bool Writes(Table table, RecordValues record) => tenant.Reads(table, record, Around) && tenant.AlsoWrites(record);

    private bool Passes((Table Table, string Key) row, RecordValues after) => Writes(row.Table, after) && (tenant.PathsOn(row.Table) is not { } paths
        || (_withheld[row] is { } before && !_deleted.Contains(row) ? paths.After(before, after) : paths.Inserts(after)));

    /// <summary>Hidden records name the new team. Those of a spread table are not looked for.</summary>
    private bool Inherits(Write write) => write.Table == Shop.Team && write.Key is not null
        && written.Any(each => !each.Table.IsSpread && tenant.PathsOn(each.Table) is not null && find(each.Table, each.Key) is { } record
            && Surroundings.TeamOf(record) == write.Key && !tenant.Reads(each.Table, record, Around));
}
