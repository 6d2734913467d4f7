using Harper.Core.Sessions;
using Harper.Core.Transactions;
using Harper.Tests.V5;

namespace Harper.Tests.Core.Replication;

/// <summary>When nodes that have rows are copied to: on request, because logs are trimmed, and because a node joins.</summary>
internal enum Copies
{
    /// <summary>Never: the only copies are the first ones.</summary>
    First,

    /// <summary>While all nodes are in step and nobody writes, but sockets are cut and nodes killed.</summary>
    AtRest,

    AnyTime,
}

/// <summary>
/// A random history of a <see cref="MixedWorld"/>, from a seed. Originals lose a put or delete that meets a newer patch, whoever sent it. So the keys are of
/// three sorts, for each of which the right result is defined: all nodes put and delete, one node does anything, or all nodes patch and add.
/// </summary>
internal sealed class MixedHistory
{
    public const int FirstOwned = 10, FirstShared = 30;
    private const int Whole = 4, Shared = 2, MostMembers = 5;

    private readonly Random _chance;
    private readonly PeerKind[] _kinds;
    private readonly Copies _copies;

    /// <param name="kinds">The kinds of its originals.</param>
    public MixedHistory(int seed, Copies copies, params PeerKind[] kinds)
    {
        (_chance, _kinds, _copies, World) = (new Random(seed), kinds, copies, new MixedWorld(seed));
        PeerKind[] first = [PeerKind.Ours, .. kinds, .. Enumerable.Range(0, _chance.Next(3 - kinds.Length + 1)).Select(_ => NextKind())];
        _chance.Shuffle(first);
        foreach (var kind in first) Add(kind);
        for (var key = FirstShared; key < FirstShared + Shared; key++) World.Writes.Put(Any(), key, ("n", 0));
        Rest();
        if (copies != Copies.AnyTime) BeginLogs();
    }

    public MixedWorld World { get; }

    /// <summary>Runs the history, mends all links, and lets the nodes come to rest.</summary>
    public void Run()
    {
        for (var steps = _chance.Next(40, 200); steps > 0; steps--)
        {
            Step();
            Move();
        }

        Rest();
    }

    private void Move()
    {
        for (var moves = _chance.Next(6 * World.All.Count * World.All.Count); moves > 0; moves--) World.Move();
    }

    private void Rest()
    {
        World.Heal();
        World.Pass(3 * MixedWorld.Minute);
    }

    private void CauseCopy(SimulatedMember receiver, SimulatedMember sender)
    {
        switch (_chance.Next(6))
        {
            case < 3: World.Resync(receiver, sender); break;
            case < 5: Trim(receiver); break;
            default:
                if (World.All.Count < MostMembers) Add(NextKind());
                break;
        }

        // Copies of a few rows are short, so chance alone would hardly ever cut one.
        for (var i = _chance.Next(3) * 50; i > 0; i--)
        {
            World.Step();
            if (World.Sessions.Find(session => session.Receiving.IsWithinCopy) is not { } copying || _chance.Next(4) > 0) continue;
            if (_chance.Next(3) > 0) copying.Close("cut");
            else World.Restart(_chance.Next(2) == 0 ? copying.Receiver : copying.Sender);
            break;
        }
    }

    private void CopyAtRest(SimulatedMember receiver, SimulatedMember sender)
    {
        Rest();
        CauseCopy(receiver, sender);
        Rest();
        BeginLogs();
    }

    /// <summary>The first write of a v5 makes it copy to whoever is away, so it is made at rest.</summary>
    private void BeginLogs()
    {
        foreach (var original in World.All.OfType<SimulatedOriginal>().Where(original => original.Written.Count == 0)) World.Writes.Put(original, 0, ("x", 0));
        World.Pass(MixedWorld.Second);
    }

    private void Step()
    {
        var (one, other, session) = (Any(), Any(), World.Sessions.Count == 0 ? null : World.Sessions[_chance.Next(World.Sessions.Count)]);
        switch (_chance.Next(200))
        {
            case < 130: Write(one); break;
            case < 138: session?.Close("cut"); break;
            case < 142: World.Restart(one); break;
            case < 146 when one != other: World.Part(one, other); break;
            case < 149 when one != other: World.Deafen(one, other); break;
            case < 153: World.Heal(); break;
            case < 161: World.Pass(_chance.Next(1, 8) * MixedWorld.Second); break;
            case < 165: World.Pass(_chance.Next(30, 130) * MixedWorld.Second); break;
            case < 169: World.Settle(); break;
            case < 172: session?.StalledUntil = World.Time + _chance.Next(20_000); break;
            case < 174: session?.MutedUntil = World.Time + _chance.Next(20_000); break;
            case < 186 when _copies == Copies.AnyTime: CauseCopy(one, other); break;
            case < 178 when _copies == Copies.AtRest: CopyAtRest(one, other); break;
            case >= 186: FailOver(); break;
        }
    }

    private void Write(SimulatedMember member)
    {
        var (writes, value, amount) = (World.Writes, World.Writes.Count + 1, Math.Pow(10, World.Writes.Count % 10));
        var (whole, owned, shared) = (_chance.Next(Whole), FirstOwned + (2 * member.Index) + _chance.Next(2), FirstShared + _chance.Next(Shared));
        switch (_chance.Next(20))
        {
            case < 3: writes.Put(member, whole, ("x", value)); break;
            case < 5: writes.Delete(member, whole); break;
            case < 6: writes.Write(member, MixedWrites.Brief, whole, WriteMode.Put, ("x", value)); break;
            case < 9: writes.Put(member, owned, ("x", value), ("y", value), ("n", 0)); break;
            case < 10: writes.Delete(member, owned); break;
            case < 12: writes.Patch(member, owned, _chance.Next(2) == 0 ? "x" : "y", value); break;
            case < 15: writes.Add(member, owned, amount); break;
            case < 17: writes.Patch(member, shared, $"a{member.Index}", value); break;
            default: writes.Add(member, shared, amount); break;
        }
    }

    /// <summary>4.7 is left alone, because nothing shows that its log has lost entries.</summary>
    private void Trim(SimulatedMember member)
    {
        World.Note($"{member.Self} trims its log");
        if (member is SimulatedNode node) node.Trim(node.Now - _chance.Next(5_000));
        if (member is not SimulatedOriginal { Node: V5Node v5 } || v5.Read(v5.Name, 0, int.MaxValue) is not [.., var last]) return;
        World.Restart(member);
        v5.Purge(last.Version);
    }

    private void FailOver()
    {
        var lost = from original in World.All.OfType<SimulatedOriginal>()
                   from node in World.All
                   from relay in World.Ours
                   where node != original && !World.Hears(original, node) && World.Hears(original, relay) && original.PlaceAt(node.Self, node.Self).Cursor > 1
                   select (original, relay, node);
        if (lost.FirstOrDefault() is ({ } asking, var asked, var away)) World.FailOver(asking, asked, away);
    }

    private void Add(PeerKind kind) => _ = kind == PeerKind.Ours ? World.AddOurs() : (SimulatedMember)World.AddOriginal(kind, isEarly: _chance.Next(3) == 0);

    private PeerKind NextKind() => _chance.Next(2) == 0 ? PeerKind.Ours : _kinds[_chance.Next(_kinds.Length)];

    private SimulatedMember Any() => World.All[_chance.Next(World.All.Count)];
}
