using System.Collections.Immutable;
using Harper.Actors.Mqtt.Topics;
using Harper.Core.Mqtt;

namespace Harper.Actors.Mqtt.Stored;

/// <summary>The place of one connection in a shared subscription.</summary>
/// <param name="isResumed">The session had the subscription before this connection.</param>
internal sealed class ShareSeat(MqttBroker broker, ShareGroup group, string client, bool isResumed)
{
    private const int LongestWaitMs = 1000, UnnoticedMs = 120_000;

    /// <inheritdoc cref="ShareBacklog.From"/>
    private double? _from = isResumed ? ShareMember.ResumedFrom(group.All, client, broker.Clock.NowMs) : null;
    private ShareMember? _member;
    private Task _writing = Task.CompletedTask;

    /// <summary>The members to which this one has left messages, each with the newest version among them.</summary>
    private readonly Dictionary<(string, double), (ShareMember Row, double Through)> _leftTo = [];

    private long _reclaimedAt = -1;

    public ShareGroup Group => group;

    /// <inheritdoc cref="ShareMember.Reads"/>
    public HashSet<string>? Reads { get; init; }

    public bool HasRow => _member is not null;

    public bool IsTaken => _member is not null && group.Now(_member).Until is null;

    /// <summary>What the connection had not acknowledged when its actor looked last.</summary>
    public ShareBacklog Progress { get; set; } = new(0);

    /// <summary>The row of a seat that was taken, with that progress.</summary>
    public ShareMember Row => group.Now(_member!).After(Progress with
    {
        // A node without peers knows of every end in time.
        LeftTo = _leftTo.Count == 0 || broker.Tables.Peers.Count == 0 ? null
            : _leftTo.Values.ToImmutableDictionary(each => each.Row.Mark, each => each.Through),
    });

    /// <summary>How many other members its row names.</summary>
    public int Named => _leftTo.Count;

    /// <summary>Completes when the rows that were stored so far are written.</summary>
    public Task Written => _writing;

    public bool Gets(Publication publication)
    {
        if (!(publication.Version >= _from) || group.Choose(publication) is not { } chosen) return false;
        if (chosen.Client == client) return true;
        if (chosen.Backlog is null || publication.Version >= chosen.Until) return false;
        var key = (chosen.Client, chosen.Since);
        _leftTo[key] = (chosen, Math.Max(_leftTo.GetValueOrDefault(key).Through, publication.Version));
        return false;
    }

    /// <summary>
    /// Makes backlogs of the messages that were left to members which, as is known only now, had ended before them. The heir does so for those that are gone.
    /// </summary>
    public void ReclaimPassed()
    {
        var (now, ends) = (broker.Clock.NowMs, group.Ends);
        foreach (var (key, (row, through)) in _leftTo)
        {
            if (group.Now(row).Until is not { } until) continue;
            if (until <= through)
            {
                Reclaim([_member!.After(Progress with { LeftTo = ImmutableDictionary<long, double>.Empty.Add(row.Mark, through) })]);
                _leftTo[key] = (row, Math.BitDecrement(until));
            }

            // Another node may have ended the member for its silence, and its own may yet tell of an earlier end.
            if (now - until > UnnoticedMs && !broker.Shares.IsUnheard(row.Node)) _leftTo.Remove(key);
        }

        if (ends == _reclaimedAt || !IsHeir(now)) return;
        _reclaimedAt = ends;
        Reclaim(group.All.Where(member => member.Until is not null));

        void Reclaim(IEnumerable<ShareMember> leavers) => Store([.. ShareMember.Reclaimed(leavers, [.. group.All], broker.Clock.NowMs)]);
    }

    public bool IsHeir(double now, string? table = null) => _member is not null && ShareMember.Heir(group.Present, now, table)?.Is(_member) == true;

    public bool MayRead(TopicTable table) => Reads is null || _member!.MayRead(ShareMember.NameOf(table));

    /// <summary>Leaves what a backlog has in one table to a member that may read it.</summary>
    public void PassOn(ShareMember former, string table) => Store([former.PartIn(table, group.All, broker.Clock.NowMs)]);

    /// <summary>Completes when messages come to the seat that was taken last.</summary>
    public Task Taking { get; private set; } = Task.CompletedTask;

    /// <summary>Completes when messages come to this member.</summary>
    public Task TakeAsync(uint expirySeconds, ShareBacklog progress) => Taking = JoinAsync(expirySeconds, progress);

    private async Task JoinAsync(uint expirySeconds, ShareBacklog progress)
    {
        var since = broker.Shares.Soon;
        Progress = progress with { From = _from ??= since };
        var member = _member =
            new ShareMember(group.Filter, client, broker.Self.Value, since) { ExpirySeconds = expirySeconds, Backlog = Progress, Reads = Reads };
        ShareMember[] rows = [member, .. group.Present.Where(each => each.Client == client && !(each.Left <= since)).Select(each => each.Ended(since))];
        await WriteAsync(rows, awaitsPeers: true).ConfigureAwait(false);
        await UntilAsync(since).ConfigureAwait(false);
    }

    /// <summary>Writes progress. If that fails, an heir only begins at an earlier place.</summary>
    public void Store(ShareMember[] rows)
    {
        if (rows.Length > 0) _ = WriteAsync(rows, awaitsPeers: false);
    }

    /// <summary>Ends the members that this one replaces, so that their messages come to it while the log has them.</summary>
    public void EndAbandoned(double now) =>
        Store([.. group.Unsettled.Where(each => each.IsReplacedBy(_member!, now)).Select(each => each.Ended(now))]);

    /// <summary>Completes when messages go to the other members.</summary>
    public async Task UnsubscribeAsync()
    {
        await LeaveAsync(expirySeconds: 0).ConfigureAwait(false);
        if (_member is not null) await UntilAsync(group.Now(_member).Left ?? 0).ConfigureAwait(false);
    }

    /// <param name="expirySeconds">How long the subscription outlives the connection.</param>
    public async Task LeaveAsync(uint expirySeconds)
    {
        try
        {
            if (_member is null) return;

            // A member stays until all others know of its end, since they pass over what they take for its share. That is part of its backlog.
            var (member, now, soon) = (Row with { ExpirySeconds = expirySeconds }, broker.Clock.NowMs, broker.Shares.Soon);
            var isAlone = !group.Present.Any(each => each.Client != client && !(each.Left <= now));
            await WriteAsync([expirySeconds > 0 ? member.Disconnected(soon) : member.Ended(isAlone ? now : soon)], awaitsPeers: false).ConfigureAwait(false);
        }
        finally
        {
            broker.Shares.Close(group);
        }
    }

    /// <summary>Timers count in ticks of several milliseconds and may fire early, so only the clock tells. One that was set back is not waited for.</summary>
    private async Task UntilAsync(double time)
    {
        var deadline = Environment.TickCount64 + LongestWaitMs;
        while (time - broker.Clock.NowMs is >= 0 and var left && Environment.TickCount64 < deadline)
            await Task.Delay((int)Math.Min(left + 1, LongestWaitMs)).ConfigureAwait(false);
    }

    /// <summary>The group knows the rows at once, and the table gets them in the order of the calls.</summary>
    private Task WriteAsync(ShareMember[] rows, bool awaitsPeers)
    {
        foreach (var row in rows) broker.Shares.Note(row);
        return _writing = AfterAsync(_writing);

        async Task AfterAsync(Task before)
        {
            await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await broker.WatchTablesAsync().ConfigureAwait(false);
            await broker.Shares.WriteAsync(rows, awaitsPeers).ConfigureAwait(false);
        }
    }
}
