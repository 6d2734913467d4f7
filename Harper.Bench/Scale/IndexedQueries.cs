namespace Harper.Bench.Scale;

/// <summary>Queries that need a partial, an expression, a mixed-direction or a GIN index.</summary>
internal sealed class IndexedQueries : IScaleScenario
{
    private const int MaxRuns = 1000;

    private static readonly string[] Indexes =
    [
        "(lower(email))", "((meta->>'ref'))", "USING gin (meta)", "USING gin (tags)", "(balance)", "(token)", "(plan)", "(team, score DESC)",
        "(score) WHERE waiting",
    ];

    public string Name => "indexed-queries";

    public void Run(ScaleMeter meter, ScaleConnection sql, long size)
    {
        var (runs, half) = ((int)Math.Min(size, MaxRuns), size / 2);
        sql.Execute("CREATE TYPE plan AS ENUM ('free', 'enterprise')");
        sql.Execute("CREATE TABLE person (id bigint PRIMARY KEY, email text, meta jsonb, tags text[], balance numeric, token bytea, "
            + "plan plan, team int, score bigint, waiting boolean)");
        sql.Copy("person", Enumerable.Sequence(0, size - 1, 1L).Select(id => string.Join(
            '\t', id, $"P{id}@example.com", $$"""{"ref": "r{{id}}", "kind": "person"}""", $"{{all,t{id}}}", $"{id}.25", $@"\\x{id:x16}",
            id == half ? "enterprise" : "free", id % 10, id, id >= half) + '\n'));
        meter.Measure($"build an expression, partial or GIN index, {size:n0} rows", Indexes.Length, () =>
            Array.ForEach(Indexes, index => sql.Execute($"CREATE INDEX CONCURRENTLY ON person {index}")));
        meter.Target.Maintain(freesSpace: false);
        sql.Execute("ANALYZE person");

        Find("lower(email) =", id => $"lower(email) = 'p{id}@example.com'");
        Find("jsonb ->> =", id => $"meta->>'ref' = 'r{id}'");
        Find("jsonb @>", id => $$"""meta @> '{"ref": "r{{id}}"}'""");
        Find("array @>", id => $"tags @> ARRAY['t{id}']");
        Find("page by numeric", id => $"balance > {id} ORDER BY balance LIMIT 20");
        Find("page by bytea", id => $@"token >= '\x{id:x16}' ORDER BY token LIMIT 20");
        Find("page in mixed directions", id => $"team = {id % 10} AND score <= {id} ORDER BY team, score DESC LIMIT 20");
        Repeat("range of an enum", _ => sql.Expect(half, "SELECT id FROM person WHERE plan > 'free'"));
        Repeat("SKIP LOCKED by a partial index", _ => sql.Expect(half, "SELECT id FROM person WHERE waiting ORDER BY score LIMIT 1 FOR UPDATE SKIP LOCKED"));
        Repeat("join by an expression", id => sql.Expect(id, $"SELECT b.id FROM person a JOIN person b ON lower(b.email) = lower(a.email) WHERE a.id = {id}"));

        void Find(string name, Func<long, string> condition) => Repeat(name, id => sql.Expect(id, $"SELECT id FROM person WHERE {condition(id)}"));

        void Repeat(string name, Action<long> query) => meter.Repeat($"{name}, {size:n0} rows", runs, run => query(run * 7919L % size));
    }
}
