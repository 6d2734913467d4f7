using System.Text.Json;
using Harper.Actors.Data;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Actors.Operations.Conflicts;

/// <summary><c>get_constraint_violations</c> lists what the view <c>harper_constraint_violations</c> does, for all databases of this node.</summary>
internal sealed class ViolationOperations(DataAccess data) : IOperationFamily
{
    private const int DefaultLimit = 100, MaxLimit = 1000;

    public IEnumerable<OperationEntry> Entries => [new("get_constraint_violations", OperationAccess.SuperUser, ListAsync)];

    private static JsonSerializerOptions Json => field ??= new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    private async ValueTask<OperationAnswer> ListAsync(OperationCall call, CancellationToken cancellation)
    {
        var (fields, check) = (call.Fields, new FieldCheck(call.Fields));
        DatabaseName? database = fields.Has("database") || fields.Has("table") ? new DatabaseName(check.Database()) : null;
        TableName? table = fields.Has("table") ? new TableName(check.RequiredName("table")) : null;
        var limit = check.Count("limit", 1) ?? DefaultLimit;
        if (limit > MaxLimit) check.Problem($"'limit' must be at most {MaxLimit}: the SQL view harper_constraint_violations lists all");
        check.Throw();

        // A role is not told whether a database exists that it cannot see.
        if (database is { } name && call.Caller.Sight.Sees(name))
        {
            var named = data.Databases.Require(name, 404);
            if (table is { } only) named.Require(only, 404);
        }

        List<string> warnings = [];
        var report = new MergeReport(data, call.Caller, Includes, warnings.Add);
        var found = (await report.ViolationsAsync(cancellation).ConfigureAwait(false)).Take(limit + 1).ToList();
        var answer = new { Violations = found.Take(limit), More = found.Count > limit, Warnings = warnings.Distinct() };
        return new OperationAnswer(200, json => JsonSerializer.Serialize(json, answer, Json));

        bool Includes(DatabaseName inDatabase, TableName inTable) => (database is null || inDatabase == database) && (table is null || inTable == table);
    }
}
