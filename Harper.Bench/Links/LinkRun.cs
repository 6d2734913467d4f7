using System.Diagnostics;
using Harper.Bench.Load;
using Harper.Bench.Systems;

namespace Harper.Bench.Links;

/// <param name="CopyRate">Records a second, from the first record on the joining node to the last.</param>
/// <param name="JoinSeconds">From the call that joins to the last record.</param>
/// <param name="CopyCpu">Microseconds of both nodes for each copied record.</param>
/// <param name="StreamedBytes">On the wire for each record that is inserted afterwards, a thousand at a time.</param>
internal sealed record LinkFigures(double CopyRate, double JoinSeconds, double CopyCpu, double CopiedBytes, double StreamedBytes);

/// <summary>One node with records, which new nodes join through relays that delay and count.</summary>
internal sealed class LinkRun : IDisposable
{
    private const int Batch = 1000, Streamed = 10 * Batch;

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);

    private readonly BenchTable _table = new("data", "orders");
    private readonly (SystemUnderTest System, string Folder, string Prefix) _setting;
    private readonly BenchNode _source;
    private readonly DelayingRelay _relay;
    private readonly BenchClient _client;
    private long _jsonBytes;
    private int _records;
    private int _joined;

    public LinkRun(SystemUnderTest system, string folder, string prefix, int records)
    {
        _setting = (system, folder, prefix);
        _source = Start(2);
        _relay = new DelayingRelay(_source.Address);
        _client = new BenchClient(_source.Operations);
        _client.Run("""{"operation":"create_table","database":"data","table":"orders","primary_key":"id","attributes":[{"name":"id","type":"ID"}]}""");
        Insert(records);
    }

    public double JsonBytes => (double)_jsonBytes / _records;

    public LinkFigures Join(int roundTripMs)
    {
        using var joining = Start(3 + _joined++);
        using var back = new DelayingRelay(joining.Address) { RoundTripMs = roundTripMs };
        using var client = new BenchClient(joining.Operations);
        _relay.RoundTripMs = roundTripMs;
        var (copied, bytes, cpu) = (_records, _relay.BytesFromNode, Cpu());
        var watch = Stopwatch.StartNew();
        var credentials = $$"""{"username":"{{BenchNode.User}}","password":"{{BenchNode.Password}}"}""";
        client.Run($$"""{"operation":"add_node","url":"{{UrlOf(_source.Address)}}","authorization":{{credentials}} }""");
        var first = Arrival(0);
        var last = Arrival(copied - 1);
        (cpu, bytes) = (Cpu() - cpu, _relay.BytesFromNode - bytes);
        var before = _relay.BytesFromNode;
        Insert(Streamed);
        Arrival(_records - 1);
        var streamed = _relay.BytesFromNode - before;
        if (client.Count(_table) != _records) throw new BenchFailure($"the joined node lacks some of {_records} records");
        _client.Run($$"""{"operation":"remove_node","hostname":"{{joining.Address}}"}""");
        return new LinkFigures(copied / (last - first), last, cpu / copied * 1e6, (double)bytes / copied, (double)streamed / Streamed);

        double Cpu() => _source.Usage.CpuSeconds + joining.Usage.CpuSeconds;

        double Arrival(int number)
        {
            var key = BenchRecords.SequentialKey(number);
            Wait.Until($"the joining node holds {key}", Deadline, () => client.Finds(_table.Find(key), key), pauseMs: 20);
            return watch.Elapsed.TotalSeconds;
        }
    }

    public void Dispose()
    {
        _client.Dispose();
        _source.Dispose();
        _relay.Dispose();
    }

    private static string UrlOf(string address) => $"ws://{address}:{DelayingRelay.Port}";

    private BenchNode Start(int number)
    {
        var address = $"{_setting.Prefix}.{number}";
        var node = new BenchNode(_setting.System, $"n{number}", address, _setting.Folder) { AdvertisedUrl = UrlOf(address), UsesSnapshots = false };
        node.Start();
        return node;
    }

    private void Insert(int records)
    {
        for (var end = _records + records; _records < end; _records += Batch)
        {
            var (body, bytes) = OrderRecords.Insert(_table, _records, Batch);
            _client.Run(body);
            _jsonBytes += bytes;
        }
    }
}
