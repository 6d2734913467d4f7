using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;
using Harper.Actors.Membership;
using Harper.Actors.Node;
using Harper.Actors.Peers;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Dictionaries;

namespace Harper.Actors.Residency;

/// <summary>Knows which peers share a spread table with this node, and whether they are present, away or lost (rule 30).</summary>
internal sealed class HolderPeers(MembershipView view, ResidencySettings settings, Func<NodeName, Task<IPeerSocket>> dial) : IHolders
{
    /// <summary>A calm peer is asked once in so many intervals.</summary>
    public const int IdleIntervals = 5;

    /// <summary>A peer is asked at every tick until so many answers in a row brought nothing new.</summary>
    private const int CalmAnswers = 3;

    private static readonly TimeSpan PollPatience = TimeSpan.FromSeconds(5), MeetingPatience = TimeSpan.FromSeconds(10), Look = TimeSpan.FromMilliseconds(20);

    private readonly ConcurrentDictionary<NodeName, long> _firstAsked = new();
    private readonly ConcurrentDictionary<NodeName, bool> _evaluatesTyped = new();
    private readonly ConcurrentDictionary<NodeName, bool> _capable = new(), _original = new(), _routing = new(), _draining = new(), _writing = new();
    private readonly ConcurrentDictionary<NodeName, HolderLink<ReadOnlyMemory<byte>>> _links = new();
    private readonly ConcurrentDictionary<NodeName, HolderLink<ControlFrame.HolderResponse>> _passing = new();
    private readonly ConcurrentDictionary<(NodeName Peer, SpreadTable Table), Heard> _heard = new();
    private readonly ConcurrentDictionary<(NodeName Peer, DatabaseName Database), Polling> _polls = new();
    private readonly ConcurrentDictionary<NodeName, bool> _attaching = new(), _keeping = new(), _ruling = new();
    private long _meetings;

    public NodeName Self => view.Settings.Self;

    public ClusterVersion ClusterVersion => view.Versions.Cluster;

    /// <summary>Set by the actor below which the sockets to holders live.</summary>
    public Action<OwnedSocket> Opened { get; set; } = static _ => { };

    /// <summary>Set by the same actor.</summary>
    public Action Woken { get; set; } = static () => { };

    /// <summary>Notes what a peer has announced. Only those that know partial rows are asked, and counted as holders.</summary>
    public void Met(NodeName peer, ControlFrame.PeerName name)
    {
        if (view.Current.Plan.Find(peer) is null) return;
        _original[peer] = name.Announcement is null;
        _routing[peer] = name.Announcement?.Capabilities.Contains(WireCapabilities.Routed) == true;
        _evaluatesTyped[peer] = name.Announcement?.Capabilities.Contains(WireCapabilities.TypedPushdown) == true;
        _draining[peer] = name.Announcement?.Capabilities.Contains(WireCapabilities.Drain) == true;
        _writing[peer] = name.Announcement?.Capabilities.Contains(WireCapabilities.Writes) == true;
        _capable[peer] = name.Announcement?.Capabilities.Contains(WireCapabilities.Holders) == true;
        _ruling[peer] = name.Announcement?.Capabilities.Contains(WireCapabilities.Rows) == true;
        _attaching[peer] = name.Announcement?.Capabilities.Contains(WireCapabilities.Attached) == true;
        _keeping[peer] = name.Announcement?.Capabilities.Contains(WireCapabilities.KeepsAll) == true;
        view.NoteRelease(peer, ClusterVersion.ReleaseOf(name.Announcement));
        Interlocked.Increment(ref _meetings);
    }

    public bool IsPeer(NodeName node) => view.Current.Plan.Find(node) is not null;

    /// <summary>The members that were met, and would serve all rows of a table whose schema has a rule.</summary>
    public List<NodeName> WithoutRules() => [.. _ruling.Where(peer => !peer.Value && IsPeer(peer.Key)).Select(peer => peer.Key).Order()];

    /// <summary>The members that would give every person the sign-up role. Earlier releases let no person in.</summary>
    public List<NodeName> WithoutPersonRoles() => [.. ClusterVersion.Running(ClusterVersion.V030)];

    /// <summary>The originals, and the peers of ours that know no former names.</summary>
    internal List<NodeName> WithoutRenames() => [.. ClusterVersion.Running(ClusterVersion.NodeJs), .. WithoutSchemas()];

    /// <summary>The peers of ours that know no declarations by SQL.</summary>
    internal List<NodeName> WithoutSchemas() => [.. ClusterVersion.Before(ClusterVersion.V030)];

