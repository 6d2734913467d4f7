using Harper.Tests.Histories;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>Checks the tables of <see cref="ActiveActiveWorkload"/> against what its clients were told.</summary>
internal sealed class SalesOracle
{
    /// <summary>All further columns of a receipt were added by migrations, with <see cref="Default"/>.</summary>
    public const int ReceiptColumns = 5, Default = 7;

    private readonly Dictionary<int, (int Site, SqlTransaction Transaction)> _sales = [];
    private readonly HashSet<int> _replicated = [], _doubted = [], _keys = [];
    private bool _hasLostData;

    public void Add(int id, int site, SqlTransaction transaction) => _sales[id] = (site, transaction);

    public void AddGeneratedKey(int key) => Assert.True(_keys.Add(key), $"A serial key was generated twice\n{key}");

    public void ForgetKeys(Predicate<int> isLost) => _keys.RemoveWhere(isLost);

    public void MarkReplicated() => _replicated.UnionWith(_sales.Keys);

    public void Doubt()
    {
        _doubted.UnionWith(_sales.Keys.Except(_replicated));
        _hasLostData = true;
    }

    public void Check(SimulatedNode node, List<int[]> goods, List<int[]> buyers, List<int[]> receipts, List<int[]> tills)
    {
        foreach (var (id, (_, transaction)) in _sales)
        {
            var found = receipts.Count(row => row[0] == id);
            if (found == 0 && transaction.Outcome == TransactionOutcome.Committed && !_doubted.Contains(id)) Fail("An acknowledged sale is lost", id);
            if (found > (transaction.Outcome == TransactionOutcome.Aborted ? 0 : 1)) Fail("A sale exists too often", id);
        }

        foreach (var row in receipts.Where(row => row.Skip(ReceiptColumns).Any(value => value != Default))) Fail("A sale lacks a default", row[0]);
        foreach (var row in goods.Where(row => row is [_, _, var sales, var twice] && twice != 2 * sales)) Fail("A generated column is outdated", row[0]);
        // Damage can destroy a part of a transaction that no other node has.
        foreach (var row in _doubted.Count == 0 ? goods : [])
            if (receipts.Where(sale => sale[1] == row[0]).Sum(sale => sale[4]) != row[1]) Fail("A counter differs from the sum of its sales", row[0]);

        // A node that was set back has not seen its own earlier writes.
        if (_hasLostData) return;
        var sitesInDoubt = _sales.Values.Where(sale => IsMigrationInDoubt(sale.Transaction)).Select(sale => sale.Site).ToHashSet();
        foreach (var (site, count) in receipts.CountBy(row => row[3]).Where(each => !sitesInDoubt.Contains(each.Key)))
            if (!tills.Exists(row => row[0] == site && row[1] == count)) Fail("An update under a local lock is lost", site);
        var duplicates = buyers.GroupBy(row => (row[1], row[2])).Where(same => same.Count() > 1);
        foreach (var twins in duplicates) Fail("One node has accepted a duplicate", twins.First()[0]);

        void Fail(string rule, int key) => Assert.Fail($"{rule}\n{key} on {node}");
    }

    /// <summary>Its locks end before its node learns the outcome, or a partition would stop the writes there.</summary>
    private static bool IsMigrationInDoubt(SqlTransaction transaction) =>
        transaction.Outcome == TransactionOutcome.Unknown
        && transaction.Plan.Exists(statement => statement.Text.StartsWith("ALTER", StringComparison.Ordinal));
}
