using System.Buffers.Binary;
using Harper.Actors.TransactionLog;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Permissions;
using Harper.Core.Sql.Postgres;
using Harper.Core.TransactionLog;

namespace Harper.Actors.Postgres;

/// <summary>Streams one slot to its consumer. It reads the log only as fast as the consumer takes the messages.</summary>
internal sealed class WalSender
{
    private const int PollMs = 500, FeedbackBytes = 34, FlushedAt = 9;

    private static readonly TimeSpan KeepaliveInterval = TimeSpan.FromSeconds(10), ConsumerTimeout = TimeSpan.FromSeconds(60);

    private readonly PgSession _session;
    private readonly PgChannel _channel;
    private readonly SlotStore _store;
    private readonly ReplicationSlot _slot;
    private readonly LogicalDecoder _decoder;
    private readonly LogFollower _log;
    private readonly SlotProgress _progress;
    private readonly TimeProvider _time;

    /// <summary>The tables that the caller may read, as of the last pause.</summary>
    private readonly HashSet<PublishedTable> _permitted = [];
    private double _syncedTo, _flushed, _announced;
    private long _keepaliveAt;
    private bool _isReplyDue;

    private WalSender(PgSession session, PgChannel channel, SlotStore store, ReplicationSlot slot, ReplicationCommand.StartReplication command)
    {
        (_session, _channel, _store, _slot, _time) = (session, channel, store, slot, session.Parts.Sql.Time);
        var start = Math.Max(slot.Confirmed, command.Start.Position);
        _log = new LogFollower(store.Database, Engine.Positions, start);
        _decoder = new LogicalDecoder(Engine, new LogCursor(Engine, ReadEntries, slot, start), slot, command.Publications);
        _progress = new SlotProgress(store, slot, session.Slots.Self, _time);
    }

    private IDatabaseEngine Engine => _store.Database.Engine;

    private double Confirmed => Math.Min(Volatile.Read(ref _flushed), _decoder.Position);

    public static async Task RunAsync(PgSession session, PgChannel channel, ReplicationCommand.StartReplication command, CancellationToken leaving)
    {
        var slot = await session.Slots.AcquireAsync(command.Slot).ConfigureAwait(false);
        WalSender? sender = null;
        try
        {
            sender = new WalSender(session, channel, session.Slots.Store, slot, command);
            await sender.StreamAsync(command, leaving).ConfigureAwait(false);
        }
        finally
        {
            if (sender is not null) await sender._progress.ReleaseAsync(sender.Confirmed).ConfigureAwait(false);
            session.Parts.Slots.InUse.TryRemove(slot.Id, out _);
        }

        channel.Replies.Bare('c');
        channel.Replies.Complete("COPY 0");
    }

