using Harper.Actors.Databases;
using Harper.Actors.Dispatch;
using Harper.Actors.Routing;
using Harper.Actors.TransactionLog;
using Harper.Core.Agreement;
using Harper.Core.Edges;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.TransactionLog;
using Harper.Core.Wire.Control;

namespace Harper.Actors.Subscriptions;

/// <summary>The log no longer has what the peer asked for: the session ends, and the next one gets a copy.</summary>
internal sealed class LogGapException(string message, double? ownSeen) : Exception(message)
{
    /// <summary>See <see cref="SendingEvent.StreamBroken"/>.</summary>
    public double? OwnSeen { get; } = ownSeen;
}

/// <summary>Reads the log for one stream, stretch by stretch, and tells the peer how far it has come.</summary>
internal sealed class LogReader(SubscriptionSource source, SendPlan plan, StreamDialect dialect, ReplicaLog? replicas)
{
    /// <summary>When the position has only moved past transactions that are not for the peer, the peer is told the new position after this long.</summary>
    public static readonly TimeSpan StatePosition = TimeSpan.FromMilliseconds(300);

    private readonly IDatabaseHandle _database = source.Database;
    private readonly SubscriptionOutput _output = dialect.Output;
    private readonly LogSelection _selection = new(plan, source.Self)
    {
        Keeps = replicas is null ? null : replicas.Completes,
        Withheld = dialect.Withheld,
        Peer = dialect.Holder,
        IsEdge = origin => source.Database.Engine.Positions.FilterOfEdge(origin) is not null,
        Through = source.Database.Engine.Positions.Through,
        SettledTo = source.Database.Engine.Positions.SettledTo,
        Rows = plan.Rows is not { } rows ? null : new RowSifting(rows, plan, source.Self, (table, key) =>
        {
            using var view = source.Database.OpenView();
            return view.ReadRow(table, key);
        })
        {
            LatestCommit = () => Math.Max(
                AgreedOrigin.LatestIn(source.Database.Engine.Readable.Through), AgreedOrigin.LatestIn(source.Database.Engine.Readable.Seen)),
        },
    };

    /// <summary>A voter mostly has a decided change already, from the log of the consensus, so those go to our nodes many at a time.</summary>
    private LogEar Ear => field ??= new(origin => _selection.Plan.Wants(origin), StatePosition)
    {
        Gathers = plan.ByVersion ? AgreedOrigin.Is : null,
        GathersLong = MayLeaveToRaft,
        Peer = dialect.Holder,
        Concerns = dialect.Holder is { } peer ? entry => RoutedShare.MayConcern(entry, peer) || GoesFurther(entry) : null,
    };

    private Next _next;

    /// <summary>A stretch of Raft commits that waits for the peer's report.</summary>
    private LogStretch? _queried;

    /// <summary>The stretch whose rest is due. Counts unless <see cref="_next"/> is <see cref="Next.Stretch"/>.</summary>
    private ReadStretch _rest;

    /// <summary>How many stretches in a row were there without a wait.</summary>
    private int _stretches;

    /// <summary>The last position that the peer was told.</summary>
    private double _stated;

    /// <summary>
    /// The peer must still be told where the log stands. A peer whose transactions state no position is told at first even when there is nothing to send: it
    /// may be waiting for that to end a copy (rule 23).
    /// </summary>
    private bool _unstated = !dialect.StatesPositionsInData;

    /// <summary>The tick from which the position is stated in a data message although the log does not rest.</summary>
    private long _stateAt;
    private SendingPace _pace;

    /// <summary>The last stretch brought the peer only its share of a routed table, so a longer one is read to fill a message.</summary>
    private bool _sendsShares;

    private enum Next
    {
        Stretch,

        /// <summary>The transactions of a stretch whose contents went first.</summary>
        Transactions,

        /// <summary>The position after a stretch whose contents followed it, which says that everything is there.</summary>
        Position,
    }

    /// <summary>The log is sent up to this position.</summary>
    public double After { get; private set; } = plan.After;

    public bool HasRest => _next != Next.Stretch;

