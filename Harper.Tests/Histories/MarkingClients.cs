using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text.Json;
using Harper.Tests.Support;

namespace Harper.Tests.Histories;

/// <summary>Clients that write marked records through any member until they are stopped, and check each answer that they read.</summary>
internal sealed class MarkingClients : IAsyncDisposable
{
    public static readonly string[] Tables = ["spread", "grouped", "keyed", "placed"];

    private const int Writers = 4, Readers = 2;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(4);

    private readonly Func<ImmutableList<TestNode>> _members;
    private readonly ConcurrentQueue<MarkedRecord> _records = [];
    private readonly ConcurrentDictionary<string, int> _tally = [];
    private readonly ConcurrentDictionary<string, double> _lastWritten = [];
    private readonly double[] _lastBegan = new double[Writers];
    private readonly Task _running;
    private volatile bool _isStopping;

    public MarkingClients(Func<ImmutableList<TestNode>> members, int seed)
    {
        _members = members;
        _running = Task.WhenAll(Enumerable.Range(0, Writers + Readers).Select(client =>
            Task.Run(() => client < Writers ? WriteAsync(client, new Random(seed * 100 + client)) : ReadAsync(new Random(seed * 100 + client)))));
    }

    public ConcurrentQueue<string> Violations { get; } = [];

    public string Tally => string.Join(", ", _tally.OrderBy(each => each.Key, StringComparer.Ordinal).Select(each => $"{each.Key}: {each.Value}"));

    /// <summary>Each write waits for a second node, as one does that shall survive the loss of a disk.</summary>
    private bool Confirms { get; set; }

    /// <summary>Returns when no write is under way any more that does not follow the wish.</summary>
    public Task ConfirmAsync(bool confirms)
    {
        Confirms = confirms;
        var since = Exchange.Now;
        return Wait.UntilAsync(() => Array.TrueForAll(_lastBegan, began => began > since), "each client has begun another write");
    }

    /// <summary>Waits until each of these nodes has acknowledged a write that began from now on, and so many requests have ended.</summary>
    public async Task UntilWrittenAsync(IEnumerable<TestNode> nodes, int requests, string when)
    {
        var (since, before) = (Exchange.Now, _tally.Values.Sum());
        await Wait.UntilAsync(
            () => _running.IsFaulted || (_tally.Values.Sum() >= before + requests && nodes.All(node => _lastWritten.GetValueOrDefault(node.Address) > since)),
            $"writes are taken {when}", seen: () => Tally);
        if (_running.IsFaulted) await _running;
    }

    /// <summary>
    /// Waits until every member shows all that has been acknowledged so far, and the holders store it. From then on no answer may lack it. Showing is not
    /// enough, because a node that is behind shows what it reads from a writer that may be cut off next.
    /// </summary>
    /// <param name="all">False: only the records that were written since the last time are read.</param>
    public async Task SettleAsync(bool all)
    {
        var records = _records.Select(record => (Record: record, record.Writes)).Where(each => all || each.Writes > each.Record.Settled).ToList();
        var batches = records.GroupBy(each => each.Record.Table).SelectMany(ofTable => ofTable.Chunk(100)).ToList();
        foreach (var (node, batch) in _members().SelectMany(node => batches.Select(batch => (node, batch))))
        {
            string? wrong = null;
            await Wait.UntilAsync(
                async () => (wrong = await NotShownAsync(node, batch) ?? await NotStoredAsync(node, batch)) is null,
                $"{node.Address} has every acknowledged write to {batch[0].Record.Table}", seen: () => wrong ?? "");
        }

        foreach (var (record, writes) in records) record.Settled = writes;
    }

    public async ValueTask DisposeAsync()
    {
        _isStopping = true;
        await _running;
    }

    /// <summary>A search, a read by keys or a count, which must have all settled records if it is answered.</summary>
    public async Task<bool> CheckAsync(TestNode node, string table, int way, Random random)
    {
        var settled = _records.Where(record => record.Table == table && record.IsSettled).Select(record => (Record: record, record.Settled)).ToList();
        if (way == 0) settled = [.. settled.OrderBy(_ => random.Next()).Take(5)];
        if (settled.Count == 0) return true;
        var read = await (way switch
        {
            0 => ByKeysAsync(node, table, settled.Select(each => each.Record), Patience),
            1 => Exchange.OperationAsync(node, new { operation = "search_by_value", table, attribute = "kind", value = "marked" }, Patience),
            2 => Exchange.OperationAsync(node, new { operation = "sql", sql = $"SELECT * FROM data.{table}" }, Patience),
            _ => Exchange.OperationAsync(node, new { operation = "sql", sql = $"SELECT COUNT(*) AS n FROM data.{table}" }, Patience),
        });
        Count("reads", read);
        if (!read.IsDone) return false;
        if (way == 3)
        {
            var (count, most) = (read.Json[0].GetProperty("n").GetInt32(), _records.Count(record => record.Table == table));
            if (count < settled.Count || count > most) Violations.Enqueue($"{read.Start:0} {read} counts {table}, which has {settled.Count} to {most} records");
        }
        else if (IsWhole(read, out var found))
        {
            var wrong = ViolationsOf(settled, found)
                .Concat(found.Where(same => same.Count() > 1).Select(same => $"{table}/{same.Key} is found twice"));
            foreach (var violation in wrong.Take(2))
                Violations.Enqueue($"{read.Start:0} to {read.End:0} at {node.Address}, way {way}: {violation}");
        }

        return true;
    }

