using System.Net;
using Harper.Core.Links;
using Harper.Core.Membership;
using Harper.Core.Operations;

namespace Harper.Actors.Membership;

/// <summary>
/// The state of this node, which probes, status and writers follow (ADR 21). A change of the node records moves state and fence at once, before the operation
/// that made it is answered. What takes time is a step of <see cref="LifeActor"/>. Safe for any thread.
/// </summary>
internal sealed class NodeLife
{
    private const string Disowned = "Removed", Alone = "Alone", Drained = "Drained", Deleted = "Deleted";
    private const int MostProbers = 64;

    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(50), Later = TimeSpan.FromMilliseconds(250), Rarely = TimeSpan.FromSeconds(1);

    private readonly LifeParts _parts;
    private readonly RemovalNews _news;
    private readonly Lock _lock = new();

    /// <summary>Keeps the commands of operators apart from the steps, so that no drain is cancelled while its node is being removed.</summary>
    private readonly SemaphoreSlim _turn = new(1);
    private readonly Dictionary<IPAddress, ProbeRhythm> _probers = [];
    private volatile LifeFacts _facts;
    private volatile Readiness _readiness;
    private volatile NodeDrain? _drain;
    private volatile CancellationTokenSource _clients = new();
    private volatile string? _mark, _backlog = "the end of its start";
    private volatile bool _hasBegun;
    private bool _isStopping, _hadPeers, _saidReady;
    private double _noticeMs;
    private long _unreadyAt;
    private Task? _moving;

    public NodeLife(LifeParts parts)
    {
        (_parts, _news, _facts, _readiness, _mark) = (parts, new RemovalNews(parts), new LifeFacts(parts.Self), NewReadiness(), parts.ReadMark());
        parts.View.Changed += _ => Refresh();
        parts.Databases.Discovery.AwaitsAnnouncements = () => Readiness.AwaitsDatabases(parts, _facts, Ports);
        parts.View.Introduced = OnIntroducedAsync;
        parts.Board.Shown += peer =>
        {
            if (!_facts.IsDisowned && _news.IsToldBy(peer)) Wake();
        };
    }

    public LifeParts Parts => _parts;

    public LifeFacts Facts => _facts;

    /// <summary>Null: the node has no ports for clients.</summary>
    public IClientPorts? Ports { get; set; }

    /// <summary>Gives the actor a turn.</summary>
    public Action Wake { get; set; } = static () => { };

    /// <summary>Some member says that it has removed this node.</summary>
    public bool IsToldOfRemoval => _facts.IsDisowned || _news.IsTold;

    /// <summary>The node has reached the end of a drain, so the cluster has all that it had.</summary>
    public bool HasDrained => _mark == Drained;

    /// <summary>What keeps the node in its state.</summary>
    public IReadOnlyList<string> Awaited => _facts.State switch
    {
        NodeState.Draining => _drain?.Awaited ?? [NodeDrain.ClientsMove],
        NodeState.Joining or NodeState.Copying when _backlog is { } backlog => [backlog],
        _ => [],
    };

    /// <summary>Why the node takes no new clients that stay, such as subscribers; null: it takes them.</summary>
    public string? WhyNoClients =>
        _clients.IsCancellationRequested || _facts.State == NodeState.Removed ? $"{_parts.Self} is {_facts.StateName}: turn to another node" : null;

    /// <summary>Called when the node answers operations.</summary>
    public void Begin()
    {
        _hasBegun = true;
        Refresh();
        Wake();
    }

    /// <summary>The token that ends a subscription which begins now.</summary>
    /// <exception cref="OperationError">503: the subscriber would miss changes here.</exception>
    public CancellationToken AdmitSubscriber() => WhyNoClients is { } why ? throw new OperationError(503, why) { RetryAfterSeconds = 1 } : _clients.Token;

    /// <summary>Answers <c>/ready</c>, and names no database and no peer, because anybody may ask. Null: the node is ready.</summary>
    /// <param name="prober">Null: the caller is no load balancer, so a stop does not wait for it.</param>
    public string? Probe(IPAddress? prober)
    {
        lock (_lock)
        {
            if (!_facts.HasCaughtUp) Refresh();
            var (now, isReady) = (Environment.TickCount64, _facts.State == NodeState.Serving);
            if (prober is not null)
            {
                if (_probers.Count >= MostProbers && !_probers.ContainsKey(prober)) _probers.Remove(_probers.MinBy(known => known.Value.LastAtMs).Key);
                _probers[prober] = _probers.TryGetValue(prober, out var rhythm) ? rhythm.After(now, isReady) : new ProbeRhythm(now, isReady);
            }

            _saidReady |= isReady;
            return _facts.State switch
            {
                NodeState.Serving => null,
                NodeState.Draining => "is draining",
                NodeState.Removed => "was removed from its cluster",
                _ => $"waits for {_backlog}",
            };
        }
    }

