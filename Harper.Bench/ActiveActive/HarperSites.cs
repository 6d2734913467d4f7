using Harper.Bench.Links;
using Harper.Bench.Systems;
using Harper.Bench.Transfers;
using Npgsql;

namespace Harper.Bench.ActiveActive;

/// <summary>Two nodes whose new tables are eventually consistent and have local constraints. The first node leads.</summary>
internal sealed class HarperSites : ISitePair
{
    private readonly List<DelayingRelay> _relays = [];
    private readonly RegionRun.Client?[] _clients = new RegionRun.Client?[2];

    /// <param name="hasRelays">The nodes connect through relays, which can delay their traffic.</param>
    public HarperSites(SystemUnderTest system, string folder, string prefix, bool hasRelays = false)
    {
        for (var number = 2; number <= 3; number++)
        {
            var address = $"{prefix}.{number}";
            var url = $"ws://{address}:{(hasRelays ? DelayingRelay.Port : 9933)}";
            if (hasRelays) _relays.Add(new DelayingRelay(address));
            Nodes.Add(new BenchNode(system, $"n{number}", address, folder) { AdvertisedUrl = url, PostgresPort = RegionRun.Port });
            Nodes[^1].Start();
        }

        Ask(0, "ALTER DATABASE data SET harper.consistency = eventual; ALTER DATABASE data SET harper.constraints = local");
        Ask(0, ReplicationBarrier.Schema);
        var credentials = $$"""{"username":"{{BenchNode.User}}","password":"{{BenchNode.Password}}"}""";
        ClientOf(1).Http.Run($$"""{"operation":"add_node","url":"{{Nodes[0].AdvertisedUrl}}","authorization":{{credentials}} }""");
        UntilSecondServes();
        ReplicationBarrier.Await(this);
    }

    public List<BenchNode> Nodes { get; } = [];

    public IReadOnlyList<string> Connections => Nodes.ConvertAll(node => HarperBank.ConnectionTo(node.Address, RegionRun.Port));

    public IEnumerable<int> ProcessIds => Nodes.Select(node => node.ProcessId);

    public object? Ask(int site, string statement) => ClientOf(site).Sql(statement);

    public void Delay(int roundTripMs) => _relays.ForEach(relay => relay.RoundTripMs = roundTripMs);

    public void StopSecond()
    {
        _clients[1]?.Dispose();
        _clients[1] = null;
        Nodes[1].Stop();
    }

    public void StartSecond()
    {
        Nodes[1].Start();
        UntilSecondServes();
    }

    public void Dispose()
    {
        foreach (var client in _clients) client?.Dispose();
        Nodes.ForEach(node => node.Dispose());
        _relays.ForEach(relay => relay.Dispose());
    }

    private RegionRun.Client ClientOf(int site) => _clients[site] ??= new RegionRun.Client(Nodes[site]);

    private void UntilSecondServes() => Wait.Until("the second node serves the database", TimeSpan.FromMinutes(1), () =>
    {
        try
        {
            return Ask(1, $"SELECT count(*) FROM {ReplicationBarrier.Table}") is not null;
        }
        catch (NpgsqlException)
        {
            return false;
        }
    }, pauseMs: 100);
}