    internal bool LacksReplicaRole(NodeName peer) => ClusterVersion.Before(ClusterVersion.V040).Contains(peer);

    /// <summary>Filters go by the names of tables, so only a rewrite gives a member with a filter the right rows under a new name.</summary>
    internal bool CanRenameInPlace(DatabaseName database)
    {
        var known = view.Current;
        var members = known.Records.All.Select(record => record.Name).Union(known.Plan.Peers.Keys).Where(node => node != known.Settings.Self);
        return members.All(member => ClusterVersion.Runs(member, ClusterVersion.V040)
            && known.Plan.Find(member)?.Links.GetValueOrDefault(database) is { Rows: null } link
            && link.Sends == TableFilter.All && link.Receives == TableFilter.All);
    }

    public bool IsCapable(NodeName peer) => _capable.GetValueOrDefault(peer);

    public bool IsRouting(NodeName peer) => _routing.GetValueOrDefault(peer);

    public bool EvaluatesTyped(NodeName node) => node == Self || _evaluatesTyped.GetValueOrDefault(node);

    public bool MayRoute(NodeName peer) => _routing.GetValueOrDefault(peer, true);

    /// <summary>Whether the peer knows how a node drains; null: it has not been connected since this node started.</summary>
    public bool? KnowsDraining(NodeName peer) => _draining.TryGetValue(peer, out var knows) ? knows : null;

    public bool HandsOver(SpreadTable table) => view.Current.Records.Find(Self) is { IsDrained: true } && LeavingReplica.CanMove(table, this);

    /// <summary>Whether the peer has announced <see cref="WireCapabilities.Writes"/>; null: it has not been met.</summary>
    public bool? TakesWrites(NodeName peer) => _writing.TryGetValue(peer, out var takes) ? takes : null;

    public void Wake() => Woken();

    public TableRoles RolesOf(SpreadTable table) => Around(table).Roles;

    public bool Keeps(SpreadTable table, NodeName peer) => Around(table).Keeps(peer);

    public IEnumerable<MemberPresence> WritersOf(SpreadTable table) =>
        (view.Of(table.Database.Name) ?? []).Where(member => Around(table).FlowOf(member.Name) is { Receives: true } or { IsFiltered: true });

    public string? ObstacleOf(SpreadTable table) => Around(table).Obstacle;

    /// <summary>A peer that has not been met counts as one of this version.</summary>
    public PeerLevel LevelOf(NodeName peer, SpreadTable table) => IsOriginal(peer, table) || !_capable.GetValueOrDefault(peer, true) ? PeerLevel.Nothing
        : !MayRoute(peer) ? PeerLevel.PartialRows
        : _attaching.GetValueOrDefault(peer, true) ? PeerLevel.Attaching : PeerLevel.Routing;

    /// <summary>Names a peer that exchanges the table with this node and can neither hold nor ask for its rows, with the reason; null: there is none.</summary>
    public string? OutsiderOf(SpreadTable table) => view.Current.Plan.Peers.Keys.Select(peer => Around(table).FlowOf(peer) switch
    {
        { Sends: false, Receives: false } => null,
        _ when IsOriginal(peer, table) => $"{peer} is an original",
        _ when !MayRoute(peer) || (LevelOf(peer, table) < PeerLevel.Attaching && Keeps(table, peer)) => $"{peer} runs an earlier version",
        { IsWhole: true } => null,
        _ => $"the table flows only one way between {Self} and {peer}",
    }).FirstOrDefault(why => why is not null);

    /// <summary>Whether the peer exchanges the table with the same nodes as this one; null: it has not said.</summary>
    public bool? Agrees(NodeName peer, SpreadTable table) =>
        _heard.GetValueOrDefault((peer, table)) is { Trouble: null } heard ? heard.AgreedAt == heard.At : null;

    /// <summary>Until a peer is met, a cursor into its log tells.</summary>
    public bool IsOriginal(NodeName peer, SpreadTable table) =>
        _original.TryGetValue(peer, out var isOriginal) ? isOriginal : table.Database.Engine.Positions.Cursors.ContainsKey(peer)
            || table.Tables?.Databases?.Find(DatabaseName.System)?.Engine.Positions.Cursors.ContainsKey(peer) == true;

