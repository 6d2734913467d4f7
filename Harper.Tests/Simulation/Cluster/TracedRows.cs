using Harper.Core.Records;

namespace Harper.Tests.Simulation;

/// <summary>Adds to a trace how each commit has changed the positions of one node, and its stored rows with their stamps.</summary>
internal sealed class TracedRows
{
    private Dictionary<string, string> _rows = [];

    public void NoteChanges(SimulatedCluster cluster, SimulatedNode node)
    {
        var before = _rows;
        _rows = Read(node);
        foreach (var (name, row) in _rows.Where(each => before.GetValueOrDefault(each.Key) != each.Value)) cluster.Note($"{node} stores {name} {row}");
        foreach (var name in before.Keys.Except(_rows.Keys)) cluster.Note($"{node} stores {name} no more");
    }

    private static Dictionary<string, string> Read(SimulatedNode node)
    {
        Dictionary<string, string> rows = [];
        using var view = node.OpenView();
        foreach (var table in view.Catalog.Tables.Values.OrderBy(table => table.Name.Value, StringComparer.Ordinal))
        {
            using var cursor = view.ScanRows(table);
            while (cursor.MoveNext()) rows[$"{table.Name} {ReplicationTrace.Text(cursor.Key)}"] = Text(cursor.Row);
        }

        foreach (var (name, text) in TracedState.Fields(node.Engine.Positions))
            if (name is not ("Head" or "Through" or "Copy" or "Run" or "SeenRuns" or "UnorderedTo")) rows[$"position {name}"] = text;
        rows["quarantine"] = $"{node.Engine.Counts.QuarantinedTransactions}";
        return rows;
    }

    private static string Text(Row row)
    {
        var patches = row.Patched.Select(patch => $" {patch.Name}:{ReplicationTrace.Text(patch.Stamp)}");
        var increments = row.Adds.Select(add => $" {add.Name}+{add.Amount}:{ReplicationTrace.Text(add.Stamp)}");
        var state = row.IsGoneHere ? "removed here" : row.IsEvicted ? "evicted" : row.Alive ? "put" : "deleted";
        return $"({RowText.Of(row.Value)}) {state}:{ReplicationTrace.Text(row.Base)}{string.Concat(patches.Concat(increments))}";
    }
}
