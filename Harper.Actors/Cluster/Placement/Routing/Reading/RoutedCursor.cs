using Harper.Actors.Residency;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Residency;

namespace Harper.Actors.Routing;

/// <summary>Reads the records of a fully sharded table, which arrive complete.</summary>
internal sealed class RoutedCursor(SpreadView view, RoutedCursor.Batches next) : BatchCursor<VisibleRecord>(view)
{
    private bool _isLast;

    /// <summary>Gives at most so many further records, and says whether they are the last.</summary>
    public delegate Task<(List<VisibleRecord> Records, bool AreLast)> Batches(int wanted, CancellationToken cancellation);

    /// <summary>Null: the records come in an order that no write changes.</summary>
    public GivenKeys? Given { get; init; }

    protected override bool HasMoreBatches => !_isLast;

    protected override VisibleRecord? RecordOf(VisibleRecord entry) => entry;

    /// <summary>Asks only once, so that a search that finds nothing for long still meets its deadline.</summary>
    protected override async Task FetchAsync(CancellationToken cancellation)
    {
        try
        {
            (var records, _isLast) = await next(Batch, cancellation).ConfigureAwait(false);
            foreach (var record in records)
                if (Given?.Add(record.Key) != false) Ready.Enqueue(record);
            var fitting = SpreadTable.BatchBytes * (records.Count + 1) / (records.Sum(record => (long)record.Record.Values.Length) + 1);
            Batch = (int)Math.Clamp(Math.Min((long)Batch * Growth, fitting), 4, HolderQuestion.MaxKeys);
        }
        catch (OperationError failure) when (failure.Status == 502)
        {
            View.Lent.NoteSilence(failure);
            throw;
        }
    }
}
