using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>Compares transactions that use write intents with a real PostgreSQL (ADR 46).</summary>
[StartsProcesses]
[Slow]
[Collection(typeof(Alone))]
public sealed class SameLargeWriteSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    [Fact]
    public async Task Large_writes_should_give_the_same_results()
    {
        var pair = await DatabasePair.CreateAsync(kennel, "large");
        using var real = await PgProbe.LogInToAsync(pair.Real, pair.Name);
        using var ours = await PgProbe.LogInToAsync(pair.Ours, pair.Name);
        var batches = 0;
        using var buffer = new SmallBuffer { OnBatch = () => batches++ };
        List<string> differences = [];
        foreach (var sql in File.ReadLines(Path.Combine(Repository.Root, "Modules", "Harper.Postgres.Tests", "large.sql")))
        {
            if (sql.StartsWith("--", StringComparison.Ordinal)) continue;
            var (expected, actual) = (await real.AskAsync(sql), await ours.AskAsync(sql));
            if (expected != actual) differences.Add($"{sql}\n  {expected}\n  {actual} {ours.Complaint}");
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
        Assert.InRange(batches, 100, int.MaxValue);
    }
}