    private static async Task<string?> NotShownAsync(TestNode node, (MarkedRecord Record, int Writes)[] batch)
    {
        var read = await ByKeysAsync(node, batch[0].Record.Table, batch.Select(each => each.Record), Wait.Deadline);
        return IsWhole(read, out var found) ? FirstViolation(batch, found) : $"{read}";
    }

    private static async Task<string?> NotStoredAsync(TestNode node, (MarkedRecord Record, int Writes)[] batch)
    {
        var (table, records) = (batch[0].Record.Table, batch.Select(each => each.Record));
        var places = await Exchange.OperationAsync(node, new { operation = "locate_records", table, ids = records.Select(record => record.Id) }, Wait.Deadline);
        var read = await ByKeysAsync(node, table, records, Wait.Deadline, replicateFrom: false);
        if (!places.IsDone || !IsWhole(read, out var here)) return $"{places}, {read}";
        var held = places.Json.GetProperty("records").EnumerateArray()
            .Where(place => place.GetProperty("holders").EnumerateArray().Any(holder => holder.GetString() == node.Address))
            .Select(place => place.GetProperty("id").GetString()).ToHashSet();
        return FirstViolation(batch.Where(each => held.Contains(each.Record.Id) || here.Contains(each.Record.Id)), here);
    }

    private static string? FirstViolation(IEnumerable<(MarkedRecord Record, int Writes)> records, ILookup<string, JsonElement> found) =>
        ViolationsOf(records, found).FirstOrDefault();

    private static IEnumerable<string> ViolationsOf(IEnumerable<(MarkedRecord Record, int Writes)> records, ILookup<string, JsonElement> found) =>
        records.Select(each => each.Record.Violation(found[each.Record.Id].Cast<JsonElement?>().FirstOrDefault(), each.Writes)).OfType<string>();

    private static Task<Exchange> ByKeysAsync(TestNode node, string table, IEnumerable<MarkedRecord> records, TimeSpan patience, bool replicateFrom = true) =>
        Exchange.OperationAsync(
            node, new { operation = "search_by_id", table, ids = records.Select(record => record.Id), get_attributes = (string[])["*"], replicateFrom },
            patience);

    private static bool IsWhole(Exchange read, out ILookup<string, JsonElement> found)
    {
        found = read.IsDone ? read.Json.EnumerateArray().ToLookup(record => record.GetProperty("id").GetString()!) : null!;
        return read.IsDone;
    }

    private void Count(string what, Exchange exchange)
    {
        _tally.AddOrUpdate($"{what} {exchange.Status}", 1, (_, count) => count + 1);

        // A node that has just joined may not have the tables yet.
        if (exchange.Status is not (200 or 0 or 502 or 503 or 504) && !exchange.Body.Contains("does not exist", StringComparison.Ordinal))
            Violations.Enqueue($"{exchange.Start:0} {what} {exchange}");
    }

    private async Task WriteAsync(int client, Random random)
    {
        var open = new List<MarkedRecord>();
        for (var made = 0; !_isStopping; await Wait.PassAsync(TimeSpan.FromMilliseconds(random.Next(120))))
        {
            if (open.Count < 8)
            {
                var (table, fate) = (Tables[random.Next(Tables.Length)], (MarkedRecord.Fate)random.Next(3));
                open.Add(new MarkedRecord(table, $"c{client}r{made++}", random.Next(2), table == "keyed" && fate == MarkedRecord.Fate.Moved ? default : fate));
                _records.Enqueue(open[^1]);
            }

            var (members, record) = (_members(), open[random.Next(open.Count)]);
            var node = members[random.Next(members.Count)];
            Volatile.Write(ref _lastBegan[client], Exchange.Now);
            var exchange = await record.WriteAsync(node, Confirms || random.Next(8) == 0 ? 1 : 0, Patience);
            Count("writes", exchange);
            if (exchange.IsDone) _lastWritten[node.Address] = exchange.Start;
            if (record.IsFinished) open.Remove(record);
        }
    }

    private async Task ReadAsync(Random random)
    {
        for (; !_isStopping; await Wait.PassAsync(TimeSpan.FromMilliseconds(random.Next(200))))
        {
            var members = _members();
            await CheckAsync(members[random.Next(members.Count)], Tables[random.Next(Tables.Length)], random.Next(4), random);
        }
    }
}
