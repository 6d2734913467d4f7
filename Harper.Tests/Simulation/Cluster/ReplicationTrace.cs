using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Tests.Support;
using Harper.Tests.V5;

namespace Harper.Tests.Simulation;

/// <summary>Describes commits and positions for the trace of a history.</summary>
internal static class ReplicationTrace
{
    private const double Start = SimulatedCluster.Start;

    public static string Text(CommitRequest request, CommitResult result) =>
        $"{Text(request)} -> {result.GetType().Name} {(result as CommitResult.Rejected)?.Message}";

    public static string Text(V5Change change, bool isCopy, V5Row? row) =>
        $"{(isCopy ? "copied" : "takes")} {change.Table.Name} {Text(change.Key)} {change.Value?.ToJsonString()} "
        + $"{Text(new Stamp(change.Version, change.Origin))} -> {(row is null ? "dropped" : row.Value?.ToJsonString())}";

    public static string Text(SimulatedNode node)
    {
        var has = node.Engine.Positions;
        return $"{node} through [{Text(has.Through)}] seen [{Text(has.Seen)}] floor [{Text(has.Floor)}] copy {has.Copy?.Source} "
            + $"rest {has.Rest?.Source} missing {has.Missing?.Cause} set back {has.SetBackAt - Start:0.###}";
    }

    private static string Text(ImmutableDictionary<NodeName, double> vector) =>
        string.Join(' ', vector.Select(origin => Text(new Stamp(origin.Value, origin.Key))));

    private static string Text(CommitRequest request) => request switch
    {
        CommitRequest.Remote remote => $"remote {Text(remote.Transaction.Stamp)} after {remote.Previous - Start:0.###} via {remote.Via}: "
            + string.Join(", ", remote.Transaction.Changes.Select(change => Text(change))),
        CommitRequest.CopyChunk chunk => $"chunk of {chunk.Cursor.Source}: "
            + string.Join(", ", chunk.Changes.Select(each => $"{Text(each.Change)} {Text(each.Stamp)}"))
            + $" {(chunk.IsStart ? $"start {TracedState.Text(chunk.Cursor)}" : "")} {chunk.EmptyTable}",
        CommitRequest.CopyComplete complete => $"copy of {complete.Cursor.Source} complete, with {complete.Cursor.Copied} tables: "
            + string.Join(' ', complete.Cursor.Vector.Select(pair => $"{pair.Key}:{pair.Value - Start:0.###}")),
        CommitRequest.FilteredRows rows => $"rows of {rows.Via}: "
            + string.Join(", ", rows.Changes.Select(each => $"{(each.Leaves ? "leaves " : "")}{Text(each.Copied.Change)} {Text(each.Copied.Stamp)}"))
            + $" {TracedState.Text(rows.Sweep)}",
        CommitRequest.Local local => "local "
            + string.Join(", ", local.Writes.Select(write => $"{write.Mode} {write.Table} {Text(write.Key)} {Records.Text(write.Value)}")),
        CommitRequest.Schema schema => string.Join(", ", schema.Edits.Select(edit => edit switch
        {
            SchemaEdit.EnsureTable announced =>
                $"announced {announced.Table.Name} of {announced.Table.Born - Start:0.###}, which began at {announced.Table.Began - Start:0.###}",
            SchemaEdit.Route { Routing: { } routing } => Text(routing),
            _ => edit.GetType().Name,
        })),
        CommitRequest.Positions positions => string.Join(", ", positions.Updates),
        CommitRequest.TakeRows take => "takes "
            + string.Join(", ", take.Rows.Select(each => $"{Text(each.Key)} {RowText.Of(each.Row)} {Text(each.Row.Latest)}")),
        CommitRequest.DropRows drop => $"{(drop.Withholds ? "quarantines" : drop.WereDeleted ? "forgets" : "drops")} "
            + string.Join(", ", drop.Rows.Select(each => Text(each.Key))),
        _ => request.ToString(),
    };

    private static string Text(TableRouting routing)
    {
        var nodes = routing.Layout.Nodes.Select(node => $"{node.Name}/{StableHash.Of(node.Life) % 100}");
        return $"{routing.Mode} under {routing.Layout.Id % 1000} {routing.Layout.Rule.Json} on {string.Join(' ', nodes)}, "
            + $"relies on {string.Join(' ', routing.Relied.Select(layout => layout.Id % 1000))} {routing.Loss}";
    }

    public static string Text(Change change) =>
        $"{change.Kind} {change.Table} {Text(change.Key)} "
        + (change.Kind == ChangeKind.Delete || change.Table == HiddenTables.Schema ? "" : Records.Text(change.Value));

    public static string Text(RecordKey key)
    {
        var value = new RecordBuffer(32);
        KeyCodec.ToValue(key.Span, value);
        return Records.Text(value.Written);
    }

    public static string Text(Stamp stamp) => $"{stamp.Version - Start:0.###}@{stamp.Origin}";
}
