namespace Harper.Core.Sql.Postgres;

/// <summary>NEW, OLD and the TG_ variables.</summary>
internal static class PlTriggerVariables
{
    public static readonly (string Name, PgType Type)[] All =
    [
        ("new", PgType.Record), ("old", PgType.Record), ("tg_name", PgType.Identifier), ("tg_when", PgType.Text), ("tg_level", PgType.Text),
        ("tg_op", PgType.Text), ("tg_relid", PgType.ObjectId), ("tg_relname", PgType.Identifier), ("tg_table_name", PgType.Identifier),
        ("tg_table_schema", PgType.Identifier), ("tg_nargs", PgType.Int4), ("tg_argv", PgType.TriggerArguments),
    ];

    /// <summary>Only its type knows that TG_ARGV begins at 0, so another array type would shift its subscripts.</summary>
    public static Operations.OperationError LowerBoundLost(string use) =>
        PgError.NotServed($"{use} the whole TG_ARGV", "use the slice TG_ARGV[0:], whose first subscript is 1");

    /// <summary>In the order of <see cref="All"/>.</summary>
    public static object?[] ValuesOf(TriggerData trigger) =>
    [
        trigger.New, trigger.Old, trigger.Name, trigger.When, trigger.IsForEachRow ? "ROW" : "STATEMENT",
        trigger.Operation, (double)trigger.TableOid, trigger.TableName, trigger.TableName,
        trigger.TableSchema, (double)trigger.Arguments.Count, trigger.Arguments.Count == 0 ? null : trigger.Arguments.ToArray<object?>(),
    ];
}
