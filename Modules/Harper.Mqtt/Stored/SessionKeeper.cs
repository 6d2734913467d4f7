using Harper.Actors.Mqtt.Clients;
using Harper.Core.Mqtt;
using Harper.Core.Transactions;

namespace Harper.Actors.Mqtt.Stored;

/// <summary>Writes the row of one connection, in the order of the calls, and settles its session and its will when it has ended.</summary>
internal sealed class SessionKeeper(MqttBroker broker, Presence presence)
{
    /// <summary>How long a row outlives a node that never comes back, beyond the expiry of its session. Connections renew theirs.</summary>
    private const double OrphanMs = 86_400_000;

    private const double HandedOverMs = 10_000;

    private Task _writing = Task.CompletedTask;

    public Presence Presence => presence;

    /// <summary>Whether the connection has a row.</summary>
    public bool IsStored { get; set; }

    /// <summary>Lets the next row wait for another write.</summary>
    public void Follow(Task write) => _writing = Task.WhenAll(_writing, write);

    /// <param name="replaced">Rows of other nodes that go.</param>
    public Task StoreAsync(StoredSession session, bool awaitsPeers, IEnumerable<StoredSession>? replaced = null)
    {
        (presence.Session, IsStored) = (session, true);
        var now = broker.Clock.NowMs;
        var expiresAt = session.IsHandedOver ? now + HandedOverMs
            : (session.EndsAt ?? now + (session.ExpirySeconds * 1000d)) + (session.IsConnected || session.Will is not null ? OrphanMs : 0);
        var put = MqttTables.Put(MqttTables.Sessions, MqttTables.KeyOf(session), session, expiresAt);
        return WriteAsync([put, .. (replaced ?? []).Select(MqttTables.Delete)], awaitsPeers);
    }

    /// <summary>Stores the session for its next connection, or removes it, and publishes the will when that is due. Never fails.</summary>
    public async Task LeaveAsync(Farewell farewell)
    {
        presence.Left.TrySetResult();
        var session = farewell.Session with { IsConnected = false, LeftAt = farewell.Session.LeftAt ?? broker.Clock.NowMs };
        (StoredSession Own, StoredSession Next)? late = null;
        try
        {
            // The next heir must know how far this one has come, before it learns that this one has left.
            await broker.Shares.WriteAsync(farewell.Backlogs).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var leaving = Task.WhenAll(farewell.Seats.Select(seat => seat.LeaveAsync(session.ExpirySeconds)));
            await leaving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (session.WillAt > broker.Clock.NowMs && !presence.Ending.IsCompleted) await AwaitWillAsync(session).ConfigureAwait(false);
            var next = presence.Ending.IsCompleted ? presence.Ending.Result.Next : null;
            var isDue = session.WillAt <= broker.Clock.NowMs || (next is not null && session.WillGoesOut(next.BeganClean));
            if (isDue && next is not null && next.Node != session.Node && !next.AwaitsWill(broker.Clock.NowMs)) late = (session, next);
            else if (isDue) await Wills.PublishAsync(broker, session, awaitsPeers: next?.Node != session.Node).ConfigureAwait(false);

            // The will that is left is that of a node that stops. Its next start goes on with it.
            if (isDue || next is not null) session = session with { Will = null };
            if (session.ExpirySeconds > 0)
                await StoreAsync(session with { IsHandedOver = next?.Node is { } node && node != session.Node }, false).ConfigureAwait(false);
            else if (IsStored) await WriteAsync([MqttTables.Delete(session)], awaitsPeers: false).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            broker.Refused(session.Client, broker.FaultOf(failure));
        }
        finally
        {
            broker.Release(presence);
        }
        if (late is var (own, successor)) await broker.LoggedAsync(Wills.PublishLateAsync(broker, own, successor)).ConfigureAwait(false);
    }

    private async Task AwaitWillAsync(StoredSession session)
    {
        await StoreAsync(session, awaitsPeers: false).ConfigureAwait(false);
        while (session.WillAt - broker.Clock.NowMs is > 0 and var left && !presence.Ending.IsCompleted)
            await ((Task)presence.Ending.WaitAsync(TimeSpan.FromMilliseconds(Math.Clamp(left, 1,
                1000)))).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private Task WriteAsync(LocalWrite[] writes, bool awaitsPeers)
    {
        return _writing = AfterAsync(_writing);

        async Task AfterAsync(Task before)
        {
            await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await broker.Tables.WriteAsync(writes, awaitsPeers).ConfigureAwait(false);
        }
    }
}
