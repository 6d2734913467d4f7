using System.Text.Json;
using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Core.Memory;
using Harper.Core.Operations;
using Harper.Core.Sql;

namespace Harper.Actors.Operations;

/// <summary>
/// Tells whether this node knows all tables that an operation names. One that it does not know may be strict on other nodes, so its records must not reach
/// the log here.
/// </summary>
internal sealed class NamedTables(IDatabaseDirectory databases, MemoryBudget memory)
{
    public static OperationFields NamesOf(OperationFields fields) =>
        fields.Without([.. fields.All.Keys.Where(name => name is not ("operation" or "database" or "table"))]);

    /// <summary>False also for an operation that cannot be read.</summary>
    public bool AreKnown(OperationFields fields)
    {
        try
        {
            return fields.Text("operation") == "create_table" || AreKnown(fields, DatabaseName.Data, isInner: false);
        }
        catch (Exception unreadable) when (unreadable is OperationError or JsonException or ArgumentException)
        {
            return false;
        }
    }

    private bool AreKnown(OperationFields fields, DatabaseName database, bool isInner)
    {
        if ((fields.Text("database") ?? fields.Text("schema")) is { } named) database = new DatabaseName(named);
        if (fields.Has("table") && !(fields.Text("table") is { } table && IsKnown(database, new TableName(table)))) return false;
        if (fields.Has("sql") && !SqlStatement.Parse(fields, memory).Named.TrueForAll(each => IsKnown(each.Database, each.Table))) return false;
        if (isInner) return true;
        List<JsonElement> inner = fields.Element("operations") is { ValueKind: JsonValueKind.Array } steps ? [.. steps.EnumerateArray()] : [];
        if (fields.Element("search_operation") is { } search) inner.Add(search);
        return inner.TrueForAll(each => each.ValueKind != JsonValueKind.Object
            || AreKnown(OperationFields.ParseObject(System.Runtime.InteropServices.JsonMarshal.GetRawUtf8Value(each).ToArray()), database, isInner: true));
    }

    private bool IsKnown(DatabaseName database, TableName table) => databases.Find(database)?.Engine.Catalog.Find(table) is not null;
}
