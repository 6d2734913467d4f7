using Harper.Core.Identity;
using Harper.Tests.Support;

namespace Harper.Tests.Postgres;

internal static class RowsRead
{
    /// <summary>Returns a function that tells how many rows of these tables a node has read.</summary>
    public static async Task<Func<long>> CounterAsync(LocalNode node, params string[] tables)
    {
        // A node counts only after its metrics were first requested.
        using var client = new HttpClient { DefaultRequestHeaders = { Authorization = TestNode.Basic("admin", SecuredNode.Password) } };
        await client.GetStringAsync($"http://{node.Address}:9925/metrics");
        var meter = node.Databases.Find(DatabaseName.Data)!.Meter!;
        return () => tables.Sum(table => meter.Of(new TableName(table))!.RecordsRead);
    }
}