    private async Task StreamAsync(ReplicationCommand.StartReplication command, CancellationToken leaving)
    {
        await RequireStartAsync(command.Start).ConfigureAwait(false);
        _decoder.CheckPublications().ForEach(RequireAccess);
        _channel.Replies.End(_channel.Replies.Begin('W').Byte(0).UInt16(0));

        using var values = ValueContext.Rent(_session);
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(leaving);
        var output = new PgOutputWriter(_channel.Replies, values.Context, command.IsBinary);
        var receiving = ReceiveAsync(stopping.Token);
        try
        {
            await SendAsync(output, receiving).ConfigureAwait(false);
            await receiving.ConfigureAwait(false);
        }
        finally
        {
            await stopping.CancelAsync().ConfigureAwait(false);
            await receiving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>A consumer may have received commits that the database has lost. This precedes the stream, which would confirm its position.</summary>
    private async Task RequireStartAsync(Lsn start)
    {
        var position = start.Position;
        if (position <= _slot.Confirmed || position == _slot.EndOf(Engine.Positions)) return;
        for (var after = Math.BitDecrement(position); Engine.ReadLog(after, LogFollower.StretchBytes).Transactions is [.., var last] entries;)
        {
            var next = entries.Select(entry => LogCursor.PositionOf(entry, _slot)).FirstOrDefault(found => found >= position);

            // The LSN of a row or of a commit record lies just before the position of its transaction.
            if (next == position || next == Math.BitIncrement(position)) return;
            if (next > position) break;
            after = last.Position;
            await Task.Yield();
            _session.Cancellation.ThrowIfCancellationRequested();
        }

        throw LogCursor.Invalidated(
            _slot, $"the starting point {start} is not in this node's log, so the database was rolled back, or that LSN belongs to another server or slot");
    }

    private async Task SendAsync(PgOutputWriter output, Task receiving)
    {
        var wait = new LogWait(_store.Database, _session.Cancellation) { OtherBell = receiving };
        foreach (var step in _decoder.Read())
        {
            if (step is DecodedEvent.RowChange change) RequireAccess(change.Table);
            if (step is DecodedEvent.Truncate truncate) truncate.Tables.ForEach(RequireAccess);
            if (step is DecodedEvent.Commit) _announced = _decoder.Position;
            output.Write(step);
            if (step is not DecodedEvent.Pause && !_channel.Replies.IsFull) continue;

            var waitsAfter = (step as DecodedEvent.Pause)?.WaitsAfter;
            await FlushAsync(output, isIdle: waitsAfter is not null).ConfigureAwait(false);
            if (waitsAfter is { } position) await WaitAsync(wait, position).ConfigureAwait(false);
            else await Task.Yield();
            if (receiving.IsCompleted) return;
            await CheckSessionAsync().ConfigureAwait(false);
        }
    }

    private async ValueTask FlushAsync(PgOutputWriter output, bool isIdle)
    {
        output.Now = _time.GetUtcNow().ToUnixTimeMilliseconds();
        var isDue = _time.GetElapsedTime(_keepaliveAt) >= KeepaliveInterval;
        if (Interlocked.Exchange(ref _isReplyDue, false) || isDue || (isIdle && _announced < _decoder.Position))
        {
            _announced = _decoder.Position;
            output.Keepalive(_announced, wantsReply: isDue);
        }

        if (isDue) _keepaliveAt = _time.GetTimestamp();
        if (!_channel.Replies.Written.IsEmpty) await _channel.FlushAsync().ConfigureAwait(false);
        await _progress.UpdateAsync(Confirmed, _decoder.LastWrite).ConfigureAwait(false);
    }

    private async Task WaitAsync(LogWait wait, double position)
    {
        _log.After = position;
        wait.Listen();
        await wait.UntilAsync(_log, PollMs).ConfigureAwait(false);
        if (_slot.Node is not null && Engine.Positions.Head > _syncedTo) _syncedTo = await _store.SyncAsync().ConfigureAwait(false);
    }

    private LogStretch ReadEntries(double after)
    {
        _log.After = after;
        var stretch = _log.ReadEntries();
        return _slot.Node is null ? stretch : stretch with { Transactions = stretch.Transactions.RemoveAll(entry => entry.Position > _syncedTo) };
    }

    private async ValueTask CheckSessionAsync()
    {
        _session.Cancellation.ThrowIfCancellationRequested();
        if (_session.Parts.Data.Databases.Find(Engine.Name) != _store.Database) throw PgError.Of("57P03", $"database \"{Engine.Name}\" was closed");
        await _session.CheckRightsAsync().ConfigureAwait(false);
        SessionSlots.RequirePermission(_session.Caller, Engine.Name.Value);
        _permitted.Clear();
    }

    /// <summary>Policies cannot be evaluated for past rows, so a caller who is subject to one gets no rows at all.</summary>
    private void RequireAccess(PublishedTable table)
    {
        if (!_permitted.Add(table)) return;
        var (caller, catalog, name) = (_session.Caller, Engine.Catalog, new TableName(table.Declaration.Name));
        if (caller.SuperUser) return;
        var permission = caller.Role.On(catalog.Database, name);
        if (!permission.Granted.HasFlag(Grants.Read) || !table.Columns.All(column => permission.MayRead(column.Name, column.Name == table.Declaration.Key)))
            throw PgError.Of("42501", $"permission denied for table {name}: replication needs read access to all of its published columns");

        // The name may belong to another table by now.
        var current = catalog.Find(name);
        var hadPolicy = current?.Declaration?.Life.Identity != table.Declaration.Life.Identity && table.Declaration.RowSecurity is { IsEnabled: true };
        var hasPolicy = current is null ? caller.Role.Rows.ContainsKey((catalog.Database.Value, name.Value)) : caller.Rules?.On(catalog, current) is not null;
        if (hadPolicy || hasPolicy) throw PgError.Of("42501", $"replication would bypass row-level security for table \"{name}\": use a role that is exempt");
    }

    /// <summary>Takes status updates until the consumer ends the stream.</summary>
    private async Task ReceiveAsync(CancellationToken stopping)
    {
        await Task.Yield();
        while (!stopping.IsCancellationRequested)
        {
            var message = await _channel.ReadAsync(ConsumerTimeout, hasKind: true, stopping).ConfigureAwait(false);
            if (message.Kind == 'c') return;
            if (message.Kind == 'X') throw new EndOfStreamException();
            var body = message.Rest.Span;
            if (message.Kind == 'd' && body is [(byte)'h', ..]) continue;
            if (message.Kind != 'd' || body is not [(byte)'r', ..] || body.Length < FeedbackBytes)
                throw new PgFarewell("08P01", "unexpected message in a replication stream");
            Volatile.Write(ref _flushed, Math.Max(_flushed, new Lsn(BinaryPrimitives.ReadUInt64BigEndian(body[FlushedAt..])).Position));
            if (body[FeedbackBytes - 1] != 0) Volatile.Write(ref _isReplyDue, true);
        }

        throw PgConversation.SentAway();
    }
}
