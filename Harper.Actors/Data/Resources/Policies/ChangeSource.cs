using System.Text.Json;
using Harper.Actors.Subscribers;
using Harper.Actors.TransactionLog;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Records;
using Harper.Core.Rest;
using Harper.Core.Schema;

namespace Harper.Actors.Resources;

/// <summary>
/// Where one subscription gets the changes of its table: from the log of this node, or from the feed of a table whose changes that log lacks. It is chosen
/// when the subscription begins, which begins anew if the table then takes the other way.
/// </summary>
internal abstract class ChangeSource : IDisposable
{
    public const string LogIsShort = "The log of this node does not reach back to the last event that was seen";

    protected const string OtherWay = "The changes of the table take another way between the nodes";

    /// <summary>Null: the source has not started.</summary>
    public abstract IChangeFeed? Feed { get; }

    /// <summary>Moves when records have changed in a way that the source does not show.</summary>
    public abstract long Gaps { get; }

    /// <summary>What the id of an event says of <see cref="Gaps"/>.</summary>
    public virtual long ToldGaps => GapsAtStart;

    /// <summary>Added to the basis of an id. A source takes the ids of those with a lower rank, whose places hold in it too.</summary>
    public virtual int Rank => 0;

    /// <summary>The subscription must look again soon, although nothing wakes it.</summary>
    public virtual bool MustLook => false;

    public virtual Task Ready => Task.CompletedTask;

    /// <summary>Equal for the sources that can share a sorter.</summary>
    public abstract object Identity { get; }

    /// <summary>The position after which the next read begins; below 0: the source is not in its own log yet.</summary>
    public abstract double ReadThrough { get; }

    /// <summary>The feed leaves the changes of records out. Set before the start.</summary>
    public bool SkipsRecords { get; set; }

    /// <summary><see cref="MessagesSinceAsync"/> could not give all messages, because no log reaches back to their place.</summary>
    public bool LacksMessages { get; protected set; }

    protected long GapsAtStart { get; set; }

    public static ChangeSource Open(SubscribedQuery query, Subscriber subscriber) =>
        query.Reader.Access.RoutedOf(query.Table.Database, query.Table.Definition.Name) is { } routed
            ? new RoutedSource(query, subscriber, routed)
            : new LogSource(query, subscriber);

    /// <summary>Waits briefly for what was acknowledged anywhere, so that a new reader is not told what its first records have.</summary>
    public virtual Task SettleAsync() => Task.CompletedTask;

    /// <param name="place">Where the reader goes on; null: it begins now.</param>
    public abstract void Start(EventId? place);

    /// <summary>The reader is sent the records of this reading. True: the source keeps the reading, and disposes of it.</summary>
    public abstract bool BeginsWith(SubscribedQuery.Reading first);

    /// <summary>The place before so many of the last events.</summary>
    public abstract Task<LogPlace> EarlierAsync(int count);

    /// <summary>The messages between a place and the start.</summary>
    /// <returns>Each with the place after it.</returns>
    public abstract IAsyncEnumerable<(Action<Utf8JsonWriter> Write, LogPlace After)> MessagesSinceAsync(LogPlace heard);

    /// <summary>Null: a reader can go on from the place.</summary>
    public abstract Task<string?> WhyNotFromAsync(EventId place);

    /// <summary>Asked after the start, because the log may have been trimmed since <see cref="WhyNotFromAsync"/>.</summary>
    public virtual bool StillReaches(EventId place) => true;

    /// <summary>Reads the next stretch into the feed. False: there is none.</summary>
    public abstract ValueTask<bool> ReadAsync();

    public abstract ChangeSorter NewSorter();

    /// <summary>Gives the feed what a sorter has read in its place.</summary>
    public abstract void Take(SortedPage page);

    /// <summary>Sleeps until there is more than the last read has found.</summary>
    public abstract Task WaitAsync(LogWait wait, long mostMs);

    /// <summary>Why the source no longer has all changes of the table; null: it has.</summary>
    /// <param name="placeHolds">The next source can go on from the reader's place.</param>
    public abstract string? WhyEnded(TableDefinition table, out bool placeHolds);

    /// <summary>Whether a record that was to expire is still there, and when it expires now.</summary>
    public abstract ValueTask<(bool IsThere, double? ExpiresAt)> RenewalOfAsync(SubscribedQuery.Reading reading, RecordKey key);

    /// <summary>The row of a change as it is now.</summary>
    public abstract Row? RowOf(SubscribedQuery.Reading reading, in FedChange fed);

    /// <summary>Whether the row has later changes that the reader is still to be told.</summary>
    public abstract bool AwaitsMoreOf(Row row, Stamp change);

    public virtual void Dispose() => Feed?.Dispose();
}