    public IEnumerable<string> Alarms() => _facts.State != NodeState.Removed ? _drain?.Alarms ?? AlarmsOfStranger()
        : ["This node was removed from its cluster, and takes no writes. If it did not drain, hand_in_writes gives the cluster what only this node has. "
            + "After that stop it, rejoin with add_node, or use it on its own with run_alone."];

    public Task LeaveAsync(CancellationToken cancellation) => InTurnAsync(
        () => _facts.IsLeaving || _facts.IsDeleted ? Task.CompletedTask
            : _parts.Membership.WriteAsync(_parts.Self, [NodeField.Flag(NodeRecord.Leaving, true)], CancellationToken.None),
        cancellation);

    public Task StayAsync(CancellationToken cancellation) => InTurnAsync(
        async () =>
        {
            if (_facts is not { IsLeaving: true, State: NodeState.Draining }) return;

            // The mark goes before the fence opens, since the cluster may lack the next write.
            await MarkAsync(null).ConfigureAwait(false);
            await _parts.Membership.WriteAsync(_parts.Self, [NodeField.Null(NodeRecord.Leaving), NodeField.Null(NodeRecord.Drained)], CancellationToken.None)
                .ConfigureAwait(false);
        },
        cancellation);

    public Task RunAloneAsync(CancellationToken cancellation) => InTurnAsync(
        async () =>
        {
            if (!_facts.IsDeleted) await _parts.Membership.DeleteAsync(_parts.Self, CancellationToken.None).ConfigureAwait(false);
            await MarkAsync(Alone).ConfigureAwait(false);
        },
        cancellation);

    /// <summary>Drains the node before its process ends, within a deadline. What no peer has confirmed by then follows after the next start.</summary>
    public async Task StopAsync()
    {
        lock (_lock) _isStopping = true;
        Refresh();
        await NodeStop.DrainAsync(_parts, MoveClientsAsync(), isBalanced: _noticeMs > 0).ConfigureAwait(false);
    }

    /// <returns>When the next step is due; null: not until something changes.</returns>
    public async Task<TimeSpan?> StepAsync(CancellationToken stopping)
    {
        if (!_hasBegun || !_parts.View.Ready.IsCompleted || Ports is { HasStarted: false }) return Later;
        await InTurnAsync(() => FollowAsync(stopping), stopping).ConfigureAwait(false);
        return _drain is { } drain ? drain.IsYoung ? Soon : Later
            : _facts.State is NodeState.Joining or NodeState.Copying ? Later
            : !_facts.IsDeleted && (_facts.IsDisowned || _news.IsTold) ? Rarely : null;
    }

    /// <summary>Derives the state anew, and moves the fence with it.</summary>
    public void Refresh()
    {
        lock (_lock)
        {
            // The ports open before the node records are read.
            var wasDeleted = !_parts.View.Ready.IsCompleted && _mark is Drained or Deleted;
            var (before, known) = (_facts, _parts.View.Current);
            var (own, hasPeers) = (known.Records.Find(_parts.Self), !known.Plan.Peers.IsEmpty);

            // A node that joins a cluster has to catch up again, unless a load balancer already counts on it.
            if (hasPeers && (before.State == NodeState.Removed || (!_hadPeers && (!_saidReady || before.IsDeleted)))) _readiness = NewReadiness();
            (_hadPeers, _backlog) = (hasPeers, _readiness.Awaited());
            _drain = own is { IsLeaving: true } ? _drain ?? new NodeDrain(_parts, () => MarkAsync(Drained)) : null;
            _facts = new LifeFacts(_parts.Self)
            {
                IsDeleted = wasDeleted || known.Records.IsRemoved(_parts.Self),
                IsDisowned = _mark == Disowned,
                RunsAlone = _mark == Alone,
                IsLeaving = _drain is not null,
                HasMovedClients = own is { IsDrained: true } || _moving is { IsCompleted: true },
                SeeksCluster = Ports is { SeeksCluster: true },
                IsStopping = _isStopping,
                HasCaughtUp = _backlog is null,
                IsCopying = _backlog is not null && _parts.Databases.All.Any(each => each.Engine.Positions is { Copy: not null } or { Rest: not null }),
            };
            _parts.Databases.Fence.Refusal = _facts.Refusal;
            if (_facts.SendsClientsAway != before.SendsClientsAway) TurnClients();
            if (_facts != before) Wake();
        }
    }

