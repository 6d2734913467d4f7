using System.Collections.Immutable;
using Harper.Core;
using Harper.Core.Identity;
using Harper.Core.Sessions;
using Harper.Core.TransactionLog;

namespace Harper.Actors.TransactionLog;

/// <summary>
/// ④ The recent end of a log in memory, and the bell that wakes readers. The writer appends after each sync. Subscriptions read by position and wait for the
/// bell, which carries no data. A reader that is further behind than the tail reaches reads the store.
/// </summary>
internal sealed class LogTail
{
    /// <summary>Memory that an entry takes besides its encoded bytes: the objects that hold it.</summary>
    private const int EntryOverheadBytes = 256;

    /// <summary>Memory that each change takes besides its value.</summary>
    private const int ChangeOverheadBytes = 144;

    /// <summary>
    /// While writes go on, entries stay only this long, or until the streams to peers have passed them. Each garbage collection would otherwise stop the node to move
    /// thousands of entries that all readers have had.
    /// </summary>
    private const double RecentMs = 50;

    private readonly TailBudget _budget;
    private readonly Action<LogEar> _timeIsUp;
    private LoggedTransaction[] _array = [];
    private int _first;
    private int _count;
    private double _coveredFrom;
    private double _last;
    private long _bytes;
    private readonly List<LogEar> _ears = [];

    /// <summary>The ears that have waited here. <see cref="DropBefore"/> forgets those that it leaves behind, since a reader does not say when it ends.</summary>
    private readonly HashSet<LogEar> _readers = [];
    private TaskCompletionSource? _bell;
    private WriterLoad _load;
    private bool _closed;
    private double _lowestVersion = double.PositiveInfinity;

    /// <param name="head">Position of the last entry in the store.</param>
    public LogTail(TailBudget budget, double head)
    {
        _budget = budget;
        _timeIsUp = OnTimeIsUp;
        _coveredFrom = _last = head;
        budget.Join(this);
    }

    /// <summary>Position of the last entry of the log.</summary>
    public double Last
    {
        get { lock (_budget.Gate) return _last; }
    }

    /// <summary>Whether any stream follows the log, and so may ask for the load.</summary>
    public bool IsStreamed
    {
        get { lock (_budget.Gate) return _readers.Count > 0; }
    }

    /// <summary>The load of the writer; null: it has no room for a message to each peer with each commit.</summary>
    public WriterLoad? LoadWithRoom
    {
        get { lock (_budget.Gate) return _load.HasRoom(_readers.Count) ? _load : null; }
    }

    public (int Count, long Bytes, double CoveredFrom) Held
    {
        get { lock (_budget.Gate) return (_count, _bytes, _coveredFrom); }
    }

    /// <summary>Position of the oldest entry in memory; infinite when there is none. Only call it under the budget's gate.</summary>
    internal double OldestHeld => _count == 0 ? double.PositiveInfinity : _array[_first].Position;

    /// <summary>Adds the entries that a commit logged, in order. They can be read at once, and the caller must wake the readers that waited for them.</summary>
    public DueReaders Append(ImmutableArray<LoggedTransaction> logged, WriterLoad load = default)
    {
        if (logged.IsEmpty) return default;
        TaskCompletionSource? bell;
        List<TaskCompletionSource>? rung = null;
        lock (_budget.Gate)
        {
            if (_closed) return default;
            _load = load;
            var needed = _last - RecentMs;
            foreach (var ear in _readers) needed = Math.Min(needed, ear.After);
            DropOlder(needed);
            long grown = 0;
            foreach (var entry in logged)
            {
                Add(entry);
                grown += Cost(entry);
                if (entry.Stamp.Version < _lowestVersion) _lowestVersion = entry.Stamp.Version;
            }
            _bytes += grown;
            _last = logged[^1].Position;
            _budget.Grew(grown);
            bell = _bell;
            _bell = null;
            for (var i = _ears.Count - 1; i >= 0; i--)
            {
                if (!_ears[i].Hears(logged)) _ears[i].Passed(_timeIsUp);
                else if (TakeEar(i, byTime: false) is { } heard) (rung ??= []).Add(heard);
            }
        }
        return new DueReaders(bell, rung);
    }

    /// <summary>Marks the log's current end for settlement. The tail then looks for the lowest version that is logged from here on.</summary>
    public SettlementMark Mark()
    {
        lock (_budget.Gate)
        {
            _lowestVersion = double.PositiveInfinity;
            return SettlementMark.At(_last);
        }
    }

    /// <summary>Returns the mark together with the lowest version that was logged since it was made.</summary>
    public SettlementMark Since(SettlementMark mark)
    {
        lock (_budget.Gate) return mark.With(_lowestVersion);
    }

    /// <summary>The transactions after a position: as many as fit the bytes, but at least one. Null when the tail does not reach back that far.</summary>
    public LogStretch? Read(double after, int maxBytes)
    {
        lock (_budget.Gate)
        {
            if (after < _coveredFrom) return null;
            var index = FirstAfter(after);
            if (index == _count) return new LogStretch([], Math.Max(after, _last));
            var stretch = ImmutableArray.CreateBuilder<LoggedTransaction>();
            long bytes = 0;
            for (; index < _count; index++)
            {
                var entry = At(index);
                bytes += entry.Bytes;
                if (stretch.Count > 0 && Threshold.LogStretch.IsExceeded(bytes, maxBytes)) break;
                stretch.Add(entry);
            }
            return new LogStretch(stretch.DrainToImmutable(), index == _count ? _last : At(index - 1).Position);
        }
    }

