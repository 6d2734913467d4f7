using System.Collections.Concurrent;
using System.Text.Json;
using Harper.Tests.Model.Expected;
using Harper.Tests.Support;

namespace Harper.Tests.Buckets;

/// <summary>
/// Clients that move money. Each transfer leaves a receipt in its transaction, and names a receipt that its node had shown before. So the receipts of a
/// restore say what each balance must be, and whether an effect lacks its cause.
/// </summary>
internal sealed class Bank
{
    private const int Accounts = 12, Start = 1000;

    private static readonly string[] Kinds = ["plain", "spread", "agreed"];

    private readonly ConcurrentDictionary<int, Transfer> _transfers = new();
    private int _last;

    public int Acknowledged => _transfers.Values.Count(transfer => transfer.Acknowledged is not null);

    public static async Task OpenAsync(IReadOnlyList<TestNode> nodes)
    {
        foreach (var table in new[] { "plain", "receipt" }) await nodes[0].CallAsync(new { operation = "create_table", table, primary_key = "id" });
        await nodes[0].CallAsync(new { operation = "create_table", table = "spread", primary_key = "id", replicateTo = 1 });
        foreach (var table in new[] { "agreed", "decided" })
            await nodes[0].CallAsync(new { operation = "create_table", table, primary_key = "id", consistency = "cluster" });
        var records = Enumerable.Range(0, Accounts).Select(id => new { id, balance = Start });
        foreach (var table in Kinds)
            await Wait.UntilAsync(async () => (await nodes[0].RunAsync(new { operation = "insert", table, records })).Status == 200, $"{table} is filled");
        await TestBucket.UntilPlacedAsync(nodes);
    }

    public async Task MoveAsync(TestNode node, Random dice, bool isAgreed)
    {
        var (id, from) = (Interlocked.Increment(ref _last), dice.Next(Accounts));
        var (to, amount) = ((from + 1 + dice.Next(Accounts - 1)) % Accounts, 1 + dice.Next(9));
        var (debited, credited) = isAgreed ? (Kinds[2], Kinds[2]) : (Kinds[dice.Next(2)], Kinds[dice.Next(2)]);
        try
        {
            var (_, seen) =
                await node.RunAsync(new { operation = "search_by_id", table = "receipt", ids = Enumerable.Range(id - 4, 4), select = (string[])["id"] });
            int? cause = seen.ValueKind == JsonValueKind.Array && seen.GetArrayLength() > 0 ? seen.EnumerateArray().Last().Member("id").GetInt32() : null;
            _transfers[id] = new Transfer((debited, from), (credited, to), amount, cause, TestBucket.Now, null);
            object[] operations =
            [
                Adding(debited, from, -amount), Adding(credited, to, amount),
                new { operation = "insert", table = isAgreed ? "decided" : "receipt", records = new[] { new { id } } },
            ];
            if ((await node.RunAsync(new { operation = "transaction", operations })).Status == 200)
                _transfers[id] = _transfers[id] with { Acknowledged = TestBucket.Now };
        }
        catch (Exception gone) when (gone is HttpRequestException or JsonException)
        {
            // The node was killed, and the transfer may or may not have happened.
        }

        static object Adding(string table, int id, int value) =>
            new { operation = "update", table, records = new[] { new { id, balance = new { __op__ = "add", value } } } };
    }

    /// <summary>What is wrong with a restored node. It must have what was acknowledged before one time, and nothing that was sent after another.</summary>
    public async Task<List<string>> AuditAsync(TestNode node, double hasUpTo, double lacksFrom)
    {
        var receipts = (await ReadAsync(node, "receipt")).Concat(await ReadAsync(node, "decided")).Select(each => each.Member("id").GetInt32()).ToHashSet();
        var (faults, made) = (new List<string>(), receipts.Select(id => _transfers[id]).ToList());
        foreach (var (id, transfer) in _transfers)
        {
            if (!receipts.Contains(id) && transfer.Acknowledged < hasUpTo) faults.Add($"{transfer} is missing");
            if (receipts.Contains(id) && transfer.Sent > lacksFrom) faults.Add($"{transfer} came later");
            if (receipts.Contains(id) && transfer.Cause is { } cause && !receipts.Contains(cause)) faults.Add($"{transfer} lacks its cause");
        }

        foreach (var table in Kinds)
        {
            var seen = (await ReadAsync(node, table)).Select(account => account.Member("balance").GetInt32()).ToList();
            var due = Enumerable.Range(0, Accounts)
                .Select(id => Start + made.Sum(one => one.To == (table, id) ? one.Amount : one.From == (table, id) ? -one.Amount : 0));
            if (!seen.SequenceEqual(due)) faults.Add($"{table} has {string.Join(' ', seen)}, and not {string.Join(' ', due)}");
        }

        return [.. faults.TakeLast(5).Select(fault => $"{node.Address} as of {lacksFrom}: {fault}")];
    }

    private static async Task<IEnumerable<JsonElement>> ReadAsync(TestNode node, string table) =>
        (await node.CallAsync(new { operation = "sql", sql = $"SELECT * FROM data.{table} ORDER BY id" })).EnumerateArray();

    private sealed record Transfer((string, int) From, (string, int) To, int Amount, int? Cause, double Sent, double? Acknowledged);
}
