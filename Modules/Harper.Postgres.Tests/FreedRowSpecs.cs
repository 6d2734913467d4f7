using Harper.Core.Identity;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.ConstraintSpecs;

namespace Harper.Tests.Postgres;

/// <summary>The rows of a table's former lives leave the disk, also on a node that is not written to afterwards.</summary>
[Slow]
public sealed class FreedRowSpecs
{
    private const long TableBytes = 2_000_000;

    [Fact]
    public async Task The_rows_of_tables_that_were_emptied_rewritten_or_dropped_should_leave_the_files()
    {
        await using var node = new LocalNode(Loopback.TakePrefix() + ".1", ("POSTGRES_PORT", "5432"));
        node.GiveKey();
        using var probe = await PgProbe.LogInAsync((await node.StartAndWaitAsync()).Address);
        foreach (var table in (string[])["emptied", "rewritten", "dropped"])
        {
            var rows = Enumerable.Range(0, 100).Select(id => $"({id}, '{Convert.ToBase64String(Noise())}')");
            var filling = $"CREATE TABLE {table} (id int PRIMARY KEY, body text); INSERT INTO {table} VALUES {string.Join(", ", rows)}";
            Assert.Equal("CREATE TABLE; INSERT 0 100", await AnswerAsync(probe, filling));
        }

        node.Databases.Find(DatabaseName.Data)!.Engine.Compact();
        var before = BytesOfFiles();
        Assert.DoesNotContain("error", await AnswerAsync(probe, "TRUNCATE emptied; ALTER TABLE rewritten DROP body; DROP TABLE dropped"));

        await Wait.UntilAsync(() => before - BytesOfFiles() > 2.9 * TableBytes, "the files have shrunk", seen: () => $"{before}, then {BytesOfFiles()}");
        Assert.Equal("100", await probe.RowsAsync("SELECT count(*) FROM rewritten"));

        // RocksDB renames a file before it deletes it.
        long BytesOfFiles() => new DirectoryInfo(node.Root).EnumerateFiles("*", SearchOption.AllDirectories)
            .Where(file => file.Extension is ".sst" or ".blob" or ".trash").Sum(file => file.Exists ? file.Length : 0);
    }

    private static byte[] Noise() => System.Security.Cryptography.RandomNumberGenerator.GetBytes((int)TableBytes / 100);
}
