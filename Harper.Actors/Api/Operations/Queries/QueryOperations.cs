using System.Text.Json;
using Harper.Actors.Data;
using Harper.Core.Operations;
using Harper.Core.Permissions;

namespace Harper.Actors.Operations.Queries;

/// <summary>Lists and cancels the queries of this node: a super_user those of all, any other user only its own.</summary>
internal sealed class QueryOperations(QueryWatch watch) : IOperationFamily
{
    public IEnumerable<OperationEntry> Entries =>
    [
        Entry("list_running_queries", call => List(watch.RunningFor(call.Caller), (query, json) => Write(query.Listed!, query.Elapsed, json))),
        Entry("list_slow_queries", call => List(watch.SlowFor(call.Caller), Write)),
        Entry("cancel_query", Cancel),
    ];

    private static OperationEntry Entry(string name, Func<OperationCall, OperationAnswer> answer) =>
        new(name, OperationAccess.User, (call, _) => ValueTask.FromResult(answer(call))) { Demand = _ => AccessDemand.Nothing };

    private static OperationAnswer List<T>(List<T> queries, Action<T, Utf8JsonWriter> write) => new(200, json =>
    {
        json.WriteStartArray();
        foreach (var query in queries)
        {
            json.WriteStartObject();
            write(query, json);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    });

    private static void Write(ListedQuery query, TimeSpan duration, Utf8JsonWriter json)
    {
        json.WriteString("id", query.Id);
        json.WriteString("user", query.Caller.User);
        json.WriteString("kind", query.Kind);
        json.WriteString("query", query.Text);
        json.WriteNumber("start_time", query.Began.ToUnixTimeMilliseconds());
        json.WriteNumber("duration_ms", Math.Round(duration.TotalMilliseconds, 1));
    }

    private static void Write(SlowQuery slow, Utf8JsonWriter json)
    {
        Write(slow.Query, slow.Duration, json);
        json.WriteBoolean("cancelled", slow.WasCancelled);
        json.WriteStartArray("plan");
        foreach (var step in slow.Plan) json.WriteStringValue(step);
        json.WriteEndArray();
    }

    /// <summary>The query of another user gets the same answer as one that does not exist.</summary>
    private OperationAnswer Cancel(OperationCall call)
    {
        if (call.Fields.Text("id") is not { Length: > 0 and < 100 } id) throw OperationError.Bad("'id' must be the id of a query from list_running_queries");
        var query = watch.RunningFor(call.Caller).Find(running => running.Listed!.Id == id)
            ?? throw OperationError.NotFound($"No query with the id '{id}' is running on this node: it may have ended, see list_running_queries");
        query.Cancel();
        return OperationAnswer.Message($"Query {id} is being cancelled");
    }
}
