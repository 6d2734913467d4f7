using System.Collections.Concurrent;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Constraints;
using Harper.Core.Operations;

namespace Harper.Actors.Agreement;

/// <summary>Keeps this node supplied with values of all local sequences of a database, whether it has used them or not. Any thread may use it.</summary>
internal sealed class DatabaseSequences(LocalSequences all, IDatabaseHandle database)
{
    private const int ConcurrentRequests = 64, ListedSequences = 5;

    private static readonly TimeSpan CreatorDeadline = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<string, NodeSequence> _sequences =
        new(database.Engine.ReadSequenceRanges().ToDictionary(one => one.Key, one => new NodeSequence(all, database, one.Key, one.Value)));

    private EngineStatistics? _checkedAt;
    private volatile List<SequenceSupply> _nearlyExhausted = [];
    private volatile Shortage? _shortage;

    private IEnumerable<LocalSequence> Declared => LocalSequence.AllIn(database.Engine.Catalog.Schema).Values;

    public NodeSequence Of(LocalSequence sequence) => _sequences.TryGetValue(sequence.Id, out var known) ? known
        : _sequences.GetOrAdd(sequence.Id, new NodeSequence(all, database, sequence.Id, new ReservedValues(all.OwnerOf(database), null)));

    public IEnumerable<string> Alarms()
    {
        if (_shortage is { } shortage)
            yield return $"This node is running out of sequence values in database '{database.Name}': {Describe(shortage.Low)}. {shortage.Reason}";
        if (_nearlyExhausted is [_, ..] ending)
            yield return $"Nodes have reserved over 90% of a sequence in database '{database.Name}': {Describe(ending)}. Widen its type or bounds";
    }

    /// <summary>The periodic check, which costs nothing in an idle database.</summary>
    public async Task MaintainAsync(CancellationToken cancellation)
    {
        if (ReferenceEquals(_checkedAt, database.Engine.Counts)) return;
        var counts = database.Engine.Counts;

        // The node that creates a sequence should get its first values, as its application expects.
        var (versions, recently) = (database.Engine.Catalog.Schema.Versions, all.Parts.Clock.NowMs - CreatorDeadline.TotalMilliseconds);
        var created = Declared.Where(one => versions.GetValueOrDefault(one.Declared.RowKey) > recently).ToList();
        if (created.Count > 0) await database.WaitUntilAsync(() => HaveRanges(created), CreatorDeadline, cancellation).ConfigureAwait(false);
        if (await TryRefillAsync(cancellation).ConfigureAwait(false)) _checkedAt = counts;
        if (database.Replica().ServesAllReads) await ForgetDroppedAsync().ConfigureAwait(false);
    }

    /// <summary>A failure raises the alarm.</summary>
    public async Task<bool> TryRefillAsync(CancellationToken cancellation)
    {
        List<SequenceSupply> low = [];
        try
        {
            var supplies = Declared.Select(sequence => Of(sequence).Supply(sequence)).ToList();
            _nearlyExhausted = supplies.FindAll(one => one.Sequence.IsNearlyExhausted(one.Allocation.Counter));
            low = all.MayWrite(database) ? supplies.FindAll(one => one.IsLow) : [];
            if (low.Count > 0) await all.CatchUpAsync(database, cancellation).ConfigureAwait(false);
            foreach (var batch in low.Chunk(ConcurrentRequests))
            {
                var requests = batch.Select(one => Of(one.Sequence).ReserveAsync(one.Sequence, needed: 0));
                await Task.WhenAll(requests).WaitAsync(cancellation).ConfigureAwait(false);
            }

            // A full disk may have refused an earlier attempt.
            foreach (var supply in supplies) await Of(supply.Sequence).SaveAsync().ConfigureAwait(false);
            _shortage = null;
            return true;
        }
        catch (OperationError error)
        {
            // After a concurrent schema change, the next check has the new declaration.
            if (error.Status != 412 && low.Count > 0) _shortage = new Shortage(low, error.Message);
            return false;
        }
    }

    private static string Describe(List<SequenceSupply> supplies)
    {
        var listed = supplies.OrderBy(one => one.Left).Take(ListedSequences).Select(one => $"'{one.Sequence.Declared.Name}' ({one.Left} left on this node)");
        return string.Join(", ", listed) + (supplies.Count > ListedSequences ? $" and {supplies.Count - ListedSequences} more" : "");
    }

    private bool HaveRanges(List<LocalSequence> sequences)
    {
        using var view = database.OpenView();
        return sequences.TrueForAll(one => !view.Catalog.Schema.HasSequenceWithId(one.Id) || SequenceAllocation.In(view, one.Declared).Epoch is not null);
    }

    private async Task ForgetDroppedAsync()
    {
        foreach (var id in _sequences.Keys.Where(id => !database.Engine.Catalog.Schema.HasSequenceWithId(id)).Order(StringComparer.Ordinal))
        {
            if (await database.CommitAsync(new StoredRanges.Save(id, null)).ConfigureAwait(false) is CommitResult.Rejected) return;
            _sequences.TryRemove(id, out _);
        }
    }

    private sealed record Shortage(List<SequenceSupply> Low, string Reason);
}
