using System.Runtime.InteropServices;
using System.Text.Json;
using GraphQL.Execution;
using ExecutionContext = GraphQL.Execution.ExecutionContext;

namespace Harper.Host.GraphQl;

/// <summary>Runs one field at a time, as a session demands, and counts every value of the answer, also those of introspection.</summary>
internal sealed class BoundedExecution : SerialExecutionStrategy, IExecutionStrategySelector
{
    public IExecutionStrategy Select(ExecutionContext context) => this;

    protected override async Task ExecuteNodeAsync(ExecutionContext context, ExecutionNode node)
    {
        await base.ExecuteNodeAsync(context, node).ConfigureAwait(false);
        var (values, bytes) = Measure(node);
        ((QueryRun)context.UserContext).Take(values, 0, bytes + (node.Name?.Length ?? 0));
    }

    private static (long Values, long Bytes) Measure(ExecutionNode node)
    {
        if (node is not ArrayExecutionNode list)
            return (1, node is not ValueExecutionNode ? 0 : node.Result switch
            {
                string text => text.Length,
                JsonElement json => JsonMarshal.GetRawUtf8Value(json).Length,
                _ => 0,
            });
        var (values, bytes) = (1L, 0L);
        foreach (var (itemValues, itemBytes) in (list.Items ?? []).Select(Measure)) (values, bytes) = (values + itemValues, bytes + itemBytes);
        return (values, bytes);
    }
}
