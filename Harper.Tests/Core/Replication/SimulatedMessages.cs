using System.Text.Json.Nodes;
using Harper.Core.Commit;
using Harper.Core.Messages;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Harper.Tests.V5;

namespace Harper.Tests.Core.Replication;

/// <summary>What the clients of a <see cref="MixedWorld"/> publish. Each message names its publisher and its number there.</summary>
internal sealed class SimulatedMessages(MixedWorld world)
{
    private readonly Dictionary<int, int> _published = [];

    public void Publish(SimulatedMember member, int key, int count)
    {
        if (member is SimulatedNode { KnowsMessages: false }) return;
        var numbers = Enumerable.Range(_published.GetValueOrDefault(member.Index), count).ToList();
        _published[member.Index] = numbers[^1] + 1;
        world.Note($"{member.Self} publishes {string.Join(' ', numbers)} to {key}");
        if (member is SimulatedNode node)
        {
            var writes = numbers.Select(n => Records.Record(("by", member.Index), ("n", n)))
                .Select(value => new LocalWrite(MixedWrites.Table, ScriptedNode.KeyOf(key), WriteMode.Publish, value));
            node.Enqueue(new CommitRequest.Local([.. writes], null), _ => { });
            node.CommitSome(int.MaxValue);
            return;
        }

        var original = (SimulatedOriginal)member;
        foreach (var n in numbers)
        {
            var value = new JsonObject { ["by"] = member.Index, ["n"] = n };
            var message = new V5Change(
                original.Node.Tick(), member.Self, original.Node.Table(MixedWrites.Table.Value), ScriptedNode.KeyOf(key), V5Change.MessageAction, value);
            original.Node.Take(message);
            original.Written.Add(message);
        }
    }

    /// <summary>Says for each node and publisher where the messages are not each there once and in order.</summary>
    /// <param name="mayRepeat">Nodes of ours may have a message again.</param>
    public IEnumerable<string> Wrong(bool mayRepeat) =>
        from member in world.All
        where member is not SimulatedNode { KnowsMessages: false }
        let heard = HeardBy(member).ToLookup(value => (int)V5Table.NumberOf(value["by"]!), value => (int)V5Table.NumberOf(value["n"]!))
        from published in _published
        let numbers = mayRepeat && member is SimulatedNode ? heard[published.Key].Distinct() : heard[published.Key]
        where !numbers.SequenceEqual(Enumerable.Range(0, published.Value))
        let publisher = world.All.Find(each => each.Index == published.Key)!
        select $"{member.Self} ({member.Kind}) has [{string.Join(' ', heard[published.Key])}] of the {published.Value} messages of {publisher.Self}";

    private static IEnumerable<JsonObject> HeardBy(SimulatedMember member) => member is SimulatedOriginal original
        ? original.Node.Messages.Select(message => message.Value!)
        : ((SimulatedNode)member).ReadLog(0, int.MaxValue).Transactions.SelectMany(entry => entry.Changes).Where(logged => logged.IsMessage)
            .Select(logged => V5Receiving.JsonOf(Message.Of(logged.Change.Value).Payload));
}
