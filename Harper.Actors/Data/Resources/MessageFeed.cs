using System.Runtime.CompilerServices;
using System.Text.Json;
using Harper.Actors.Subscribers;
using Harper.Actors.TransactionLog;
using Harper.Core.Messages;
using Harper.Core.Operations;

namespace Harper.Actors.Resources;

/// <summary>Reads the messages of one reader from the log, without the records. It holds nothing but a place there.</summary>
internal sealed class MessageFeed
{
    private readonly SubscribedQuery _query;
    private readonly LogFollower _log;

    /// <exception cref="OperationError">410: the log does not reach back to the place.</exception>
    public MessageFeed(SubscribedQuery query, LogPlace place)
    {
        (_query, Place) = (query, place);
        CheckWhole();
        var (database, positions) = (query.Table.Database, query.Table.Database.Engine.Positions);
        (Place, var after) = place.OpenIn(positions, database.ReadLog);
        _log = new LogFollower(database, positions, after);
    }

    /// <summary>The place after the last message that was given, or further.</summary>
    public LogPlace Place { get; private set; }

    /// <summary>How many bytes of the log were read.</summary>
    public long Bytes { get; private set; }

    /// <summary>The last read found nothing more.</summary>
    public bool IsDrained { get; private set; }

    /// <summary>The messages in the next stretch of the log. Each must be written before the next is asked for, if the query has a selection.</summary>
    /// <param name="until">The last position to read.</param>
    public async IAsyncEnumerable<Action<Utf8JsonWriter>> ReadAsync(
        double until, Subscriber? subscriber, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var stretch = _log.ReadEvents(reaches: double.IsFinite(until) ? until : 0);
        CheckWhole();
        IsDrained = false;
        var bytes = stretch.Transactions.Sum(entry => (long)entry.Bytes);
        Bytes += bytes;
        SubscribedQuery.Reading? reading = null;
        try
        {
            foreach (var entry in stretch.Transactions.TakeWhile(entry => entry.Position <= until))
            {
                for (var index = 0; index < entry.Changes.Length; index++)
                {
                    var logged = entry.Changes[index];
                    if (!logged.IsMessage || !_query.Concerns(logged.Change) || !Place.IsNew(entry, index)) continue;
                    subscriber?.Reads(bytes);
                    (reading ??= _query.Open()).Session.RenewDeadline();
                    var write = await MessageEvents.OfAsync(reading, logged.Change, entry.Stamp.Version, entry.Position, cancellation).ConfigureAwait(false);
                    Place = Place.After(entry, index);
                    if (write is not null) yield return write;
                }

                (Place, _log.After) = (Place.After(entry), entry.Position);
            }

            IsDrained = stretch.Transactions.IsEmpty || stretch.ReadThrough >= until;
        }
        finally
        {
            reading?.Dispose();
            subscriber?.Reads(0);
        }
    }

    /// <summary>The messages as they come. The first event only names the place, and so does one every 15 s of silence.</summary>
    /// <param name="warning">Comes with the first message, since readers take every event for a message.</param>
    public async IAsyncEnumerable<ResourceEvent> FollowAsync(Subscriber subscriber, string? warning)
    {
        var wait = new LogWait(_query.Table.Database, subscriber.Ended);
        for (var markAt = 0L; ;)
        {
            if (Environment.TickCount64 >= markAt)
            {
                markAt = Environment.TickCount64 + FollowedResult.MarkEveryMs;
                yield return new ResourceEvent(Place.ToString(), null);
            }

            wait.Listen();
            await subscriber.RoomAsync().ConfigureAwait(false);
            await foreach (var write in ReadAsync(double.PositiveInfinity, subscriber, subscriber.Ended).ConfigureAwait(false))
            {
                yield return new ResourceEvent(Place.ToString(), warning is { } text ? write + (json => json.WriteString("warning", text)) : write);
                warning = null;
            }

            subscriber.EndTurn();
            if (IsDrained) await wait.UntilAsync(_log, markAt - Environment.TickCount64).ConfigureAwait(false);
            subscriber.Ended.ThrowIfCancellationRequested();
        }
    }

    private void CheckWhole()
    {
        _ = _query.Definition;
        if (!Place.IsWithin(_query.Table.Database.Engine.Positions))
            throw new OperationError(410, "The log of this node does not reach back to the place, so messages are missing: ask another node, or begin anew");
    }
}