    public Sharing SharingOf(SpreadTable table)
    {
        var nodes = ImmutableArray.CreateBuilder<HolderNode>();
        nodes.Add(new HolderNode(Self, view.Settings.Shard, HolderState.Present, table.Life));
        string? obstacle = null;
        foreach (var peer in PeersOf(table))
        {
            var heard = HeardOf(peer.Peer, table);
            var isFormer = RolesOf(table).Former.Contains(peer.Peer);
            var trouble = heard.Trouble ?? (isFormer ? null : _links.GetValueOrDefault(peer.Peer)?.Failure);
            if (!isFormer && trouble is null && heard.AgreedAt != heard.At)
            {
                var disagreement = $"{peer.Peer} exchanges the table with other nodes than this one does";

                // Among nodes of this version, a member that only some of them know is no reason to end the routing.
                var mayEnd = table.Definition is not { IsRouted: true } || LevelOf(peer.Peer, table) < PeerLevel.Attaching;
                if (mayEnd && Stopwatch.GetElapsedTime(heard.AgreedAt, heard.At) > settings.ObstacleAfter) obstacle = disagreement;
                else trouble = "it knows other members than this node";
            }

            var state = trouble is null ? HolderState.Present : Stopwatch.GetElapsedTime(heard.At, heard.AskedAt) > settings.RepairAfter ? HolderState.Lost : HolderState.Away;
            nodes.Add(new HolderNode(peer.Peer, peer.Record?.Shard ?? peer.Route?.Shard, state, heard.Table?.Life ?? "")
            {
                TakesNoShare = isFormer,
                Disagrees = !isFormer && heard.Trouble is null && heard.AgreedAt != heard.At,
                Trouble = trouble ?? (heard.Table!.Lacks ? "it may lack records of its share" : null),
            });
        }

        // A leaf or an edge with which the table does not flow has no say in the number of copies.
        var isLeftOut = nodes.Count == 1 && Around(table).Own.IsOuter;
        return new Sharing(new HolderMap(nodes.DrainToImmutable()), obstacle) { KeepsAll = isLeftOut };
    }

    /// <inheritdoc cref="TablePeers.Holders"/>
    public IEnumerable<PeerPlan> PeersOf(SpreadTable table) => Around(table).Holders;

    /// <inheritdoc cref="TablePeers.Hash"/>
    public string MembersOf(SpreadTable table) => Around(table).Hash;

    /// <summary>The same as a peer is told. The line of a declared table follows, so that no row is handed to another cluster's table of its name.</summary>
    public string MembersFor(NodeName peer, SpreadTable table) =>
        LineOf(table) is { } line && !WithoutSchemas().Contains(peer) ? $"{MembersOf(table)}/{line}" : MembersOf(table);

    public async Task<ReadOnlyMemory<byte>> AskAsync(NodeName node, HolderQuestion question, TimeSpan patience, CancellationToken cancellation)
    {
        // The first connection gets a moment. Nodes that join together hear of each other long after their start.
        for (; !_capable.ContainsKey(node) && patience > Look && Stopwatch.GetElapsedTime(_firstAsked.GetOrAdd(node, Stopwatch.GetTimestamp())) < MeetingPatience;
            patience -= Look)
            await Task.Delay(Look, cancellation).ConfigureAwait(false);
        if (!IsCapable(node)) throw new OperationError(502, "it has not been connected since this node started");
        var link = _links.GetOrAdd(node, peer => new(peer, () => dial(peer), () => ReplyIn, socket => Opened(socket)));
        return await link.AskAsync(id => new ControlFrame.HolderRequest(id, question.Write()), patience, cancellation).ConfigureAwait(false);

        static PeerReply<ReadOnlyMemory<byte>>? ReplyIn(ControlFrame frame) => frame is ControlFrame.HolderResponse reply ? new(reply.RequestId, reply.Answer, reply.Error) : null;
    }

    /// <summary>
    /// Hands a write to a peer. It has a socket of its own, because a peer answers only so many questions of a socket at once, and the write will ask its own.
    /// </summary>
    public async Task<(ReadOnlyMemory<byte> Answer, string? Failure, bool MayHaveBegun)> PassAsync(
        NodeName node, HolderQuestion question, TimeSpan patience, CancellationToken cancellation)
    {
        var (link, isSent) = (_passing.GetOrAdd(node, peer => new(peer, () => dial(peer), () => ReplyIn, socket => Opened(socket))), false);
        try
        {
            var response = await link.AskAsync(Frame, patience, cancellation).ConfigureAwait(false);
            return (response!.Answer, response.Error, false);
        }
        catch (OperationError failure)
        {
            return (default, failure.Message, isSent);
        }

        ControlFrame Frame(long id)
        {
            isSent = true;
            return new ControlFrame.HolderRequest(id, question.Write());
        }

        static PeerReply<ControlFrame.HolderResponse>? ReplyIn(ControlFrame frame) =>
            frame is ControlFrame.HolderResponse reply ? new(reply.RequestId, reply, null) : null;
    }

