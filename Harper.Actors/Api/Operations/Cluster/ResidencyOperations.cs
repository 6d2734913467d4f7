using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Operations;
using Harper.Actors.Residency;
using Harper.Core.Operations;
using Harper.Core.Residency;

namespace Harper.Actors.Cluster;

/// <summary>Says where the records of a table shall lie, and shows where they do.</summary>
internal sealed class ResidencyOperations(IDatabaseDirectory databases, SpreadTables tables, IOperationFamily borders) : IOperationFamily
{
    public IEnumerable<OperationEntry> Entries =>
    [
        OperationEntry.Of("set_residency", OperationAccess.SuperUser, call => TableArguments.Parse(call.Fields), (table, call, _) => SetAsync(table, call.Fields)),
        new("residency_status", OperationAccess.SuperUser, (call, cancellation) => new(Status(call.Fields, cancellation))) { Forwardable = true },
        .. borders.Entries,
    ];

    private async ValueTask<OperationAnswer> SetAsync(TableArguments arguments, OperationFields fields)
    {
        var rule = ResidencyRule.Read(fields) ?? throw OperationError.Bad("'replicateTo' or 'residency' is required; 'replicateTo': 0 brings every record back to every node");

        // A node that holds no record may not have heard of the attribute yet by which the table is placed already.
        if (rule.By is { } by && databases.Require(arguments.Database, 404).Require(arguments.Table, 404) is var known
            && known.Find(by) is null && known.Residency?.Rule.By != by)
            throw OperationError.Bad($"'by' names '{by}', which is no attribute of '{arguments.Database}.{arguments.Table}'");
        await tables.SetRuleAsync(arguments.Database, arguments.Table, rule).ConfigureAwait(false);
        foreach (var table in tables.All.Where(table => table.Database.Name == arguments.Database && table.Name == arguments.Table))
            await table.Routed.Steering.GoOnAloneAsync().ConfigureAwait(false);
        return OperationAnswer.Message($"residency of '{arguments.Database}.{arguments.Table}' successfully set; 'residency_status' shows the records moving");
    }

    private OperationAnswer Status(OperationFields fields, CancellationToken cancellation)
    {
        var chosen = tables.All;
        if (fields.Has("database") || fields.Has("table"))
        {
            var database = databases.Require(DatabaseArguments.Parse(fields).Database, 404);
            var only = fields.Has("table") ? database.Require(TableArguments.Parse(fields).Table, 404) : null;
            chosen = chosen.Where(table => table.Database == database && (only is null || table.Name == only.Name));
        }

        var shown = chosen.OrderBy(table => table.ToString(), StringComparer.Ordinal)
            .Select(table => (Table: table, Held: fields.Flag("exact_count") ? CountHeld(table, cancellation) : null)).ToList();
        return new OperationAnswer(200, json =>
        {
            json.WriteStartObject();
            json.WriteStartArray("tables");
            foreach (var (table, held) in shown) ResidencyReport.Write(json, table, held);
            json.WriteEndArray();
            json.WriteEndObject();
        });
    }

    private static long? CountHeld(SpreadTable table, CancellationToken cancellation)
    {
        using var view = table.Database.OpenView();
        if (table.In(view.Catalog) is not { } definition) return null;
        using var rows = view.ScanRows(definition);
        var held = 0L;
        while (rows.MoveNext())
        {
            cancellation.ThrowIfCancellationRequested();
            if (rows.Row.IsSeen(view.Now) && PartialRow.IsWhole(rows.Row.Value)) held++;
        }

        return held;
    }
}