    public async Task ReadyAsync(CancellationToken cancellation)
    {
        if (replicas?.Pending is { } pending)
        {
            await pending.WaitAsync(cancellation).ConfigureAwait(false);
            return;
        }

        if (_queried is not null)
        {
            await source.Applied!.WaitAsync(_database, _selection, cancellation).ConfigureAwait(false);
            return;
        }

        _unstated |= After < plan.Reaches;
        if (_pace.PauseMs > 0) await Beat.PauseAsync(_pace.PauseMs).ConfigureAwait(false);
        var more = _database.WaitForLogAsync(After, Ear, cancellation);

        // Tell the position at once when a backlog ends, so that the receiver knows that it has caught up.
        var endsBacklog = _stretches > 1;
        _stretches = more.IsCompleted ? _stretches + 1 : 0;
        if (_unstated && endsBacklog && !more.IsCompleted) return;
        if (more.IsCompleted || (_unstated ? StatePosition : dialect.Patience ?? replicas?.Patience) is not { } patience)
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
        if (HasRest) return ReadRest();
        if (Select() is not { } read) return _output.Batch();
        if (read.IsDrained) source.Applied?.OnDrained();
        if (!_output.HasContents) return Write(read, isWhole: true);
        (_rest, _next) = (read, dialect.SendsContentsFirst ? Next.Transactions : Next.Position);
        if (dialect.SendsContentsFirst) return _output.ReadContents();
        _output.LetsContentsFollow();
        return Write(read, isWhole: false);
    }

    /// <summary>Whether the peer gets an entry of which it has no share.</summary>
    private bool GoesFurther(LoggedTransaction entry) =>
        replicas is { IsInUse: true } || RoutedShare.TravelsWhole(_database.Engine.Catalog.Find(entry.Changes[0].Change.Table), entry.Stamp.Origin);

    private SubscriptionBatch ReadRest()
    {
        var (read, next) = (_rest, _next);
        (_rest, _next) = (default, Next.Stretch);
        if (next == Next.Transactions) return Write(read, isWhole: true);
        if (read.EndsWithSent) State(read.Selected.Passed);
        return _output.Batch(read.Selected.Passed);
    }

    private bool MayLeaveToRaft() => source.PeerVotes() && source.Confirmations is not { AreAwaited: true };

    /// <summary>Asks a voter whether it has the Raft commits of a stretch. False if the stretch is to be sent now.</summary>
    private bool TryQuery(LogStretch stretch)
    {
        if (source.Applied is not { } queries) return false;
        _selection.Applied = queries.Reported;
        if (_queried is not null || !queries.MayAsk || _selection.LastUnreported(stretch) is not { } last || !MayLeaveToRaft()) return false;
        if (_selection.HasOtherChanges(_database.Engine.Positions.Through)) return false;
        queries.OnAsked(last);
        _output.Add(new ControlFrame.AppliedQuery(last));
        return true;
    }

    /// <summary>Null: other nodes are being asked for what the stretch lacks, or the peer for what it has.</summary>
    private ReadStretch? Select()
    {
        if (plan.ByVersion && source.Serving() is { } serving)
            _selection.Narrow(replicas is { Withheld.IsEmpty: false } ? serving.Excluded.Union(replicas.Withheld) : serving.Excluded);
        var wasQueried = _queried is not null;
        var stretch = _queried ?? _database.ReadLog(After, source.Settings.StretchBytes * (_sendsShares ? 4 : 1));
        _queried = TryQuery(stretch) ? stretch : null;
        if (_queried is not null) return null;
        if (stretch.ReadThrough < After) stretch = new LogStretch(stretch.Transactions, After);
        if (After < plan.Reaches && stretch.Transactions.IsEmpty && _database.Engine.ReadLog(After, 1).Transactions.IsEmpty)
            stretch = new LogStretch([], plan.Reaches);
        var catalog = _database.Engine.Catalog;
        if ((replicas is null ? stretch : replicas.Complete(stretch, After, catalog, _selection.Plan)) is not { } completed) return null;
        stretch = completed;
        if (replicas is { Withheld.IsEmpty: false }) _selection.Narrow(_selection.Plan.Excluded.Union(replicas.Withheld));
        var drained = stretch.ReadThrough >= _database.LogEnd;

        // Read the positions after the entries, so that they show everything that the entries lack. If missing changes were copied here since, the floor has
        // risen, which the checks below find.
        var positions = _database.Engine.Positions;
        if (positions.TrimmedTo > Math.Max(After, plan.RowsAfter) && !_selection.Plan.ByPosition(positions).IsNone)
            throw new LogGapException($"the log begins after {positions.TrimmedTo:R} now, it was read up to {After:R}", null);
        var floor = dialect.Floor(positions);
        var selected = _selection.Select(stretch, catalog, floor, drained || stretch.Transactions.IsEmpty);
        var lost = selected.Gap ?? _selection.LostBelow(floor, dialect.OwnSentTo(After, selected.Passed));
        if (lost is not null) throw new LogGapException(lost, selected.OwnSeen);
        dialect.OnStretch(stretch, After);
        if (_database.Engine.Counts.HasBlobs) selected = selected with { Send = [.. selected.Send.Select(_output.Prepare)] };
        return new ReadStretch(selected, stretch.Transactions.IsEmpty, drained && selected.Passed >= stretch.ReadThrough) { WasQueried = wasQueried };
    }

