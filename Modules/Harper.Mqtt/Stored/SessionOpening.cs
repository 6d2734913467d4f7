using System.Diagnostics;
using Harper.Actors.Mqtt.Clients;
using Harper.Actors.Mqtt.Topics;
using Harper.Actors.Operations;
using Harper.Core.Identity;
using Harper.Core.Messages;
using Harper.Core.Mqtt;
using Harper.Core.Operations;

namespace Harper.Actors.Mqtt.Stored;

/// <summary>Gives a client id to a new connection: it ends the one that has it, here or on another node, and takes over its session.</summary>
internal static class SessionOpening
{
    /// <summary>How long after its start a node expects the peers that are not connected yet.</summary>
    private const long StartMs = 10_000;

    private const int WillOverhead = 2048;

    private static readonly TimeSpan LastPackets = TimeSpan.FromMilliseconds(50), HandOver = TimeSpan.FromSeconds(2), Pause = TimeSpan.FromMilliseconds(5);

    /// <param name="session">What the CONNECT asks for.</param>
    /// <param name="isAssigned">This node made the client id, so nobody else has it.</param>
    /// <exception cref="MqttFault">The client id is another user's.</exception>
    public static async Task<(SessionKeeper Keeper, bool IsResumed)> OpenAsync(MqttBroker broker, StoredSession session, Caller caller, bool isAssigned)
    {
        if (!isAssigned) await SettleAsync(broker, session).ConfigureAwait(false);
        var usesStoredSession = !isAssigned && (!session.BeganClean || session.ExpirySeconds > 0);
        if (usesStoredSession) await broker.Tables.RequireSessionsAsync().ConfigureAwait(false);
        var willBytes = session.Will is { } will ? will.Packet.Length + (2 * (will.Claims?.Length ?? 0)) + WillOverhead : 0;
        var presence = new Presence(session.Client, session.User) { WillBytes = willBytes };
        var before = broker.Claim(presence);
        var keeper = new SessionKeeper(broker, presence);
        try
        {
            if (before is not null)
            {
                await before.Left.Task.WaitAsync(LastPackets).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                before.HandOver(session);
                await before.Gone.Task.ConfigureAwait(false);
            }
            return (keeper, await TakeAsync(broker, keeper, session, caller, isAssigned).ConfigureAwait(false));
        }
        catch
        {
            broker.Release(presence);
            throw;
        }
    }

    /// <summary>Waits briefly for what may be on its way: a session that this node has yet to get, or the end of another user's connection.</summary>
    private static async Task SettleAsync(MqttBroker broker, StoredSession session)
    {
        var started = Stopwatch.GetTimestamp();
        while (true)
        {
            var (current, waited) = (Current(), Stopwatch.GetElapsedTime(started));
            var isStarting = broker.UptimeMs < StartMs;
            var mayCome = !session.BeganClean && (current is null || isStarting) && waited < HandOver
                && broker.Tables.Peers.Any(peer => !peer.InStep && (peer.AwaySinceMs is null || isStarting));
            var isTaken = (current?.User ?? broker.UserOf(session.Client) ?? session.User) != session.User;
            if (isTaken && waited > 4 * LastPackets) throw MqttBroker.OfAnotherUser();
            if (!isTaken && !mayCome) return;
            await Task.Delay(4 * Pause).ConfigureAwait(false);
        }

        StoredSession? Current() => StoredSession.Current(broker.Tables.Read<StoredSession>(MqttTables.Sessions, session.Client), broker.Clock.NowMs);
    }

    private static async Task<bool> TakeAsync(MqttBroker broker, SessionKeeper keeper, StoredSession session, Caller caller, bool isAssigned)
    {
        var (rows, last) = isAssigned ? ([], null) : Read(broker, session);
        if (session.ExpirySeconds > 0 && rows.Count == 0 && broker.Tables.CountSessions() >= broker.Limits.Sessions)
            throw new MqttFault(MqttReason.QuotaExceeded, "The cluster stores too many sessions (mqtt.maxSessions): connect without a durable one");
        session = session with { Generation = rows.Aggregate(session.Generation, (newest, row) => Math.Max(newest, row.Generation + 1)) };
        keeper.Presence.Session = session;
        var isNeeded = session.ExpirySeconds > 0 || session.Will is not null || rows.Count > 0;
        if (!isNeeded && (isAssigned || broker.Tables.Peers.Count == 0)) return false;
        try
        {
            await broker.WatchTablesAsync().ConfigureAwait(false);
            if (last is not null && (last.IsConnected || last.WillGoesOut(session.BeganClean)) && last.Node != session.Node
                && broker.IsConnected(last.Node))
            {
                var opening = session with { IsOpening = true, State = session.BeganClean ? new() : last.State };
                await keeper.StoreAsync(opening, awaitsPeers: false).ConfigureAwait(false);
                last = await HandedOverAsync(broker, last, session.BeganClean).ConfigureAwait(false);
            }
            if (last is not null) last = last with { State = WithoutSpareLogs(broker, last.State) };
            var resumed = session.BeganClean || last is not { ExpirySeconds: > 0 } ? null : await ResumedAsync(broker, caller, last).ConfigureAwait(false);
            if (resumed is not null) session = session with { State = resumed };
            else if (last is not null) await broker.Shares.EndAsync(last).ConfigureAwait(false);
            await keeper.StoreAsync(session, awaitsPeers: false, replaced: rows.Where(row => row.Node != session.Node)).ConfigureAwait(false);

            // A connection on another node may have come at the same moment.
            foreach (var row in broker.Tables.Read<StoredSession>(MqttTables.Sessions, session.Client)) broker.Notice(row);
            return resumed is not null;
        }
        catch (OperationError) when (!isNeeded)
        {
            // The row only tells other nodes of the client id, and a full disk must not keep subscribers out.
            return false;
        }
    }

