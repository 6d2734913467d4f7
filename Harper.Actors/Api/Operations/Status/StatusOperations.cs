using System.Text.Json;
using Harper.Core.Operations;

namespace Harper.Actors.Operations.Status;

/// <summary><c>set_status</c>, <c>get_status</c> and <c>clear_status</c>: what operators say of this node, and how its parts are doing (R-SYS-04).</summary>
public sealed class StatusOperations(NodeStatus status, NodeParts parts, TimeProvider time) : IOperationFamily
{
    private const int LongestStatus = 512;
    private static readonly string[] Ids = [NodeStatus.Primary, NodeStatus.Maintenance, NodeStatus.Availability];

    public IEnumerable<OperationEntry> Entries =>
    [
        OperationEntry.Of("set_status", OperationAccess.SuperUser, ParseSet, SetAsync),
        OperationEntry.Of("get_status", OperationAccess.SuperUser, call => call.Fields.Text("id"), Get),
        OperationEntry.Of("clear_status", OperationAccess.SuperUser, call => call.Fields.Text("id") ?? NodeStatus.Primary, ClearAsync),
    ];

    private static (string Id, string Status) ParseSet(OperationCall call)
    {
        var check = new FieldCheck(call.Fields);
        var id = call.Fields.Has("id") ? check.Required("id") : NodeStatus.Primary;
        if (id.Length > 0 && !Ids.Contains(id)) check.Problem($"'id' must be one of [{string.Join(", ", Ids)}]");
        var status = call.Fields.Raw("status") is { } raw && raw.Span[0] != '"' ? Refuse(check) : check.Required("status");
        if (status.Length > LongestStatus) check.Problem($"'status' length must be less than or equal to {LongestStatus} characters long");
        if (id == NodeStatus.Availability && status is { Length: > 0 } and not (NodeStatus.Available or NodeStatus.Unavailable))
            check.Problem($"Status \"{id}\" only accepts these values: {NodeStatus.Available}, {NodeStatus.Unavailable}");
        check.Throw();
        return (id, status);
    }

    private static string Refuse(FieldCheck check)
    {
        check.Problem("'status' must be a string");
        return "";
    }

    private async ValueTask<OperationAnswer> SetAsync((string Id, string Status) wanted, OperationCall call, CancellationToken cancellation)
    {
        await status.SetAsync(wanted.Id, wanted.Status, call.Caller.User).ConfigureAwait(false);
        return new OperationAnswer(200, writer => status.Write(wanted.Id, writer));
    }

    private ValueTask<OperationAnswer> Get(string? id, OperationCall call, CancellationToken cancellation) =>
        ValueTask.FromResult(new OperationAnswer(200, writer =>
        {
            if (id is null) WriteAll(writer);
            else status.Write(id, writer);
        }));

    private async ValueTask<OperationAnswer> ClearAsync(string id, OperationCall call, CancellationToken cancellation)
    {
        await status.ClearAsync(id, call.Caller.User).ConfigureAwait(false);
        return new OperationAnswer(200, writer =>
        {
            writer.WriteStartObject();
            writer.WriteBoolean("message", true);
            writer.WriteEndObject();
        });
    }

    private void WriteAll(Utf8JsonWriter writer)
    {
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        writer.WriteStartObject();
        writer.WritePropertyName("systemStatus");
        status.WriteAll(writer);
        writer.WriteStartArray("componentStatus");
        foreach (var part in parts.Read())
        {
            writer.WriteStartObject();
            writer.WriteString("name", part.Name);
            writer.WriteString("componentName", part.Name);
            writer.WriteString("status", part.Status);
            if (part.Message is { } message) writer.WriteString("message", message);
            // The original has threads that are asked one by one; here there is one process, and it answers now.
            writer.WriteStartObject("lastChecked");
            writer.WriteStartObject("workers");
            writer.WriteNumber("0", now);
            writer.WriteEndObject();
            writer.WriteNumber("main", now);
            writer.WriteEndObject();
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
        writer.WriteBoolean("restartRequired", parts.IsRestartRequired);
        writer.WriteEndObject();
    }
}
