using System.Text;
using Harper.Core.Sql.Postgres;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

/// <summary>Inserts of more rows than one decision holds.</summary>
public sealed class LoadSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    [Theory]
    [InlineData("text", "a\\\nb\t\\\\\n", "c\r\n", "d\r", "e\n")]
    [InlineData("csv", "\"a\n\"\"\",b\\\n", "\"\\.\"\n", "\"\"\r\n")]
    [InlineData("binary", "PGCOPY\n\u00ff\r\n\0\0\0\0\0\0\0\0\0\0\u0001\0\0\0\u0001\n", "\0\u0002\u00ff\u00ff\u00ff\u00ff\0\0\0\0")]
    public void The_data_of_a_copy_should_be_cut_at_the_ends_of_rows_however_it_arrives(string kind, params string[] rows)
    {
        var data = Encoding.Latin1.GetBytes(string.Concat(rows) + (kind == "binary" ? "\u00ff\u00ff" : "\\.\nlater\n\n"));
        for (var size = 1; size <= data.Length; size++)
        {
            var (pieces, taken) = (new CopyPieces(new CopyFormat(kind, ',', "", false, '"', '"', false)), new List<string>());
            foreach (var message in data.Chunk(size))
            {
                pieces.Add(message);
                while (pieces.Rows > 0) taken.Add(Encoding.Latin1.GetString(pieces.Take(1).Data.Span));
            }

            Assert.Equal(rows, taken);
            Assert.Equal(rows.Length, pieces.Rest().LinesBefore);
        }
    }

    /// <summary>The wide rows outgrow a transaction, and must give what the narrow ones give.</summary>
    [Theory]
    [Sampled]
    [InlineData("narrow", 20, 1)]
    [SlowData("wide", 1200, 10_000)]
    public async Task A_large_insert_should_join_the_rows_of_its_table_whole_or_not_at_all(string table, int rows, int width)
    {
        using PgProbe probe = await LogInAsync(kennel.Node.Address), other = await LogInAsync(kennel.Node.Address);
        var count = $"SELECT count(*), max(n), count(DISTINCT id) FROM {table}";
        await probe.AskAsync($"""
            CREATE TABLE {table}_owner (id int PRIMARY KEY); INSERT INTO {table}_owner VALUES (1);
            CREATE TABLE {table} (id serial PRIMARY KEY, n int UNIQUE CHECK (n < 9000), body text, owner int DEFAULT 1 REFERENCES {table}_owner);
            INSERT INTO {table} (n) VALUES (-1), (-2)
            """);
        await probe.AskAsync($"BEGIN; DELETE FROM {table} WHERE n = -1; INSERT INTO {table} (n) VALUES (-3)");
        Assert.True(await CopyAsync(first: 1, "") == $"COPY {rows}; ready T", probe.Complaint);
        Assert.Equal("2|-1|2", await other.RowsAsync(count));
        Assert.True(await probe.AskAsync($"UPDATE {table} SET n = 0 WHERE n = {rows}; COMMIT") == "UPDATE 1; COMMIT; ready I", probe.Complaint);
        var whole = $"{rows + 2}|{rows - 1}|{rows + 2}";
        Assert.Equal(whole, await other.RowsAsync(count));

        foreach (var (last, state, words) in new[] { ("7,x\n", "23505", "(n)=(7)"), ("9000,x\n", "23514", "check"), ("x,x\n", "22P02", $"line {rows + 2}") })
        {
            Assert.Equal($"error {state}; ready I", await CopyAsync(first: 2000, last));
            Assert.Contains(words, probe.Complaint);
        }

        var insert = $"INSERT INTO {table} (n, body, owner) SELECT g, repeat('x', {width}), {{0}} FROM generate_series(2000, {1999 + rows}) g";
        Assert.Equal("error 23503; ready I", await probe.AskAsync(insert.Replace("{0}", "2")));
        Assert.Equal(whole, await other.RowsAsync(count));
        Assert.True(await probe.AskAsync(insert.Replace("{0}", "1")) == $"INSERT 0 {rows}; ready I", probe.Complaint);
        Assert.Equal($"{(2 * rows) + 2}|{1999 + rows}|{(2 * rows) + 2}", await other.RowsAsync(count));

        Task<string> CopyAsync(int first, string last)
        {
            var data = "n,body\n" + string.Concat(Enumerable.Range(first, rows).Select(n => $"{n},\"\n{new string('x', width)}\"\n")) + last;
            var messages = Encoding.UTF8.GetBytes(data).Chunk(60_000).Select(bytes => Message('d', bytes));
            return probe.SendAsync([Message('Q', $"COPY {table} (n, body) FROM STDIN CSV HEADER"), .. messages, Message('c')]);
        }
    }

    [LongRunFact]
    [StartsProcesses]
    public async Task A_million_rows_should_load_in_a_small_heap_and_leave_nothing_after_a_kill()
    {
        await using var node = new HostProcess(Loopback.TakePrefix() + ".1", ("POSTGRES_PORT", "5432"), ("DOTNET_GCHeapHardLimit", "0x10000000"));
        await node.StartAndWaitAsync();
        using (var probe = await LogInAsync(node.Address))
        {
            await probe.AskAsync("CREATE TABLE many (id int, name text); INSERT INTO many VALUES (0, 'first'); COMMIT; BEGIN");
            Assert.True(await CopyAsync(probe, 100_000) == "COPY 100000; ready T", probe.Complaint);
            await node.KillAsync();
        }

        await node.StartAndWaitAsync();
        using var again = await LogInAsync(node.Address);
        Assert.Equal("1", await again.RowsAsync("SELECT count(*) FROM many"));
        var rows = "seq 1000000 | sed \"s/.*/&\\trow &/\"";
        Assert.Equal("COPY 1000000", (await Kennel.RunAsync(node.Address, "sh", "-c", $"{rows} | psql -Xc 'COPY many FROM STDIN'")).Trim());
        Assert.Equal("1000001|500000500000", await again.RowsAsync("SELECT count(*), sum(id) FROM many"));

        static Task<string> CopyAsync(PgProbe probe, int count) => probe.SendAsync(
            Message('Q', "COPY many FROM STDIN"), Message('d', Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat("1\tone\n", count)))), Message('c'));
    }
}
