using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Harper.Core.Consensus;

namespace Harper.Actors.Consensus;

/// <summary>
/// A voter's term, vote and entries. All of it is in memory too, which snapshots keep small. Nothing counts as committed before it is on this node's disk.
/// Any thread may use it.
/// </summary>
internal sealed class VoterLog
{
    private const int RestMs = 30, AwaitedMs = 200;

    private readonly Lock _lock = new();
    private readonly LogStore _store;
    private readonly List<LogEntry> _entries = [];
    private readonly List<(long Index, ImmutableArray<Voter> Voters)> _voters = [];
    private readonly Guid _run = Guid.NewGuid();
    private readonly long _began;
    private LogSnapshot _snapshot;
    private TaskCompletionSource? _moved, _resting;
    private long _awaitedUntil;
    private long _term, _committed;
    private Guid _votedFor;
    private bool _isUsed;

    /// <summary>The entry before the first in memory. Memory reaches back to the snapshot before the last, for followers that are a little behind.</summary>
    private (long Index, long Term) _base;

    /// <summary>An entry that the leader has called committed before it was on the disk here.</summary>
    private (long Index, long Term) _told;

    public VoterLog(LogStore store, StoredLog stored)
    {
        (_store, Group, Life, _term, _votedFor) = (store, stored.Group, stored.Life, stored.Term, stored.VotedFor);
        _snapshot = stored.Snapshot;
        BeginAt(_snapshot);
        foreach (var entry in stored.Entries) Keep(entry);
        (_began, _committed) = (End, _snapshot.Index);
    }

    public LogStore Files => _store;

    public Group Group { get; }

    public Guid Life { get; }

    public long Term => Volatile.Read(ref _term);

    public long Committed => Volatile.Read(ref _committed);

    public long Last => Locked(static log => log.End);

    public long LastTerm => Locked(static log => log.TermOf(log.End));

    public (long Index, long Term) Base => Locked(static log => log._base);

    public (long Index, long Term) LastCommitted => Locked(static log => (log._committed, log.TermOf(log._committed)));

    public Guid VotedFor => Locked(static log => log._votedFor);

    /// <summary>
    /// The voters count from the moment they are in the log. Only a leader that removes itself stays one until that is committed, or nobody could commit it.
    /// </summary>
    public ImmutableArray<Voter> Voters => Locked(static log =>
        log._voters is [.., var before, var last] && last.Index > log._committed && log.IsAmong(before.Voters) && !log.IsAmong(last.Voters)
            ? before.Voters
            : log._voters[^1].Voters);

    /// <summary>Empty while a change of the voters is not committed.</summary>
    public ImmutableArray<Voter> SettledVoters => Locked(static log => log._voters[^1].Index <= log._committed ? log._voters[^1].Voters : []);

    /// <summary>The first index since the snapshot at which this node is a voter; <see cref="long.MaxValue"/> if there is none.</summary>
    public long VoterSince => Locked(static log =>
    {
        foreach (var (index, voters) in log._voters)
        {
            if (log.IsAmong(voters)) return index;
        }

        return long.MaxValue;
    });

    public Seat Seat => Locked(static log => new Seat(log.Group, log.Life, log._run, log.Weight, log._began, log._committed, log.TermOf(log.End), log.End));

    private long End => _base.Index + _entries.Count;

    private LogWeight Weight => End == 0 ? LogWeight.Empty
        : !_isUsed && _voters.All(each => each.Voters is [var only] && only.Life == Life) ? LogWeight.Unused : LogWeight.Firm;

    public Task VoteAsync(long term, Guid votedFor)
    {
        lock (_lock)
        {
            Volatile.Write(ref _term, term);
            _votedFor = votedFor;
            return _store.VoteAsync(term, votedFor);
        }
    }

    /// <summary>Appends an entry of this node as the leader, and returns its index; null: its term is over.</summary>
    public long? Append(LogEntry entry)
    {
        lock (_lock)
        {
            if (entry.Term != _term) return null;
            Store(entry);
            return End;
        }
    }

    /// <summary>Whether what is committed proves that an entry never will be. That it was cut from this log does not, since another may have it.</summary>
    public bool RulesOut(long index, long term)
    {
        lock (_lock) return index > _committed ? TermOf(_committed) > term : index >= _base.Index && TermOf(index) != term;
    }

