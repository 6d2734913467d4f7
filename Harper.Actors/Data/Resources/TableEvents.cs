using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Subscribers;
using Harper.Core.Messages;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Queries;
using Harper.Core.Rest;

namespace Harper.Actors.Resources;

/// <summary>
/// The events of a subscription to a table, to one record, or to the result of a query. A reader that applies them has the result of its query. It first gets
/// the current records, then each change once, from whichever node it came. A reader that names its last event goes on after it, here or at another node.
/// Where events cannot bring it to the result, it is told so and begins anew.
/// </summary>
internal sealed class TableEvents(SubscribedQuery query, string? lastSeen)
{
    public TableEvents(ResourceRequest request, TableAccess access, string? after)
        : this(new SubscribedQuery(request.Data, access, UrlQueryParser.Parse(request.Target.Query), request.Target), after)
    {
    }

    /// <summary>The reader begins with so many of the last events instead of the records.</summary>
    public int PreviousCount { get; init; }

    public IAsyncEnumerable<ResourceEvent> ReadAsync(CancellationToken cancellation) =>
        query.Reader.Subscribers.RunAsync(query.Reader.Caller, query.ToString(), EventsAsync, cancellation);

    /// <summary>A subscription waits instead of failing, because an application subscribes only once, when it is loaded.</summary>
    private async Task UntilReadableAsync(CancellationToken cancellation)
    {
        var database = query.Table.Database;
        while (!await database.WaitUntilAsync(IsReadable, TimeSpan.FromSeconds(1), cancellation).ConfigureAwait(false))
        {
            if (database is DatabaseHandle { IsOpen: false }) database.RequireReplica(ReplicaUse.Read, query.Table.Definition);
        }

        bool IsReadable() => database.Replica().Allows(ReplicaUse.Read, query.Table.Definition);
    }

    private async IAsyncEnumerable<ResourceEvent> EventsAsync(Subscriber subscriber)
    {
        var after = lastSeen ?? query.After;
        var place = after is null
            ? null
            : EventId.Parse(after) ?? throw OperationError.Bad("The id of the last event is none of this interface: subscribe without it");
        var (heard, earlier) = (after is null ? null : LogPlace.Parse(after), PreviousCount);
        for (; ; earlier = 0)
        {
            await UntilReadableAsync(subscriber.Ended).ConfigureAwait(false);
            using var result = new FollowedResult(query, subscriber);
            if (earlier > 0) place = result.IdOf(heard = await result.EarlierAsync(earlier).ConfigureAwait(false));
            if (place is null)
            {
                await foreach (var present in result.BeginAsync(heard).ConfigureAwait(false)) yield return present;
            }
            else
            {
                // Tells the reader at once that it is connected.
                yield return new ResourceEvent(after, null);
                if (await result.ResumeAsync(place).ConfigureAwait(false) && result.WhyAnew is null)
                {
                    await foreach (var missed in result.MessagesSinceAsync(heard, isAnew: false).ConfigureAwait(false)) yield return missed;
                }
            }

            if (result.WhyAnew is null)
            {
                await foreach (var happened in result.FollowAsync().ConfigureAwait(false)) yield return happened;
                heard = result.Heard;
            }

            // The feed of a table that has become routed goes on from a place in the log.
            if ((place = EventId.Parse(after = result.GoesOnAfter ?? "")) is null)
                yield return RecordEvents.Reset(result.WhyAnew!) with { VoidId = heard is null || !query.TakesMessages ? null : result.VoidIdOf(heard) };
        }
    }
}
