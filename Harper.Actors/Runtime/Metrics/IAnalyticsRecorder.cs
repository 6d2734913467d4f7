namespace Harper.Actors.Analytics;

/// <summary>
/// Takes figures that <c>get_analytics</c> answers later, from the node itself and from applications (<c>server.recordAnalytics</c>). Values of one metric, path,
/// method and type are put together for each period (<c>analytics.aggregatePeriod</c>). Safe for any thread. Never waits and never throws, so that measuring
/// cannot harm what is measured.
/// </summary>
public interface IAnalyticsRecorder
{
    /// <summary>Records a number: answers show count, mean and percentiles of a period.</summary>
    /// <param name="path">What was measured, such as an operation or a resource. Must come from a small set: beyond a bound, paths are counted together.</param>
    /// <param name="method">How it was called, such as <c>GET</c>.</param>
    void Record(double value, string metric, string? path = null, string? method = null, string? type = null);

    /// <summary>Records whether something went well: answers show how often it did.</summary>
    void Record(bool value, string metric, string? path = null, string? method = null, string? type = null);
}

/// <summary>Takes nothing: for a node without analytics.</summary>
public sealed class NoAnalytics : IAnalyticsRecorder
{
    public static readonly NoAnalytics Instance = new();

    private NoAnalytics()
    {
    }

    public void Record(double value, string metric, string? path = null, string? method = null, string? type = null)
    {
    }

    public void Record(bool value, string metric, string? path = null, string? method = null, string? type = null)
    {
    }
}
