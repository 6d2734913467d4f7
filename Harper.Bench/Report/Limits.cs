using Harper.Bench.Rows;

namespace Harper.Bench.Report;

/// <summary>
/// Finds the best figure that any program could reach in a row on this machine: the lowest of the measured ceilings of the work that the row needs.
/// </summary>
internal static class Limits
{
    /// <summary>About how many bytes a record takes on a socket between nodes.</summary>
    private const double WireBytes = 150;

    /// <returns>The limit in the row's unit, and its name. Null when the ceilings were not measured, or none of them limits the row.</returns>
    public static (double Value, string Name)? Of(Summary summary, string row) => row switch
    {
        "dynamic-1000" or "dynamic-100" => Lowest(summary, Rate("store-dynamic"), Rate("http-1000"), Socket),
        "typed-1000" => Lowest(summary, Rate("store-plain"), Rate("http-1000"), Socket),
        RowNames.Random => Lowest(summary, Rate("store-random"), Rate("http-1000"), Socket),
        "single-1" => Lowest(summary, OneByOne),
        "single-4" => Lowest(summary, Rate("http-4")),
        RowNames.Copy or RowNames.CatchUp => Lowest(summary, Rate("store-dynamic"), Socket),
        RowNames.Visible => Visible(summary),
        _ => null,
    };

    private static Func<Summary, (double, string)?> Rate(string ceiling) => summary =>
        summary.Ceiling(ceiling) is { } limit ? (limit, ceiling.StartsWith("store", StringComparison.Ordinal) ? "RocksDB alone" : "HTTP alone") : null;

    private static (double, string)? Socket(Summary summary) => summary.Ceiling("websocket") is { } megabytes ? (megabytes * 1e6 / WireBytes, "WebSocket alone") : null;

    /// <summary>The limit for requests that are sent one after the other and synced one by one: each takes the time of a request and of a sync.</summary>
    private static (double, string)? OneByOne(Summary summary) =>
        summary.Ceiling("http-1") is { } requests && summary.Ceiling("sync") is { } syncs ? (1 / (1 / requests + 1 / syncs), "HTTP and fsync alone") : null;

    /// <summary>Each node answers a request and syncs, and a message goes one way between them.</summary>
    private static (double, string)? Visible(Summary summary) => (OneByOne(summary), summary.Ceiling("websocket-echo")) switch
    {
        (var (each, _), { } echoes) => ((2000 / each) + (500 / echoes), "two requests, two fsyncs and half a WebSocket round trip"),
        (var (each, _), null) => (2000 / each, "two requests and two fsyncs"),
        _ => null,
    };

    private static (double Value, string Name)? Lowest(Summary summary, params Func<Summary, (double Value, string Name)?>[] limits) =>
        limits.Select(limit => limit(summary)).OfType<(double Value, string Name)>().OrderBy(limit => limit.Value).Cast<(double Value, string Name)?>().FirstOrDefault();
}
