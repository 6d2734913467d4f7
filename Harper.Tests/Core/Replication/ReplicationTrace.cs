using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Tests.V5;

namespace Harper.Tests.Core.Replication;

/// <summary>Every commit of a simulated cluster as a line, to find out what a seed did: <c>HARPER_TRACE=1 HARPER_SEED=n</c>.</summary>
internal static class ReplicationTrace
{
    private const double Start = 1_764_000_000_000;

    public static bool IsOn { get; } = Environment.GetEnvironmentVariable("HARPER_TRACE") is not null;

    public static void Write(double time, NodeName node, CommitRequest request, CommitResult result) => Console.WriteLine($"{time - Start:0} {node} {Text(request)} -> {result.GetType().Name} {(result as CommitResult.Rejected)?.Message}");

    public static void Write(double time, NodeName node, V5Change change, bool isCopy, V5Row? row) => Console.WriteLine(
        $"{time - Start:0} {node} {(isCopy ? "copied" : "takes")} {change.Table.Name} {Text(change.Key)} {change.Value?.ToJsonString()} "
        + $"{Text(new Stamp(change.Version, change.Origin))} -> {(row is null ? "dropped" : row.Value?.ToJsonString())}");

    private static string Text(CommitRequest request) => request switch
    {
        CommitRequest.Remote remote => $"remote {Text(remote.Transaction.Stamp)} after {remote.Previous - Start:R} via {remote.Via}: "
            + string.Join(", ", remote.Transaction.Changes.Select(change => Text(change))),
        CommitRequest.CopyChunk chunk => $"chunk of {chunk.Cursor.Source}: "
            + string.Join(", ", chunk.Changes.Select(each => $"{Text(each.Change)} {Text(each.Stamp)}")) + $" after {chunk.Cursor.After}",
        CommitRequest.CopyComplete complete => $"copy of {complete.Cursor.Source} complete "
            + string.Join(' ', complete.Cursor.Vector.Select(pair => $"{pair.Key}:{pair.Value - Start:R}")),
        CommitRequest.FilteredRows rows => $"rows of {rows.Via}: "
            + string.Join(", ", rows.Changes.Select(each => $"{(each.Leaves ? "leaves " : "")}{Text(each.Copied.Change)} {Text(each.Copied.Stamp)}"))
            + $" {rows.Sweep?.Range} {rows.Sweep?.IsGiven}",
        CommitRequest.Local local => "local "
            + string.Join(", ", local.Writes.Select(write => $"{write.Mode} {Text(write.Key)} {V5Receiving.JsonOf(write.Value).ToJsonString()}")),
        CommitRequest.Schema schema => string.Join(", ", schema.Edits.Select(edit => edit switch
        {
            Harper.Core.Schema.SchemaEdit.EnsureTable announced => $"announced {announced.Table.Name} of {announced.Table.Born - Start:R}, which began at {announced.Table.Began - Start:R}",
            Harper.Core.Schema.SchemaEdit.Route { Routing: { } routing } => $"{routing.Mode} under {routing.Layout.Id % 1000} {routing.Layout.Rule.Json}",
            _ => edit.GetType().Name,
        })),
        CommitRequest.Positions positions => string.Join(", ", positions.Updates),
        CommitRequest.TakeRows take => "takes " + string.Join(", ", take.Rows.Select(each => $"{Text(each.Key)} {RoutedLedger.TextOf(each.Row)} {Text(each.Row.Latest)}")),
        CommitRequest.DropRows drop => "drops " + string.Join(", ", drop.Rows.Select(each => Text(each.Key))),
        _ => request.ToString(),
    };

    public static string Text(Change change) =>
        $"{change.Kind} {change.Table} {Text(change.Key)} {(change.Kind == ChangeKind.Delete ? "" : V5Receiving.JsonOf(change.Value).ToJsonString())}";

    public static string Text(RecordKey key) =>
        Enumerable.Range(0, 100).FirstOrDefault(number => KeyCodec.FromNumber(number) == key, -1) is >= 0 and var found ? $"{found}" : $"{key}";

    public static string Text(Stamp stamp) => $"{stamp.Version - Start:R}@{stamp.Origin}";
}
