using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;
using Harper.Actors.Membership;
using Harper.Actors.Peers;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Residency;
using Harper.Core.Sessions;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Dictionaries;

namespace Harper.Actors.Residency;

/// <summary>Knows which peers share a spread table with this node, and whether they are present, away or lost (rule 30).</summary>
internal sealed class HolderPeers(MembershipView view, ResidencySettings settings, Func<NodeName, Task<IPeerSocket>> dial) : IHolders
{
    /// <summary>For how many intervals two nodes may know different members, as they do while a third joins or leaves.</summary>
    private const int DisagreeingIntervals = 30;

    private static readonly TimeSpan PollPatience = TimeSpan.FromSeconds(5), StartPatience = TimeSpan.FromSeconds(10), Look = TimeSpan.FromMilliseconds(20);

    private readonly long _started = Stopwatch.GetTimestamp();
    private readonly ConcurrentDictionary<NodeName, bool> _capable = new(), _original = new();
    private readonly ConcurrentDictionary<NodeName, HolderLink<ReadOnlyMemory<byte>>> _links = new();
    private readonly ConcurrentDictionary<(NodeName Peer, SpreadTable Table), Heard> _heard = new();
    private readonly ConcurrentDictionary<(NodeName Peer, DatabaseName Database), Task> _polls = new();

    public NodeName Self => view.Settings.Self;

    /// <summary>Set by the actor below which the sockets to holders live.</summary>
    public Action<OwnedSocket> Opened { get; set; } = static _ => { };

    /// <summary>Notes what a peer has announced. Only those that know partial rows are asked, and counted as holders.</summary>
    public void Met(NodeName peer, ControlFrame.PeerName name)
    {
        if (view.Current.Plan.Find(peer) is null) return;
        _original[peer] = name.Announcement is null;
        _capable[peer] = name.Announcement?.Capabilities.Contains(WireCapabilities.Holders) == true;
    }

    public bool IsPeer(NodeName node) => view.Current.Plan.Find(node) is not null;

    public bool IsCapable(NodeName peer) => _capable.GetValueOrDefault(peer);

    /// <summary>Until a peer is met, a cursor into its log tells.</summary>
    public bool IsOriginal(NodeName peer, SpreadTable table) =>
        _original.TryGetValue(peer, out var isOriginal) ? isOriginal : table.Database.Engine.Positions.Cursors.ContainsKey(peer);

    public Sharing SharingOf(SpreadTable table)
    {
        var nodes = ImmutableArray.CreateBuilder<HolderNode>();
        nodes.Add(new HolderNode(Self, view.Settings.Shard, HolderState.Present, table.Life));
        string? obstacle = null;
        foreach (var peer in PeersOf(table))
        {
            var heard = HeardOf(peer.Peer, table);
            var trouble = heard.Trouble ?? _links.GetValueOrDefault(peer.Peer)?.Failure;
            if (trouble is null && heard.AgreedAt != heard.At)
            {
                var disagreement = $"{peer.Peer} exchanges the table with other nodes than this one does";
                if (Stopwatch.GetElapsedTime(heard.AgreedAt, heard.At) > settings.Interval * DisagreeingIntervals) obstacle = disagreement;
                else trouble = "it knows other members than this node";
            }

            var state = trouble is null ? HolderState.Present : Stopwatch.GetElapsedTime(heard.At, heard.AskedAt) > settings.RepairAfter ? HolderState.Lost : HolderState.Away;
            nodes.Add(new HolderNode(peer.Peer, peer.Record?.Shard ?? peer.Route?.Shard, state, heard.Table?.Life ?? "")
            {
                Trouble = trouble ?? (heard.Table!.Lacks ? "it may lack records of its share" : null),
            });
        }

        return new Sharing(new HolderMap(nodes.DrainToImmutable()), obstacle);
    }

