using Harper.Core.Identity;
using Harper.Core.Messages;
using Harper.Core.TransactionLog;

namespace Harper.Core.Commit;

/// <summary>
/// The messages of one origin as one run brings them. The run walks beside the log: each message there that came another way, or in an earlier run, accounts
/// for one that it brings. So equal messages are counted, not merged.
/// </summary>
internal sealed class MessageWay(NodeName origin, MessageRun run)
{
    /// <summary>How far the clocks of two nodes may differ.</summary>
    public const double ClocksMs = 60_000;

    /// <summary>The writer reads at most so much of the log for one message, and keeps at most so many. Beyond that a message counts as new.</summary>
    private const int MaxReadBytes = 64 << 20, MaxOpen = 20_000;

    private const int StretchBytes = 256 << 10;

    /// <summary>Messages of the log that the run has yet to bring.</summary>
    private readonly Queue<HeardMessage> _open = new();

    /// <summary>
    /// How often the log has each message of 4.7 in just the form in which it came. A relay of ours may bring it back at any time, and if it counted as new
    /// then, two relays would pass it back and forth for ever.
    /// </summary>
    private readonly Dictionary<(ulong Content, MessageWindow Window), int> _unreturned = [];

    private double? _readTo, _firstCursor;

    public MessageRun Run => run;

    /// <summary>The position in the peer's log after which the next message stands. Until the run has stated one, that is where it began.</summary>
    public double After(double cursor) =>
        (_firstCursor ??= cursor) != cursor ? cursor : cursor > 0 ? Math.Min(cursor, run.StartOf(origin)) : run.StartOf(origin);

    /// <summary>Notes that the log up to here has been compared, or has come this way.</summary>
    public void Brought(double position) => _readTo = position;

    /// <param name="inOrder">The vector shows that the message has not come in order before.</param>
    public bool Repeats(CommitGroup group, in HeardMessage come, bool inOrder)
    {
        _readTo ??= Math.Max(0, Math.Min(come.Start, group.Now) - ClocksMs);
        var last = group.State.Heard.LastOf(origin, inOrder);

        // Both must count the message, so the second runs also when the first has found it.
        for (var bytes = 0L; !(Take(come) | HasReturned(come)); bytes += Read(group))
            if (_readTo >= Math.Min(last, group.Head) || bytes > MaxReadBytes || _open.Count > MaxOpen) return false;
        return true;
    }

    /// <summary>Messages keep their order on every way, so those before a repeated one will not come any more.</summary>
    private bool Take(in HeardMessage come)
    {
        while (_open.TryPeek(out var first) && first.IsLongBefore(come)) _open.Dequeue();
        var passed = 0;
        foreach (var open in _open)
        {
            passed++;
            if (!open.IsRepeatedBy(come)) continue;
            for (; passed > 0; passed--) _open.Dequeue();
            return true;
        }

        return false;
    }

    private bool HasReturned(in HeardMessage come)
    {
        if (come.Window is not { } window || !_unreturned.Remove((come.Content, window), out var count)) return false;
        if (count > 1) _unreturned[(come.Content, window)] = count - 1;
        return true;
    }

    private void Expect(in HeardMessage logged)
    {
        _open.Enqueue(logged);
        if (run.IsUnversioned || logged.Window is not { } window) return;
        if (_unreturned.Count > MaxOpen) _unreturned.Clear();
        _unreturned[(logged.Content, window)] = _unreturned.GetValueOrDefault((logged.Content, window)) + 1;
    }

    private long Read(CommitGroup group)
    {
        var (after, bytes) = (_readTo!.Value, 0L);
        var stored = new LogScan(group.State).Read(after, group.State.Positions.Head, StretchBytes);
        _readTo = stored.Transactions.IsEmpty ? group.Head : stored.ReadThrough;
        foreach (var entry in stored.Transactions.IsEmpty ? group.Logged : stored.Transactions)
        {
            bytes += entry.Bytes;
            if (entry.Position <= after || entry.Stamp.Origin != origin) continue;
            foreach (var logged in entry.Changes)
                if (logged.IsMessage) Expect(HeardMessage.Of(logged.Change, entry.Stamp.Version, entry.Position));
        }

        return bytes;
    }
}
