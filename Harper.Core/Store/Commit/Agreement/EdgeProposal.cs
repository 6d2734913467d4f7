using Harper.Core.Edges;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>Keeps the writes of an edge to its own rows, as the leader has them. It may give a row away, but neither take nor make another's.</summary>
internal sealed class EdgeProposal
{
    private readonly RowFilter _filter;

    /// <summary>For each named row that existed before the transaction: whether it was the edge's.</summary>
    private readonly Dictionary<PendingRow, bool> _wasOwn = [];
    private readonly CommitResult.Rejected? _foreignMessage;

    /// <summary>Must come before the writes are applied.</summary>
    public EdgeProposal(CommitGroup group, CommitRequest.Local request, RowFilter filter)
    {
        _filter = filter;
        var none = new TransactionChanges(group, group.BeginTransaction());
        foreach (var (index, write) in request.Writes.Index())
        {
            if (!filter.Up.TryGetValue(write.Table, out var condition) || !group.State.Tables.TryGetValue(write.Table, out var table)) continue;
            if (NamedRow.Find(group, table, write, request.SentKeys?.GetValueOrDefault(index) ?? default, none) is not (var row, true)) continue;
            _wasOwn[row] = condition.Matches(row.Current);
            if (write.Mode == WriteMode.Publish && !_wasOwn[row]) _foreignMessage = Refusal(row);
        }
    }

    /// <summary>Judges a row that the transaction has changed.</summary>
    public CommitResult.Rejected? Refuse(PendingRow row) =>
        !_filter.Up.TryGetValue(row.Table.Name, out var condition)
        || (_wasOwn.TryGetValue(row, out var wasOwn) ? wasOwn : row.Current is not { HasValues: true } || condition.Matches(row.Current))
            ? _foreignMessage : Refusal(row);

    private CommitResult.Rejected Refusal(PendingRow row) => new(
        CommitRejection.MayNotCreate,
        $"{_filter.Edge} may write only records of '{row.Table.Name}' whose {_filter.Up[row.Table.Name]}, so nothing was written: send this write to a hub");
}
