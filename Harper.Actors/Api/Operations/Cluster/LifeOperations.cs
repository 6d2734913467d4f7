using System.Collections.Frozen;
using System.Diagnostics;
using System.Text.Json;
using Harper.Actors.Membership;
using Harper.Actors.Operations;
using Harper.Core.Membership;
using Harper.Core.Operations;

namespace Harper.Actors.Cluster;

/// <summary>The operations on the state of the node that is asked.</summary>
internal sealed class LifeOperations(NodeLife life) : IOperationFamily
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>These change what replicates without a write that the fence would stop, or answer before their first write.</summary>
    private static readonly FrozenSet<string> Fenced = FrozenSet.Create(
        StringComparer.Ordinal,
        "create_database", "create_table", "create_attribute", "csv_data_load", "csv_file_load", "csv_url_load", "import_from_s3", "import_upload",
        "create_join_token", "replace_node", WriteIntake.Operation);

    public IEnumerable<OperationEntry> Entries =>
    [
        new("node_state", OperationAccess.Node, (_, _) => new(new OperationAnswer(200, json => WriteState(json, life)))),
        new("ok_to_stop", OperationAccess.SuperUser, OkToStopAsync) { Deadline = RemovalOptions.Deadline },
        new("run_alone", OperationAccess.SuperUser, RunAloneAsync),
        new(DrainRequest.OperationName, OperationAccess.Node, DrainAsync),
    ];

    public static OperationAnswer Answer(object body) => OperationAnswer.Json(JsonSerializer.SerializeToElement(body, OtherNodes.Json));

    /// <summary>Null: the state of the node does not keep it from running the operation.</summary>
    public static OperationError? RefusalOf(NodeLife life, string operation) =>
        life.Parts.Databases.Fence.Refusal is { } why && Fenced.Contains(operation)
            ? new OperationError(503, why) { RetryAfterSeconds = 5, Case = WriteCase.Unavailable } : null;

    public static void WriteState(Utf8JsonWriter json, NodeLife life)
    {
        json.WriteStartObject();
        json.WriteString("state", life.Facts.StateName);
        json.WriteStartArray("waits_for");
        foreach (var awaited in life.Awaited) json.WriteStringValue(awaited);
        json.WriteEndArray();
        if (life.IsToldOfRemoval) json.WriteBoolean(RemovalNews.Field, true);
        json.WriteEndObject();
    }

    private async ValueTask<OperationAnswer> OkToStopAsync(OperationCall call, CancellationToken cancellation)
    {
        var check = new FieldCheck(call.Fields);
        var (wait, started) = (RemovalOptions.WaitOf(check, 0), Stopwatch.GetTimestamp());
        check.Throw();
        while (await NodeStop.ObstaclesAsync(life, cancellation).ConfigureAwait(false) is [_, ..] obstacles)
        {
            if (Stopwatch.GetElapsedTime(started) >= wait)
                throw new OperationError(409, $"{life.Parts.Self} should not stop now: {string.Join("; ", obstacles)}");
            await Task.Delay(Pause, cancellation).ConfigureAwait(false);
        }

        return OperationAnswer.Message($"{life.Parts.Self} may stop now");
    }

    private async ValueTask<OperationAnswer> RunAloneAsync(OperationCall call, CancellationToken cancellation)
    {
        if (life.Facts is { State: not NodeState.Removed, IsDeleted: false })
            throw new OperationError(409, $"{life.Parts.Self} was not removed from a cluster: run_alone follows remove_node");
        await life.RunAloneAsync(cancellation).ConfigureAwait(false);
        return OperationAnswer.Message($"{life.Parts.Self} now runs standalone. Its writes are not replicated, and are set aside if it rejoins");
    }

    private async ValueTask<OperationAnswer> DrainAsync(OperationCall call, CancellationToken cancellation)
    {
        // The address of a dead node may lead to another by now.
        if (call.Fields.Text("name") != life.Parts.Self.Value) throw OperationError.Bad($"'name' must be {life.Parts.Self}, which this node is");
        if (life.Parts.View.Current.Plan.Peers.IsEmpty && !life.Facts.IsDeleted) throw OperationError.Bad($"{life.Parts.Self} is no member of a cluster");
        return call.Fields.Text("step") is (DrainRequest.Begin or DrainRequest.Watch or DrainRequest.Cancel) and var step
            ? Answer(await new DrainRequest(life.Parts.Self.Value, step).RunAsync(life, cancellation).ConfigureAwait(false))
            : throw OperationError.Bad("'step' must be begin, watch or cancel");
    }
}
