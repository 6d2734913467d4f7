using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>The table and the key under which a commit group finds a row.</summary>
internal readonly record struct RowAddress(int Table, RecordKey Key);

/// <summary>
/// The memory of a commit group, which the next group uses again. Without this, each group of a thousand records would leave megabytes of garbage.
/// </summary>
internal sealed class CommitScratch
{
    private const int KeptRows = 20_000;

    private const int FewRows = 16;

    /// <summary>The most unused row objects that are kept, enough for two full groups.</summary>
    private const int MaxSpare = 4_000;

    private readonly List<PendingRow> _spare = [];

    public Dictionary<RowAddress, PendingRow> Rows { get; private set; } = [];

    public List<PendingRow> Touched { get; } = [];

    public List<(PendingRow Row, Row? Current, bool Changed)> UndoRows { get; } = [];

    /// <summary>The changes of the transaction that is being resolved, and the row of each.</summary>
    public List<Change> Changes { get; } = [];

    public List<PendingRow?> ChangedRows { get; } = [];

    public List<Action> Undo { get; } = [];

    public List<TransactionLog.LoggedTransaction> Logged { get; } = [];

    public List<(Family Family, byte[] Prefix)> Ranges { get; } = [];

    public HashSet<TableState> ChangedTables { get; } = [];

    public ByteBuilder Key { get; } = new(64);

    public ByteBuilder Value { get; } = new(1024);

    public LogEntryWriter Entry { get; } = new();

    public ShapeCache Shapes { get; } = new();

    public PendingRow Row(TableState table, RecordKey key, Row? stored)
    {
        if (_spare.Count == 0) return new PendingRow().Become(table, key, stored);
        var row = _spare[^1];
        _spare.RemoveAt(_spare.Count - 1);
        return row.Become(table, key, stored);
    }

    /// <summary>The increments that <see cref="CounterRunWriter"/> pins at the end of the group.</summary>
    public List<(PendingRow Row, CounterAdd First)> Pins { get; } = [];

    public void Clear()
    {
        Pins.Clear();
        // Clearing a dictionary takes as long as its largest content needed, so a small group takes its rows out one by one.
        var isSmall = Touched.Count < FewRows;
        foreach (var row in Touched)
        {
            if (isSmall) Rows.Remove(new RowAddress(row.Table.Id, row.Key));
            row.Forget();
            if (_spare.Count < MaxSpare) _spare.Add(row);
        }

        Changes.Clear();
        ChangedRows.Clear();
        // Clearing takes as long as the largest group needed, so after a giant group new collections are cheaper.
        if (Rows.Count > KeptRows)
        {
            Rows = [];
            Touched.Clear();
            UndoRows.Clear();
            Touched.Capacity = UndoRows.Capacity = Changes.Capacity = ChangedRows.Capacity = 0;
        }

        if (!isSmall) Rows.Clear();
        Touched.Clear();
        UndoRows.Clear();
        Undo.Clear();
        Logged.Clear();
        Ranges.Clear();
        ChangedTables.Clear();
        Key.Clear();
        Value.Clear();
    }
}
