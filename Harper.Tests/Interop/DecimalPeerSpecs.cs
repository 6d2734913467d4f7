using Harper.Tests.Releases;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Interop;

/// <summary>A node that knows no types of columns reads their plain values, and takes no type away from ours (ADR 29).</summary>
[StartsProcesses]
public sealed class DecimalPeerSpecs
{
    [Fact]
    public async Task An_original_should_read_and_write_decimals_with_all_their_digits()
    {
        await using var cluster = new MixedCluster();
        await ExchangeAsync(cluster, cluster.Original(1));
    }

    [LongRunFact]
    public async Task An_earlier_release_should_read_and_write_decimals_with_all_their_digits()
    {
        await using var cluster = new MixedCluster();
        var earlier = cluster.OurProcess(1);
        earlier.Program = await ReleasedNode.BuildAsync("c0d05b8a");
        await ExchangeAsync(cluster, earlier);
    }

    private static async Task ExchangeAsync(MixedCluster cluster, TestNode other)
    {
        const string Long = "12345678901234567890.123456789";
        var ours = cluster.Ours(2);
        await cluster.StartAsync();
        await ours.CallAsync("""
            {"operation": "create_table", "table": "bill", "primary_key": "id", "attributes": [{"name": "id", "type": "Int"},
             {"name": "exact", "type": "Decimal", "indexed": true}, {"name": "wide", "type": "Decimal(18,2)"}, {"name": "narrow", "type": "Decimal(5,2)"}]}
            """);
        await ours.CallAsync($$"""{"operation": "insert", "table": "bill", "records": [{"id": 1, "exact": {{Long}}, "wide": 10, "narrow": 9.505}]}""");
        await MixedCluster.IntroduceAsync(ours, other);
        await cluster.UntilReadsAsync(other, "data", "bill", 1, "exact", Long);
        await cluster.UntilReadsAsync(other, "data", "bill", 1, "wide", "10.00");
        await cluster.UntilReadsAsync(other, "data", "bill", 1, "narrow", 9.51);

        await other.CallAsync("""{"operation": "insert", "table": "bill", "records": [{"id": 2, "exact": "9.50", "wide": "9.5", "narrow": 1.5}]}""");
        await cluster.UntilReadsAsync(ours, "data", "bill", 2, "exact", "9.50");
        await ours.CallAsync("""{"operation": "insert", "table": "bill", "records": [{"id": 3, "exact": 100, "wide": 0.125}]}""");
        await cluster.UntilReadsAsync(other, "data", "bill", 3, "wide", "0.13");
        Assert.Equal("""[{"id":2},{"id":3},{"id":1}]""", await IdsAsync("ORDER BY exact"));
        Assert.Equal("""[{"id":2}]""", await IdsAsync("WHERE exact = 9.5 AND wide = 9.50"));

        async Task<string> IdsAsync(string clause) => $"{await ours.CallAsync(new { operation = "sql", sql = $"SELECT id FROM data.bill {clause}" })}";
    }
}
