using Harper.Core.Backups;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Search;

namespace Harper.Core.Buckets;

/// <summary>The fields of <c>undo_table</c>.</summary>
/// <param name="Search">Null: all records.</param>
internal sealed record UndoArguments(DatabaseName Database, TableName Table, double Until, SearchArguments? Search)
{
    private static readonly string[] Known =
        ["operation", "database", "schema", "table", "until", "conditions", "operator", "into", "delete_newer", "preview", "cluster", "replicated"];

    /// <summary>A new table for the records; null: their own.</summary>
    public TableName? Into { get; init; }

    /// <summary>Records that did not exist at the moment are deleted.</summary>
    public bool DeletesNewer { get; init; }

    public bool IsPreview { get; init; }

    public string? Cluster { get; init; }

    public TableName Target => Into ?? Table;

    public static UndoArguments Parse(OperationFields fields, double now)
    {
        var check = new FieldCheck(fields);

        // A misspelt 'preview' or 'conditions' would set the whole table back.
        foreach (var unknown in fields.All.Keys.Except(Known)) check.Problem($"'{unknown}' is no field of undo_table");
        var (database, table, until) = (new DatabaseName(check.Database()), new TableName(check.RequiredName("table")), check.Required("until"));
        if (database.IsForSuperUsers) check.Problem($"The tables of '{database}' cannot be undone");
        if (table == RoundTable.Name) check.Problem($"'{table}' cannot be undone, because writes of devices could then count twice");
        var arguments = new UndoArguments(database, table, 0, null)
        {
            Into = fields.Has("into") ? new TableName(check.RequiredName("into")) : null,
            DeletesNewer = check.Flag("delete_newer") == true,
            IsPreview = check.Flag("preview") == true,
            Cluster = fields.Has("cluster") ? check.Required("cluster") : null,
        };
        check.Throw();
        return arguments with
        {
            Until = (PastTime.Parse(until, DateTime.UnixEpoch.AddMilliseconds(now)) - DateTime.UnixEpoch).TotalMilliseconds,
            Search = fields.Has("conditions") ? SearchArguments.Parse(fields, SearchKind.ByConditions) : null,
        };
    }
}
