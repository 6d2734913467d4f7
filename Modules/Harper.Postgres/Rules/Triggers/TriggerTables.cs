using System.Text;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>The catalog tables that list triggers.</summary>
internal static class TriggerTables
{
    private const int RowBit = 1, BeforeBit = 2;

    public static CatalogTable Triggers => new(
        "pg_trigger",
        "*oid *tgrelid tgparentid *tgname:name *tgfoid *tgtype:int2 *tgenabled:char tgisinternal:bool tgconstrrelid tgconstrindid *tgconstraint "
        + "*tgdeferrable:bool *tginitdeferred:bool *tgnargs:int2 *tgattr:int2vector *tgargs:bytea *tgqual:text *tgoldtable:name *tgnewtable:name",
        all => all.Catalog.Objects.OfType<PgTrigger>().Select(one => RowOf(one, all)))
    { Oid = PgTrigger.ClassOid };

    public static CatalogTable Standard => new(
        "triggers",
        "*trigger_catalog:name *trigger_schema:name *trigger_name:name *event_manipulation:varchar *event_object_catalog:name "
        + "*event_object_schema:name *event_object_table:name *action_order:int4 *action_condition:varchar *action_statement:varchar "
        + "*action_orientation:varchar *action_timing:varchar *action_reference_old_table:name *action_reference_new_table:name "
        + "action_reference_old_row:name action_reference_new_row:name created:timestamptz",
        all =>
            from one in all.Catalog.Objects.OfType<PgTrigger>()
            from operation in one.Events
            where operation != TriggerEvents.Truncate
            select CatalogTable.Row(
                all.Settings.Database, one.Schema, one.Declared.Name, operation.ToString().ToUpperInvariant(), all.Settings.Database, one.Schema,
                one.Table.Name, OrderOf(one, operation), one.Condition(all, isPretty: false), one.Action(all.Catalog), one.Level, one.Timing,
                one.Declared.OldTable, one.Declared.NewTable));

    private static int OrderOf(PgTrigger trigger, TriggerEvents operation) => 1 + trigger.Table.Definition.Declaration!.AllTriggers
        .TakeWhile(other => other.Name != trigger.Declared.Name)
        .Count(other => other.Events.HasFlag(operation) && (other.IsBefore, other.IsForEachRow) == (trigger.Declared.IsBefore, trigger.Declared.IsForEachRow));

    private static object?[] RowOf(PgTrigger trigger, PgContext context)
    {
        var declared = trigger.Declared;
        var type = (int)declared.Events | (declared.IsForEachRow ? RowBit : 0) | (declared.IsBefore ? BeforeBit : 0);
        var arguments = Convert.ToHexStringLower(Encoding.UTF8.GetBytes(string.Concat(declared.Arguments.Select(argument => argument + '\0'))));
        return
        [
            trigger.Oid, trigger.Table.Oid, declared.Name, trigger.FunctionOid(context.Catalog), type, declared.Mode.ToString()[..1],
            trigger.Constraint?.Oid ?? 0, declared.Deferral is not (null or Deferral.NotDeferrable), declared.Deferral == Deferral.InitiallyDeferred,
            declared.Arguments.Length, trigger.Columns.Select(trigger.Table.NumberOf), PgText.Parse(@"\x" + arguments, PgType.Bytea, context),
            declared.Condition, declared.OldTable, declared.NewTable,
        ];
    }
}
