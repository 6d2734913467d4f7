using Harper.Tests.Buckets;
using Harper.Tests.Postgres;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Buckets.TestBucket;

namespace Harper.Tests.Agreement;

/// <summary>Point-in-time recovery to a moment within a large transaction (ADR 46).</summary>
[Slow]
[Collection(typeof(Alone))]
public sealed class IntentBucketSpecs : BucketNodes
{
    [Fact]
    public async Task A_restore_should_have_all_of_a_large_transaction_or_nothing()
    {
        const string totals = "SELECT count(*), sum(n) FROM data.dog";
        var node = await Node([("STORAGE_BUCKET_URL", Bucket.Url), ("POSTGRES_PORT", "5432"), .. Bucket.Secrets]).StartAndWaitAsync();
        using var probe = await PgProbe.LogInAsync(node.Address);
        await probe.AskAsync("CREATE TABLE dog (id int PRIMARY KEY, n int); INSERT INTO dog SELECT i, 0 FROM generate_series(1, 30) i");
        await UntilFollowingAsync(node);
        using var buffer = new SmallBuffer();
        Assert.Equal("BEGIN; UPDATE 30; DELETE 10; ready T", await probe.AskAsync("BEGIN; UPDATE dog SET n = 1; DELETE FROM dog WHERE id % 3 = 0"));
        var uncommitted = await MomentAsync();

        var interrupted = buffer.InterruptAfterOneBatchAsync();
        var committing = probe.AskAsync("COMMIT");
        await interrupted;
        var partlyResolved = await MomentAsync();
        buffer.OnBatch = null;
        Assert.Equal("COMMIT; ready I", await committing);
        await StopAsync(node);

        Assert.Equal("30:0", await RestoredAsync(uncommitted, totals));
        Assert.Equal("20:20", await RestoredAsync(partlyResolved, totals));
    }
}
