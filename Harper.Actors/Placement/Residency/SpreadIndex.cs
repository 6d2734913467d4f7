using System.Diagnostics;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Residency;
using Harper.Core.Schema;

namespace Harper.Actors.Residency;

/// <summary>
/// One scan of an index of a spread table. Each node indexes the values that it has, so the scan merges the places of all nodes. Where the nodes that answer are
/// not known to have every record, it reads the whole table instead: a search is complete or fails.
/// </summary>
internal sealed class SpreadIndex(SpreadView view, SpreadTable table, TableDefinition definition, IndexWalk walk)
{
    /// <summary>The most places that one reading of the whole table keeps.</summary>
    private const int MostScanned = 100_000;

    private static readonly TimeSpan ScanDeadline = TimeSpan.FromSeconds(30);

    private IndexWalk _walk = walk;

    public async Task<(List<IndexPlace> Places, bool AreLast)> NextAsync(int wanted, CancellationToken cancellation)
    {
        var found = await AskAsync(wanted, isPatient: false, cancellation).ConfigureAwait(false) ?? await AskAsync(wanted, isPatient: true, cancellation).ConfigureAwait(false);
        var most = found is null ? MostScanned : wanted;
        var places = (found ?? await ScanAsync(cancellation).ConfigureAwait(false)).Take(most).ToList();
        if (places.Count > 0) _walk = _walk with { Range = _walk.Range with { After = places[^1] } };
        return (places, places.Count < most);
    }

    /// <summary>Null: the answers may leave records out.</summary>
    /// <param name="isPatient">Nodes that seem to be away are asked too, and all get more time: they may only be busy.</param>
    private async Task<SortedSet<IndexPlace>?> AskAsync(int wanted, bool isPatient, CancellationToken cancellation)
    {
        var places = new SortedSet<IndexPlace>(_walk.Read(view.Local, definition, wanted), _walk);
        var (coverage, nodes) = (table.Coverage, table.Share().Map.Nodes);
        var asked = isPatient ? nodes : nodes.RemoveAll(node => node.Name != table.Self && (node.State != HolderState.Present || coverage?.Fewest == int.MaxValue));
        var patience = isPatient ? RowBorrowing.Deadline / 2 : RowBorrowing.Patience;

        // A value that moves while the nodes are asked may be in no answer. Its new holder has it by the second round.
        for (var round = 0; round < 2; round++)
        {
            var started = Stopwatch.GetTimestamp();
            var results = await Task.WhenAll(asked.Select(node => AskAsync(node.Name, wanted, patience, cancellation))).ConfigureAwait(false);
            var answers = asked.Zip(results, (node, result) => (Node: node, Stretch: result!)).Where(each => each.Stretch is not null).ToList();
            var isComplete = coverage?.IsMetBy(answers.Select(each => (each.Node.Name, each.Stretch.Life)))
                ?? (answers.Count == nodes.Length && nodes.Length > 1 && table.Status.Missing == 0);
            if (!isComplete || !Coverage.IsComplete(answers.ConvertAll(each => (each.Node.Name, each.Stretch)), areAll: answers.Count == nodes.Length)) return null;
            foreach (var (_, stretch) in answers) places.UnionWith(stretch.Places);
            if (answers.TrueForAll(each => each.Stretch.QuietMs > Stopwatch.GetElapsedTime(started).TotalMilliseconds)) break;
            asked = [.. answers.Select(each => each.Node)];
        }

        return places;
    }

    /// <summary>Null: the node did not answer. A node of an earlier version does not tell its coverage.</summary>
    private async Task<IndexStretch?> AskAsync(NodeName node, int wanted, TimeSpan patience, CancellationToken cancellation)
    {
        var question = table.Question(HolderTopic.IndexAndCoverage) with { Walk = _walk, Limit = wanted };
        var (stretch, failure) = await table.AskAsync(node, question, HolderAnswer.ReadIndexAndCoverage, patience, cancellation).ConfigureAwait(false);
        return failure != HolderAnswers.UnknownTopic ? stretch
            : (await table.AskAsync(node, question with { Topic = HolderTopic.Index }, HolderAnswer.ReadIndex, patience, cancellation).ConfigureAwait(false)).Answer;
    }

    private async Task<SortedSet<IndexPlace>> ScanAsync(CancellationToken cancellation)
    {
        var (places, started) = (new SortedSet<IndexPlace>(_walk), Stopwatch.GetTimestamp());
        using var records = view.Over(definition, view.Local.Scan(definition));
        while (Stopwatch.GetElapsedTime(started) < ScanDeadline)
        {
            cancellation.ThrowIfCancellationRequested();
            if (await records.NextAsync(cancellation).ConfigureAwait(false) is not { } record) return places;
            if (_walk.PlaceOf(record) is not { } place || (_walk.Range.After is { } after && _walk.Compare(place, after) <= 0)) continue;
            if (places.Add(place) && places.Count > MostScanned) places.Remove(places.Max);
        }

        throw new OperationError(502, $"Not all nodes that hold records of {table} answer, and the table is too large to be searched without their indexes: 'residency_status' says more");
    }
}