    /// <summary>The peers with which the table flows both ways, and which can hold a share of it.</summary>
    public IEnumerable<PeerPlan> PeersOf(SpreadTable table)
    {
        var (known, engine) = (view.Current, table.Database.Engine);
        var local = LocalDatabase.Of(engine.Catalog);
        return known.Plan.Peers.Values.Where(peer =>
            (peer.Record is not null || !known.Settings.Databases.Gossips)
            && (_capable.TryGetValue(peer.Peer, out var isCapable) ? isCapable : !engine.Positions.Cursors.ContainsKey(peer.Peer))
            && known.LinkWith(peer.Peer, local) is var link && LocalTables.MayPass(engine.Catalog, table.Name, link.Sends) && link.Receives.Allows(table.Name));
    }

    /// <summary>See <see cref="SharedTable.Members"/>.</summary>
    public string MembersOf(SpreadTable table) => $"{StableHash.Of(string.Join(',', PeersOf(table).Select(peer => peer.Peer).Append(Self).Order())):x}";

    public async Task<ReadOnlyMemory<byte>> AskAsync(NodeName node, HolderQuestion question, TimeSpan patience, CancellationToken cancellation)
    {
        // A node that has just started gives its connections a moment.
        for (; !_capable.ContainsKey(node) && patience > Look && Stopwatch.GetElapsedTime(_started) < StartPatience; patience -= Look)
            await Task.Delay(Look, cancellation).ConfigureAwait(false);
        if (!IsCapable(node)) throw new OperationError(502, "it has not been connected since this node started");
        var link = _links.GetOrAdd(node, peer => new(peer, () => dial(peer), () => ReplyIn, socket => Opened(socket)));
        return await link.AskAsync(id => new ControlFrame.HolderRequest(id, question.Write()), patience, cancellation).ConfigureAwait(false);

        static PeerReply<ReadOnlyMemory<byte>>? ReplyIn(ControlFrame frame) => frame is ControlFrame.HolderResponse reply ? new(reply.RequestId, reply.Answer, reply.Error) : null;
    }

    /// <summary>Asks every peer that is not being asked already, and forgets peers and tables that are gone.</summary>
    public void Poll(IEnumerable<SpreadTable> tables, CancellationToken stopping)
    {
        var shared = tables.SelectMany(table => PeersOf(table).Select(peer => (peer.Peer, Table: table))).ToHashSet();
        foreach (var gone in _heard.Keys.Except(shared)) _heard.TryRemove(gone, out _);
        foreach (var gone in _links.Keys.Except(shared.Select(each => each.Peer)))
            if (_links.TryRemove(gone, out var link)) link.Close();
        foreach (var ended in _polls.Where(poll => poll.Value.IsCompleted)) _polls.TryRemove(ended);
        foreach (var group in shared.GroupBy(each => (each.Peer, each.Table.Database.Name), each => each.Table))
            if (!_polls.ContainsKey(group.Key)) _polls[group.Key] = PollAsync(group.Key.Peer, [.. group], stopping);
    }

    private async Task PollAsync(NodeName peer, List<SpreadTable> tables, CancellationToken stopping)
    {
        var (theirs, failure) = await tables[0].AskAsync(peer, tables[0].Question(HolderTopic.Tables), HolderAnswer.ReadTables, PollPatience, stopping).ConfigureAwait(false);
        foreach (var table in tables)
        {
            var (before, now) = (HeardOf(peer, table), Stopwatch.GetTimestamp());
            _heard[(peer, table)] = theirs?.Find(each => each.Table == table.Name) is { } shared
                ? new Heard(shared, null, now, now, shared.Members == MembersOf(table) ? now : before.AgreedAt)
                : before with { Trouble = failure ?? "it does not share the table", AskedAt = now, AgreedAt = now };
        }
    }

    private Heard HeardOf(NodeName peer, SpreadTable table) =>
        _heard.GetOrAdd((peer, table), static (_, now) => new Heard(null, "it has not answered yet", now, now, now), Stopwatch.GetTimestamp());

    /// <param name="At">When the peer last said that it shares the table.</param>
    /// <param name="AgreedAt">When it last did not name other members than this node knows.</param>
    private sealed record Heard(SharedTable? Table, string? Trouble, long At, long AskedAt, long AgreedAt);
}
