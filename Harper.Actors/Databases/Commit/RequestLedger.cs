using Harper.Core.Callers;

namespace Harper.Actors.Callers;

/// <summary>The answer that a write got.</summary>
/// <param name="Json">Null: it was too long to be kept.</param>
internal sealed record KeptAnswer(int Status, byte[]? Json);

/// <summary>
/// Remembers which named writes this node has run, with their answers, and which it has promised not to run. It lives in memory, and knows from when on it
/// is complete.
/// </summary>
/// <param name="completeFrom">The node cannot tell of writes that began before this time.</param>
internal sealed class RequestLedger(long mostBytes, long completeFrom)
{
    /// <summary>
    /// A first attempt is taken only so near its time. Otherwise one that waited in the socket of a paused node would run long after its repeat elsewhere.
    /// </summary>
    public const int FreshMs = 2000;

    private const int EntryBytes = 300;

    private readonly Lock _lock = new();
    private readonly Dictionary<RequestId, Entry> _entries = [];
    private readonly Queue<Entry> _oldest = new();
    private long _bytes;
    private long _completeFrom = completeFrom;

    /// <summary>Writes that began up to this time may have run on a node that is no member any more, and that nobody asks.</summary>
    private long _leftAt;

    /// <summary>Of the writes that began up to this time, some may have been barred and forgotten since.</summary>
    private long _barredTo;

    public enum Stage
    {
        /// <summary>It has not run here, and only a repeat may still run it.</summary>
        Barred,

        /// <summary>A repeat asks the other nodes.</summary>
        Asking,
        Running,
        Done,
    }

    public static long Now => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    /// <summary>
    /// Until when an attempt may get its version. A client leaves a silent node later than that, and an older attempt would overwrite its repeat and all
    /// that it has written since. A long body has a further second for each megabyte.
    /// </summary>
    public static long NotAfter(long began, int bodyBytes) => began + 5000 + (bodyBytes / 1000);

    public static bool IsFresh(in RequestId id) => Math.Abs(Now - id.Began) <= FreshMs;

    /// <summary>Begins a first attempt; null: the write is known already, or may have been, so that it can only run as a repeat.</summary>
    public Entry? TryBegin(in RequestId id)
    {
        lock (_lock) return _entries.ContainsKey(id) || id.Began <= _barredTo ? null : Add(id, Stage.Running);
    }

    /// <summary>Whether the node would know of an earlier attempt that has come here.</summary>
    public bool Covers(in RequestId id)
    {
        lock (_lock) return id.Began >= _completeFrom;
    }

    /// <summary>Gives the first attempt of a write to the node that asks; false: this node or another has it already, or may have.</summary>
    public bool TryYield(in RequestId id)
    {
        lock (_lock) return !_entries.ContainsKey(id) && !Add(id, Stage.Barred).IsInDoubt;
    }

    /// <summary>A member has left, and what it knew of its writes has gone with it.</summary>
    public void NoteLeaving()
    {
        lock (_lock) _leftAt = Now + FreshMs;
    }

    public bool MayHaveRunOnFormerMember(in RequestId id)
    {
        lock (_lock) return id.Began <= _leftAt;
    }

    /// <summary>Bars a write unless it has begun here, and with it a repeat that is still asking.</summary>
    /// <param name="asker">The repeat of this node that goes on to ask the others; null: another node asks.</param>
    /// <returns>The answer of the run, or null if that came to nothing. No task: there is no run.</returns>
    public Task<KeptAnswer?>? Bar(in RequestId id, object? asker, out Entry entry)
    {
        lock (_lock)
        {
            entry = _entries.GetValueOrDefault(id) ?? Add(id, Stage.Barred);
            entry.WasAskedFor = true;
            if (entry.Stage == Stage.Done) return Task.FromResult(entry.Answer);
            if (entry.Stage == Stage.Running) return (entry.Ended ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            (entry.Stage, entry.Asker) = (asker is null ? Stage.Barred : Stage.Asking, asker);
            return null;
        }
    }

    /// <summary>Begins the run of a repeat; false: a later repeat has barred it meanwhile.</summary>
    public bool TryRun(Entry entry, object asker)
    {
        lock (_lock)
        {
            if (entry.Asker != asker || _entries.GetValueOrDefault(entry.Id) != entry) return false;
            (entry.Stage, entry.Asker) = (Stage.Running, null);
            return true;
        }
    }

    /// <summary>Keeps the answer of an attempt that has run. After any other a repeat may run the write.</summary>
    public void End(Entry entry, WriteOutcomeKind outcome, KeptAnswer? answer)
    {
        lock (_lock)
        {
            answer = outcome != WriteOutcomeKind.Ran ? null : answer!.Json?.Length > mostBytes / 8 ? answer with { Json = null } : answer;
            (entry.Stage, entry.Answer) = (answer is null ? Stage.Barred : Stage.Done, answer);
            entry.IsInDoubt |= outcome == WriteOutcomeKind.Undecided;
            if (answer is null && !entry.IsInDoubt && entry.Ended is null) _entries.Remove(entry.Id);
            entry.Ended?.SetResult(answer);
            entry.Ended = null;
            _bytes += answer?.Json?.Length ?? 0;
        }
    }

    private Entry Add(in RequestId id, Stage stage)
    {
        for (var looks = _oldest.Count; looks > 0 && _bytes > mostBytes; looks--) ForgetOldest();
        var entry = _entries[id] = new Entry(id) { Stage = stage, IsInDoubt = id.Began < _completeFrom };
        _oldest.Enqueue(entry);
        _bytes += EntryBytes;
        return entry;
    }

    private void ForgetOldest()
    {
        var oldest = _oldest.Dequeue();
        if (oldest.Stage == Stage.Running)
        {
            _oldest.Enqueue(oldest);
            return;
        }
        _bytes -= EntryBytes + (oldest.Answer?.Json?.Length ?? 0);
        if (_entries.GetValueOrDefault(oldest.Id) != oldest) return;
        _entries.Remove(oldest.Id);

        // A repeat may name any time, and one far ahead must not make the ledger doubt everything until then.
        var began = Math.Min(oldest.Id.Began, Now + FreshMs);
        _completeFrom = Math.Max(_completeFrom, began + 1);
        if (oldest.WasAskedFor) _barredTo = Math.Max(_barredTo, began);
    }

    internal sealed class Entry(RequestId id)
    {
        public RequestId Id { get; } = id;

        /// <summary>The write may have run here: before this entry was made, or in an attempt whose outcome the node has not learned.</summary>
        public bool IsInDoubt { get; set; }

        /// <summary>A repeat relies on what the entry says.</summary>
        public bool WasAskedFor { get; set; }

        public Stage Stage { get; set; }

        public object? Asker { get; set; }

        public KeptAnswer? Answer { get; set; }

        public TaskCompletionSource<KeptAnswer?>? Ended { get; set; }
    }
}
