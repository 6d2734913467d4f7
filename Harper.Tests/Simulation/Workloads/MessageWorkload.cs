using System.Text.Json.Nodes;
using Harper.Core.Commit;
using Harper.Core.Messages;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Harper.Tests.V5;

namespace Harper.Tests.Simulation;

/// <summary>Each message names its publisher and its number there. Every node must have each once, and in order (rules 35 and 36).</summary>
internal sealed class MessageWorkload(SimulatedCluster cluster) : Workload(cluster)
{
    private readonly Dictionary<int, int> _published = [];
    private readonly HashSet<int> _keys = [];
    private readonly Dictionary<(int Publisher, int Number), Stamp> _stamps = [];

    public override IEnumerable<StepSource> Steps => [new(StepKind.Publish, 60, () => Publish(Any(Cluster.All)))];

    public override void CreateTables(SimulatedNode first) => first.Commit(Creation(MixedWrites.Table));

    /// <summary>Hubs copy from each other until they have stored a first acknowledgement, and a copy has no messages.</summary>
    public override void Load()
    {
        if (!Setup.Has(Feature.Edges)) return;
        Nodes.ForEach(node => Publish(node));
        Cluster.Pass(30 * SimulatedCluster.Second);
    }

    /// <summary>What 4.7 relays has no version, and if it got that late itself, nothing shows how old it is.</summary>
    public override string? FindDifference() => Wrong(mayRepeat: Cluster.Reached.ContainsKey(Branch.RelayedBy4)).FirstOrDefault();

    public bool HasPublishedTo(int key) => _keys.Contains(key);

    private string? Publish(SimulatedMember member)
    {
        var (key, count) = (Chance.Next(1, 6), Chance.Next(1, 4));
        if (member is SimulatedNode { KnowsMessages: false } or SimulatedNode { AcceptsWrites: false }) return null;
        var numbers = Enumerable.Range(_published.GetValueOrDefault(member.Index), count).ToList();
        _published[member.Index] = numbers[^1] + 1;
        _keys.Add(key);
        var text = $"{member.Self} publishes {string.Join(' ', numbers)} to {key}";
        if (member is SimulatedNode node)
        {
            var writes = numbers.Select(n => Records.Record(("by", member.Index), ("n", n)))
                .Select(value => new LocalWrite(MixedWrites.Table, ScriptedNode.KeyOf(key), WriteMode.Publish, value));
            if (node.Commit(new CommitRequest.Local([.. writes], null)) is not CommitResult.Written written) _published[member.Index] = numbers[0];
            else numbers.ForEach(n => _stamps[(member.Index, n)] = written.Stamp);
            return text;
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

        return text;
    }

    /// <summary>Says for each node and publisher where the messages are not each there once and in order.</summary>
    /// <param name="mayRepeat">Nodes of ours may have a message again.</param>
    private IEnumerable<string> Wrong(bool mayRepeat) =>
        from member in Cluster.All
        where member is not SimulatedNode { KnowsMessages: false }
        let heard = HeardBy(member).ToLookup(value => (int)V5Table.NumberOf(value["by"]!), value => (int)V5Table.NumberOf(value["n"]!))
        from published in _published
        let numbers = mayRepeat && member is SimulatedNode ? heard[published.Key].Distinct() : heard[published.Key]
        where !numbers.SequenceEqual(Enumerable.Range(0, published.Value).Where(n => numbers.Contains(n) || !IsSkippedByCopy(member, published.Key, n)))
        select "A message is missing, repeated or out of order\n"
            + $"{member} has [{string.Join(' ', heard[published.Key])}] of the {published.Value} messages of node number {published.Key}";

    /// <summary>A change of the shard map can cause a full copy to an attached node, and a copy has no messages (rules 35 and 53).</summary>
    private bool IsSkippedByCopy(SimulatedMember member, int publisher, int number) =>
        Setup.Has(Feature.FullySharded) && member is SimulatedNode { Role: not NodeRole.Core, Engine.Positions: var positions }
        && _stamps.TryGetValue((publisher, number), out var stamp) && stamp.Version <= positions.Floor.GetValueOrDefault(stamp.Origin);

    private static IEnumerable<JsonObject> HeardBy(SimulatedMember member) => member is SimulatedOriginal original
        ? original.Node.Messages.Select(message => message.Value!)
        : ((SimulatedNode)member).ReadLog(0, int.MaxValue).Transactions.SelectMany(entry => entry.Changes).Where(logged => logged.IsMessage)
            .Select(logged => V5Receiving.JsonOf(Message.Of(logged.Change.Value).Payload));
}
