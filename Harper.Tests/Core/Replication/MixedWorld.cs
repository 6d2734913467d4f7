using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.TransactionLog;
using Xunit;

namespace Harper.Tests.Core.Replication;

/// <summary>
/// A cluster of ours and originals in virtual time. Its waits are those of real nodes, seconds and minutes, so time jumps while nothing is on its way.
/// A spec steers it by hand, or lets a <see cref="MixedHistory"/> do so.
/// </summary>
internal sealed class MixedWorld : SimulatedNetwork
{
    public const double Second = 1000, Minute = 60_000, Day = 86_400_000;

    private readonly HashSet<(SimulatedMember Receiver, SimulatedMember Sender)> _down = [];
    private readonly Dictionary<(SimulatedMember Receiver, SimulatedMember Sender), double> _dialAt = [];
    private readonly Dictionary<SimulatedNode, (SettlementMark Mark, double At)> _marks = [];
    private int _joined;

    public MixedWorld(int seed = 0) : base(seed) => Writes = new MixedWrites(this);

    public List<SimulatedMember> All { get; } = [];

    public IEnumerable<SimulatedNode> Ours => All.OfType<SimulatedNode>();

    public MixedWrites Writes { get; }

    public override bool SendsSingly => true;

    public SimulatedNode AddOurs()
    {
        var node = new SimulatedNode(this, _joined++, NextSkew(), sync: true);
        var table = new TableSpec(MixedWrites.Table, "id", [new(0, "id", IsPrimaryKey: true)]) { SchemaDefined = true };
        var brief = table with { Name = MixedWrites.Brief, ExpirationSeconds = MixedWrites.LifeMs / Second };
        Commit(node, new CommitRequest.Schema([new SchemaEdit.CreateTable(table), new SchemaEdit.CreateTable(brief)]));
        _marks[node] = (SettlementMark.At(0), node.Now);
        return Join(node);
    }

    public SimulatedOriginal AddOriginal(PeerKind kind, bool isEarly = false)
    {
        var original = new SimulatedOriginal(this, _joined++, NextSkew(), kind, isEarly);
        original.Node.Table(MixedWrites.Table.Value);
        original.Node.Table(MixedWrites.Brief.Value);
        if (All.OfType<SimulatedOriginal>().FirstOrDefault() is { } leader) original.CopyFrom(leader);
        return Join(original);
    }

    /// <summary>As <c>remove_node</c>.</summary>
    public void Remove(SimulatedMember member)
    {
        Note($"{member.Self} is removed");
        All.Remove(member);
        Cut("removed", session => session.Receiver == member || session.Sender == member || session.Lost == member);
        Removed = Removed.Add(member.Self);
        TellMembers();
        foreach (var node in Ours) Commit(node, new CommitRequest.ForgetPeer(member.Self));
    }

    public bool Hears(SimulatedMember receiver, SimulatedMember sender) => receiver != sender && !_down.Contains((receiver, sender));

    /// <summary>The receiver cannot reach the sender any more. The other direction stays.</summary>
    public void Deafen(SimulatedMember receiver, SimulatedMember sender)
    {
        Note($"{receiver.Self} does not hear {sender.Self}");
        _down.Add((receiver, sender));
        Cut("link down", session => session.Receiver == receiver && session.Sender == sender);
    }

    public void Part(SimulatedMember one, SimulatedMember other)
    {
        Deafen(one, other);
        Deafen(other, one);
    }

    public void Mend(SimulatedMember receiver, SimulatedMember sender)
    {
        if (_down.Remove((receiver, sender))) Note($"{receiver.Self} hears {sender.Self}");
    }

    public void Heal()
    {
        Note("all links are up");
        _down.Clear();
        foreach (var session in Sessions) (session.StalledUntil, session.MutedUntil) = (0, 0);
    }

    public void Restart(SimulatedMember member)
    {
        Note($"{member.Self} is killed");
        Cut("killed", session => session.Receiver == member || session.Sender == member);
        if (member is not SimulatedNode node) return;
        node.Kill(0);
        _marks[node] = (SettlementMark.At(node.Engine.Positions.Head), node.Now);
    }

    /// <summary>As <c>resync_database</c>: one of ours asks for a copy, or sends one to an original.</summary>
    public void Resync(SimulatedMember receiver, SimulatedMember sender)
    {
        Note($"a copy from {sender.Self} to {receiver.Self} is asked for");
        if (receiver.Kind == PeerKind.Ours) Between(receiver, sender)?.On(ReceivingEvent.ResyncAsked.Instance);
        else Between(receiver, sender)?.OnSender(SendingEvent.CopyAsked.Instance);
    }

    /// <summary>An original with <c>replication.failOver</c> asks one of ours for the changes of a node that it has lost.</summary>
    public SimulatedSession FailOver(SimulatedOriginal original, SimulatedNode relay, SimulatedMember lost)
    {
        Cut("replaced", session => session.Receiver == original && session.Lost == lost);
        return Dial(original, relay, lost);
    }

    /// <summary>One small thing happens somewhere, and a few milliseconds pass.</summary>
    public void Move()
    {
        Time += Chance.Next(8);
        var (receiver, sender) = (All[Chance.Next(All.Count)], All[Chance.Next(All.Count)]);
        if (receiver is SimulatedNode node && Chance.Next(2) == 0) node.CommitSome(Chance.Next(1, 5));
        Connect(receiver, sender);
        if (Sessions.Count > 0) Sessions[Chance.Next(Sessions.Count)].Step(Chance.Next(100) == 0 ? 9 : Chance.Next(9));
    }

