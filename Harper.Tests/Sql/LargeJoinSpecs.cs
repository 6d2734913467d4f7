using System.Text.Json;
using Harper.Actors.Operations;
using Harper.Core.Memory;
using Harper.Core.Permissions;
using Harper.Core.Reading;
using Harper.Core.Sql;
using Harper.Core.Storage.Layout;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Sql;

/// <summary>Proves with the usual thresholds that joins of a large table take their short ways, within roles, times of expiry and deadlines.</summary>
public sealed class LargeJoinSpecs
{
    private const int Sales = 3000;

    [Fact]
    public async Task No_step_should_hand_on_the_rows_that_a_small_side_rules_out()
    {
        var memory = new MemoryBudget(64 << 20);
        using var sql = await ShopAsync(new OperationSettings { Memory = memory, ReadDeadline = Wait.Deadline });
        foreach (var (from, count) in ((string, int)[])
        [
            ("sale s, shop p WHERE (s.shop = p.id AND p.town = 1 AND s.n = 0) OR (p.id = s.shop AND p.town = 2 AND s.n = 1)", 40),
            ("sale s JOIN shop p ON p.id = s.shop JOIN shop near ON near.id = p.town WHERE near.town = 7", 60),
            ("sale s WHERE EXISTS (SELECT * FROM shop p WHERE p.id = s.shop AND p.town = 7)", 60),
            ("shop p WHERE NOT EXISTS (SELECT * FROM sale s WHERE s.shop = p.id AND s.id < 90)", 10),
            ("shop p WHERE NOT EXISTS (SELECT * FROM sale s WHERE s.shop = p.id AND CAST(s.id AS INT) < 90)", 10),
            ("shop p WHERE EXISTS (SELECT * FROM sale s WHERE s.shop = p.id AND s.id < 90 AND EXISTS (SELECT * FROM shop q WHERE q.id = s.n + 98))", 60),
            ("shop p WHERE (SELECT COUNT(*) FROM sale s WHERE s.shop = p.id AND s.id < 90) = 0", 10),
            ("shop p WHERE (SELECT COUNT(*) FROM sale s WHERE s.shop = p.id AND s.id < 90 GROUP BY s.shop) IS NULL", 10),
            ("shop p WHERE (SELECT MAX(s.id) - s.shop FROM sale s WHERE s.shop = p.id AND s.id < 230 GROUP BY s.shop HAVING COUNT(*) = 2) = 100", 70),
            ("shop p WHERE EXISTS (SELECT 1 FROM sale s WHERE s.shop = p.id AND s.id < 130 GROUP BY s.shop HAVING COUNT(*) > 1)", 30),
            ("shop p WHERE NOT EXISTS (SELECT SUM(n) FROM sale s WHERE s.shop = p.id AND s.id < 90 GROUP BY s.shop HAVING SUM(n) = 1)", 70),
        ])
        {
            var steps = (await sql.CallAsync($"EXPLAIN ANALYZE SELECT COUNT(*) FROM {from}")).Body!.AsArray();
            Assert.True(steps.All(step => (step!["rows"]?.GetValue<int>() ?? 0) <= 100 && $"{step["step"]}" != "sub-select"), $"{from}\n{steps}");
            Assert.Equal((from, $"{count}"), (from, await sql.RunAsync($"SELECT COUNT(*) FROM {from}")));
        }

        Assert.Equal(("1", 1), await CountingHost.RunAsync(sql, "SELECT n FROM (SELECT id, SUM(n) AS n FROM sale GROUP BY id) t WHERE id = 7"));
        Assert.Equal(("7", 2), await CountingHost.RunAsync(sql, "SELECT id FROM shop WHERE id = 7 AND town IN (SELECT id FROM sale)"));
        Assert.Equal(0, memory.Used);
    }

    [Fact]
    public async Task A_joined_SELECT_should_make_only_the_rows_that_a_page_has_keys_for()
    {
        using var sql = await ShopAsync(new OperationSettings { ReadDeadline = Wait.Deadline });
        const string query = "SELECT t.id, s.town FROM (SELECT id FROM shop ORDER BY town DESC LIMIT 20) t "
            + "LEFT JOIN (SELECT s.id, p.town FROM sale s JOIN shop p ON p.id = s.shop) s ON s.id = t.id ORDER BY t.id";
        Assert.Contains("'left join','s','its rows, matched by hash, for the keys of the rows so far", await sql.RunAsync($"EXPLAIN {query}"));
        Assert.Equal(string.Join(';', Enumerable.Range(0, 100).Where(id => id % 50 >= 40).Select(id => $"{id},{id % 50}")), await sql.RunAsync(query));
    }

