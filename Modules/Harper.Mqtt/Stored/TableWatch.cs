using Harper.Actors.Databases;
using Harper.Actors.Mqtt.Clients;
using Harper.Actors.TransactionLog;
using Harper.Core.Mqtt;
using Harper.Core.Transactions;

namespace Harper.Actors.Mqtt.Stored;

/// <summary>Acts on the rows of <see cref="MqttTables"/> that no connection of this process has written.</summary>
internal static class TableWatch
{
    private static readonly TimeSpan InStepDeadline = TimeSpan.FromSeconds(10), Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Follows what other nodes write: the connections that take a client id, their wills, and the members of shared subscriptions.</summary>
    public static async Task FollowAsync(MqttBroker broker, IDatabaseHandle database, CancellationToken stopping)
    {
        var positions = database.Engine.Positions;
        var (log, wait) = (new LogFollower(database, positions, positions.Head), new LogWait(database, stopping));
        broker.Shares.Reload();
        foreach (var row in broker.Tables.ReadWills().Where(row => row.SentWill is not null)) broker.CrossedWills.Note(row);
        while (true)
        {
            foreach (var transaction in (await log.NextAsync(wait, broker.Databases).ConfigureAwait(false)).Transactions)
            {
                if (transaction.Stamp.Origin == broker.Self) continue;
                foreach (var (change, _, _) in transaction.Changes.Where(logged => logged is { IsApplied: true, Change.Kind: ChangeKind.Put }))
                {
                    if (change.Table == MqttTables.Sessions && MqttTables.Parse<StoredSession>(change.Value) is { } session)
                    {
                        if (session.SentWill is null) broker.Notice(session);
                        else broker.CrossedWills.Note(session);
                    }
                    else if (change.Table == MqttTables.Shares && MqttTables.Parse<ShareMember>(change.Value) is { } member) broker.Shares.Note(member);
                }
            }
        }
    }

    /// <summary>Settles the connections that this node had when it was killed, and the wills that were not due when it stopped.</summary>
    public static async Task RecoverAsync(MqttBroker broker, CancellationToken stopping)
    {
        var startedAt = broker.Clock.NowMs;
        var left = broker.Tables.ReadOwn<StoredSession>(MqttTables.Sessions).FindAll(row => row.IsConnected || row.Will is not null);
        var seats = broker.Tables.ReadOwn<ShareMember>(MqttTables.Shares).FindAll(member => member.Until is null && member.Since < startedAt);

        // The wills of other nodes may concern clients that were here before the start.
        await broker.WatchTablesAsync().ConfigureAwait(false);
        if (left.Count + seats.Count == 0) return;
        await broker.StartAsync().ConfigureAwait(false);

        // The clients may be connected to other nodes by now, and then their wills are void.
        while (broker.Tables.HasLostRows) await Task.Delay(Pause, stopping).ConfigureAwait(false);
        var until = Environment.TickCount64 + InStepDeadline.TotalMilliseconds;
        while (broker.Tables.Peers.Any(peer => !peer.InStep) && Environment.TickCount64 < until) await Task.Delay(Pause, stopping).ConfigureAwait(false);
        var open = broker.Tables.ReadOwn<ShareMember>(MqttTables.Shares).Where(member => member.Until is null)
            .IntersectBy(seats.Select(MqttTables.KeyOf), MqttTables.KeyOf);
        await broker.Shares.WriteAsync([.. open.Select(member => member.Disconnected(broker.Shares.Soon))]).ConfigureAwait(false);
        foreach (var row in left)
        {
            var presence = new Presence(row.Client, row.User) { Session = row };
            if (!broker.TryClaim(presence)) continue;
            var rows = broker.Tables.Read<StoredSession>(MqttTables.Sessions, row.Client);
            if (!rows.Exists(now => now.Node == row.Node && now.Generation == row.Generation))
            {
                broker.Release(presence);
                continue;
            }
            rows.ForEach(broker.Notice);
            var session = presence.Ending.IsCompleted ? row with { Will = null } : row;
            _ = new SessionKeeper(broker, presence) { IsStored = true }.LeaveAsync(new Farewell(session.Interrupted(), null, []));
        }
    }
}
