using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Reading;
using Harper.Core.Sessions;
using Harper.Core.TransactionLog;
using Harper.Core.Wire.Control;

namespace Harper.Actors.Subscriptions;

/// <summary>Streams to v5, which merges nothing of a copy. So rows are raised, and some are copied once more in rounds between stretches of the log.</summary>
internal sealed class StreamToV5(SubscriptionSource source, SubscriptionWork work) : StreamToOriginal(source, work)
{
    private Next _next;

    /// <summary>Counts only at <see cref="Next.Round"/>.</summary>
    private (ControlFrame.CopyStart Start, ImmutableArray<CopiedChange> Rows) _round;

    /// <summary>Up to where the log was sent when the round began.</summary>
    private double _streamed;

    private enum Next
    {
        Nothing,
        Round,

        /// <summary>The end of a round whose contents followed its rows.</summary>
        RoundEnd,

        /// <summary>The stream before may have been stopped within a round, and v5 would take all that follows for rows of a copy.</summary>
        EndOfCutRound,
    }

    /// <summary>Null when the stream is for the log of a third node.</summary>
    public V5Rounds? Rounds { get; } = work.Plan.Starts.ContainsKey(source.Self) ? new V5Rounds(source, work) : null;

    public override bool Prepares => Rounds is not null;

    public override bool HasRest => _next != Next.Nothing;

    public override TimeSpan? Patience => Rounds?.Patience;

    public override async ValueTask PrepareAsync(double streamed, bool isAtLog, CancellationToken cancellation)
    {
        if (Rounds is null) return;
        var isFirst = Rounds.Crossed is null;
        if (await Rounds.PrepareAsync(!isFirst && isAtLog ? streamed : null, cancellation).ConfigureAwait(false) is { } round)
            (_next, _round, _streamed) = (Next.Round, round, streamed);
        if (isFirst && Work.Copy is null && Patience is not null) _next = Next.EndOfCutRound;
    }

    public override SubscriptionBatch ReadRest()
    {
        if (_next != Next.Round) return EndRound();
        Output.Add(_round.Start);
        var prepared = Output.Prepare(new CopyChunkRead(_round.Rows, null, 0, 0));
        (_next, _round) = (Next.RoundEnd, default);
        var contentsFollow = Output.LetsContentsFollow();
        var rows = Output.Write(prepared);
        return contentsFollow ? rows : rows with { Messages = EndRound().Messages };
    }

    /// <summary>Before the next read, <see cref="V5Rounds"/> stores that v5 may ask from the start of this copy.</summary>
    public override bool DefersEnd(CopyPlan plan)
    {
        if (plan.Only is not null || Rounds?.Crossed is not { } crossed) return false;
        using var view = Source.Database.OpenView();
        crossed.CopyEnds(plan.StartPosition, Math.Max(view.Now, Source.Database.Engine.Positions.Head));
        return true;
    }

    public override void OnStretch(LogStretch stretch, double after)
    {
        Rounds?.Crossed?.Passes(stretch, after);
        base.OnStretch(stretch, after);
    }

    protected override ICopiedRows FormOf(IReadView view, CopyPlan plan) =>
        new RowsForV5(view, new V5Raise(Work.Peer, Rounds?.Crossed?.Given.Round ?? 1, plan.StartPosition));

    private SubscriptionBatch EndRound()
    {
        // v5 takes a socket for stalled when no position follows its last row. The log is sent up to there, so v5 may confirm it.
        if (_next == Next.RoundEnd) Output.Messages.Add(Position(_streamed));
        _next = Next.Nothing;
        Output.Add(new ControlFrame.CopyComplete());
        return Output.Batch();
    }
}
