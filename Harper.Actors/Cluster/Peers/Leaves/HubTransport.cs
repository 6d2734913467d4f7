using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Threading.Channels;
using Harper.Actors.Membership;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;

namespace Harper.Actors.Peers;

/// <summary>
/// Opens sockets to other nodes, and to a leaf by turning the one that it keeps ready here (<see cref="LeafLine"/>). So sessions and calls work with a leaf as
/// with any peer. Any thread may use it.
/// </summary>
/// <param name="arrived">Called when a leaf that was away has a socket ready.</param>
internal sealed class HubTransport(IPeerTransport direct, MembershipView view, PeerBoard board, CallSockets owner, Action<NodeName> arrived) : IPeerTransport
{
    /// <summary>How long a dial waits for a leaf that has given no socket lately.</summary>
    private static readonly TimeSpan Moment = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<NodeName, Leaf> _leaves = new();

    public Task<IPeerSocket> DialAsync(PeerDial dial, CancellationToken cancellation) =>
        PlanOf(view.Current.Plan, dial.Peer, dial.Url) is { IsFar: false } peer && (peer.IsLeaf || _leaves.GetValueOrDefault(peer.Peer) is { IsThere: true })
            ? TurnAsync(peer.Peer, dial, cancellation)
            : direct.DialAsync(dial, cancellation);

    /// <summary>Callers that know only a URL take its host for the name, which it need not be.</summary>
    public static PeerPlan? PlanOf(DialPlan plan, NodeName? name, Uri url) =>
        (name is { } peer ? plan.Find(peer) : null) ?? (PeerAddress.Write(url) is var text ? plan.Peers.Values.FirstOrDefault(each => each.Url == text) : null);

    /// <summary>Keeps the socket of a member that was let in, until it has ended.</summary>
    public async Task ServeAsync(IPeerSocket socket, NodeName name)
    {
        try
        {
            using var late = new CancellationTokenSource(LeafLine.Patience);
            var hubs = LeafLine.HubsIn(await socket.ReceiveAsync(late.Token).ConfigureAwait(false));
            if (!hubs.Contains(view.Settings.Self))
            {
                await socket.CloseAsync(new PeerClose(PeerClose.Policy, Admission.Cut($"the hubs must include {view.Settings.Self}"))).ConfigureAwait(false);
                return;
            }

            await NoteHubsAsync(name, hubs, late.Token).ConfigureAwait(false);
            await LeafLine.SayAsync(socket, LeafLine.Kept, late.Token).ConfigureAwait(false);

            // A socket answers pings and notices its end only while it is read.
            var leaf = _leaves.GetOrAdd(name, _ => new Leaf());
            var line = new Line(socket, LeafLine.HearsAsync(socket, LeafLine.Turn, CancellationToken.None));
            owner.Adopt("ready", name.Value, socket, line.Turned);
            leaf.Add(line);
            if (!leaf.HasGivenLately) arrived(name);
            await socket.Ended.ConfigureAwait(false);
            foreach (var removed in view.Current.Records.Removed) _leaves.TryRemove(removed, out _);
        }
        catch (Exception failure) when (failure is PeerTransportException or OperationCanceledException or OperationError)
        {
            await socket.CloseAsync(new PeerClose(PeerClose.Transient, Admission.Cut(failure.Message))).ConfigureAwait(false);
        }
    }

    /// <summary>The record of a leaf with new hubs could only come through a node that takes it for its leaf already.</summary>
    private async Task NoteHubsAsync(NodeName leaf, ImmutableArray<NodeName> hubs, CancellationToken cancellation)
    {
        if (view.Current.Records.Find(leaf) is { } record && !record.Hubs.Contains(view.Settings.Self))
            await new MembershipClient(view).WriteAsync(leaf, [Tree.ToField(hubs)], cancellation).ConfigureAwait(false);
    }

    private async Task<IPeerSocket> TurnAsync(NodeName name, PeerDial dial, CancellationToken cancellation)
    {
        var leaf = _leaves.GetOrAdd(name, _ => new Leaf());
        do
        {
            using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            late.CancelAfter(Moment);
            try
            {
                while (true)
                {
                    var line = await leaf.Lines.Reader.ReadAsync(late.Token).ConfigureAwait(false);
                    if (await TryTurnAsync(leaf, line, cancellation).ConfigureAwait(false) is { } socket) return socket;
                }
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                // Dials take turns, and each waits for as long as the leaf gives sockets to others.
            }
        }
        while (leaf.HasGivenLately && IsConnected(name));

        // A node that dials this one and keeps no socket ready may be a leaf no more. Its record can only say so once it was dialled.
        if (IsConnected(name)) return await direct.DialAsync(dial, cancellation).ConfigureAwait(false);
        throw new PeerTransportException(PeerTransportFailure.Unreachable, $"{name} is a leaf, and has not dialled this node");
    }

    private bool IsConnected(NodeName leaf) => board.Find(leaf) is { IsReachable: true };

    private static async Task<IPeerSocket?> TryTurnAsync(Leaf leaf, Line line, CancellationToken cancellation)
    {
        try
        {
            if (!line.Turned.IsCompleted)
            {
                leaf.Gives();
                await LeafLine.SayAsync(line.Socket, LeafLine.Turn, cancellation).ConfigureAwait(false);
                if (await line.Turned.WaitAsync(LeafLine.Patience, cancellation).ConfigureAwait(false))
                {
                    line.Socket.PingToo();
                    return line.Socket;
                }
            }
        }
        catch (Exception failure) when (failure is PeerTransportException or TimeoutException or OperationCanceledException)
        {
            // The leaf opens another socket, if it is still there.
        }

        line.Close();
        cancellation.ThrowIfCancellationRequested();
        return null;
    }

    /// <param name="Turned">Completes when the leaf has answered, or the socket has ended.</param>
    private sealed record Line(IPeerSocket Socket, Task<bool> Turned)
    {
        public void Close() => _ = Socket.CloseAsync(new PeerClose(PeerClose.GoingAway, "open another socket"));
    }

    private sealed class Leaf
    {
        private static readonly TimeSpan PongTimeout = TimeSpan.FromSeconds(3);

        private readonly List<IPeerSocket> _sockets = [];
        private Line? _latest;
        private long _givenUntil;

        /// <summary>A leaf keeps one socket ready, so an earlier one is dead.</summary>
        public Channel<Line> Lines { get; } =
            Channel.CreateBounded<Line>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest }, line => line.Close());

        public bool HasGivenLately => Environment.TickCount64 < Volatile.Read(ref _givenUntil);

        public bool IsThere => HasGivenLately || (Lines.Reader.TryPeek(out var line) && !line.Turned.IsCompleted);

        /// <summary>A leaf that replaces an unused socket may have left a failed link, on which its other sockets would stay silent.</summary>
        public void Add(Line line)
        {
            IPeerSocket[] suspects;
            lock (_sockets)
            {
                _sockets.RemoveAll(socket => socket.Ended.IsCompleted);
                suspects = _latest is { Turned.IsCompleted: false } ? [.. _sockets] : [];
                _sockets.Add(line.Socket);
                _latest = line;
            }

            foreach (var socket in suspects.OfType<WebSocketPeerSocket>()) _ = socket.AbortUnlessHeardAsync(PongTimeout);
            Lines.Writer.TryWrite(line);
        }

        public void Gives() => Volatile.Write(ref _givenUntil, Environment.TickCount64 + (long)LeafLine.Patience.TotalMilliseconds);
    }
}
