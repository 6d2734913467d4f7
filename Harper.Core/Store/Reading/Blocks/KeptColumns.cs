using Harper.Core.Commit;
using Harper.Core.Keys;

namespace Harper.Core.Reading;

/// <summary>Where a scan reads next: a block that is kept, or the store.</summary>
/// <param name="End">The key at which the next run begins; null: there is none.</param>
/// <param name="Weight">What the run weighed when it was last read (<see cref="ColumnScan"/>); 0: it never was.</param>
/// <param name="HasOthers">It has columns, though perhaps not those that the scan needs.</param>
internal readonly record struct KeptRun(byte[] First, byte[]? End, int Weight, ColumnBlock? Block, bool HasOthers);

/// <summary>
/// The columns that scans have read of one table, in runs of keys. The writer names each row before it stores it, which drops the columns of that row's run. A
/// scan uses or leaves columns only if its snapshot has the last commit that changed their run. Safe for any thread.
/// </summary>
internal sealed class KeptColumns
{
    /// <summary>After so many writes for each run, and no scan, hardly a block is left. The writer then stops looking for runs.</summary>
    private const int WritesPerRun = 8, LeastWrites = 1000;

    /// <summary>What a row of a scan costs a plan, where fetching a record costs 25. One from the store costs more, but later scans gain from it.</summary>
    public const double KeptCost = 0.05, StoredCost = 2;

    private const int ProbedRuns = 32;

    private readonly Lock _gate = new();
    private readonly List<Run> _runs = [];
    private readonly Dictionary<string, long> _usedAt = [];
    private volatile ColumnRoom? _room;
    private TableState? _table;
    private long _changedIn;
    private long _writes;

    /// <summary>What searches have spent on fetching records since a scan last read the store, and how often that has led to such a scan in vain.</summary>
    private (double Spent, int Scans) _rent;

    /// <summary>Called by the writer before the commit of this number is stored.</summary>
    public void Note(RecordKey key, long commit)
    {
        // The exchange is a fence: either the first scan sees this commit, or the writer sees that scan.
        if (_changedIn != commit) Interlocked.Exchange(ref _changedIn, commit);
        if (_room is null) return;
        lock (_gate)
        {
            if (_room is null) return;
            var run = _runs[PlaceOf(key.Span)];
            run.ChangedIn = commit;
            Empty(run);
            if (Threshold.WritesBeforeColumnsGo.IsExceeded(++_writes, LeastWrites + (WritesPerRun * _runs.Count))) Close();
        }
    }

    /// <summary>The run that holds a key. Its block is given if it has all the attributes, as the scan's snapshot has them.</summary>
    public KeptRun Find(byte[] key, ColumnScan scan)
    {
        lock (_gate)
        {
            if (_room is null) Open(scan.Room, scan.Store.State);
            var place = PlaceOf(key);
            var run = _runs[place];
            _writes = 0;
            foreach (var attribute in scan.Attributes) _usedAt[attribute] = Math.Max(scan.Turn, _usedAt.GetValueOrDefault(attribute));
            var end = place + 1 < _runs.Count ? _runs[place + 1].First : null;
            return new KeptRun(run.First, end, run.Weight, BlockOf(run, scan), run.Columns is { Count: > 0 });
        }
    }

    /// <summary>Makes the keys that a scan has read a run, and keeps their columns.</summary>
    /// <returns>False: there is no room for them.</returns>
    public bool Keep(byte[] first, byte[]? end, int weight, ColumnBlock block, (double From, double Until) time, ColumnScan scan)
    {
        var bytes = block.Columns.Sum(column => column.Bytes);
        var hasRoom = scan.Room.MakeRoom(bytes, scan.Turn);
        lock (_gate)
        {
            if (_rent.Spent > 0) _rent = (0, Math.Min(_rent.Scans + 1, 10));
            if (_room != scan.Room) return false;
            if (_runs.Count > 1000 + (scan.Store.Rows / 8))
            {
                // Runs are never joined, so those of a table whose keys move on would pile up.
                Close();
                return false;
            }
            var place = SplitAt(first);
            if ((end is null ? _runs.Count : SplitAt(end)) != place + 1) return hasRoom;
            var run = _runs[place];
            run.Weight = weight;
            if (!hasRoom || run.ChangedIn > scan.Store.Commits) return hasRoom;
            if (run.Time != time) Empty(run);
            (run.Time, run.Rows, run.RecordBytes, run.Columns) = (time, block.Rows, block.RecordBytes, run.Columns ?? []);
            foreach (var (attribute, column) in scan.Copied.Zip(block.Columns))
            {
                _usedAt.TryAdd(attribute, scan.Turn);
                if (run.Columns.TryAdd(attribute, column)) _room.Count(column.Bytes);
            }
            return true;
        }
    }