    [Fact]
    public async Task Two_readers_of_a_name_that_depends_on_the_outer_row_should_each_keep_their_batches()
    {
        using var sql = await ShopAsync(new OperationSettings { ReadDeadline = Wait.Deadline });
        const string pairs = "WITH c AS (SELECT id, shop, n FROM sale WHERE shop = p.id) SELECT COUNT(*) FROM c a JOIN c b ON a.id = b.shop";
        var (answer, searches) = await CountingHost.SearchesAsync(sql, $"SELECT SUM(({pairs})) FROM shop p");
        Assert.Equal($"{Sales}", answer);
        Assert.InRange(searches, 2, 20);
    }

    [Fact]
    public async Task Kept_columns_should_show_no_hidden_attribute_and_no_expired_record()
    {
        const string joined = "SELECT COUNT(*) FROM sale a WHERE EXISTS (SELECT * FROM sale b WHERE b.id = a.shop AND b.# >= 0)";
        var clerk = new Caller("sue", SuperUser: false)
        {
            Role = RolePermissionReader.Read(JsonElement.Parse("""
                {"data":{"tables":{"sale":{"read":true,"insert":false,"update":false,"delete":false,"attribute_permissions":[
                  {"attribute_name":"shop","read":true,"insert":false,"update":false}]}}}}
                """)),
        };
        using var sql = await ShopAsync(new OperationSettings { ReadDeadline = Wait.Deadline });
        Assert.Equal($"{Sales}", await sql.RunAsync(joined.Replace("#", "n")));
        Assert.Equal(403, (await sql.CallAsync(joined.Replace("#", "n"), caller: clerk)).Status);
        var expiresAt = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() + 300;
        await sql.Node.DoAsync(JsonSerializer.Serialize(new { operation = "upsert", table = "sale", records = new[] { new { id = 5 } }, expiresAt }));
        await Wait.UntilAsync(async () => await sql.RunAsync(joined.Replace("#", "shop"), caller: clerk) == $"{Sales - 30}", "the record has no partners");
    }

    [Fact]
    public async Task An_endless_join_of_blocks_should_end_at_its_deadline()
    {
        using var sql = await ShopAsync(new OperationSettings { ReadDeadline = TimeSpan.FromMilliseconds(200) });
        Assert.Equal(504, (await sql.CallAsync("SELECT COUNT(*) FROM sale a JOIN sale b USING (n) JOIN sale c USING (n) JOIN sale d USING (n)")).Status);
    }

    [Fact]
    public void A_packed_column_should_give_back_every_value_as_it_was_stored()
    {
        var random = new Random(3);
        Func<object?>[] kinds =
        [
            () => null, () => random.Next(200) - 50d, () => random.Next(60_000) / 100d, () => random.Next() / -10_000d, () => random.NextDouble(),
            () => 9e15 + random.Next(9), () => 1e15 - random.Next(), () => double.PositiveInfinity, () => new SqlDate(random.Next(-9, 900) * 86_400_000d),
            () => new SqlDate(1.7e12 + random.Next()), () => $"{random.Next(9)}", () => $"{random.Next()}", () => new object?[] { true },
        ];
        foreach (var (one, other) in kinds.SelectMany(one => kinds.Select(other => (one, other))))
        {
            var values = Enumerable.Range(0, 300).Select(row => row % 7 == 0 ? one() : other()).ToArray();
            var (stored, back, numbers) = (values.SelectMany(value => SqlCodec.Encode(value).ToArray()).ToArray(), new ByteBuilder(), new double[300]);
            var column = BlockColumn.Of(stored, values.Length);
            for (var row = 0; row < values.Length; row++) column.TryWrite(row, back);
            Assert.True(back.Written.SequenceEqual(stored), $"{values[0]} among {values[1]}");
            if (column is not NumberColumn packed) continue;
            packed.Read([.. Enumerable.Range(0, values.Length)], numbers, areAll: true);
            Assert.Equal(values.Select(value => SqlValue.Number(value) ?? double.NaN), numbers);
        }
    }

    private static async Task<SqlNode> ShopAsync(OperationSettings settings)
    {
        var sql = new SqlNode(settings);
        await sql.DeclareAsync("type sale @table { id: Int @primaryKey shop: Int n: Int } type shop @table { id: Int @primaryKey town: Int }");
        await sql.FillAsync("sale", JsonSerializer.Serialize(Enumerable.Range(0, Sales).Select(id => new { id, shop = id % 100, n = id % 3 })));
        await sql.FillAsync("shop", JsonSerializer.Serialize(Enumerable.Range(0, 100).Select(id => new { id, town = id % 50 })));
        return sql;
    }
}
