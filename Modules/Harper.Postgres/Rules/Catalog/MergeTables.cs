using System.Text.Json;
using Harper.Core.Conflicts;
using Harper.Core.Transactions;

namespace Harper.Core.Sql.Postgres;

/// <summary>The views that show what merges have done to tables with local constraints (ADR 72).</summary>
internal static class MergeTables
{
    private const string ViolationColumns =
        "*table_schema:name *table_name:name *constraint_name:name *constraint_type:text *column_names:_text *detail:text *row_count:int8 *rows:jsonb";

    private const string ConflictColumns =
        "*id:text *table_schema:name *table_name:name *key:jsonb *column_names:_text *lost_operation:text *lost_node:text *lost_at:timestamptz "
        + "*lost_values:jsonb *won_operation:text *won_node:text *won_at:timestamptz *won_values:jsonb";

    public static CatalogTable[] All =>
    [
        new("harper_constraint_violations", ViolationColumns) { Fetch = ViolationsAsync },
        new("harper_conflicts", ConflictColumns) { Fetch = ConflictsAsync },
    ];

    private static async Task<IEnumerable<object?[]>> ViolationsAsync(PgContext context) =>
        from violation in await SessionOf(context).ReadViolationsAsync(context.Catalog).ConfigureAwait(false)
        let home = context.Catalog.HomeOf(violation.Database, violation.Table)
        let constraint = violation.Constraint?[context.Catalog.HomeOf(violation.Database, violation.Constraint).Prefix.Length..]
        select CatalogTable.Row(
            home.Schema, violation.Table[home.Prefix.Length..], constraint, violation.Type, violation.Columns.ToArray<object>(), violation.Detail,
            violation.RowCount, $"[{string.Join(", ", violation.Rows.Select(PgJson.Normal))}]");

    private static async Task<IEnumerable<object?[]>> ConflictsAsync(PgContext context) =>
        from listed in await SessionOf(context).ReadConflictsAsync(context.Catalog).ConfigureAwait(false)
        let conflict = listed.Conflict
        let home = context.Catalog.HomeOf(conflict.Database.Value, conflict.Table.Value)
        select (object?[])
        [
            conflict.Id.ToString("N"), home.Schema, conflict.Table.Value[home.Prefix.Length..], PgJson.Normal(listed.Key), listed.Columns.ToArray<object>(),
            .. ColumnsOf(conflict.Lost, listed.Lost), .. ColumnsOf(conflict.Won, listed.Won),
        ];

    private static object?[] ColumnsOf(ConflictSide side, JsonElement? values) =>
    [
        side.Kind switch { ChangeKind.Put => "INSERT", ChangeKind.Patch => "UPDATE", _ => "DELETE" },
        side.Stamp.Origin.Value,
        PgTime.Value((long)side.Stamp.Version * 1000),
        values is { } row ? PgJson.Normal(row) : null,
    ];

    private static IMergeReports SessionOf(PgContext context) => context.Merges ?? throw PgError.NotServed("listing violations or conflicts in this place");
}
