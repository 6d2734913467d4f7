using System.Text.Json;
using System.Threading.Channels;
using Harper.Actors.Data;
using Harper.Actors.Resources;
using Harper.Actors.Subscribers;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Queries;
using Harper.Core.Rest;
using Harper.Host.JavaScript.Engine;
using Microsoft.ClearScript.V8.FastProxy;

namespace Harper.Host.JavaScript.Calls;

/// <summary>Subscriptions of code to tables. They read the log as those of REST do, one event ahead of the code.</summary>
internal sealed class EventCalls(ScriptServices services, ScriptValues values, AskerCalls asker, ScriptLog log) : IHostCalls, IDisposable
{
    private const int MaxOpen = 10_000;

    private readonly Dictionary<long, (ChannelReader<string> Events, CancellationTokenSource Ended)> _open = [];
    private long _lastId;

    public void AddTo(Dictionary<string, HostCall> host)
    {
        host["subscribe"] = (in a) => Subscribe(a);
        host["nextEvent"] = (in a) => NextAsync(_open[a.GetInt64(0)].Events);
        host["unsubscribe"] = (in a) => End(a.GetInt64(0));
    }

    public void Dispose()
    {
        foreach (var id in _open.Keys.ToList()) End(id);
    }

    /// <summary>
    /// Arguments: database, table, the user whose role applies, the key as in a URL, the query, whether the present records are left out, and how many earlier
    /// events come in their place.
    /// </summary>
    private long Subscribe(in V8FastArgs a)
    {
        if (_open.Count >= MaxOpen) throw new OperationError(503, $"{MaxOpen} subscriptions are open already: end() those that are no longer needed");
        var previous = (int)Math.Min(a.GetDouble(6), int.MaxValue);
        EarlierEvents.Check(previous);
        var session = services.Data.Open((a.TextOrNull(2) is { } user ? services.CallerOf(user) : ScriptServices.Code).HeldTo(asker.Rules));
        var table = session.Table(new DatabaseName(a.GetString(0)), new TableName(a.GetString(1)), Grants.Read);
        var query = new SubscribedQuery(session, table, JsonQueryReader.Read(JsonElement.Parse(values.FromScript(a.GetString(4)).Span)), new ResourceTarget(a.GetString(3), ""));
        var after = a.IsTruthy(5) ? new Core.Rest.EventId(table.Database.Engine.Shown.Through).ToString() : null;
        var (events, ended) = (Channel.CreateBounded<string>(1), new CancellationTokenSource());
        query.Warn = text => log.Write(LogLevel.Warning, text);
        _ = PassOnAsync(session, new TableEvents(query, after) { PreviousCount = previous }.ReadAsync(ended.Token), events, ended.Token);
        _open[++_lastId] = (events, ended);
        return _lastId;
    }

    private async Task PassOnAsync(DataSession session, IAsyncEnumerable<ResourceEvent> events, Channel<string> channel, CancellationToken ended)
    {
        using var closing = session;
        var to = channel.Writer;
        try
        {
            var isWhole = false;
            await foreach (var happened in events.ConfigureAwait(false))
            {
                // Among the first records only the last has a place.
                var mark = !isWhole && happened.Id is not null ? ScriptResource.Mark : "";
                isWhole = happened.Id is not null || (isWhole && !happened.VoidsPlace);
                var text = happened.Write is { } write ? $"{mark}{{{values.ToScript(write)}}}" : mark;
                if (text.Length > 0 && happened.For is { } subscriber)
                    await subscriber.UntilEndedAsync(HandOverAsync(text, subscriber, to)).ConfigureAwait(false);
            }

            to.Complete();
        }
        catch (Exception failure)
        {
            // The failure frees the event that the code has not taken.
            channel.Reader.TryRead(out _);
            to.Complete(ended.IsCancellationRequested ? null : failure);
        }
    }

    /// <summary>Ends when the code has taken the event, because until then its memory counts as the subscription's.</summary>
    private static async ValueTask HandOverAsync(string happened, Subscriber subscriber, ChannelWriter<string> to)
    {
        subscriber.Sends(2L * happened.Length);
        await to.WriteAsync(happened, subscriber.Ended).ConfigureAwait(false);
        await to.WaitToWriteAsync(subscriber.Ended).ConfigureAwait(false);
    }

    private static async Task<object?> NextAsync(ChannelReader<string> events)
    {
        // Each event gets a turn of its own, so that a long backlog does not count as an endless loop.
        await Task.Yield();
        return await events.WaitToReadAsync().ConfigureAwait(false) && events.TryRead(out var happened) ? happened : null;
    }

    private bool End(long id)
    {
        if (!_open.Remove(id, out var subscription)) return false;
        using (subscription.Ended) subscription.Ended.Cancel();
        return true;
    }
}