    private static (List<StoredSession> Rows, StoredSession? Current) Read(MqttBroker broker, StoredSession session)
    {
        var rows = broker.Tables.Read<StoredSession>(MqttTables.Sessions, session.Client);
        var current = StoredSession.Current(rows, broker.Clock.NowMs);
        return current is null || current.User == session.User ? (rows, current) : throw MqttBroker.OfAnotherUser();
    }

    /// <summary>The session as the other node leaves it, with its will published; as it was stored last if that node is too slow.</summary>
    private static async Task<StoredSession?> HandedOverAsync(MqttBroker broker, StoredSession last, bool beginsClean)
    {
        var until = Environment.TickCount64 + HandOver.TotalMilliseconds;
        for (; IsAwaited() && Environment.TickCount64 < until; await Task.Delay(Pause).ConfigureAwait(false))
        {
            if (broker.Tables.Read<StoredSession>(MqttTables.Sessions, last.Client).Find(row => row.Node == last.Node) is not { } now) return null;
            last = now;
        }
        return last;

        bool IsAwaited() => last is { IsConnected: true, ExpirySeconds: > 0 } || last.WillGoesOut(beginsClean);
    }

    /// <summary>A session whose tables all have feeds of their own misses nothing where the log is too short for it, as that of a new node is.</summary>
    private static SessionState WithoutSpareLogs(MqttBroker broker, SessionState state)
    {
        var filters = state.Subscriptions.Select(stored => TopicFilter.Parse(stored.Filter)).ToList();
        if (filters.Exists(filter => filter.IsShared)) return state;
        var spare = from table in filters.SelectMany(broker.Space.TablesOf)
                    group TopicFeed.NameOf(table.Database, table.Name) by table.Database into feeds
                    where feeds.All(state.Places.ContainsKey) && broker.Databases.Find(feeds.Key) is { } database
                        && state.Places.TryGetValue(feeds.Key.Value, out var place) && LogPlace.Parse(place)?.IsWithin(database.Engine.Positions) == false
                    select feeds.Key.Value;
        return state with { Places = state.Places.RemoveRange(spare) };
    }

    private static bool HasSameRules(MqttBroker broker, Caller caller, SessionState state) =>
        state.Rules == RuledTopics.HashOf(
            broker, caller, state.Subscriptions.SelectMany(stored => broker.Space.TablesOf(TopicFilter.Parse(stored.Filter))));

    /// <summary>Null: the session cannot go on.</summary>
    private static async Task<SessionState?> ResumedAsync(MqttBroker broker, Caller caller, StoredSession last)
    {
        if (!HasSameRules(broker, caller, last.State)) return broker.Space.IsPartial ? throw TopicSpace.Unavailable() : null;
        if (await IsWholeAsync(broker, last).ConfigureAwait(false) && AnnouncedPublishes.Settle(broker, last.Interrupted()) is { } state)
            return state with { MayBeOutdated = last.IsConnected && last.Node != broker.Self.Value };
        broker.Refused(last.Client, TopicFeed.LogIsShort());
        return null;
    }

    private static async Task<bool> IsWholeAsync(MqttBroker broker, StoredSession session)
    {
        foreach (var (name, text) in session.State.Places)
        {
            var earliest = session.State.Late?.GetValueOrDefault(name)?.Had;
            if (!await IsLoggedAsync(broker, name, LogPlace.Parse(text), session.LeftAt).ConfigureAwait(false)) return false;
            if (earliest is not null && !await IsLoggedAsync(broker, name, LogPlace.Parse(earliest), session.LeftAt).ConfigureAwait(false)) return false;
        }
        return true;
    }

    private static async Task<bool> IsLoggedAsync(MqttBroker broker, string feed, LogPlace? place, double? leftAt)
    {
        if (broker.Databases.Find(new DatabaseName(feed.Split('/')[0])) is not { Engine.Positions: var positions }) return true;

        // The feed of a table is read from the logs of all nodes. They are asked only about a session that is older than the log here.
        var isOfTable = TopicFeed.LogOf(feed) is null;
        if (isOfTable && (place is null || !positions.Floor.Values.Any(floor => floor > leftAt))) return true;
        return place is not null && TopicSource.Named(broker, feed) is { } source && await source.IsLoggedAsync(place).ConfigureAwait(false);
    }
}