    /// <summary>Completes when the log holds something after the position, or the database closes.</summary>
    public async Task WaitAsync(double after, CancellationToken cancellation)
    {
        while (true)
        {
            Task rung;
            lock (_budget.Gate)
            {
                if (_closed || _last > after) return;
                // The waiting code runs on the writer's own thread, not on the thread pool. IDatabaseHandle.WaitForLogAsync says what it must not do there.
                _bell ??= new TaskCompletionSource();
                rung = _bell.Task;
            }
            await rung.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Completes when the log has a transaction after the position that the ear wants, when the ear's time for skipped transactions is up, or when the database
    /// closes.
    /// </summary>
    public async Task WaitAsync(double after, LogEar ear, CancellationToken cancellation)
    {
        Task rung;
        lock (_budget.Gate)
        {
            if (_closed || after < _coveredFrom) return;
            rung = ear.Listen(after);
            _readers.Add(ear);
            var next = FirstAfter(after);
            (var isHurried, ear.IsHurried) = (ear.IsHurried, false);
            for (var i = next; i < _count; i++)
                if (isHurried || ear.Hears(At(i))) return;
            if (!_ears.Contains(ear)) _ears.Add(ear);
            if (next < _count) ear.Passed(_timeIsUp);
        }
        try
        {
            await rung.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The reader has stopped waiting, and the next entry that would remove its ear may come much later.
            Take(ear, byTime: false);
            throw;
        }
    }

    /// <summary>Wakes the streams to a peer although the log has nothing for it, so that it hears of the versions.</summary>
    /// <param name="peer">Null: all peers.</param>
    public void Hurry(NodeName? peer)
    {
        var rung = new List<TaskCompletionSource>();
        lock (_budget.Gate)
        {
            foreach (var ear in _readers.Where(ear => ear.Peer is not null && (peer is null || ear.Peer == peer)))
            {
                if (_ears.IndexOf(ear) is not (>= 0 and var index)) ear.IsHurried = true;
                else if (ear.After < _last && TakeEar(index, byTime: false) is { } heard) rung.Add(heard);
            }
        }

        new DueReaders(null, rung).Wake();
    }

    /// <summary>How many readers wait with a <see cref="LogEar"/>.</summary>
    public int Ears
    {
        get { lock (_budget.Gate) return _ears.Count; }
    }

    private void OnTimeIsUp(LogEar ear) => Take(ear, byTime: true)?.TrySetResult();

    private TaskCompletionSource? Take(LogEar ear, bool byTime)
    {
        lock (_budget.Gate) return _ears.IndexOf(ear) is var index and >= 0 ? TakeEar(index, byTime) : null;
    }

    private TaskCompletionSource? TakeEar(int index, bool byTime)
    {
        var ear = _ears[index];
        _ears.RemoveAt(index);
        return ear.Take(byTime);
    }

    private DueReaders TakeAllReaders()
    {
        (var bell, _bell) = (_bell, null);
        var rung = new List<TaskCompletionSource>();
        while (_ears.Count > 0)
            if (TakeEar(_ears.Count - 1, byTime: false) is { } heard) rung.Add(heard);
        return new DueReaders(bell, rung);
    }

    /// <summary>Drops the entries before a position from memory. A reader that is that far behind reads the store.</summary>
    public void DropBefore(double position)
    {
        lock (_budget.Gate)
        {
            DropOlder(position);
            _readers.RemoveWhere(ear => ear.After < position && !_ears.Contains(ear));
            if (_count == 0) _array = [];
        }
    }

    private void DropOlder(double position)
    {
        while (OldestHeld < position) _budget.Shrank(DropOldest());
    }

    /// <summary>
    /// Called when the store works again after a failure: it may hold entries that this tail never got. So everything up to this position is read from the
    /// store, and all waiting readers look again.
    /// </summary>
    public void BeginAt(double head)
    {
        DropBefore(double.PositiveInfinity);
        DueReaders due;
        lock (_budget.Gate)
        {
            if (_closed) return;
            _coveredFrom = _last = Math.Max(_last, head);
            due = TakeAllReaders();
        }

        due.Wake();
    }

    public void Close()
    {
        DueReaders due;
        lock (_budget.Gate)
        {
            if (_closed) return;
            _closed = true;
            _budget.Leave(this, _bytes);
            _array = [];
            _first = _count = 0;
            _bytes = 0;
            _coveredFrom = double.PositiveInfinity;
            due = TakeAllReaders();
        }
        due.Wake();
    }

    /// <summary>Returns the memory that became free. Only call it under the budget's gate.</summary>
    internal long DropOldest()
    {
        var entry = _array[_first];
        _array[_first] = null!;
        _first = (_first + 1) % _array.Length;
        if (--_count == 0) _first = 0;
        _coveredFrom = entry.Position;
        var cost = Cost(entry);
        _bytes -= cost;
        return cost;
    }

    private static long Cost(LoggedTransaction entry) => entry.Bytes + EntryOverheadBytes + ((long)ChangeOverheadBytes * entry.Changes.Length);

    private LoggedTransaction At(int index) => _array[(_first + index) % _array.Length];

    private void Add(LoggedTransaction entry)
    {
        if (_count == _array.Length)
        {
            var larger = new LoggedTransaction[Math.Max(16, _array.Length * 2)];
            for (var i = 0; i < _count; i++) larger[i] = At(i);
            _array = larger;
            _first = 0;
        }
        _array[(_first + _count) % _array.Length] = entry;
        _count++;
    }

    private int FirstAfter(double position)
    {
        int low = 0, high = _count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (At(middle).Position > position) high = middle;
            else low = middle + 1;
        }
        return low;
    }
}
