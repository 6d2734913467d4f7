using System.Collections.Immutable;
using Harper.Actors.Mqtt.Topics;
using Harper.Core.Mqtt;
using Harper.Core.Time;

namespace Harper.Actors.Mqtt.Stored;

/// <summary>The members of the shared subscriptions that have a member on this node, as all nodes have written them. Safe for any thread.</summary>
internal sealed class ShareGroups(MqttBroker broker)
{
    /// <summary>How long the row of a member stays after it has left: subscribers that are behind still need it.</summary>
    public const double HistoryMs = 3 * 86_400_000d;

    /// <summary>How long a node may be away before its members get no more messages.</summary>
    private const double AwayMs = 5000, UnknownMs = 600_000;

    private readonly Dictionary<string, ShareGroup> _groups = [];

    /// <summary>The time from which a change of members counts: by then every node knows it, so that all choose alike.</summary>
    public double Soon => broker.Clock.NowMs + (broker.Tables.Peers.Count == 0 ? 20 : 250);

    /// <summary>Whether this node may lack rows that another has written about its members.</summary>
    public bool IsUnheard(string node) => broker.Tables.Peers.Any(peer => peer.Name.Value == node && !peer.InStep);

    public ShareSeat Open(string filter, string client, bool isResumed, HashSet<string>? reads)
    {
        lock (_groups)
        {
            if (!_groups.TryGetValue(filter, out var group)) _groups[filter] = group = new ShareGroup(filter, broker.Clock);
            if (group.Seats++ == 0) group.Note(broker.Tables.Read<ShareMember>(MqttTables.Shares, filter));
            return new ShareSeat(broker, group, client, isResumed) { Reads = reads };
        }
    }

    public void Close(ShareGroup group)
    {
        lock (_groups)
        {
            if (--group.Seats == 0) _groups.Remove(group.Filter);
        }
    }

    /// <returns>The row with all that this node knows of the member.</returns>
    public ShareMember Note(ShareMember member)
    {
        lock (_groups)
        {
            if (!_groups.TryGetValue(member.Group, out var group)) return member;
            group.Note([member]);
            return group.Now(member);
        }
    }

    /// <summary>Reads the groups anew, for rows that came before their table was watched.</summary>
    public void Reload()
    {
        lock (_groups)
        {
            foreach (var group in _groups.Values) group.Note(broker.Tables.Read<ShareMember>(MqttTables.Shares, group.Filter));
        }
    }

    public Task WriteAsync(IReadOnlyList<ShareMember> members, bool awaitsPeers = false) => broker.Tables.WriteAsync(
        [.. members.Select(Note).Select(member => MqttTables.Put(MqttTables.Shares, MqttTables.KeyOf(member), member, member.Left + HistoryMs))], awaitsPeers);

    /// <summary>Ends the shared subscriptions of a session that is not resumed.</summary>
    public Task EndAsync(StoredSession session) => WriteAsync(
    [
        .. session.State.Subscriptions.Where(subscription => TopicFilter.Parse(subscription.Filter).IsShared)
            .SelectMany(subscription => broker.Tables.Read<ShareMember>(MqttTables.Shares, subscription.Filter))
            .Where(member => member.Client == session.Client && !(member.Left <= broker.Clock.NowMs)).Select(member => member.Ended(broker.Clock.NowMs)),
    ]);

    /// <summary>Gives the share of the members on lost nodes to the others.</summary>
    public void Look()
    {
        List<ShareMember> lost;
        lock (_groups)
        {
            if (_groups.Count == 0) return;
            var (now, peers) = (broker.Clock.NowMs, broker.Tables.Peers);
            var awaySince = peers.ToDictionary(peer => peer.Name.Value, peer => peer.AwaySinceMs);

            // Whether a far member is away is for its neighbours to say.
            foreach (var node in broker.Tables.FarMembers.Append(broker.Self.Value)) awaySince[node] = null;

            // A member that joined while its node was away reaches this one through a relay. A node that is not listed was removed.
            lost =
            [
                .. from member in _groups.Values.SelectMany(each => each.Present)
                   let away = awaySince.GetValueOrDefault(member.Node, now - UnknownMs)
                   where member.Until is null && away < now - AwayMs && member.Since < away + AwayMs / 5
                   select member,
            ];
        }
        _ = WriteAsync(lost.ConvertAll(member => member.Disconnected(Soon)));
    }
}

/// <summary>The members of one shared subscription, past ones included.</summary>
internal sealed class ShareGroup(string filter, IClock clock)
{
    private const double RecentMs = 60_000;

    private ImmutableDictionary<(string, double), ShareMember> _all = ImmutableDictionary<(string, double), ShareMember>.Empty;

    /// <summary>The members that count for the messages from a version on. Most messages are that new, and need no look at the past.</summary>
    private volatile Tuple<double, ShareMember[]> _recent = new(0, []);

    public string Filter => filter;

    /// <summary>How many subscriptions of this node use it. Its owner guards this, and <see cref="Note"/>.</summary>
    public int Seats { get; set; }

    public IEnumerable<ShareMember> All => _all.Values;

    /// <summary>The rows of this list and of <see cref="Unsettled"/> may lack the latest progress, which <see cref="Now"/> has.</summary>
    public IReadOnlyList<ShareMember> Present => _recent.Item2;

    /// <inheritdoc cref="ShareMember.Unsettled"/>
    public IReadOnlyList<ShareMember> Unsettled { get; private set; } = [];

    /// <summary>Rises with each row of a member that has ended.</summary>
    public long Ends { get; private set; }

    public ShareMember Now(ShareMember member) => _all.GetValueOrDefault((member.Client, member.Since), member);

    public void Note(IEnumerable<ShareMember> members)
    {
        var hasChanged = false;
        foreach (var member in members)
        {
            var known = _all.GetValueOrDefault((member.Client, member.Since));
            var merged = known is null ? member : member.MergedWith(known);
            _all = _all.SetItem((member.Client, member.Since), merged);
            if (merged.Until is not null) Ends++;
            hasChanged |= known is null || (known.Until, known.Left, known.Backlog?.IsSettled) != (merged.Until, merged.Left, merged.Backlog?.IsSettled);
        }

        // Most rows only tell progress.
        if (!hasChanged) return;
        var from = clock.NowMs - RecentMs;
        _all = _all.RemoveRange(_all.Where(each => each.Value.Left < from - ShareGroups.HistoryMs).Select(each => each.Key));
        _recent = new(from, [.. _all.Values.Where(member => !(member.Left <= from))]);
        Unsettled = ShareMember.Unsettled(_all.Values);
    }

    public ShareMember? Choose(Publication publication)
    {
        var (from, recent) = _recent;
        return ShareMember.Chosen(publication.Version >= from ? recent : _all.Values, publication.Transaction!.Stamp, publication.Index, publication.Table);
    }
}