    /// <param name="isWhole">No contents of blobs follow, so the transactions may state positions.</param>
    private SubscriptionBatch Write(in ReadStretch read, bool isWhole)
    {
        var (selected, inData) = (read.Selected, dialect.StatesPositionsInData);
        _stated = dialect.Write(read, isWhole) ?? _stated;
        source.Changes.Flush(_output.Messages);
        if (read.IsDrained) source.Resumed?.Forget();
        var records = 0;
        foreach (var transaction in selected.Send) records += transaction.Changes.Length;
        var gathers = dialect.Gathers && source.Confirmations is not { AreAwaited: true };
        _sendsShares = selected.Send is [.., { Changes: [{ Recipients.IsDefault: false }, ..] }];
        _pace = !gathers ? default
            : _sendsShares ? _pace.AfterShares(selected.Send.Length, records, read.IsDrained, source.IsSettled())
            : LoadWithRoom() is { } load ? SendingPace.Under(load, records, read.IsDrained)
            : _pace.After(selected.Send.Length, records, read.IsDrained, source.IsSettled());
        source.Changes.TellPatience(_pace, _output.Messages);

        // After a start the log may end beyond its last entry, and settlement waits until that end is confirmed.
        var isDue = read.WasEmpty
            ? _unstated || (inData && selected.Passed > After)
            : read.IsDrained && selected.Skipped && selected.Send.IsEmpty && (Ear.EndedByTime || (inData && source.Ticks() >= _stateAt));
        After = selected.Passed;
        if (selected.Skipped || (!inData && selected.Send.Length > 0)) _unstated = true;
        else if (selected.Send.Length > 0) _unstated = false;
        if (isDue || (read.WasQueried && selected.Skipped))
        {
            if (After > _stated) State(After);
            (_unstated, _stateAt) = (false, source.Ticks() + (long)StatePosition.TotalMilliseconds);
        }

        return new SubscriptionBatch([.. _output.Messages], After, selected.Send.Length, records);
    }

    /// <summary>Null: a message for each commit is too dear, here or for the peer, which could not put off its syncs.</summary>
    private WriterLoad? LoadWithRoom() =>
        source.Changes.CarriesPatience && _database.Engine.Catalog.Policy.Allows(TableFeature.EarlyReads) ? _database.LoadWithRoom : null;

    private void State(double position)
    {
        _output.Messages.Add(dialect.Position(position));
        _stated = position;
    }
}

/// <summary>What the peer gets of a stretch of the log.</summary>
/// <param name="WasEmpty">The stretch held no transaction at all.</param>
/// <param name="IsDrained">The log holds nothing after it.</param>
internal readonly record struct ReadStretch(SelectedStretch Selected, bool WasEmpty, bool IsDrained)
{
    /// <summary>The peer was asked about the stretch, and gets its position in place of the omitted transactions.</summary>
    public bool WasQueried { get; init; }

    /// <summary>Nothing follows the last transaction that is sent.</summary>
    public bool EndsWithSent => IsDrained && !Selected.Skipped;
}
