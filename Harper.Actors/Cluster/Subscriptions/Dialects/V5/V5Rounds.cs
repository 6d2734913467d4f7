using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Actors.Peers;
using Harper.Actors.Residency;
using Harper.Actors.Routing;
using Harper.Core.Commit;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Sessions;
using Harper.Core.TransactionLog;
using Harper.Core.Wire.Control;

namespace Harper.Actors.Subscriptions;

/// <summary>Runs <see cref="CrossedRows"/> for one stream to a node of v5: times its rounds, and stores what the next stream must know.</summary>
internal sealed class V5Rounds(SubscriptionSource source, SubscriptionWork work)
{
    private readonly IDatabaseHandle _database = source.Database;
    private GivenCopy _stored;
    private long _nextAt;
    private ReplicaLog? _replicas;

    /// <summary>Null until the first <see cref="PrepareAsync"/>.</summary>
    public CrossedRows? Crossed { get; private set; }

    /// <summary>How long the stream may wait for the log; null: as long as it takes.</summary>
    public TimeSpan? Patience => Crossed?.Given.Open is null ? null : TimeSpan.FromMilliseconds(Math.Max(0, _nextAt - source.Ticks()));

    /// <summary>Called before each read of the stream. Returns rows that go first, if any.</summary>
    /// <param name="streamed">Up to where the log is sent; null while rows or blobs are.</param>
    public async ValueTask<(ControlFrame.CopyStart Start, ImmutableArray<CopiedChange> Rows)?> PrepareAsync(double? streamed, CancellationToken cancellation)
    {
        if (Crossed is null)
        {
            await WriterBarrier.PassAsync(_database).ConfigureAwait(false);
            _stored = _database.Engine.Positions.CopiedTo.GetValueOrDefault(work.Peer);
            Crossed = new CrossedRows(source.Self, work.Peer, work.Plan.Filter, _stored) { Heard = source.LastHeard };
            if (work.Copy is { Only: null }) Crossed.CopyBegins();
        }

        // Spread rows come from other nodes, for which none of the few threads of the streams may wait.
        var round = streamed is not { } position || Patience != TimeSpan.Zero ? null
            : await SpreadView.ReadWholeAsync(_database, () => NextRound(Crossed, position), cancellation).ConfigureAwait(false);
        if (Crossed.Given == _stored) return round;

        // A full disk refuses this, which must not keep the rows from leaving it.
        cancellation.ThrowIfCancellationRequested();
        _stored = Crossed.Given;
        await _database.CommitAsync(new CommitRequest.Positions([new PositionUpdate.CopiedTo(work.Peer, _stored)])).WaitAsync(cancellation).ConfigureAwait(false);
        return round;
    }

    private (ControlFrame.CopyStart, ImmutableArray<CopiedChange>)? NextRound(CrossedRows crossed, double streamed)
    {
        using var view = new SpreadView(_database.OpenView(), _database, source.Spread?.Tables) { AsksForRows = true };
        crossed.AwayUntil = source.AwayUntil();
        try
        {
            var round = crossed.NextRound(view, after => ReadLog(view, after), streamed, source.Settings.CopyChunkBytes);
            _nextAt = source.Ticks() + (crossed.HasMore ? 0 : (long)CrossedRows.QuietMs);
            return round;
        }
        catch (OperationError)
        {
            // Replicas do not answer. The next round reads the same stretch again.
            (_replicas, _nextAt) = (null, source.Ticks() + (long)CrossedRows.QuietMs);
            return null;
        }
    }

    /// <summary>A change of any origin may cross a copy, also one of which this node has no share.</summary>
    private LogStretch ReadLog(SpreadView view, double after) => source.Supplied is not { } supplied
        ? _database.ReadLog(after, 2 * source.Settings.StretchBytes)
        : view.ReadLog(
            _replicas ??= new ReplicaLog(supplied, _database), work.Plan with { Starts = [], OnlyStarts = false, Excluded = [] }, after,
            2 * source.Settings.StretchBytes);
}