    /// <summary>Takes entries of the leader, and completes when they are on the disk. What contradicts them is removed, with all that follows.</summary>
    public Task FollowAsync(long first, IReadOnlyList<LogEntry> entries)
    {
        lock (_lock)
        {
            for (var i = 0; i < entries.Count; i++)
            {
                var index = first + i;
                if (index <= _committed || (index <= End && TermOf(index) == entries[i].Term)) continue;
                if (index <= End) Cut(index);
                Store(entries[i]);
            }

            return _entries.Count == 0 ? Task.CompletedTask : _entries[^1].Written;
        }
    }

    /// <summary>Appends entries that follow the last one in the current term. False for any others.</summary>
    public bool TryExtend(long term, (long Index, long Term) previous, ReadOnlySpan<LogEntry> entries)
    {
        lock (_lock)
        {
            if (term != _term || previous != (End, term) || TermOf(End) != term) return false;
            foreach (var entry in entries) Store(entry);
            return true;
        }
    }

    /// <summary>Completes when the entries up to an index are on the disk.</summary>
    public Task WrittenThrough(long index)
    {
        lock (_lock) return index > _base.Index && _entries.Count > 0 ? At(Math.Min(index, End)).Written : Task.CompletedTask;
    }

    /// <summary>Takes the leader's snapshot. A log that has its last entry needs only to know that this is committed.</summary>
    public async Task InstallAsync(LogSnapshot snapshot)
    {
        var written = Task.CompletedTask;
        lock (_lock)
        {
            if (snapshot.Index <= _committed) return;
            if (snapshot.Index > End || TermOf(snapshot.Index) != snapshot.Term)
            {
                BeginAt(_snapshot = snapshot);
                written = _store.SnapshotAsync(snapshot, keepsLater: false);
            }
        }

        await written.ConfigureAwait(false);
        await CommitAsync(snapshot.Index).ConfigureAwait(false);
    }

    /// <summary>Returns how many entries have become committed. The leader's own disk works while its followers' do, so it is waited for only here.</summary>
    public async ValueTask<long> CommitAsync(long index)
    {
        Task written;
        lock (_lock) written = index > _base.Index ? At(index).Written : Task.CompletedTask;
        await written.ConfigureAwait(false);
        lock (_lock) return Commit(IsHere(_told) ? Math.Max(index, _told.Index) : index);
    }

    /// <summary>
    /// The entries that a follower lacks up to one of this leader; null: the term is over, or what the follower has ends with no entry of this term.
    /// </summary>
    public LogEntry[]? OfTerm(long term, long after, long last)
    {
        lock (_lock) return term == _term && after >= _base.Index && TermOf(after) == term ? Read(after + 1, last, termOnly: false).Entries : null;
    }

    /// <summary>Commits what a majority has stored in its own term, as far as this disk has it. The machines go on on this thread.</summary>
    public void CommitStored(long index, long term)
    {
        TaskCompletionSource? moved;
        lock (_lock)
        {
            if (index > End || index <= _committed || TermOf(index) != term) return;
            while (index > _committed && !IsHere((index, term))) index--;
            if (index <= _committed) return;
            (moved, _moved) = (_moved, null);
            Commit(index);
        }

        moved?.TrySetResult();
    }

    /// <summary>Takes the leader's word that an entry is committed, which spares the wait for its next round.</summary>
    public void Learn(long index, long term)
    {
        lock (_lock)
        {
            _awaitedUntil = Environment.TickCount64 + AwaitedMs;
            _resting?.TrySetResult();
            if (index <= _committed) return;
            if (index > _told.Index) _told = (index, term);
        }

        CommitStored(index, term);
    }

    /// <summary>Commits the entry of an earlier <see cref="Learn"/>, if it has reached the disk since.</summary>
    public void CommitLearnt()
    {
        var (index, term) = Locked(static log => log._told);
        CommitStored(index, term);
    }

