using Harper.Core.Metrics;
using Spectre.Console;
using Spectre.Console.Rendering;
using static Harper.Core.Metrics.MetricCatalogue;

namespace Harper.Host.CommandLine;

/// <summary>What a node did between two readings of its metrics. Each list begins with its busiest or worst line.</summary>
internal sealed class TopPicture(MetricReading before, MetricReading now)
{
    /// <summary>The head of the picture, and the head and foot of each list.</summary>
    private const int FixedLines = 14, MqttLines = 4;

    private readonly MetricReading _growth = now.Since(before);
    private readonly double _seconds = Math.Max(1, now.AtMs - before.AtMs) / 1000;

    public IRenderable Draw(int height)
    {
        var lines = Math.Max(1, now.Of(MqttClients).Any() ? (height - FixedLines - MqttLines) / 4 : (height - FixedLines) / 3);
        return new Rows(
        [
            .. Head(),
            .. List(["request", "per s", "4xx/s", "5xx/s", "mean", "99 % within"], Requests(), lines),
            .. List(["table", "reads/s", "writes/s", "written/s", "rows", "size"], Tables(), lines),
            .. List(["topics of", "published/s", "delivered/s"], Topics(), lines),
            .. List(["peer", "connected", "lag", "backlog", "in/s", "out/s", "ping"], Peers(), lines),
        ]);
    }

    private IEnumerable<Text> Head()
    {
        var node = now.Of(NodeInfo).Single().Labels;
        var up = TimeSpan.FromSeconds(Math.Max(0, now.AtMs / 1000 - now.Value(Started)));
        var commits = _growth.Find(CommitDuration);
        yield return new Text(Printable($"{node[0]}  Harper {node[1]}  up {up.Days} d {up:hh\\:mm\\:ss}"), new Style(decoration: Decoration.Bold));
        yield return new Text($"cpu {100 * _growth.Total(Cpu) / _seconds:0} % of {100 * now.Value(Processors):0}   memory {Size(now.Value(ResidentMemory))}   "
            + $"data {Size(now.Total(DatabaseSize))}   disk free {Size(now.Of(DiskFree).Min(disk => (double?)disk.Value) ?? 0)}");
        yield return new Text($"transactions {Rate(_growth.Total(Transactions))}/s   batches {Rate(commits?.Count ?? 0)}/s   "
            + $"per batch {Mean(commits)}   waiting {Size(now.Total(CommitQueue))}");
        if (now.Of(MqttClients).Any())
        {
            yield return new Text(
                $"mqtt clients {now.Value(MqttClients):N0}   subscriptions {now.Value(MqttSubscriptions):N0}   refusals {Rate(_growth.Total(MqttRefusals))}/s");
        }
        if (string.Join("; ", Troubles()) is { Length: > 0 } troubles) yield return new Text(Printable(troubles), Color.Red);
    }

    private IEnumerable<string> Troubles()
    {
        if (now.Value(Alarms) is > 0 and var alarms) yield return $"alarms: {alarms} (harper status)";
        if (now.Total(Quarantined) is > 0 and var held) yield return $"in quarantine: {held} (harper get_quarantine)";
        if (Names(PartStatus, value => value > 0) is { } parts) yield return $"not healthy: {parts} (harper get_status)";
        if (Names(Writable, value => value == 0) is { } closed) yield return $"no writes: {closed}";
        if (Names(Stalled, value => value > 0) is { } stalled) yield return $"slowed by compactions: {stalled}";
        if (Names(Copying, value => value > 0) is { } copied) yield return $"being copied: {copied}";

        string? Names(Metric metric, Func<double, bool> isTrouble) => now.Of(metric).Where(each => isTrouble(each.Value)).ToList() is { Count: > 0 } found
            ? string.Join(", ", found.Take(3).Select(each => each.Labels[0])) + (found.Count > 3 ? ", …" : "")
            : null;
    }

