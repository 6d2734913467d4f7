using System.Text.Json;

namespace Harper.Tests.Support;

/// <summary>A cluster whose nodes reach each other over links that can be cut.</summary>
/// <param name="make">Makes a node from its address and the settings that it needs for the links.</param>
internal sealed class LinkedNodes<TNode>(Func<string, (string Key, string Value)[], TNode> make, string? prefix = null) : IAsyncDisposable
    where TNode : TestNode
{
    private readonly string _prefix = prefix ?? Loopback.TakePrefix();
    private readonly List<TNode> _all = [];

    public CuttableLinks Links { get; } = new();

    public IReadOnlyList<TNode> All => _all;

    public TNode this[int index] => _all[index];

    /// <summary>Starts a node that is no member yet.</summary>
    public TNode Start(params (string Key, string Value)[] settings)
    {
        var address = $"{_prefix}.{_all.Count + 2}";
        var node = make(address, [("REPLICATION_URL", CuttableLinks.UrlOf(address)), .. settings]);
        _all.Add(node);
        Links.Open(address);
        node.Start();
        return node;
    }

    public static object Introduction(TestNode to) =>
        new { operation = "add_node", url = CuttableLinks.UrlOf(to.Address), authorization = new { username = "admin", password = "Abc1234!" } };

    public async Task JoinAllAsync()
    {
        foreach (var node in _all) await node.WaitUntilAnsweringAsync();
        foreach (var node in _all.Skip(1)) await node.CallAsync(Introduction(_all[0]));
        await UntilInStepAsync();
    }

    /// <summary>Waits until each node is connected to all others, in every database.</summary>
    public async Task UntilInStepAsync()
    {
        foreach (var node in _all)
        {
            await Wait.UntilAsync(
                async () => (await node.CallAsync(new { operation = "cluster_status" })).GetProperty("connections").GetArrayLength() == _all.Count - 1
                    && !((await node.CallAsync(new { operation = "restart_status" })).TryGetProperty("waiting_for", out var reason)
                        && reason.ValueKind != JsonValueKind.Null),
                $"{node.Address} is connected to all");
        }
    }

    public void CutOff(TestNode node)
    {
        foreach (var other in _all) Links.Cut(node.Address, other.Address);
    }

    public void MendAll()
    {
        foreach (var (one, other) in _all.SelectMany(one => _all.Select(other => (one, other)))) Links.Mend(one.Address, other.Address);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_all.Select(node => node.DisposeAsync().AsTask()));
        await Links.DisposeAsync();
    }
}