    /// <summary>Lets committed entries gather for a moment, unless a request of this node has lately waited for one or begins to.</summary>
    public async Task RestAsync()
    {
        Task woken;
        lock (_lock)
        {
            if (Environment.TickCount64 < _awaitedUntil) return;
            _resting = new(TaskCreationOptions.RunContinuationsAsynchronously);
            woken = _resting.Task;
        }

        await woken.WaitAsync(TimeSpan.FromMilliseconds(RestMs)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Returns the entries, or the snapshot with its index if they have left the memory.</summary>
    /// <param name="termOnly">Only the term of the first entry is of interest.</param>
    public (LogEntry[] Entries, long? Snapshot) Read(long first, long last, bool termOnly)
    {
        LogSnapshot snapshot;
        lock (_lock)
        {
            if (first > last) return ([], null);
            if (first > _base.Index) return ([.. _entries.Slice((int)(first - _base.Index - 1), (int)(last - first + 1))], null);
            if (termOnly) return ([new LogEntry(_base.Term, LogEntry.Nothing, default)], null);
            snapshot = _snapshot;
        }

        return ([new LogEntry(snapshot.Term, LogEntry.Snapshot, snapshot.Pack())], snapshot.Index);
    }

    /// <summary>The size of the committed entries after an index, as far as they are in memory.</summary>
    public long CommittedBytesAfter(long index)
    {
        lock (_lock) return Read(Math.Max(index, _base.Index) + 1, _committed, termOnly: false).Entries.Sum(entry => (long)entry.Bytes.Length);
    }

    /// <summary>Waits for what is committed after an index: entries, or a snapshot in their place.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<(LogSnapshot? Snapshot, List<LogEntry> Entries)> CommittedAfterAsync(long applied, int most, CancellationToken cancellation)
    {
        while (true)
        {
            Task moved;
            lock (_lock)
            {
                if (applied < _base.Index) return (_snapshot, []);
                if (applied < _committed) return (null, _entries.Slice((int)(applied - _base.Index), (int)Math.Min(most, _committed - applied)));
                moved = (_moved = new TaskCompletionSource()).Task;
            }

            await moved.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Puts the machines' snapshots in place of the entries up to an index.</summary>
    public Task CompactAsync(long index, ImmutableArray<(AgreedTopic, ReadOnlyMemory<byte>)> parts)
    {
        lock (_lock)
        {
            if (index <= _snapshot.Index) return Task.CompletedTask;
            _voters.RemoveRange(0, _voters.FindLastIndex(each => each.Index <= index));
            var before = _snapshot;
            _snapshot = new LogSnapshot(index, TermOf(index), _voters[0].Voters, parts);
            _entries.RemoveRange(0, (int)(before.Index - _base.Index));
            _base = (before.Index, before.Term);
            return _store.SnapshotAsync(_snapshot, keepsLater: true);
        }
    }

    private T Locked<T>(Func<VoterLog, T> read)
    {
        lock (_lock) return read(this);
    }

    private bool IsAmong(ImmutableArray<Voter> voters)
    {
        foreach (var voter in voters)
        {
            if (voter.Life == Life) return true;
        }

        return false;
    }

    private LogEntry At(long index) => _entries[(int)(index - _base.Index - 1)];

    private long TermOf(long index) => index > _base.Index ? At(index).Term : _base.Term;

    private bool IsHere((long Index, long Term) entry) =>
        entry.Index > _base.Index && entry.Index <= End && At(entry.Index) is { Written.IsCompletedSuccessfully: true } here && here.Term == entry.Term;

    private long Commit(long index)
    {
        var count = index - _committed;
        if (count <= 0) return 0;
        Volatile.Write(ref _committed, index);
        if (_moved is not null) ThreadPool.UnsafeQueueUserWorkItem(static moved => moved.TrySetResult(), _moved, preferLocal: false);
        _moved = null;
        return count;
    }

    private void BeginAt(LogSnapshot snapshot)
    {
        _entries.Clear();
        _voters.Clear();
        _voters.Add((snapshot.Index, snapshot.Voters));
        _base = (snapshot.Index, snapshot.Term);
        _isUsed |= !snapshot.Parts.IsEmpty;
    }

    private void Store(LogEntry entry)
    {
        Keep(entry);
        entry.Written = _store.PutAsync(End, entry);
    }

    private void Keep(LogEntry entry)
    {
        if (entry.Kind == LogEntry.Voters) _voters.Add((End + 1, Voter.ReadAll(new Unpacker(entry.Bytes))));
        _entries.Add(entry);
        _isUsed |= entry.IsOfTopic;
    }

    private void Cut(long from)
    {
        _entries.RemoveRange((int)(from - _base.Index - 1), (int)(End - from + 1));
        _voters.RemoveAll(each => each.Index >= from);
        _ = _store.CutAsync(from);
    }
}
