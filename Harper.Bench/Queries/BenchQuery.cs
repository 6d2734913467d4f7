using System.Text.Json;

namespace Harper.Bench.Queries;

/// <summary>One question, as each system is asked it.</summary>
/// <param name="Ours">An operation in JSON, or the path of a REST request.</param>
internal sealed record BenchQuery(string Name, string Ours, string Postgres)
{
    public bool IsRest => Ours[0] == '/';

    /// <summary>Without an order, PostgreSQL may give its rows in any.</summary>
    public bool IsOrdered => Postgres.Contains("ORDER BY", StringComparison.Ordinal);

    /// <summary>Our LIKE ignores case, as ILIKE does in PostgreSQL.</summary>
    public static BenchQuery Sql(string name, string statement) =>
        new(name, JsonSerializer.Serialize(new { operation = "sql", sql = statement }), statement.Replace(" LIKE ", " ILIKE ", StringComparison.Ordinal));

    public static BenchQuery[] All(int rows)
    {
        var (middle, email) = (rows / 2, QueryTables.Email(rows / 3, rows));
        const string search = """{"operation":"search_by_conditions","database":"data","table":"item","get_attributes":["id","score"],"conditions":""";
        const string open = """{"attribute":"status","comparator":"equals","value":"open"}""";
        return
        [
            Sql("key", $"SELECT id, email, score FROM item WHERE id = {middle}"),
            Sql("count", "SELECT COUNT(*) FROM item"),
            Sql("count-index", "SELECT COUNT(*) FROM item WHERE status = 'open'"),
            Sql("max", "SELECT MAX(score) FROM item"),
            Sql("group-few", "SELECT kind, COUNT(*), AVG(price) FROM item GROUP BY kind ORDER BY kind"),
            Sql("group-many", "SELECT owner, SUM(price) AS total FROM item GROUP BY owner ORDER BY total DESC, owner LIMIT 10"),
            Sql("top-number-desc", "SELECT id, score FROM item ORDER BY score DESC LIMIT 10"),
            Sql("top-number", "SELECT id, score FROM item ORDER BY score LIMIT 10"),
            Sql("top-text", "SELECT id, email FROM item ORDER BY email LIMIT 10"),
            Sql("top-plain", "SELECT id, price FROM item ORDER BY price DESC, id LIMIT 10"),
            Sql("range-own-order", $"SELECT id, score FROM item WHERE score > {middle} ORDER BY score LIMIT 10"),
            Sql("range-other-order", $"SELECT id, score FROM item WHERE score > {rows / 10} ORDER BY id LIMIT 10"),
            Sql("filter-order", "SELECT id, score FROM item WHERE status = 'open' ORDER BY score DESC LIMIT 10"),
            Sql("and-narrow-text", $"SELECT id FROM item WHERE email = '{email}' AND status = 'open'"),
            Sql("and-wide-text", $"SELECT id FROM item WHERE status = 'open' AND email = '{email}'"),
            Sql("and-narrow-number", "SELECT id FROM item WHERE owner = 77 AND status = 'open'"),
            Sql("and-keys", "SELECT id FROM item WHERE id IN (5, 6, 7) AND status = 'open'"),
            Sql("offset", $"SELECT id, email FROM item ORDER BY id LIMIT 10 OFFSET {rows * 4 / 5}"),
            Sql("join-one", "SELECT i.id, p.name FROM item i JOIN person p ON p.id = i.owner WHERE i.owner = 77"),
            Sql("join-second", "SELECT i.id, p.name FROM item i JOIN person p ON p.id = i.owner WHERE p.id = 77"),
            Sql("join-tenth", "SELECT p.city, COUNT(*), SUM(i.price) FROM item i JOIN person p ON p.id = i.owner GROUP BY p.city ORDER BY p.city"),
            Sql("join-all", "SELECT COUNT(*), SUM(b.price) FROM item a JOIN item b ON b.id = a.parent"),
            Sql("like-prefix", "SELECT id FROM item WHERE email LIKE 'user0001234%'"),
            Sql("like-infix", "SELECT COUNT(*) FROM item WHERE note LIKE '%Number 123%'"),
            new("describe", """{"operation":"describe_table","database":"data","table":"item"}""",
                "SELECT attname::text FROM pg_attribute a JOIN pg_class c ON c.oid = a.attrelid WHERE c.relname = 'item' AND attnum > 0"),
            new("search-and", $$"""{{search}}[{{open}},{"attribute":"email","comparator":"equals","value":"{{email}}"}]}""",
                $"SELECT id, score FROM item WHERE status = 'open' AND email = '{email}'"),
            new("search-order", $$"""{{search}}[{{open}}],"sort":{"attribute":"score","descending":true},"limit":10}""",
                "SELECT id, score FROM item WHERE status = 'open' ORDER BY score DESC LIMIT 10"),
            new("rest-top", "/item/?select(id,email)&sort(email)&limit(10)", "SELECT id, email FROM item ORDER BY email LIMIT 10"),
            new("rest-prefix", "/item/?email=sw=user000123&select(id,email)", "SELECT id, email FROM item WHERE email LIKE 'user000123%'"),
            new("rest-offset", $"/item/?select(id,score)&sort(score)&limit({rows * 4 / 5},{(rows * 4 / 5) + 10})",
                $"SELECT id, score FROM item ORDER BY score LIMIT 10 OFFSET {rows * 4 / 5}"),
        ];
    }
}
