using Harper.Core.Agreement;
using Harper.Core.Constraints;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>
/// Saves the writes to a dropped column that this node has, and that the dropping transaction had not seen. Once the table follows the
/// new declaration, its rows are read without the column, so a full copy would bring these values to no other node.
/// </summary>
internal sealed class UnseenColumnWrites(CommitGroup group, TableState table, TableDeclaration next, ColumnDrop drop)
{
    /// <summary>The results from the log are held in memory. A longer backlog is read from the rows.</summary>
    private const int MaxLogged = 20_000, MaxLoggedBytes = 16 << 20;

    private readonly ReceivedVersions _received = ReceivedVersions.Parse(drop.Received);
    private readonly List<RowCondition> _filters = UnseenRows.SendingFiltersOf(group, table.Name);
    private readonly string[] _dropped =
        [.. next.Life.Former.Where(name => name.Value is null && !table.Definition.Declaration!.Life.Former.Contains(name)).Select(name => name.Key)];

    private List<CopiedChange> _held = [];
    private IEnumerable<CopiedChange> _stored = [];

    /// <summary>Comes before the table follows the new declaration.</summary>
    public void Find()
    {
        var positions = group.Positions;
        var writtenTo = group.Touched.Any(row => row.Table == table) ? double.PositiveInfinity : table.WrittenTo;
        var origins = positions.Through.Concat(positions.Seen)
            .Where(origin => IsUnseen(new Stamp(Math.Min(origin.Value, writtenTo), origin.Key))).Select(origin => origin.Key).ToList();
        if (_dropped is [] || (origins is [] && _filters is [])) return;

        // The vector passes over the writes that a filter has kept from the dropping node, so only the rows show them.
        if (_filters is [] && origins.TrueForAll(IsInLog))
        {
            // No position of the log is below the version of its entry (rule 11).
            var after = drop.Node == group.State.Self.Value ? drop.Position : origins.Min(_received.VersionOf);
            if (TryReadLog(after)) return;
        }

        _held = [.. InRows(group.Touched.Where(row => row.Table == table && row.Current is not null).Select(row => (row.Key, row.Current!)))];
        _stored = InRows(UnseenRows.StoredRowsOf(group, table, table.Shapes));

        bool IsInLog(NodeName origin) => positions.Floor.GetValueOrDefault(origin) <= _received.VersionOf(origin)
            && IsReceived(new Stamp(_received.VersionOf(origin), origin))
            && positions.Seen.GetValueOrDefault(origin) <= positions.Through.GetValueOrDefault(origin);
    }

    /// <summary>Comes after it.</summary>
    public void Save()
    {
        foreach (var (change, stamp) in _held) DroppedColumnValues.Save(group, table, change, stamp);
        DroppedColumnValues.SaveStreamed(group, table, _stored);
    }

    private bool TryReadLog(double after)
    {
        var bytes = 0L;
        foreach (var logged in InLog(after))
        {
            _held.Add(logged);
            bytes += logged.Change.Value.Values.Length;
            if (_held.Count > MaxLogged || bytes > MaxLoggedBytes) return false;
        }

        return true;
    }

    /// <summary>Locks have ordered the dropping node's own writes before the drop.</summary>
    private bool IsUnseen(Stamp stamp) => stamp.Version > 0 && stamp.Origin.Value != drop.Node && !AgreedOrigin.Is(stamp.Origin) && !IsReceived(stamp);

    private bool IsUnseen(Row row, Stamp stamp) => IsUnseen(stamp) || (stamp.Origin == group.State.Self && _filters.Exists(filter => !filter.Matches(row)));

    private bool IsReceived(Stamp stamp) => _received.Covers(table.Name, stamp, isOrdered: true);

    private IEnumerable<CopiedChange> InLog(double after) =>
        from transaction in MissedRows.LoggedAfter(@group, after)
        where IsUnseen(transaction.Stamp)
        from logged in transaction.Changes
        let change = logged.Change
        where change.Table == table.Name && logged.IsApplied && logged.Held == HeldKind.None
        where Array.Exists(_dropped, column => !StoredValues.IsNull(StoredValues.In(change.Value, column)))
        select new CopiedChange(change, transaction.Stamp);

    private IEnumerable<CopiedChange> InRows(IEnumerable<(RecordKey Key, Row Row)> rows) =>
        from each in rows
        where each.Row.Exists && Array.Exists(_dropped, column => HasUnseenValue(each.Row, column))
        select new CopiedChange(new Change(table.Name, each.Key, ChangeKind.Put, Counter.Visible(each.Row)), each.Row.Latest);

    private bool HasUnseenValue(Row row, string column)
    {
        if (row.Adds.Any(add => add.Name == column && IsUnseen(row, add.Stamp))) return true;
        var written = row.Patched.Where(patch => patch.Name == column).Select(patch => patch.Stamp).FirstOrDefault(row.Base);
        return IsUnseen(row, written) && !StoredValues.IsNull(StoredValues.In(row.Value, column));
    }
}