    /// <summary>No peer has had news for a while, and all have answered.</summary>
    public bool AreCalm => _polls.All(poll =>
        poll.Value is { Calm: >= CalmAnswers, IsUrgent: false } && _links.GetValueOrDefault(poll.Key.Peer) is { IsSound: true });

    /// <summary>A peer has asked this node, and has said by the way whether it has news of its own.</summary>
    public void Told(NodeName peer, DatabaseName database, ulong news)
    {
        if (!_polls.TryGetValue((peer, database), out var polling) || Interlocked.Exchange(ref polling.TheirNews, news) == news) return;
        polling.IsUrgent = true;
        Wake();
    }

    /// <summary>Asks the peers whose turn it is, and forgets peers and tables that are gone.</summary>
    /// <param name="ticks">How many intervals have passed. 0: only peers are asked that have news, or have not heard those of this node.</param>
    /// <returns>The polls that have begun, which the calling actor owns.</returns>
    public List<Task> Poll(IEnumerable<SpreadTable> tables, int ticks, CancellationToken stopping)
    {
        var (asked, polls) = (new HashSet<NodeName>(), new List<Task>());
        foreach (var table in tables)
        {
            var around = Around(table);
            asked.UnionWith(around.Roles.Neighbours.Concat(around.Roles.Hubs).Concat(around.Gossiped));
            if (ticks > 0) polls.AddRange(table.Links.Poll(around.Gossiped, stopping));
            polls.Add(table.Attachment.PollAsync(isDue: ticks > 0, stopping));
        }

        var shared = tables.SelectMany(table => PeersOf(table).Select(peer => (peer.Peer, Table: table))).ToHashSet();
        foreach (var gone in _heard.Keys.Except(shared))
            if (_heard.TryRemove(gone, out _)) gone.Table.Routed.Hear(gone.Peer, null);
        foreach (var gone in _links.Keys.Except(asked).Except(shared.Select(each => each.Peer)))
            if ((stopping.IsCancellationRequested || _links.GetValueOrDefault(gone) is { IsIdle: true }) && _links.TryRemove(gone, out var link)) link.Close();
        foreach (var gone in _passing.Keys.Where(peer => !IsPeer(peer)))
            if (_passing.TryRemove(gone, out var link)) link.Close();
        foreach (var gone in _polls.Keys.Except(shared.Select(each => (each.Peer, each.Table.Database.Name)))) _polls.TryRemove(gone, out _);

        var newsOf = shared.Select(each => each.Table).Distinct()
            .ToDictionary(table => table, table => table.Routed.Steering.Report().News ^ StableHash.Of(MembersOf(table)));
        foreach (var group in shared.GroupBy(each => (each.Peer, each.Table.Database.Name), each => each.Table))
        {
            var (peer, polling) = (group.Key.Peer, _polls.GetOrAdd(group.Key, _ => new Polling()));
            var (news, head) = (group.Aggregate(1UL, (sum, table) => sum + newsOf[table]), group.First().Database.Engine.Positions.Head);
            if (head != polling.Head || group.Any(table => table.Routed.IsBehind)) (polling.Head, polling.Calm) = (head, 0);
            if (polling.OwnNews != news) polling.IsUrgent = true;
            var isDue = polling.IsUrgent
                || (ticks > 0 && (polling.Calm < CalmAnswers || (polling.Rested += ticks) >= IdleIntervals
                    || _links.GetValueOrDefault(peer) is not { IsSound: true }));
            if (!isDue || polling.IsAsking) continue;
            (polling.IsAsking, polling.IsUrgent, polling.OwnNews, polling.Rested) = (true, false, news, 0);
            polls.Add(PollAsync(peer, [.. group], polling, stopping));
        }

        return polls;
    }

    private static string? LineOf(SpreadTable table) =>
        table.Definition?.Declaration?.Life.Line is > 0 and var line ? $"{BitConverter.DoubleToUInt64Bits(line):x}" : null;

    /// <summary>Nodes apply a TRUNCATE at different times. The layouts from before it would make all replicas of the emptied table look restored.</summary>
    private static bool IsSplitByTruncate(SpreadTable table, RoutingReport? report) => report?.Began > 0 && table.Began > 0 && report.Began != table.Began;

