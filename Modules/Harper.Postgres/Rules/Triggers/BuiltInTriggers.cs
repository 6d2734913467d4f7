using Harper.Core.Operations;

namespace Harper.Core.Sql.Postgres;

/// <summary>The trigger functions that PostgreSQL brings with it.</summary>
internal static class BuiltInTriggers
{
    private static readonly Dictionary<string, (int Oid, Func<TriggerData, WriteTarget, PgContext, object?[]?> Call)> All = new()
    {
        ["suppress_redundant_updates_trigger"] = (1291, SuppressRedundantUpdate),
        ["tsvector_update_trigger"] = (3752, (data, target, context) => new VectorUpdateTrigger(data, target, context).WithNamedConfiguration()),
        ["tsvector_update_trigger_column"] = (3753, (data, target, context) => new VectorUpdateTrigger(data, target, context).WithConfigurationOfRow()),
    };

    public static bool Has(string name) => All.ContainsKey(name);

    public static int OidOf(string name) => All[name].Oid;

    public static object?[]? Call(string name, TriggerData data, WriteTarget target, PgContext context) => All[name].Call(data, target, context);

    private static OperationError Misused(TriggerData data, string needed) =>
        PgError.Of("39P01", $"the function of trigger \"{data.Name}\" must be called {needed} FOR EACH ROW");

    private static object?[]? SuppressRedundantUpdate(TriggerData data, WriteTarget target, PgContext context)
    {
        if (data is not { When: "BEFORE", Old: { } old, New: { } row }) throw Misused(data, "BEFORE UPDATE");
        return Enumerable.Range(0, row.Length).All(place => Stored(old, place).SequenceEqual(Stored(row, place))) ? null : row;

        byte[] Stored(object?[] fields, int place) =>
            SqlCodec.Encode(target.Columns[place].Stored(fields[place], target.Columns[place].Type, context)).ToArray();
    }
}
