using Harper.Actors.Operations;
using Harper.Core.Metrics;
using Harper.Host.Http;
using Microsoft.AspNetCore.Http;

namespace Harper.Host.Monitoring;

/// <summary><c>GET /metrics</c>: what <c>get_metrics</c> answers, for the same callers, in the format of Prometheus.</summary>
internal sealed class MetricsEndpoint(OperationDispatcher operations, Func<MetricReading> read)
{
    public const string Path = "/metrics";

    public async Task HandleAsync(HttpContext context, Caller caller, long started)
    {
        RequestMeter.Of(context)?.Route = Path;
        // The operation reads nothing until its answer is written, so this only asks for the permission.
        var answer = await operations.RunAsync("""{"operation":"get_metrics"}"""u8.ToArray(), caller, CallOrigin.Http, context.RequestAborted).ConfigureAwait(false);
        if (answer.Status != StatusCodes.Status200OK)
        {
            await AnswerWriter.WriteAsync(context, answer, started, context.RequestAborted).ConfigureAwait(false);
            return;
        }

        var reading = read();
        context.Response.ContentType = PrometheusText.ContentType;
        foreach (var metric in reading.Metrics)
            await context.Response.WriteAsync(PrometheusText.Of(metric, reading.Of(metric)), context.RequestAborted).ConfigureAwait(false);
    }
}
