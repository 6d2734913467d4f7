using System.Collections.Concurrent;
using System.Text.Json;
using Harper.Tests.Support;

namespace Harper.Tests.Histories;

/// <summary>Clients that write marked records through all nodes of a <see cref="Retailer"/>, and let its shops race for each voucher.</summary>
internal sealed class RetailClients(Retailer retailer, int seed)
{
    private const int Writers = 3;

    private static readonly string[] Tables = ["spread", "spread", "plain", "keyed"];
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly ConcurrentQueue<MarkedRecord> _records = [];
    private readonly ConcurrentQueue<(string Voucher, Exchange Exchange)> _sales = [];
    private readonly ConcurrentDictionary<string, int> _tally = [];
    private Task _running = Task.CompletedTask;
    private volatile bool _isStopping;
    private int _made;

    /// <summary>Answers that no fault explains.</summary>
    public ConcurrentQueue<string> Violations { get; } = [];

    public string Tally => string.Join(", ", _tally.OrderBy(each => each.Key, StringComparer.Ordinal).Select(each => $"{each.Key}: {each.Value}"));

    /// <summary>Every kind of node has acknowledged a write to every table that it may write.</summary>
    public bool HasUsedAll => _tally.Keys.Count(key => key.EndsWith(" 200", StringComparison.Ordinal)) == 9;

    public void Start()
    {
        _isStopping = false;
        var chances = Enumerable.Range(0, Writers).Select(writer => new Random((seed * 100) + writer + _made)).ToList();
        _running = Task.WhenAll(chances.Select(random => Task.Run(() => WriteAsync(random))).Append(Task.Run(SellAsync)));
    }

    public Task StopAsync()
    {
        _isStopping = true;
        return _running;
    }

    /// <summary>Null: the node shows all that was acknowledged of its part of the table, nothing that was refused, and no record of another region.</summary>
    public async Task<string?> WrongAtAsync(NodeProcess node, string table)
    {
        var (read, whole) = (await AllAsync(node, table), await AllAsync(retailer.Centre[0], table));
        if (!read.IsDone || !whole.IsDone) return $"{read}, {whole}";
        var (found, all) = (ById(read), ById(whole));
        if (table == "voucher") return _sales.GroupBy(sale => sale.Voucher, sale => sale.Exchange).Select(sales => WrongOf(sales, found)).Max();
        var region = table != "keyed" && retailer.Shops.IndexOf(node) is >= 0 and var shop ? MarkedRecord.Regions[shop] : null;
        foreach (var record in _records.Where(record => record.Table == table))
        {
            var isForeign = region is not null && all.GetValueOrDefault(record.Id) is { } central && central.GetProperty("region").GetString() != region;
            if (isForeign && found.ContainsKey(record.Id)) return $"it has {record} of another region";
            if (!isForeign && record.Violation(found.GetValueOrDefault(record.Id), record.Writes) is { } violation)
                return $"{violation}; {await WhereAsync(record)}";
        }

        return null;
    }

    /// <summary>Null: the centre stores each spread record twice.</summary>
    public async Task<string?> MisplacedAsync()
    {
        var reads = await Task.WhenAll(retailer.Centre.Select(node => AllAsync(node, "spread", replicateFrom: false)));
        return Array.Find(reads, read => !read.IsDone)?.ToString() ?? reads.SelectMany(read => ById(read).Keys).CountBy(id => id)
            .Where(copies => copies.Value != 2).Select(copies => $"{copies.Key} has {copies.Value} copies").FirstOrDefault();
    }

    private static Task<Exchange> AllAsync(TestNode node, string table, bool replicateFrom = true) => Exchange.OperationAsync(
        node, new { operation = "search_by_value", table, search_attribute = "id", search_value = "*", get_attributes = (string[])["*"], replicateFrom },
        Wait.Deadline);

    private static Dictionary<string, JsonElement?> ById(Exchange read) =>
        read.Json.EnumerateArray().ToDictionary(record => record.GetProperty("id").GetString()!, record => (JsonElement?)record);

    private static bool HasSold(Exchange sale) => sale.IsDone && sale.Json.GetProperty("inserted_hashes").GetArrayLength() == 1;

    /// <summary>A shop is the seller if it was told so, and perhaps if it got no answer. One that was told that it came too late has had a rival.</summary>
    private static string? WrongOf(IGrouping<string, Exchange> sales, Dictionary<string, JsonElement?> found)
    {
        var seller = found.GetValueOrDefault(sales.Key)?.GetProperty("seller").GetString();
        var isRight = sales.All(sale => sale.Node == seller ? HasSold(sale) || sale.IsOpen : !HasSold(sale) && (seller is not null || !sale.IsDone));
        return isRight ? null : $"{sales.Key} was sold by {seller ?? "nobody"}, after {string.Join("; ", sales)}";
    }

    /// <summary>Tells a write that its node has lost from one that has not travelled.</summary>
    private async Task<string> WhereAsync(MarkedRecord record)
    {
        var search = new { operation = "search_by_id", table = record.Table, ids = new[] { record.Id }, get_attributes = (string[])["id"] };
        return string.Join(", ", await Task.WhenAll(retailer.Nodes.All.Select(async node => $"{await Exchange.OperationAsync(node, search, Patience)}")));
    }

    private void Count(NodeProcess node, string table, Exchange exchange)
    {
        var kind = node == retailer.Original ? "original" : retailer.Shops.Contains(node) ? "shop" : "centre";
        _tally.AddOrUpdate($"{table} at {kind} {exchange.Status}", 1, (_, count) => count + 1);
        if (exchange.Status is not (200 or 0 or 502 or 503 or 504)) Violations.Enqueue($"{exchange.Start:0} {table} {exchange}");
    }

    private async Task SellAsync()
    {
        for (; !_isStopping; await Wait.PassAsync(TimeSpan.FromMilliseconds(400)))
        {
            var id = $"v{Interlocked.Increment(ref _made)}";
            await Task.WhenAll(retailer.Shops.Select(async shop =>
            {
                var insert = new { operation = "insert", table = "voucher", records = new[] { new { id, seller = shop.Address } } };
                var sale = await Exchange.OperationAsync(shop, insert, Patience);
                _sales.Enqueue((id, sale));
                Count(shop, "voucher", sale);
            }));
        }
    }

    private async Task WriteAsync(Random random)
    {
        var open = new List<(MarkedRecord Record, int Place, bool Moves)>();
        for (; !_isStopping; await Wait.PassAsync(TimeSpan.FromMilliseconds(random.Next(500))))
        {
            if (open.Count < 4)
            {
                var (table, fate, first) = (Tables[random.Next(Tables.Length)], (MarkedRecord.Fate)random.Next(3), random.Next(2));
                if (table == "keyed" && fate == MarkedRecord.Fate.Moved) fate = default;
                open.Add((new MarkedRecord(table, $"r{Interlocked.Increment(ref _made)}", first, fate), first, fate == MarkedRecord.Fate.Moved));
                _records.Enqueue(open[^1].Record);
            }

            // A shop does not write a record that a central node may move meanwhile, because its hub would refuse that. It may give one away itself.
            var (record, place, moves) = open[random.Next(open.Count)];
            var node = random.Next(5) switch
            {
                0 when record is { Writes: 0, Table: not "keyed" } => retailer.Original,
                1 or 2 when !moves || record.Writes is 0 or 2 => retailer.Shops[place],
                _ => retailer.Centre[random.Next(retailer.Centre.Length)],
            };
            Count(node, record.Table, await record.WriteAsync(node, confirmations: 0, Patience));
            open.RemoveAll(each => each.Record.IsFinished);
        }
    }
}
