using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.TransactionLog;

namespace Harper.Core.Sql.Postgres;

/// <summary>Reads the transactions of a slot from one node's log, and fails at any gap.</summary>
/// <param name="read">Returns some entries after a log position.</param>
/// <param name="start">A position of the slot. No later transaction lies before it in the log.</param>
internal sealed class LogCursor(IDatabaseEngine engine, Func<double, LogStretch> read, ReplicationSlot slot, double start)
{
    private readonly Queue<LoggedTransaction> _unread = [];
    private LoggedTransaction? _pieces;

    /// <summary>The log positions of the entries of a node slot that lie between the pieces of a Raft commit. They are read again after it.</summary>
    private double _firstPostponed, _lastPostponed;

    /// <summary>The published rows of that commit.</summary>
    private HashSet<(TableName Table, RecordKey Key)> _overtakingRows = [];

    /// <summary>The slot position of the last transaction that was returned.</summary>
    public double Position { get; private set; } = start;

    public double LogPosition { get; private set; } = start;

    /// <summary>What to report after <see cref="Next"/> has returned null.</summary>
    public DecodedEvent.Pause Pause => new(IsAtEnd ? LogPosition : null);

    public bool IsAtEnd { get; private set; }

    /// <summary>More entries follow at the same <see cref="Position"/>. A consumer that resumed between them would miss a piece of the commit.</summary>
    public bool HasPostponed => LogPosition < _lastPostponed;

    /// <summary>0 for an entry that the slot does not order.</summary>
    public static double PositionOf(LoggedTransaction entry, ReplicationSlot slot) =>
        slot.Node is not null ? entry.Position : entry.Stamp.Origin.Value == slot.Timeline ? entry.Stamp.Version : 0;

    public static bool IsFiltered(ReplicationPositions positions) =>
        positions.ReceivesFilteredRows || positions.Covers.Any(one => AgreedOrigin.Is(one.Key) && !one.Value.Includes(TableFilter.All));

    public static OperationError Invalidated(ReplicationSlot slot, string reason) => PgError.Of("55000",
        $"can no longer get changes from replication slot \"{slot.Name}\": {reason}. "
        + $"{(slot.Node is null ? "Try another node, or drop" : "Drop")} the slot and copy the tables again");

    public static void RequireComplete(ReplicationPositions positions, ReplicationSlot slot, double after)
    {
        if (IsFiltered(positions)) throw PgError.NotServed("a replication slot on a node that receives only a part of the database", "connect to a voter");
        if (slot.FindGap(positions, after) is { } gap) throw Invalidated(slot, gap);
    }

    /// <summary>Throws unless the node can send all changes that follow the slot's confirmed position.</summary>
    public static void RequireReadable(IDatabaseEngine engine, ReplicationSlot slot)
    {
        RequireComplete(engine.Positions, slot, slot.Confirmed);
        if (slot.FindGap(engine) is { } gap) throw Invalidated(slot, gap);
    }

    /// <summary>An independent cursor at the same position.</summary>
    public LogCursor Fork() => new(engine, read, slot, Position) { LogPosition = LogPosition };

    /// <summary>An independent cursor before the Raft commit with this version.</summary>
    public LogCursor Before(double version) => new(engine, read, slot, Math.BitDecrement(version));

    /// <summary>Returns null after each read from the log, so that a call takes little time.</summary>
    public LoggedTransaction? Next()
    {
        while (_unread.TryDequeue(out var entry))
        {
            var isOfRaft = AgreedOrigin.Is(entry.Stamp.Origin);
            var wasPostponed = HasPostponed && !isOfRaft;
            LogPosition = entry.Position;
            if (wasPostponed) return RequireIndependent(entry);
            var position = PositionOf(entry, slot);
            if (position <= Position || (isOfRaft ? Assemble(entry) : PostponeIfBetweenPieces(entry)) is not { } whole) continue;
            Position = position;
            if (_firstPostponed > 0) ReturnToPostponed(whole);
            return whole;
        }

        // The check follows the read, because the log may be trimmed in between.
        foreach (var entry in read(LogPosition).Transactions) _unread.Enqueue(entry);
        RequireComplete(engine.Positions, slot, Math.Min(Position, LogPosition));
        IsAtEnd = _unread.Count == 0;
        return null;
    }

    /// <summary>A node that is short of memory logs a transaction in pieces. Only the last one names the previous commit.</summary>
    private LoggedTransaction? Assemble(LoggedTransaction entry)
    {
        if (slot.Node is null && entry.Previous > Position) throw Invalidated(slot, "this node's log lacks a commit");
        if (_pieces is not null && _pieces.Stamp != entry.Stamp) throw Invalidated(slot, "this node's log lacks the end of a commit");
        if (_pieces is not null) entry = entry with { Changes = _pieces.Changes.AddRange(entry.Changes) };
        if (!double.IsNaN(entry.Previous))
        {
            _pieces = null;
            return entry;
        }

        _pieces = entry;
        return null;
    }

    private LoggedTransaction? PostponeIfBetweenPieces(LoggedTransaction entry)
    {
        if (_pieces is null) return entry;
        if (_firstPostponed == 0) _firstPostponed = entry.Position;
        _lastPostponed = entry.Position;
        return null;
    }

    private void ReturnToPostponed(LoggedTransaction commit)
    {
        _overtakingRows = [.. commit.Changes.Where(logged => logged.Images is not null).Select(logged => (logged.Change.Table, logged.Change.Key))];
        _unread.Clear();
        (LogPosition, _firstPostponed) = (Math.BitDecrement(_firstPostponed), 0);
    }

    /// <summary>A commit with DDL can also write eventually consistent rows, whose images must keep their order.</summary>
    private LoggedTransaction RequireIndependent(LoggedTransaction postponed) =>
        postponed.Changes.Any(logged => _overtakingRows.Contains((logged.Change.Table, logged.Change.Key)))
            ? throw Invalidated(slot, "a row was changed while this node, short of memory, applied a commit to it in pieces")
            : postponed;
}
