using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Routing;
using Harper.Core.Transactions;

namespace Harper.Actors.Routing;

/// <summary>At a hub: borrows the rows of spread tables that an edge writes, so that the writer can judge whose they are. One stream uses it.</summary>
internal sealed class EdgeLoans(SuppliedTables tables, IDatabaseHandle database, RowFilter filter, CancellationToken ended)
{
    private const int PauseMs = 250;

    private readonly HashSet<CommitRequest> _served = new(ReferenceEqualityComparer.Instance);
    private Task<EdgeLoan>? _borrowing;

    /// <summary>Null: the peer is no edge whose writes are judged.</summary>
    public static EdgeLoans? For(SuppliedTables? tables, IDatabaseHandle database, RowFilter? filter, CancellationToken ended) =>
        tables is not null && filter is { Up.IsEmpty: false } && filter.Edge == tables.Peer ? new(tables, database, filter, ended) : null;

    /// <summary>What the first of the waiting requests must wait for; null: nothing. Those behind it share its loan.</summary>
    public Task? Borrow(IEnumerable<CommitRequest?> waiting)
    {
        if (_served.Count == 0 && database.Engine.Catalog.HasSpreadTables && Judged(waiting.First()).Any())
        {
            var changes = new List<Change>();
            foreach (var request in waiting.OfType<CommitRequest>().TakeWhile(_ => changes.Count < ReplicaRows.KeysAtOnce))
                if (_served.Add(request)) changes.AddRange(Judged(request));
            _borrowing = BorrowAsync(changes);
        }

        return _borrowing is { IsCompleted: false } ? _borrowing : null;
    }

    /// <summary>Adds its loan to the request for which <see cref="Borrow"/> has just answered null.</summary>
    public CommitRequest Complete(CommitRequest request) => !_served.Remove(request) ? request
        : (request, SuppliedTables.OutcomeOf<EdgeLoan>(_borrowing!) ?? throw new OperationCanceledException(ended)) switch
        {
            (CommitRequest.Remote remote, var loan) => remote with { Lent = loan },
            (CommitRequest.FilteredRows rows, var loan) => rows with { Lent = loan },
            _ => request,
        };

    private IEnumerable<Change> Judged(CommitRequest? request) => (request switch
    {
        CommitRequest.Remote remote => remote.Transaction.Changes,
        CommitRequest.FilteredRows rows => rows.Changes.Select(each => each.Copied.Change),
        _ => [],
    }).Where(change => filter.Up.ContainsKey(change.Table) && tables.Find(database.Engine.Catalog, change.Table) is not null);

    private async Task<EdgeLoan> BorrowAsync(List<Change> changes)
    {
        var loan = new EdgeLoan();
        foreach (var keys in changes.GroupBy(change => change.Table, change => change.Key))
            foreach (var some in keys.Distinct().Chunk(ReplicaRows.KeysAtOnce))
                foreach (var (key, row) in some.Zip(await RowsOfAsync(keys.Key, some).ConfigureAwait(false)))
                    if (row is { IsGoneHere: false }) loan.Add(keys.Key, key, row, filter.Up[keys.Key]);
        return loan;
    }

    /// <summary>The writes stay in the edge's log meanwhile, so this waits as long as the connection lasts.</summary>
    private async Task<IEnumerable<Row?>> RowsOfAsync(TableName name, RecordKey[] keys)
    {
        while (tables.Find(database.Engine.Catalog, name) is { } table)
        {
            try
            {
                var rows = await ReplicaRows.OfAsync(table, keys, [], ended).ConfigureAwait(false);
                table.Waits.Note(filter.Edge, null, isFrom: true);
                return rows;
            }
            catch (OperationError failure)
            {
                table.Waits.Note(filter.Edge, failure.Message, isFrom: true);
                await table.Holders.PauseAsync(PauseMs, ended).ConfigureAwait(false);
            }
        }

        return [];
    }
}
