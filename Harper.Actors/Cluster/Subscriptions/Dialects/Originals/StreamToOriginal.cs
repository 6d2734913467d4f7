using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Reading;
using Harper.Core.Sessions;
using Harper.Core.TransactionLog;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Dictionaries;

namespace Harper.Actors.Subscriptions;

/// <summary>
/// What streams to 4.7 and to v5 have in common. An original keeps contents of blobs in memory until it has the record for them. So it gets the records first,
/// then the contents, and last the position that says that everything is there.
/// </summary>
internal abstract class StreamToOriginal(SubscriptionSource source, SubscriptionWork work) : StreamDialect(source, work, batchesContents: false)
{
    public override bool SendsContentsFirst => false;

    public override bool StatesPositionsInData => true;

    public override CopyChunkRead ChunkOf(IReadView view, CopyPlace place, CopyPlan plan) =>
        CopyWalk.Next(view, place, plan.Filter, FormOf(view, plan), Source.Settings.CopyChunkRows, Source.Settings.CopyChunkBytes, plan.Since, plan.Pages);

    /// <summary>An original ends its copies with position 0. A real position is better, because the receiver can go on from there.</summary>
    public override void EndCopy(CopyPlan plan)
    {
        Output.Messages.Add(Position(plan.StartPosition));
        Output.Add(new ControlFrame.CopyComplete());
    }

    public override ImmutableDictionary<NodeName, double> Floor(ReplicationPositions positions) => positions.Floor;

    /// <summary>The read itself passes over trimmed entries without a sign. The peer has confirmed those that the overlap would only repeat.</summary>
    public override double OwnSentTo(double after, double passed) =>
        Work.Plan.Ends.ContainsKey(Source.Self) || !Work.Plan.Starts.TryGetValue(Source.Self, out var start)
            ? passed
            : Math.Max(after, start + Work.Plan.OwnOverlapMs);

    public override void OnStretch(LogStretch stretch, double after)
    {
        var contested = Source.Changes.Contested;
        contested.Passes(Source.IsSettled(), Source.Ticks());
        foreach (var transaction in stretch.Transactions)
            if (!Work.Plan.Wants(transaction.Stamp.Origin)) contested.Taken(transaction);
    }

    public override double? Write(in ReadStretch read, bool isWhole)
    {
        var (send, catalog) = (read.Selected.Send, Source.Database.Engine.Catalog);
        double? last = null;
        for (var i = 0; i < send.Length; i++)
        {
            // An original cannot know a message again, so it must never ask from before one that it has.
            double? stated = !isWhole ? null
                : read.EndsWithSent && i == send.Length - 1 ? read.Selected.Passed
                : send[i].Changes.Any(static logged => logged.IsMessage) ? send[i].Position : null;
            Output.Write(send[i], catalog, stated);
            last = stated ?? last;
        }

        return last;
    }

    public override byte[] Position(double position) => OutgoingChanges.PositionOnly(position);

    protected virtual ICopiedRows FormOf(IReadView view, CopyPlan plan) => new RowsForOriginal(view, isMerged: false);
}
