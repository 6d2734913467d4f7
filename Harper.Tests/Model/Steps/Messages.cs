using System.Text.Json;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Real;
using Harper.Tests.Model.Roads;

namespace Harper.Tests.Model.Steps;

/// <summary>The messages of one history. Each names its publisher and its number, and has a secret.</summary>
internal sealed class Published
{
    private readonly List<(Table Table, string Name)> _sent = [];

    /// <summary>For each table, the place before its first message, and the nodes that were there.</summary>
    private readonly Dictionary<Table, (string Place, char[] Nodes)> _starts = [];

    /// <summary>For each table, a listener that goes on at any node: its place and what it has got.</summary>
    private readonly Dictionary<Table, (string Place, List<string> Names)> _moving = [];

    public bool HasAny => _sent.Count > 0;

    /// <summary>A node that joins under this name later gets a copy, which brings no messages.</summary>
    public void Forget(char node)
    {
        foreach (var (table, (place, nodes)) in _starts.ToList()) _starts[table] = (place, [.. nodes.Where(other => other != node)]);
    }

    public async Task<object> NextAsync(World world, char node, Table table)
    {
        if (!_starts.ContainsKey(table))
        {
            var (place, _) = await ReadAsync(world.Real[node], table, null);
            (_starts[table], _moving[table]) = ((place, [.. world.Expected.Nodes]), (place, []));
        }

        _sent.Add((table, $"{node}{_sent.Count:00}"));
        return new { name = _sent[^1].Name, secret = Shop.Secret };
    }

    /// <summary>The moving listeners take one more message, or all, from a node.</summary>
    public async Task ListenAsync(World world, char node, int limit)
    {
        foreach (var (table, (place, names)) in _moving.Where(listener => _starts[listener.Key].Nodes.Contains(node)).ToList())
        {
            var (next, values) = await ReadAsync(world.Real[node], table, place, limit);
            _moving[table] = (next, [.. names, .. values.Select(NameOf)]);
        }
    }

    public async Task AuditAsync(World world)
    {
        await ListenAsync(world, 'a', 1000);
        foreach (var (table, (place, nodes)) in _starts)
        {
            Compare("the listener that moved", table, _moving[table].Names);
            foreach (var node in nodes) Compare($"{node}", table, (await ReadAsync(world.Real[node], table, place)).Values.Select(NameOf));
            JsonElement[] seen = [];
            await World.AttemptAsync(async () => seen = (await ReadAsync(world.Real['c'], table, place, user: Clerk.Name)).Values);
            if (Json.Text(seen).Contains(Clerk.Reads(table) ? Shop.Secret : "name", StringComparison.Ordinal))
                throw new Difference(Law.RolesLearnNothing, $"the clerk has heard {Json.Text(seen)}");
        }
    }

    private static string NameOf(JsonElement value) => value.Member("name").ToString();

    private static async Task<(string Place, JsonElement[] Values)> ReadAsync(
        RealNode node, Table table, string? after, int limit = 1000, string user = "admin")
    {
        var answer = await node.DoAsync(new { operation = "read_messages", table = table.Name, after, limit }, user);
        return (answer.Member("place").ToString(), [.. answer.Member("messages").EnumerateArray().Select(message => message.Member("value"))]);
    }

    /// <summary>The sort keeps the order of each publisher.</summary>
    private void Compare(string who, Table table, IEnumerable<string> heard)
    {
        var (expected, seen) = (ByPublisher(_sent.Where(sent => sent.Table == table).Select(sent => sent.Name)), ByPublisher(heard));
        if (expected != seen) throw new Difference(Law.MessagesComeOnce, $"{who} has [{seen}] for [{expected}] in {table}");

        static string ByPublisher(IEnumerable<string> names) => string.Join(' ', names.OrderBy(name => name[0]));
    }
}

/// <summary>The model's records stay as they are, so every comparison of them shows that a message changes nothing.</summary>
internal sealed record Publish(char Node, Via Via, Table Table, string Key) : StepAt(Node)
{
    /// <summary>A strict table takes no messages, since they would go to every node.</summary>
    public override bool Applies(World world) => base.Applies(world) && Table != Shop.Vault && !world.WasTrimmed;

    public override async Task RunAsync(World world)
    {
        var (node, id, value) = (world.Real[Node], Table.Key(Key), await world.Published.NextAsync(world, Node, Table));
        var second = Via == Via.Operations ? await world.Published.NextAsync(world, Node, Table) : null;
        await World.DemandAsync(() => Via switch
        {
            Via.Rest => node.RestAsync("POST", $"/{Table}/{Uri.EscapeDataString(Key)}?publish()", value),
            Via.JavaScript => node.RestAsync("POST", "/Script/", new { call = "publish", table = Table.Name, id, value }),
            _ => node.DoAsync(new { operation = "publish", table = Table.Name, messages = new[] { new { id, value }, new { id, value = second! } } }),
        });
    }

    public static Publish Draw(Dice dice)
    {
        var table = dice.Table();
        return new(dice.Node(), table.IsDeclared ? dice.Pick(Via.Operations, Via.Rest, Via.JavaScript) : Via.Operations, table, dice.Key(table));
    }

    public override string ToString() => $"{Node}, by {Via}: Publish to {Table}/{Key}";
}

internal sealed record ListenerMoves(char Node) : StepAt(Node)
{
    public override Task RunAsync(World world) => world.Published.ListenAsync(world, Node, 1);

    public override string ToString() => $"the listeners take one message at {Node}";
}
