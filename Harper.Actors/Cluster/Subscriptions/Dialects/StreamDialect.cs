using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Reading;
using Harper.Core.Sessions;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Wire.Control;

namespace Harper.Actors.Subscriptions;

/// <summary>What the readers of a stream do differently from one dialect to another (docs/internals/sessions.md). Each stream has its own.</summary>
internal abstract class StreamDialect(SubscriptionSource source, SubscriptionWork work, bool batchesContents)
{
    public SubscriptionOutput Output { get; } = new(source, batchesContents);

    /// <summary>Contents of blobs go before the records that refer to them. Otherwise they go between the records and the position.</summary>
    public abstract bool SendsContentsFirst { get; }

    /// <summary>The peer hears of positions, and confirms them, only in data messages.</summary>
    public abstract bool StatesPositionsInData { get; }

    /// <summary>Small transactions may wait for each other (<see cref="SendingPace"/>).</summary>
    public virtual bool Gathers => false;

    /// <summary><see cref="PrepareAsync"/> must be called also while the stream follows the log.</summary>
    public virtual bool Prepares => false;

    /// <summary>The dialect has something of its own to send, which <see cref="ReadRest"/> reads before the copy or the log goes on.</summary>
    public virtual bool HasRest => false;

    /// <summary>How long the stream may wait for the log; null: as long as it takes.</summary>
    public virtual TimeSpan? Patience => null;

    /// <summary>The peer, if it is one that can get just its share of a routed table.</summary>
    public virtual NodeName? Holder => null;

    /// <summary>Says which changes of the log are left out although their table passes; null: none.</summary>
    public virtual Predicate<Change>? Withheld => Output.Withheld;

    protected SubscriptionSource Source => source;

    protected SubscriptionWork Work => work;

    public static StreamDialect For(SubscriptionSource source, SubscriptionWork work) => work.Kind switch
    {
        PeerKind.Ours => new StreamToOurs(source, work),
        PeerKind.Original5 => new StreamToV5(source, work),
        _ => new StreamToOriginal4(source, work),
    };

    /// <summary>Called before a read.</summary>
    /// <param name="streamed">Up to where the log is sent.</param>
    /// <param name="isAtLog">The log comes next: no rows or blobs are under way.</param>
    public virtual ValueTask PrepareAsync(double streamed, bool isAtLog, CancellationToken cancellation) => default;

    public virtual SubscriptionBatch ReadRest() => Output.Batch();

    /// <summary>What the start of a copy says about this node; null: nothing.</summary>
    public virtual CopySource? SourceOf(CopyPlan plan) => null;

    /// <summary>Writes a part of what goes before the first row. True: more of it must be read before the rows.</summary>
    public virtual bool ReadBeforeRows(IReadView view, CopyPlan plan) => false;

    /// <summary>Adds a part of what follows the last row of a copy. False: nothing was left.</summary>
    public virtual bool ReadAfterRows(CopyPlan plan) => false;

    public abstract CopyChunkRead ChunkOf(IReadView view, CopyPlace place, CopyPlan plan);

    /// <summary>Called after the last rows. True: the end of the copy is left to the next read.</summary>
    public virtual bool DefersEnd(CopyPlan plan) => false;

    public abstract void EndCopy(CopyPlan plan);

    /// <summary>For each origin, up to where the log is not complete.</summary>
    public abstract ImmutableDictionary<NodeName, double> Floor(ReplicationPositions positions);

    /// <summary>Up to where the peer had this node's changes before the read at hand.</summary>
    public virtual double OwnSentTo(double after, double passed) => passed;

    /// <summary>The stream has read this stretch, which begins after that position.</summary>
    public virtual void OnStretch(LogStretch stretch, double after) { }

    /// <summary>Writes the transactions of a stretch. Returns the last position that they state; null when they state none.</summary>
    /// <param name="isWhole">No contents of blobs follow them.</param>
    public abstract double? Write(in ReadStretch read, bool isWhole);

    /// <summary>The message that states a position alone.</summary>
    public abstract byte[] Position(double position);
}
