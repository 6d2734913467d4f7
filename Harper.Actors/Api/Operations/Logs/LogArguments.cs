using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Actors.Operations.Logs;

/// <summary>The field that <c>read_audit_log</c> searches by.</summary>
internal enum AuditSearch { Timestamp, Username, HashValue }

/// <summary>The arguments of <c>read_audit_log</c> and <c>read_transaction_log</c>. Times are milliseconds since 1970, both inclusive.</summary>
internal sealed record LogArguments(
    DatabaseName Database, TableName Table, AuditSearch Search, ImmutableArray<JsonElement> Values, double From, double To, int Limit)
{
    public static LogArguments ParseAudit(OperationCall call)
    {
        var check = new FieldCheck(call.Fields);
        if (!call.Fields.Has("database")) check.Problem("database is required");
        if (!call.Fields.Has("table")) check.Problem("table is required");
        check.Throw();
        return Create(check);
    }

    public static LogArguments ParseTransactions(OperationCall call)
    {
        var check = new FieldCheck(call.Fields);
        if (!call.Fields.Has("table")) check.Problem("'table' is required");
        check.Throw();
        return Create(check);
    }

    private static LogArguments Create(FieldCheck check)
    {
        var search = check.Fields.Text("search_type") switch
        {
            null or "timestamp" => AuditSearch.Timestamp,
            "username" => AuditSearch.Username,
            "hash_value" => AuditSearch.HashValue,
            var other => throw OperationError.Bad($"'search_type' must be one of timestamp, username, hash_value, not '{other}'"),
        };
        var given = check.Fields.Element("search_values");
        if (given is { ValueKind: not (JsonValueKind.Array or JsonValueKind.Null) }) check.Problem("'search_values' must be an array");
        ImmutableArray<JsonElement> values = given is { ValueKind: JsonValueKind.Array } list ? [.. list.EnumerateArray()] : [];
        if (search != AuditSearch.Timestamp && values.IsEmpty) check.Problem("'search_values' is required");
        var isByTime = search == AuditSearch.Timestamp;
        var arguments = new LogArguments(
            new DatabaseName(check.Database()), new TableName(check.RequiredName("table")), search, values,
            Time(check, "from", isByTime && values.Length > 0 ? values[0] : check.Fields.Element("from")) ?? 0,
            Time(check, "to", isByTime && values.Length > 1 ? values[1] : check.Fields.Element("to")) ?? double.MaxValue,
            check.Count("limit", 1) ?? int.MaxValue);
        check.Throw();
        return arguments;
    }

    /// <summary>Milliseconds since 1970, as a number or as text, or an ISO date.</summary>
    private static double? Time(FieldCheck check, string name, JsonElement? value)
    {
        if (value is not { ValueKind: not JsonValueKind.Null } given) return null;
        if (given.ValueKind == JsonValueKind.Number) return given.GetDouble();
        var text = given.ToString();
        if (double.TryParse(text, CultureInfo.InvariantCulture, out var time)) return time;
        if (DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var date)) return (date - DateTimeOffset.UnixEpoch).TotalMilliseconds;
        check.Problem($"'{name}' must be a time, in milliseconds since 1970 or as an ISO date, not '{text}'");
        return null;
    }
}
