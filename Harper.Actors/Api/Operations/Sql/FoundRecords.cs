using Harper.Actors.Data;
using Harper.Core.Reading;
using Harper.Core.Search;
using Harper.Core.Sql.Running;

namespace Harper.Actors.Operations.Sql;

/// <summary>The records of a search for a statement. It hands each move straight to the search, which an iterator method would not.</summary>
internal sealed class FoundRecords(DataSession session, TableAccess table, SearchQuery query, CancellationToken cancellation) : IAsyncEnumerable<VisibleRecord>
{
    public IAsyncEnumerator<VisibleRecord> GetAsyncEnumerator(CancellationToken cancellationToken = default) =>
        new Enumerator(session.Search(table, query, cancellation));

    private sealed class Enumerator(RecordStream records) : IAsyncEnumerator<VisibleRecord>, ISqlSearch
    {
        public VisibleRecord Current => records.Current;

        public SearchReport Report => records.Report;

        public bool IsInPreferredOrder => records.Plan.Path is AccessPath.Merged { IsOrder: true };

        public IBlockCursor? InBlocks(string[] attributes) => records.InBlocks(attributes);

        public ValueTask<bool> MoveNextAsync() => records.MoveNextAsync();

        public ValueTask DisposeAsync()
        {
            records.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