    /// <summary>A node that was started under a new name knows members, and none of them knows it. A node that has just joined is refused briefly.</summary>
    private IEnumerable<string> AlarmsOfStranger()
    {
        var (known, peers) = (_parts.View.Current, _parts.Board.All);
        if (!known.IsEnabled || peers.Any(peer => peer.IsReachable) || !peers.Any(peer => peer.Plan.Record is { IsUsable: true })) yield break;
        if (known.Records.Find(_parts.Self) is null
            || peers.Any(peer => peer.Databases.Values.Any(link => link is { LastError.IsRefusal: true, Failures: > 2 })))
        {
            yield return $"No member lets this node in as {_parts.Self}, so its writes reach no other node. If its name is new, run move_node here with "
                + "the old one as 'hostname', and with 'to', 'member' and 'authorization'.";
        }
    }

    private void TurnClients()
    {
        (_unreadyAt, _moving) = (Environment.TickCount64, null);
        _noticeMs = _probers.Values.Select(rhythm => rhythm.NoticeMs(_unreadyAt)).DefaultIfEmpty().Max();
        if (_clients.IsCancellationRequested) _clients = new();
    }

    private Readiness NewReadiness() => new(
        () => !_hasBegun || !_parts.View.Ready.IsCompleted || Ports is { HasStarted: false } ? "the end of its start"
            : Readiness.BacklogOf(_parts.Databases, _parts.Board),
        TimeProvider.System);

    private async Task FollowAsync(CancellationToken stopping)
    {
        Refresh();
        var isDisowned = _facts.IsDisowned;
        if (!_facts.IsDeleted)
        {
            isDisowned = await _news.JudgeAsync(isDisowned, stopping).ConfigureAwait(false) ?? isDisowned;
            var staysDrained = HasDrained && _facts is { IsLeaving: true } or { IsDeleted: true };
            if (!staysDrained) await MarkAsync(isDisowned ? Disowned : null).ConfigureAwait(false);
        }
        else if (_mark is null) await MarkAsync(Deleted).ConfigureAwait(false);

        if (_facts.SendsClientsAway) _ = MoveClientsAsync();

        // The members have let the leaving node go, and it has not heard their answer.
        if (_facts.IsLeaving && isDisowned) await _parts.Membership.DeleteAsync(_parts.Self, stopping).ConfigureAwait(false);
        else if (_facts.HasMovedClients && _drain is { } drain) await drain.StepAsync(stopping).ConfigureAwait(false);
    }

    private Task MoveClientsAsync()
    {
        lock (_lock)
        {
            if (!_facts.SendsClientsAway) return Task.CompletedTask;
            var since = _unreadyAt;
            return _moving ??= Task.Run(() => MoveAsync(since));
        }

        async Task MoveAsync(long since)
        {
            // Clients that were sent away before the balancer has noticed would only come back.
            while (_facts.State == NodeState.Draining && Environment.TickCount64 < since + _noticeMs) await Task.Delay(Soon).ConfigureAwait(false);
            lock (_lock)
            {
                if (_unreadyAt != since || !_facts.SendsClientsAway) return;
                _ = _clients.CancelAsync();
            }

            if (Ports is { } ports) await ports.MoveClientsAsync(isBalanced: _noticeMs > 0, _facts.IsLeaving).ConfigureAwait(false);
        }
    }

    private async Task OnIntroducedAsync()
    {
        var wasDisowned = _mark == Disowned;
        _news.OnIntroduced();

        // A node that was removed while away still has its record, and a pause from then would keep its new databases empty.
        if (wasDisowned && !StoredLinks.All(_parts.View.Current.Records.Find(_parts.Self)).IsEmpty)
            await _parts.Membership.WriteAsync(_parts.Self, [NodeField.Null(StoredLinks.Field)], CancellationToken.None).ConfigureAwait(false);
        if (_mark is not null) await InTurnAsync(() => MarkAsync(null), CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>The fence follows the mark before that is stored, so that a disk which fails keeps no removed node open.</summary>
    private Task MarkAsync(string? mark)
    {
        if (mark == _mark) return Task.CompletedTask;
        _mark = mark;
        Refresh();
        return _parts.WriteMark(mark);
    }

    private async Task InTurnAsync(Func<Task> work, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            await work().ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
        }
    }
}