    private async Task PollAsync(NodeName peer, List<SpreadTable> tables, Polling polling, CancellationToken stopping)
    {
        var hasNews = false;
        try
        {
            var failure = await AskAsync(peer, tables[0], polling, stopping).ConfigureAwait(false);
            foreach (var table in tables)
            {
                var (before, now) = (HeardOf(peer, table), Stopwatch.GetTimestamp());
                var shared = failure is null ? polling.Tables.Find(each => each.Table == table.Name) : null;
                var told = shared?.Members.Split('/');
                var reported = failure is null ? polling.Reports.Find(each => each.Table == table.Name) : null;
                var isOther = (told is [_, var line] && LineOf(table) is { } own && own != line) || IsSplitByTruncate(table, reported);
                if (failure is null)
                {
                    var report = isOther ? null : reported;
                    hasNews |= table.Routed.Reports.GetValueOrDefault(peer) is var last && !ReferenceEquals(last, report) && last?.News != report?.News;
                    table.Routed.Hear(peer, report);
                }

                var after = _heard[(peer, table)] = told is [var members, ..] && !isOther
                    ? new Heard(shared, null, now, now, members == MembersOf(table) ? now : before.AgreedAt)
                    : before with { Trouble = failure ?? "it does not share the table", AskedAt = now, AgreedAt = now };
                hasNews |= (after.Trouble is null, after.AgreedAt == after.At) != (before.Trouble is null, before.AgreedAt == before.At);
            }
        }
        catch (OperationCanceledException)
        {
            // The node is stopping.
        }
        finally
        {
            polling.IsAsking = false;
            if (hasNews || polling.IsUrgent) Wake();
        }
    }

    /// <returns>Why there is no answer; null: the polling has it.</returns>
    private async Task<string?> AskAsync(NodeName peer, SpreadTable any, Polling polling, CancellationToken stopping)
    {
        var question = any.Question(HolderTopic.Reports) with { Body = new RoutingPoll(polling.Known, polling.OwnNews).Write() };
        var (_, failure) = MayRoute(peer) ? await any.AskAsync(peer, question, polling.Take, PollPatience, stopping).ConfigureAwait(false) : default;
        if (!MayRoute(peer))
            (_, failure) = await any.AskAsync(peer, any.Question(HolderTopic.Tables), polling.TakeTables, PollPatience, stopping).ConfigureAwait(false);
        if (failure is not null) polling.Calm = 0;
        return failure;
    }

    public TablePeers Around(SpreadTable table)
    {
        var (meetings, engine) = (Interlocked.Read(ref _meetings), table.Database.Engine);
        var sources = new TablePeers.Sources(view.Current, engine.Catalog, table.Links.Others, engine.Positions.Cursors.Count, meetings);
        return table.Peers is { } known && known.IsOf(sources) ? known : table.Peers = WorkOut(sources, table);
    }

    private TablePeers WorkOut(TablePeers.Sources sources, SpreadTable table) =>
        new(sources, table.Name, peer => LevelOf(peer, table), _keeping.GetValueOrDefault);

    private Heard HeardOf(NodeName peer, SpreadTable table) =>
        _heard.GetOrAdd((peer, table), static (_, now) => new Heard(null, "it has not answered yet", now, now, now), Stopwatch.GetTimestamp());

    /// <summary>What this node and one peer have told each other about the spread tables of a database.</summary>
    private sealed class Polling
    {
        public volatile bool IsAsking, IsUrgent;
        public ulong OwnNews, TheirNews, Known;
        public double Head;
        public int Calm, Rested;

        public List<SharedTable> Tables { get; private set; } = [];

        public List<RoutingReport> Reports { get; private set; } = [];

        public Polling Take(ReadOnlyMemory<byte> answer)
        {
            Calm = answer.IsEmpty ? Calm + 1 : 0;
            if (!answer.IsEmpty) ((Tables, Reports), Known) = (RoutingPoll.ReadAnswer(answer), RoutingPoll.HashOf(answer));
            return this;
        }

        /// <summary>A node of an earlier version does not say when it has news, so it is asked at every tick.</summary>
        public Polling TakeTables(ReadOnlyMemory<byte> answer)
        {
            (Tables, Reports, Known, Calm) = (HolderAnswer.ReadTables(answer), [], 0, 0);
            return this;
        }
    }

    /// <param name="At">When the peer last said that it shares the table.</param>
    /// <param name="AgreedAt">When it last did not name other members than this node knows.</param>
    private sealed record Heard(SharedTable? Table, string? Trouble, long At, long AskedAt, long AgreedAt);
}
