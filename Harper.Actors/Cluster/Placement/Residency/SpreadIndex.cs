using System.Diagnostics;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Search;

namespace Harper.Actors.Residency;

/// <summary>
/// One scan of an index of a spread table. Each node indexes the values that it has, so the scan merges the places of all nodes. Where the nodes that answer are
/// not known to have every record, it reads the whole table instead: a search is complete or fails.
/// </summary>
internal sealed class SpreadIndex(SpreadView view, SpreadTable table, TableDefinition definition, IndexWalk walk, EarlierRecords? earlier)
{
    /// <summary>The most places that one reading of the whole table keeps.</summary>
    private const int MostScanned = 100_000;

    private static readonly TimeSpan ScanDeadline = TimeSpan.FromSeconds(30);

    /// <summary>With more records whose place no node knows, fetching them all would cost each search more than its index saves.</summary>
    private const int MostLoose = 256;

    private IndexWalk _walk = walk;
    private List<IndexPlace>? _loose;

    public async Task<(List<IndexPlace> Places, bool AreLast)> NextAsync(int wanted, CancellationToken cancellation)
    {
        if (_walk.Order is MergedScan scan) return await NextAsync(scan, wanted, cancellation).ConfigureAwait(false);
        var found = await AskAsync(wanted, isPatient: false, cancellation).ConfigureAwait(false) ?? await AskAsync(wanted, isPatient: true, cancellation).ConfigureAwait(false);
        if (found is null && _walk.Range.After is not null) earlier?.RefuseIfChanging();
        var most = found is null ? MostScanned : wanted;
        var places = (found ?? await ScanAsync(cancellation).ConfigureAwait(false)).Take(most).ToList();
        if (places.Count > 0) _walk = _walk with { Range = _walk.Range with { After = places[^1] } };
        return (places, places.Count < most);
    }

    /// <summary>Where the answers may leave records out, the search takes another plan. No node of ours has the values of a referral.</summary>
    private async Task<(List<IndexPlace> Places, bool AreLast)> NextAsync(MergedScan scan, int wanted, CancellationToken cancellation)
    {
        if (table.Status.HasReferrals) return GiveUp(ScanObstacle.NoIndex);
        if (table.Coverage is null || (_loose ??= await LooseAsync(scan, cancellation).ConfigureAwait(false)) is not { } loose)
            return GiveUp(ScanObstacle.Unsettled);
        if (await AskAsync(wanted, isPatient: false, cancellation).ConfigureAwait(false) is not { } found) return GiveUp(ScanObstacle.NoIndex);
        found.UnionWith(loose.Where(place => scan.Reached is not { } reached || scan.Compare(place, reached) > 0));
        var places = found.Take(wanted).ToList();
        if (places.Exists(scan.BreaksOrder)) return GiveUp(ScanObstacle.OddRecord);
        if (places.Count > 0) _walk = _walk with { Range = _walk.Range with { After = scan.Reached = places[^1] } };
        return (places, places.Count < wanted);

        (List<IndexPlace>, bool) GiveUp(ScanObstacle obstacle)
        {
            scan.Obstacle = obstacle;
            return ([], true);
        }
    }

    /// <summary>Null: they are too many, or some cannot be fetched.</summary>
    private async Task<List<IndexPlace>?> LooseAsync(MergedScan scan, CancellationToken cancellation)
    {
        List<RowLoan> loans = [.. scan.LooseKeys().Take(MostLoose + 1).Select(key => new RowLoan(key, view.ReadRow(definition, key)!))];
        if (loans.Count > MostLoose || loans.Sum(loan => PartialRow.Weight(loan.Own.Value)) > SpreadTable.BatchBytes
            || await view.BorrowAsync(definition, loans, null, cancellation).ConfigureAwait(false) is not null) return null;
        return [.. loans.Select(loan => view.See(definition, loan) is { } record ? scan.PlaceOf(record) : null).OfType<IndexPlace>()];
    }

    /// <summary>Null: the answers may leave records out.</summary>
    /// <param name="isPatient">Nodes that seem to be away are asked too, and all get more time: they may only be busy.</param>
    private async Task<SortedSet<IndexPlace>?> AskAsync(int wanted, bool isPatient, CancellationToken cancellation)
    {
        if (await ReplicaIndexes.ReadAsync(table, view.Local, definition, _walk, wanted).ConfigureAwait(false) is not { } own) return null;
        var places = new SortedSet<IndexPlace>(own, _walk);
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
        var question = _walk.Order is null ? table.Question(HolderTopic.IndexAndCoverage) with { Walk = _walk, Limit = wanted }
            : table.Question(HolderTopic.MergedIndex) with { Body = new StretchQuestion(_walk) { Limit = wanted }.Write() };
        var (stretch, failure) = await table.AskAsync(node, question, HolderAnswer.ReadIndexAndCoverage, patience, cancellation, earlier).ConfigureAwait(false);
        return failure != HolderAnswers.UnknownTopic || _walk.Order is not null ? stretch
            : (await table.AskAsync(node, question with { Topic = HolderTopic.Index }, HolderAnswer.ReadIndex, patience, cancellation, earlier)
                .ConfigureAwait(false)).Answer;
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
