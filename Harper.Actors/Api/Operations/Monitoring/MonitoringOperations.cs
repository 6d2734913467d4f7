using System.Text.Json;
using Harper.Actors.Analytics;
using Harper.Actors.Data;
using Harper.Core.Analytics;
using Harper.Core.Json;
using Harper.Core.Metrics;
using Harper.Core.Operations;
using Harper.Core.Values;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Operations.Monitoring;

/// <summary><c>get_metrics</c> answers the figures of this moment; <c>get_analytics</c> and its siblings answer their history (R-SYS-05).</summary>
public sealed partial class MonitoringOperations(
    Func<MetricReading> read, AnalyticsFeature? analytics, AnalyticsFiles history, OperationSettings settings, IOperationForwarding others, ILogger log) : IOperationFamily
{
    /// <summary>An answer to another node is one message, which both hold in memory.</summary>
    private const int MaxRowsForNodes = 50_000;

    public IEnumerable<OperationEntry> Entries =>
    [
        Entry("get_metrics", _ => new OperationAnswer(200, json => MetricJson.Write(read(), json))),
        OfHistory("get_analytics", call => Search(AnalyticsQuery.Parse(call.Fields), call)) with { IsGathered = true },
        OfHistory("list_metrics", call => List(AnalyticsQuery.NamesOf(call.Fields, "metric_types") ?? ["builtin"])),
        OfHistory("describe_metric", call => Describe(call.Fields.Text("metric") ?? "")),
    ];

    /// <summary>The answers name every database and table, so a role needs these operations in its list.</summary>
    private static OperationEntry Entry(string name, Func<OperationCall, OperationAnswer> answer) =>
        new(name, OperationAccess.SuperUser, (call, _) => ValueTask.FromResult(answer(call)));

    private OperationEntry OfHistory(string name, Func<OperationCall, OperationAnswer> answer) => Entry(name, call =>
    {
        analytics?.Asked();
        return answer(call);
    });

    private OperationAnswer Search(AnalyticsQuery query, OperationCall call) => OperationAnswer.Streamed(async (json, cancellation) =>
    {
        var (rows, isForNode) = (0, call.Origin == CallOrigin.Socket);
        var slices = new ReadSlices(settings, cancellation);
        json.WriteStartArray();
        foreach (var row in history.Read(query.Metric, query.FromMs, query.UntilMs))
        {
            if (slices.IsDue()) await slices.PauseAsync().ConfigureAwait(false);
            if (!query.Matches(row)) continue;
            if (isForNode && ++rows > MaxRowsForNodes) throw OperationError.Bad($"Another node gets {MaxRowsForNodes} rows at most: ask for a shorter time");
            if (query.Selection is { } selection) JsonRecordWriter.Write(row, selection, json);
            else JsonRecordWriter.Write(row, json);
            await RecordOutput.FlushIfFullAsync(json, cancellation).ConfigureAwait(false);
        }
        if (!isForNode && call.Fields.Flag("replicated")) await GatherAsync(call, json, cancellation).ConfigureAwait(false);
        json.WriteEndArray();
    });

    /// <summary>Adds the rows of all other nodes, and a row for each node that gave none.</summary>
    private async Task GatherAsync(OperationCall call, Utf8JsonWriter json, CancellationToken cancellation)
    {
        foreach (var result in await others.ForwardAsync(call.Fields, call.Caller.User, cancellation).ConfigureAwait(false))
        {
            if (NodeFailure.ReasonIn(result.Answer) is { } reason) LogLeftOut(result.Node.Value, reason);
            foreach (var row in ReplicatedAnswer.RowsOf(result))
            {
                row.WriteTo(json);
                await RecordOutput.FlushIfFullAsync(json, cancellation).ConfigureAwait(false);
            }
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "get_analytics was answered without the rows of {Node}: {Reason}")]
    private partial void LogLeftOut(string node, string? reason);

    private OperationAnswer List(List<string> types) => new(200, json =>
    {
        json.WriteStartArray();
        foreach (var name in types.Contains("builtin") ? NodeAnalytics.BuiltIn : []) json.WriteStringValue(name);
        foreach (var name in types.Contains("custom") ? history.Metrics().Except(NodeAnalytics.BuiltIn) : []) json.WriteStringValue(name);
        json.WriteEndArray();
    });

    private OperationAnswer Describe(string metric) => OperationAnswer.Streamed(async (json, cancellation) =>
    {
        var slices = new ReadSlices(settings, cancellation);
        var types = new OrderedDictionary<string, string>();
        foreach (var row in history.ReadNewest(metric))
        {
            if (slices.IsDue()) await slices.PauseAsync().ConfigureAwait(false);
            AddTypes(row, types);
        }

        json.WriteStartObject();
        if (types.Count > 0)
        {
            json.WriteStartArray("attributes");
            foreach (var (name, type) in types)
            {
                json.WriteStartObject();
                json.WriteString("name", name);
                json.WriteString("type", type);
                json.WriteEndObject();
            }
            json.WriteEndArray();
        }
        json.WriteEndObject();
    });

    /// <summary>The original calls <c>id</c> an object, although it answers a number. Clients that chart all numbers would otherwise chart the time.</summary>
    private static void AddTypes(in EncodedRecord row, OrderedDictionary<string, string> types)
    {
        for (var attributes = new RecordReader(row); attributes.MoveNext();)
            types[attributes.Name] = attributes.Name == "id" ? "object" : new ValueReader(attributes.Value).Kind == ValueKind.Text ? "string" : "number";
    }
}
