using Harper.Core.Sessions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Core.Replication;

/// <summary>Proves rules 35 and 36 on the real engine and the real state machines, among ours and beside scripted originals. What fails is a seed.</summary>
[Slow]
public sealed class MessageModelSpecs
{
    private static readonly PeerKind[][] Mixes =
    [
        [PeerKind.Ours], [PeerKind.Original4], [PeerKind.Original5], [PeerKind.Original4, PeerKind.Original4], [PeerKind.Original4, PeerKind.Original5],
    ];

    [Fact]
    public void Every_node_should_have_each_message_once_and_in_order_after_cuts_restarts_and_relays_but_for_what_47_relays_late()
    {
        var (reached, failures) = (new HashSet<Branch>(), new List<string>());

        // In the named histories a relay takes over after messages of 4.7 that only it has.
        var isOne = int.TryParse(Environment.GetEnvironmentVariable("HARPER_SEED"), out var only);
        foreach (var seed in isOne ? [only] : Enumerable.Range(0, LongRun.Scale(15, 1000)).Union([48, 76, 178, 689]))
        {
            var (world, chance) = (new MixedWorld(seed), new Random(seed));
            var messages = new SimulatedMessages(world);
            foreach (var kind in Mixes[seed % Mixes.Length].Concat([PeerKind.Ours, PeerKind.Ours]))
                world.Writes.Put(kind == PeerKind.Ours ? world.AddOurs() : world.AddOriginal(kind), world.All.Count, ("x", 0));
            world.Pass(3 * MixedWorld.Minute);
            for (var steps = chance.Next(40, 120); steps > 0; steps--) Step(world, messages, chance);
            world.Heal();
            world.Pass(3 * MixedWorld.Minute);

            // What 4.7 relays has no version, and if it got that late itself, nothing shows how old it is.
            failures.AddRange(messages.Wrong(mayRepeat: world.Reached.ContainsKey(Branch.RelayedBy4)).Select(wrong => $"seed {seed}: {wrong}"));
            reached.UnionWith(world.Reached.Keys);
        }

        Assert.True(failures.Count == 0, string.Join('\n', failures));
        if (!isOne) Assert.Empty(((Branch[])[Branch.RelayedBy4, Branch.RelayedBy5, Branch.RelayedByOurs]).Except(reached));
    }

    [Fact]
    public void No_message_should_be_missed_and_no_addition_count_twice_while_a_node_without_messages_relays()
    {
        var (reached, failures) = (new HashSet<Branch>(), new List<string>());
        foreach (var seed in Enumerable.Range(0, LongRun.Scale(10, 500)))
        {
            var (world, chance) = (new MixedWorld(seed), new Random(seed));
            var messages = new SimulatedMessages(world);
            world.AddOurs().KnowsMessages = false;
            for (var more = 2 + (seed % 2); more > 0; more--) world.AddOurs();
            world.Writes.Put(world.All[0], 0, ("n", 0));
            world.Pass(3 * MixedWorld.Minute);
            for (var steps = chance.Next(40, 120); steps > 0; steps--)
            {
                Step(world, messages, chance);
                world.Writes.Add(world.All[chance.Next(world.All.Count)], 0, 1);
                if (chance.Next(40) == 0) world.Settle();
            }

            world.Heal();
            world.Pass(3 * MixedWorld.Minute);
            var wrongs = messages.Wrong(mayRepeat: false).Concat(world.Writes.Wrong().Select(row => row.ToString()));
            failures.AddRange(wrongs.Select(wrong => $"seed {seed}: {wrong}"));
            reached.UnionWith(world.Reached.Keys);
        }

        Assert.True(failures.Count == 0, string.Join('\n', failures));
        Assert.Contains(Branch.RelayedByOurs, reached);
    }

    private static void Step(MixedWorld world, SimulatedMessages messages, Random chance)
    {
        var (one, other) = (world.All[chance.Next(world.All.Count)], world.All[chance.Next(world.All.Count)]);
        switch (chance.Next(100))
        {
            case < 55: messages.Publish(one, 1 + chance.Next(world.All.Count + 1), chance.Next(1, 4)); break;
            case < 65: world.Writes.Put(one, 1 + one.Index, ("x", chance.Next(100))); break;
            case < 72: world.Between(one, other)?.Close("cut"); break;
            case < 75: world.Restart(one); break;
            case < 82 when one != other: world.Part(one, other); break;
            case >= 82 and < 85: world.Heal(); break;
            case >= 85 and < 94: world.Pass(chance.Next(1, 8) * MixedWorld.Second); break;
            case >= 94: world.Pass(chance.Next(30, 100) * MixedWorld.Second); break;
        }

        for (var moves = chance.Next(6 * world.All.Count * world.All.Count); moves > 0; moves--) world.Move();
    }
}
