using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Actors.Dispatch;
using Harper.Actors.Membership;
using Harper.Actors.Peers;
using Harper.Actors.Residency;
using Harper.Actors.TransactionLog;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Reading;
using Harper.Core.Sessions;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Dictionaries;

namespace Harper.Actors.Subscriptions;

/// <summary>Messages made from one stretch of the log or one chunk of a copy.</summary>
/// <param name="Position">The position up to which they cover the log; null within a copy.</param>
internal sealed record SubscriptionBatch(
    ImmutableArray<byte[]> Messages, double? Position = null, int Transactions = 0, int Records = 0, TableName? Table = null, int CopiedRows = 0, long CopiedBytes = 0,
    bool CopyEnds = false);

/// <summary>The log no longer has what the peer asked for: the session ends, and the next one gets a copy.</summary>
internal sealed class LogGapException(string message, double? ownSeen) : Exception(message)
{
    /// <summary>See <see cref="SendingEvent.StreamBroken"/>.</summary>
    public double? OwnSeen { get; } = ownSeen;
}

/// <summary>
/// Reads what a subscription needs piece by piece, and turns it into messages: first the copy, then the log by position. One stage of one stream calls it.
/// Every read is short, and nothing is read before the stream asks for it.
/// </summary>
internal sealed class SubscriptionPump
{
    /// <summary>When the position has only moved past transactions that are not for the peer, the peer is told the new position after this long.</summary>
    private static readonly TimeSpan StatePosition = TimeSpan.FromMilliseconds(300);

    private readonly NodeName _self;
    private readonly IDatabaseHandle _database;
    private readonly SubscriptionWork _work;
    private readonly OutgoingChanges _changes;
    private readonly ConnectionSettings _settings;
    private readonly Func<bool> _settled;
    private readonly LogSelection _selection;
    private readonly LogEar _ear;
    private readonly List<byte[]> _messages = [];
    private readonly BlobSending _blobs;

    /// <summary>Reads what comes next, once the contents of blobs are sent; null: the copy or the log goes on.</summary>
    private Func<SubscriptionBatch>? _then;
    private CopyPlace? _place;
    private CopyChunkRead? _fetched;
    private bool _copyBegun;
    private ReadOnlyMemory<byte>? _held = ReadOnlyMemory<byte>.Empty;
    private int _stretches;
    private double _after;
    private double _stated;
    private bool _unstated;

    /// <summary>The tick from which an original is told the position although the log does not rest.</summary>
    private long _stateAt;
    private SendingPace _pace;

    /// <param name="settled">Whether the peer has confirmed everything that was sent to it.</param>
    public SubscriptionPump(NodeName self, IDatabaseHandle database, SubscriptionWork work, OutgoingChanges changes, ConnectionSettings settings, Func<bool>? settled = null)
    {
        _self = self;
        _database = database;
        _work = work;
        _changes = changes;
        _settings = settings;
        _settled = settled ?? (() => false);
        _selection = new LogSelection(work.Plan, self) { Withheld = database.Name.IsSystem ? new NodeRecordTable(database, self).Withholds : null };
        _blobs = new BlobSending(database, changes, work.Kind == PeerKind.Ours);
        _ear = new LogEar(work.Plan.Wants, StatePosition);
        _place = work.Copy?.Start;
        _after = work.Plan.After;
        // Tell a peer that comes back where the log stands, even when there is nothing to send: it may be waiting for that to end a copy (rule 23).
        _unstated = work.Kind == PeerKind.Ours && work.Copy is null;
    }

    /// <summary>Says whether clients wait for the peer's confirmations. Their writes are sent without a pause.</summary>
    public PeerConfirmations? Confirmations { get; init; }

    /// <summary>Where the values of partial rows come from, and for which peer; null: rows are copied as they are.</summary>
    public (SpreadTables Tables, NodeName Peer)? Spread { get; init; }

    /// <summary>Copies rows to v5 once more; null for other peers, and for the log of a third node.</summary>
    public V5Rounds? Rounds { get; init; }

    /// <summary>Milliseconds of a clock that never goes back.</summary>
    public Func<long> Ticks { get; init; } = static () => Environment.TickCount64;

    public StreamStop Stop { get; } = new();

    private bool NeedsWholeRows => Spread is var (tables, peer) && tables.NeedsWholeRows(_database, peer, _work.Copy!.Filter);

