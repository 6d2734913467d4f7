using Microsoft.AspNetCore.Http;

namespace Harper.Host.Http;

/// <summary>Accepts requests as soon as the port is open, and holds them until the node can answer.</summary>
internal sealed class LateHandler
{
    private readonly TaskCompletionSource<RequestDelegate> _real = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Puts a step before the handler that is to come.</summary>
    public Func<RequestDelegate, RequestDelegate>? Before { get; set; }

    public void Use(RequestDelegate real) => _real.TrySetResult(Before?.Invoke(real) ?? real);

    /// <summary>Cuts off the waiting requests, because the node stops before it could answer them.</summary>
    public void GiveUp() => _real.TrySetCanceled();

    public Task HandleAsync(HttpContext context) => _real.Task.IsCompletedSuccessfully ? _real.Task.Result(context) : WaitAsync(context);

    private async Task WaitAsync(HttpContext context)
    {
        try
        {
            var real = await _real.Task.WaitAsync(context.RequestAborted).ConfigureAwait(false);
            await real(context).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!_real.Task.IsCompletedSuccessfully)
        {
            context.Abort();
        }
    }
}