    private IEnumerable<string[]> Requests() =>
        from sample in _growth.Of(RequestDuration)
        where sample.Count > 0 && sample.Labels[1] != "get_metrics"
        group sample by sample.Labels[1].StartsWith('/') ? $"{sample.Labels[2]} {sample.Labels[1]}" : sample.Labels[1] into route
        let all = route.Aggregate((sum, each) => sum.With(each))
        orderby all.Value descending
        select new[] { route.Key, Rate(all.Count), Answered(route, '4'), Answered(route, '5'), Mean(all), Time(all.BoundOf(0.99)) };

    private string Answered(IEnumerable<Sample> requests, char status) => Rate(requests.Where(each => each.Labels[3].StartsWith(status)).Sum(each => each.Count));

    private IEnumerable<string[]> Tables() =>
        from rows in now.Of(TableRows)
        let table = rows.Labels
        orderby _growth.Value(RecordsRead, table) + _growth.Value(RecordsWritten, table) descending, rows.Value descending
        select new[]
        {
            $"{table[0]}.{table[1]}", Rate(_growth.Value(RecordsRead, table)), Rate(_growth.Value(RecordsWritten, table)),
            Size(_growth.Value(BytesWritten, table) / _seconds), $"{rows.Value:N0}", Size(now.Value(TableSize, table)),
        };

    private IEnumerable<string[]> Topics() =>
        from published in _growth.Of(MqttPublished)
        let delivered = _growth.Value(MqttDelivered, published.Labels)
        orderby published.Value + delivered descending
        select new[] { $"{published.Labels[0]}.{published.Labels[1]}", Rate(published.Value), Rate(delivered) };

    private IEnumerable<string[]> Peers() =>
        from peer in now.Of(Connected).Concat(now.Of(BytesSent)).Select(link => link.Labels[0]).Distinct()
        let links = Of(Connected, peer)
        let lag = Of(Lag, peer).Max()
        orderby links.Count - links.Sum() descending, lag descending
        select new[]
        {
            peer, $"{links.Sum()} of {links.Count}", Time(lag), $"{Of(BacklogTransactions, peer).Sum():N0}",
            Size(Of(BytesReceived, peer).Sum() / _seconds), Size(Of(BytesSent, peer).Sum() / _seconds), Time(Of(RoundTrip, peer).Max()),
        };

    private List<double?> Of(Metric metric, string peer) => [.. _growth.Of(metric).Where(link => link.Labels[0] == peer).Select(link => link.Value)];

    private static IEnumerable<IRenderable> List(string[] head, IEnumerable<string[]> lines, int most)
    {
        var all = lines.ToList();
        if (all.Count == 0) yield break;
        var grid = new Grid().AddColumn();
        for (var i = 1; i < head.Length; i++) grid.AddColumn(new GridColumn().RightAligned().NoWrap());
        grid.AddRow([.. head.Select(title => new Text(title, new Style(decoration: Decoration.Bold)))]);
        foreach (var line in all.Take(most)) grid.AddRow([.. line.Select(cell => new Text(Printable(cell)))]);
        yield return new Text(" ");
        yield return grid;
        if (all.Count > most) yield return new Text($"and {all.Count - most} more");
    }

    /// <summary>Users name tables, and a name must not steer the operator's terminal.</summary>
    private static string Printable(string text) => string.Concat(text.Select(letter => char.IsControl(letter) ? '?' : letter));

    private string Rate(double count) => $"{count / _seconds:N0}";

    private static string Mean(Sample? histogram) => Time(histogram is { Count: > 0 } ? histogram.Value / histogram.Count : null);

    private static string Time(double? seconds) => seconds switch
    {
        null or double.PositiveInfinity => "-",
        < 0.01 => $"{seconds * 1000:0.##} ms",
        < 1 => $"{seconds * 1000:0} ms",
        _ => $"{seconds:0.#} s",
    };

    private static string Size(double? bytes) => bytes switch
    {
        < 1e3 => $"{bytes:0} B",
        < 1e6 => $"{bytes / 1e3:0.0} kB",
        < 1e9 => $"{bytes / 1e6:0.0} MB",
        _ => $"{bytes / 1e9:N1} GB",
    };
}