    /// <summary>Returns when there is something to read, or a position to tell the peer.</summary>
    public async Task ReadyAsync(CancellationToken cancellation)
    {
        // A cancelled stream may have sent only a part of the last read, so nothing may follow it.
        cancellation.ThrowIfCancellationRequested();
        if (_then is not null && _blobs.IsEmpty) Stop.Pass(intoBlobs: false);
        if (Rounds is not null) await PrepareRoundAsync(Rounds, cancellation).ConfigureAwait(false);

        // Waiting for other nodes must not take one of the few threads that all streams share.
        if (_place is not null && _then is null && NeedsWholeRows) _fetched ??= await SpreadView.OnOwnThreadAsync(FetchChunk, cancellation).ConfigureAwait(false);
        if (_place is not null || _then is not null) return;
        _unstated |= _after < _work.Plan.Reaches;
        if (_pace.PauseMs > 0) await Beat.PauseAsync(_pace.PauseMs).ConfigureAwait(false);
        var more = _database.WaitForLogAsync(_after, _ear, cancellation);
        // Tell the position at once when a backlog ends, so that the receiver knows that it has caught up.
        var endsBacklog = _stretches > 1;
        _stretches = more.IsCompleted ? _stretches + 1 : 0;
        if (_unstated && endsBacklog && !more.IsCompleted) return;
        if (more.IsCompleted || (_unstated ? StatePosition : Rounds?.Patience) is not { } patience)
        {
            await more.ConfigureAwait(false);
            return;
        }

        // The wait may be given up, because the bell carries no data. The time limit is on the wait itself: a separate delay would go on running for each
        // transaction that is sent.
        await more.WaitAsync(patience, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
    }

    public SubscriptionBatch Read()
    {
        _messages.Clear();
        if (_then is { } then) return ReadContents(then);
        return _place is { } place ? ReadCopy(_work.Copy!, place) : ReadLog();
    }

    private async ValueTask PrepareRoundAsync(V5Rounds rounds, CancellationToken cancellation)
    {
        var isFirst = rounds.Crossed is null;
        if (await rounds.PrepareAsync(!isFirst && _place is null && _then is null ? _after : null, cancellation).ConfigureAwait(false) is { } round) _then = () => ReadRound(round.Start, round.Rows);

        // The stream before may have been stopped within a round, and v5 would take all that follows for rows of a copy.
        if (isFirst && _place is null && rounds.Patience is not null) _then = EndRound;
    }

    private SubscriptionBatch ReadRound(ControlFrame.CopyStart start, ImmutableArray<CopiedChange> rows)
    {
        _messages.Add(ControlFrameCodec.Encode(start));
        return ReadRows(new CopyChunkRead(rows, null, 0, 0), () =>
        {
            // v5 takes a socket for stalled when no position follows its last row. The log is sent up to here, so v5 may confirm it.
            _messages.Add(OutgoingChanges.PositionOnly(_after));
            return EndRound();
        });
    }

    private SubscriptionBatch EndRound() => new([.. _messages, ControlFrameCodec.Encode(new ControlFrame.CopyComplete())]);

    private SubscriptionBatch Batch(double? position = null) => new([.. _messages], position);

    /// <summary>Reads some contents of blobs. After the last of them it reads what had to wait for them.</summary>
    private SubscriptionBatch ReadContents(Func<SubscriptionBatch> then)
    {
        _then = _blobs.IsEmpty ? null : then;
        if (_then is null) return then();
        _blobs.Read(_settings.CopyChunkBytes, _messages);
        _changes.Flush(_messages);
        return Batch();
    }

    /// <summary>
    /// Puts records and the contents of their blobs in order. Nodes of this system get the contents first, so that no record has to wait there. An original
    /// keeps contents in memory until it has the record for them, so it gets the records first, then the contents, and last the position that says that
    /// everything is there.
    /// </summary>
    private SubscriptionBatch WithContents(Func<SubscriptionBatch> records, Func<SubscriptionBatch> end)
    {
        if (_work.Kind == PeerKind.Ours) return ReadContents(() => Joined(records(), end));
        if (_blobs.IsEmpty) return Joined(records(), end);
        Stop.Pass(intoBlobs: true);
        _then = end;
        return records();
    }

    private static SubscriptionBatch Joined(SubscriptionBatch records, Func<SubscriptionBatch> end)
    {
        var ending = end();
        return records with { Messages = ending.Messages, Position = ending.Position, CopyEnds = ending.CopyEnds };
    }

    private SubscriptionBatch ReadCopy(CopyPlan plan, CopyPlace place)
    {
        var isOurs = _work.Kind == PeerKind.Ours;
        if (!_copyBegun)
        {
            _copyBegun = true;
            var positions = _database.Engine.Positions;
            var source = isOurs ? new CopySource(plan.Vector, positions.Floor, positions.Incarnation, RowsOf(plan)) { Only = plan.Only, Answers = plan.Answers } : null;
            _messages.Add(ControlFrameCodec.Encode(new ControlFrame.CopyStart(plan.StartPosition, CopyWalk.OrderVersion, source)));
        }

        CopyChunkRead chunk;
        using (var view = _database.OpenView())
        {
            // Send what was set aside first of all. A copy that goes on where it was cut has sent it already.
            if (isOurs && place == CopyPlace.Beginning && ReadHeld(view, plan))
            {
                _changes.Flush(_messages);
                return Batch();
            }

            (chunk, _fetched) = (_fetched ?? (NeedsWholeRows ? FetchChunk() : ChunkOf(view)), null);
        }

        _place = chunk.Place;
        return ReadRows(chunk, () => chunk.Place is null && plan.Only is null && Rounds?.Crossed is { } crossed ? EndWhenStored(crossed, plan, chunk) : EndChunk(plan, chunk));
    }

    /// <summary>Leaves the end of the copy to the next read, before which <see cref="V5Rounds"/> stores that v5 may ask from there.</summary>
    private SubscriptionBatch EndWhenStored(CrossedRows crossed, CopyPlan plan, CopyChunkRead chunk)
    {
        using var view = _database.OpenView();
        crossed.CopyEnds(plan.StartPosition, Math.Max(view.Now, _database.Engine.Positions.Head));
        _then = () => EndChunk(plan, chunk);
        return Batch();
    }

    private SubscriptionBatch ReadRows(CopyChunkRead chunk, Func<SubscriptionBatch> end)
    {
        if (_selection.Withheld is { } withheld) chunk = chunk with { Changes = chunk.Changes.RemoveAll(copied => withheld(copied.Change)) };
        var hasBlobs = _database.Engine.Counts.HasBlobs;
        if (hasBlobs) chunk = chunk with { Changes = [.. chunk.Changes.Select(copied => copied with { Change = _blobs.Add(copied.Change, copied.Stamp) })] };
        return WithContents(() => WriteRows(chunk, hasBlobs), end);
    }

    private CopyChunkRead ChunkOf(IReadView view) => CopyWalk.Next(
        view, _place!, _work.Copy!.Filter, _work.Kind == PeerKind.Ours, _settings.CopyChunkRows, _settings.CopyChunkBytes, _work.Copy.Since,
        _work.Kind == PeerKind.Original5 ? new V5Raise(_work.Peer, Rounds?.Crossed?.Given.Round ?? 1, _work.Copy.StartPosition) : null);

    private CopyChunkRead FetchChunk()
    {
        using var view = new SpreadView(_database.OpenView(), _database, Spread!.Value.Tables);
        return ChunkOf(view);
    }

    private SubscriptionBatch WriteRows(CopyChunkRead chunk, bool hasBlobs)
    {
        var catalog = _database.Engine.Catalog;
        foreach (var (change, stamp) in chunk.Changes) _changes.AppendCopied(change, stamp, catalog, _messages, hasBlobs && BlobValue.Files(change.Value) is not null);
        _changes.Flush(_messages);
        return new SubscriptionBatch([.. _messages], null, 0, chunk.Changes.Length, chunk.Place?.Table, chunk.Rows, chunk.Bytes);
    }

    private SubscriptionBatch EndChunk(CopyPlan plan, CopyChunkRead chunk)
    {
        var (isOurs, ends) = (_work.Kind == PeerKind.Ours, chunk.Place is null);
        if (ends && isOurs)
        {
            var end = _database.Engine.Positions;
            // A table that was dropped during the copy did not come whole: a new map says so.
            if (_changes.Offer(_work.Plan.Filter, end, _database.Engine.Catalog)) _changes.AppendMap(_messages);
            // Changes of originals come in no order that a vector could describe.
            var vector = end.Cursors.IsEmpty ? end.Through : ImmutableDictionary<NodeName, double>.Empty;
            // A copy to this node may have moved its clock beyond the last entry meanwhile, and no stream would come that far.
            var reachable = Math.Max(plan.StartPosition, _database.LogEnd);
            var head = reachable < end.Head && _database.Engine.ReadLog(reachable, 1).Transactions.IsEmpty ? reachable : end.Head;
            _messages.Add(ControlFrameCodec.Encode(new ControlFrame.CopyComplete(head, vector)));
            // The last that the receiver got were rows, not a position. So once nothing follows, tell it that it has caught up.
            _unstated = true;
        }
        else if (ends)
        {
            // An original ends its copies with position 0. A real position is better, because the receiver can go on from there.
            _messages.Add(OutgoingChanges.PositionOnly(plan.StartPosition));
            _messages.Add(ControlFrameCodec.Encode(new ControlFrame.CopyComplete()));
        }

        return new SubscriptionBatch([.. _messages], Table: chunk.Place?.Table, CopyEnds: ends);
    }

    /// <summary>
    /// Reads the transactions that were set aside here, with the contents of their blobs (rule 24). True when more of them must be read before the rows.
    /// </summary>
    private bool ReadHeld(IReadView view, CopyPlan plan)
    {
        if (_held is not { } after || !_changes.CarriesHeld) return false;
        var stretch = view.ReadHeld(after, _settings.CopyChunkBytes);
        _held = stretch.Next;
        foreach (var held in stretch.Transactions)
        {
            var transaction = held.Entry.Transaction;
            var passing = transaction.Changes.RemoveAll(change => change.Kind == ChangeKind.Message || !LocalTables.MayPass(view.Catalog, change.Table, plan.Filter));
            if ((passing.IsEmpty && !transaction.Changes.IsEmpty) || transaction.Stamp.Version <= plan.Since) continue;
            foreach (var piece in view.ReadBlobs(transaction.Stamp).Concat(view.ReadContents(transaction))) _changes.AppendBlob(piece, _messages);
            _changes.AppendHeld(held with { Entry = held.Entry with { Transaction = transaction with { Changes = passing } } }, _messages);
        }

        return _held is not null;
    }

    /// <summary>About how many rows the copy will bring.</summary>
    private long RowsOf(CopyPlan plan)
    {
        var catalog = _database.Engine.Catalog;
        return _database.Engine.Statistics.Rows.Where(table => LocalTables.MayPass(catalog, table.Key, plan.Filter)).Sum(table => table.Value);
    }

    private void AppendBlobs(LoggedTransaction transaction)
    {
        if (!_changes.CarriesHeld || !transaction.Changes.Any(static change => change.Held == HeldKind.Blobs)) return;
        using var view = _database.OpenView();
        foreach (var piece in view.ReadBlobs(transaction.Stamp)) _changes.AppendBlob(piece, _messages);
    }

    private SubscriptionBatch ReadLog()
    {
        var stretch = _database.ReadLog(_after, _settings.StretchBytes);
        if (stretch.ReadThrough < _after) stretch = new LogStretch(stretch.Transactions, _after);
        if (_after < _work.Plan.Reaches && stretch.Transactions.IsEmpty && _database.Engine.ReadLog(_after, 1).Transactions.IsEmpty) stretch = new LogStretch([], _work.Plan.Reaches);
        var drained = stretch.ReadThrough >= _database.LogEnd;
        var catalog = _database.Engine.Catalog;
        // Read the positions after the entries, so that they show everything that the entries lack. If missing changes were copied here since, the floor has
        // risen, which the checks below find.
        var positions = _database.Engine.Positions;
        var floor = _work.Plan.ByVersion ? SendPlanner.FloorForOurs(positions, _self) : positions.Floor;
        var selected = _selection.Select(stretch, catalog, floor, drained);
        var lost = selected.Gap ?? _selection.LostBelow(floor, OwnSentTo(selected.Passed));
        if (lost is not null) throw new LogGapException(lost, selected.OwnSeen);
        Rounds?.Crossed?.Passes(stretch, _after);
        var isOurs = _work.Kind == PeerKind.Ours;
        if (!isOurs)
        {
            _changes.Contested.Passes(_settled(), Ticks());
            foreach (var transaction in stretch.Transactions)
                if (!_work.Plan.Wants(transaction.Stamp.Origin)) _changes.Contested.Taken(transaction);
        }

        if (_database.Engine.Counts.HasBlobs) selected = selected with { Send = [.. selected.Send.Select(AddContents)] };
        if (_blobs.IsEmpty) return WriteLog(stretch, selected, drained, isStated: true);
        return isOurs ? ReadContents(() => WriteLog(stretch, selected, drained, isStated: true)) : WithContents(
            () => WriteLog(stretch, selected, drained, isStated: false), () => StatePassed(selected, drained));
    }

    private LoggedTransaction AddContents(LoggedTransaction transaction)
    {
        return !transaction.Changes.Any(HasBlobs) ? transaction : transaction with
        {
            Changes = [.. transaction.Changes.Select(logged => HasBlobs(logged) ? logged with { Change = _blobs.Add(logged.Change, transaction.Stamp) } : logged)],
        };

        static bool HasBlobs(LoggedChange logged) => logged.Held is HeldKind.WithBlobs or HeldKind.Blobs;
    }

    /// <summary>Up to where an original had this node's changes before the read at hand, which passes over trimmed entries without a sign.</summary>
    private double OwnSentTo(double passed)
    {
        if (_work.Kind == PeerKind.Ours || _work.Plan.Ends.ContainsKey(_self) || !_work.Plan.Starts.TryGetValue(_self, out var start)) return passed;
        return Math.Max(_after, _work.Kind == PeerKind.Original5 ? start : Math.Min(passed, start + SendPlanner.ConfirmedOverlapMs));
    }

    /// <summary>Tells an original, after the contents of blobs, up to where it has the log.</summary>
    private SubscriptionBatch StatePassed(SelectedStretch selected, bool drained)
    {
        if (drained && !selected.Skipped)
        {
            _messages.Add(OutgoingChanges.PositionOnly(selected.Passed));
            _stated = selected.Passed;
        }

        return Batch(selected.Passed);
    }

    private SubscriptionBatch WriteLog(LogStretch stretch, SelectedStretch selected, bool drained, bool isStated)
    {
        var (isOurs, catalog, positions) = (_work.Kind == PeerKind.Ours, _database.Engine.Catalog, _database.Engine.Positions);
        var records = 0;
        if (isOurs && !selected.Send.IsEmpty && _changes.Offer(_work.Plan.Filter, positions, catalog)) _changes.AppendMap(_messages);
        for (var i = 0; i < selected.Send.Length; i++)
        {
            var transaction = selected.Send[i];
            records += transaction.Changes.Length;
            if (isOurs) AppendBlobs(transaction);
            if (_changes.CarriesTraces) _database.Meter?.Traces?.Announce(_database.Name, transaction.Stamp, _messages);
            var last = isStated && drained && i == selected.Send.Length - 1 && !selected.Skipped;
            // An original cannot know a message again, so it must never ask from before one that it has.
            double? stated = isOurs ? null : last ? selected.Passed : isStated && transaction.Changes.Any(static logged => logged.IsMessage) ? transaction.Position : null;
            _changes.Append(transaction, catalog, stated, _messages);
            _stated = stated ?? _stated;
        }

        _changes.Flush(_messages);
        _pace = isOurs && Confirmations is not { AreAwaited: true } ? _pace.After(selected.Send.Length, records, drained, _settled()) : default;
        _changes.TellPatience(_pace, _messages);
        // After a start the log may end beyond its last entry, and settlement waits until that end is confirmed.
        var waited = stretch.Transactions.IsEmpty
            ? _unstated || (!isOurs && selected.Passed > _after)
            : drained && selected.Skipped && selected.Send.IsEmpty && (_ear.EndedByTime || (!isOurs && Ticks() >= _stateAt));
        _after = selected.Passed;
        if (selected.Skipped || (isOurs && selected.Send.Length > 0)) _unstated = true;
        else if (selected.Send.Length > 0) _unstated = false;
        if (waited)
        {
            _unstated = false;
            // An original confirms only a position that stands in a data message.
            if (_after > _stated) _messages.Add(isOurs ? ControlFrameCodec.Encode(new ControlFrame.SequenceIdUpdate(_after)) : OutgoingChanges.PositionOnly(_after));
            _stateAt = Ticks() + (long)StatePosition.TotalMilliseconds;
            _stated = Math.Max(_stated, _after);
        }

        return new SubscriptionBatch([.. _messages], _after, selected.Send.Length, records);
    }
}