    /// <summary>Lets time pass. Whatever is sent arrives at once, unless its socket is stalled.</summary>
    public void Pass(double ms)
    {
        var (end, pause) = (Time + ms, Second);
        for (Drain(); Time < end;)
        {
            Time = Math.Min(end, Time + pause);
            foreach (var session in Sessions.ToArray()) session.Tick();

            // Sessions that wait for something have their ticks on time.
            var isCalm = !Drain() && Sessions.TrueForAll(session => session.IsIdle);
            pause = isCalm ? Math.Min(2 * pause, Math.Max(10 * Second, ms / 8)) : Second;
        }
    }

    /// <summary>Goes on in the smallest steps, so that a spec can strike at the very moment.</summary>
    public void Until(string what, Func<bool> condition)
    {
        for (var end = Time + (10 * Minute); !condition();)
        {
            Assert.True(Time < end, $"it never happened that {what}\n{this}");
            Step(condition);
        }
    }

    /// <summary>Each session goes one step further. If none can, half a second passes.</summary>
    public void Step(Func<bool>? stops = null)
    {
        if (Advance(stops)) return;
        Time += Second / 2;
        foreach (var session in Sessions.ToArray()) session.Tick();
    }

    /// <summary>Evicts what has expired, and settles what every member has confirmed, by the real policy and at the real interval.</summary>
    public void Settle()
    {
        Pass(10 * Minute);
        foreach (var node in Ours)
        {
            if (Commit(node, new CommitRequest.Evict(MixedWrites.Brief, 100)) is CommitResult.Maintained { Count: > 0 }) Reach(Branch.Evicted);
            var (mark, at) = _marks[node];
            if (SettlementPolicy.SettleTo(mark, All.Where(member => member != node).Select(member => Standing(node, member))) is not { } upTo) continue;
            _marks[node] = (SettlementMark.At(node.Engine.Positions.Head), node.Now);
            var settle = new CommitRequest.Settle(upTo) { QuietTo = mark.QuietTo(at) };
            if (upTo > 0 && Commit(node, settle) is CommitResult.Maintained { Count: > 0 }) Reach(Branch.Settled);
        }
    }

    public override void Logged(SimulatedNode node, ImmutableArray<LoggedTransaction> logged)
    {
        foreach (var transaction in logged) _marks[node] = _marks[node] with { Mark = _marks[node].Mark.With(transaction.Stamp.Version) };
    }

    public override void Closed(SimulatedSession session)
    {
        base.Closed(session);

        // After six closes v5 waits half a minute.
        var isSlow = session.Receiver.Kind == PeerKind.Original5 && Chance.Next(8) == 0;
        _dialAt[(session.Receiver, session.Sender)] = Time + (isSlow ? 30 * Second : Chance.Next(50, 500));
    }

    public override string ToString() =>
        $"{string.Join(", ", All.Select(member => $"{member.Self} {member.Kind}"))}\n{string.Join('\n', Sessions)}\n{LastNotes}";

    private static CommitResult Commit(SimulatedNode node, CommitRequest request)
    {
        CommitResult? answer = null;
        node.Enqueue(request, result => answer = result);
        node.CommitSome(int.MaxValue);
        return answer!;
    }

    private SettlementMember Standing(SimulatedNode node, SimulatedMember member) => new(
        node.Engine.Positions.Confirmed.TryGetValue(member.Self, out var confirmed) ? confirmed : null,
        Between(node, member)?.Receiving is OurReceivingEnd { State: { IsFlowing: true, Pending: 0 } });

    /// <summary>No two clocks show the same, as no two real ones do.</summary>
    private double NextSkew() => (Chance.NextDouble() * 40) - 20;

    private T Join<T>(T member) where T : SimulatedMember
    {
        Note($"{member.Self} joins as {member.Kind}");
        All.Add(member);
        TellMembers();
        return member;
    }

    private void TellMembers()
    {
        Members = [.. All.Select(member => member.Self)];
        foreach (var session in Sessions.ToArray()) session.On(new ReceivingEvent.MembersChanged(Members.Remove(session.Receiver.Self)));
        foreach (var node in Ours) TellSenders(node, ReachOf(node));
    }

    private bool Connect(SimulatedMember receiver, SimulatedMember sender)
    {
        if (!Hears(receiver, sender)) return false;
        if (receiver is SimulatedOriginal one && sender is SimulatedOriginal other) return one.Follow(other);
        if (Between(receiver, sender) is not null || Time < _dialAt.GetValueOrDefault((receiver, sender))) return false;
        Dial(receiver, sender);
        return true;
    }

    /// <summary>Does all that needs no time. False: there was nothing.</summary>
    private bool Drain()
    {
        var rounds = 0;
        while (Advance(null))
            if (++rounds > 20_000) Assert.Fail($"the sessions never come to rest\n{this}");
        return rounds > 1;
    }

    private bool Advance(Func<bool>? stops)
    {
        var moved = false;
        foreach (var receiver in All)
        {
            foreach (var sender in All) moved |= Connect(receiver, sender);
            if (receiver is not SimulatedNode { HasCommits: true } node) continue;
            node.CommitSome(int.MaxValue);
            moved = true;
        }

        foreach (var session in Sessions.ToArray())
        {
            if (stops?.Invoke() == true) return true;
            moved |= session.Advance();
        }

        return moved;
    }
}