    /// <summary>
    /// What a row costs in a scan of these attributes. Columns that are not kept get cheaper with what searches spend for lack of them, until one reads them.
    /// </summary>
    public double CostOfRow(IEnumerable<string> attributes, long rows)
    {
        if (!ColumnScan.Pays(rows)) return StoredCost;
        lock (_gate)
        {
            if (RowsWith(attributes) <= 0.9 * rows) return Math.Max(KeptCost, StoredCost - (_rent.Spent / Math.Max(1, rows << _rent.Scans)));
            _rent.Scans = 0;
            return KeptCost;
        }
    }

    /// <summary>Notes what fetching records has cost, where a scan of kept columns would have cost less.</summary>
    public void Spend(double cost, long rows)
    {
        lock (_gate) _rent.Spent += Math.Max(0, cost - (rows * KeptCost));
    }

    /// <summary>The columns that are kept for most of the table. A scan of a few keys must not make the next start read them all.</summary>
    public List<ColumnName> Names()
    {
        lock (_gate)
        {
            return _table is not { IsDropped: false, Definition: var table, Rows: var rows } || !ColumnScan.Pays(rows) ? []
                : [.. _usedAt.Keys.Where(name => 2 * RowsWith([name]) > rows).Select(name => ColumnName.Of(table, name)).OfType<ColumnName>()];
        }
    }

    /// <summary>The turn of the scan that last used the attribute which has waited longest.</summary>
    public long OldestUse()
    {
        lock (_gate) return _usedAt.Count == 0 ? long.MinValue : _usedAt.Values.Min();
    }

    /// <summary>Drops the attributes that no later scan has used.</summary>
    public void ForgetUpTo(long turn)
    {
        lock (_gate)
        {
            foreach (var attribute in _usedAt.Where(use => use.Value <= turn).Select(use => use.Key).ToList())
            {
                _usedAt.Remove(attribute);
                foreach (var run in _runs)
                    if (run.Columns?.Remove(attribute, out var column) == true) _room!.Count(-column!.Bytes);
            }
            if (_usedAt.Count == 0 && _room is not null) Close();
        }
    }

    private static ColumnBlock? BlockOf(Run run, ColumnScan scan)
    {
        var now = scan.Store.Now;
        if (run.Columns is not { } kept || run.ChangedIn > scan.Store.Commits || now < run.Time.From || now >= run.Time.Until) return null;
        var columns = new BlockColumn[scan.Attributes.Length];
        for (var place = 0; place < columns.Length; place++)
            if (!kept.TryGetValue(scan.Attributes[place], out columns[place]!)) return null;
        return new ColumnBlock(run.Rows, columns, run.RecordBytes) { WasKept = true };
    }

    /// <summary>About how many rows are kept with all these attributes.</summary>
    private double RowsWith(IEnumerable<string> attributes)
    {
        var (probed, kept) = (Math.Min(ProbedRuns, _runs.Count), 0d);
        for (var probe = 0; probe < probed; probe++)
            if (_runs[(int)((long)probe * _runs.Count / probed)] is { Columns: { } columns } run && attributes.All(columns.ContainsKey)) kept += run.Rows;
        return kept * _runs.Count / Math.Max(1, probed);
    }

    private void Open(ColumnRoom room, TableState table)
    {
        _table = table;
        _room = room;
        Interlocked.MemoryBarrier();
        _runs.Add(new Run([], Volatile.Read(ref _changedIn)));
        room.Enter(this);
    }

    private void Close()
    {
        _runs.ForEach(Empty);
        _runs.Clear();
        _usedAt.Clear();
        _room!.Leave(this);
        _room = null;
    }

    private void Empty(Run run)
    {
        if (run.Columns is { } columns) _room!.Count(-columns.Values.Sum(column => column.Bytes));
        run.Columns = null;
    }

    /// <returns>The place of the run that begins with the key.</returns>
    private int SplitAt(byte[] key)
    {
        var place = PlaceOf(key);
        var run = _runs[place];
        if (run.First.AsSpan().SequenceEqual(key)) return place;
        Empty(run);
        run.Weight = 0;
        _runs.Insert(place + 1, new Run(key, run.ChangedIn));
        return place + 1;
    }

    private int PlaceOf(ReadOnlySpan<byte> key)
    {
        var (low, high) = (0, _runs.Count - 1);
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            (low, high) = _runs[middle].First.AsSpan().SequenceCompareTo(key) <= 0 ? (middle, high) : (low, middle - 1);
        }
        return low;
    }

    private sealed class Run(byte[] first, long changedIn)
    {
        public byte[] First => first;

        public long ChangedIn { get; set; } = changedIn;

        public int Weight { get; set; }

        public int Rows { get; set; }

        public long RecordBytes { get; set; }

        /// <summary>Between these times none of its records expires.</summary>
        public (double From, double Until) Time { get; set; }

        public Dictionary<string, BlockColumn>? Columns { get; set; }
    }
}
