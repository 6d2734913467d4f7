namespace Harper.Core.Links;

/// <summary>
/// Limits the size of the requests to one peer for a while after a large one has failed, so that a retry fits into its timeout
/// and into a short-lived connection. The limit grows with each fast response, like TCP's slow start. Any thread may use it.
/// </summary>
/// <param name="targetMs">How long a request should take at most.</param>
internal sealed class BatchLimit(int maxBytes, double targetMs)
{
    public const int MinBytes = 16 << 10;

    public const double DurationMs = 60_000;

    private volatile Reduction? _reduction;

    public int Bytes(double nowMs) => _reduction is { } reduction && nowMs < reduction.UntilMs ? reduction.Bytes : maxBytes;

    public bool IsReduced(double nowMs) => Bytes(nowMs) < maxBytes;

    public void OnFailure(long bytes, double nowMs)
    {
        if (bytes > MinBytes) _reduction = new Reduction(MinBytes, nowMs + DurationMs);
    }

    public void OnSuccess(long bytes, double tookMs)
    {
        if (_reduction is not { } reduction) return;
        var fitting = bytes * targetMs / Math.Max(tookMs, 1);

        // A request far below the limit says nothing about the bandwidth.
        if (4 * bytes < reduction.Bytes) return;
        var next = (int)Math.Clamp(fitting, MinBytes, 2.0 * reduction.Bytes);
        _reduction = next < maxBytes ? reduction with { Bytes = next } : null;
    }

    private sealed record Reduction(int Bytes, double UntilMs);
}
