namespace Harper.Bench.Scale;

/// <summary>Full scans that compute with numerics, 64-bit integers and jsonb.</summary>
internal sealed class TypedScans : IScaleScenario
{
    private const int Runs = 3;
    private const long FirstReference = 1_500_000_000_000_000_000;

    public string Name => "typed-scans";

    public void Run(ScaleMeter meter, ScaleConnection sql, long size)
    {
        sql.Execute("CREATE TABLE sale (id bigint PRIMARY KEY, at timestamptz, price numeric(10,2), qty int, reference bigint, meta jsonb)");
        sql.Copy("sale", Enumerable.Sequence(0, size - 1, 1L).Select(id => string.Join(
            '\t', id, $"{DateTime.UnixEpoch.AddMinutes(id):O}", $"{id}.25", 4, FirstReference + id,
            $$"""{"tag": "t{{id % 4}}", "n": {{id}}, "sizes": [1, 2]}""") + '\n'));
        meter.Target.Maintain(freesSpace: false);

        var revenue = (2 * size * (size - 1)) + size;
        Scan("sum of numeric products", revenue, "SELECT sum(price * qty)::bigint FROM sale");
        Scan("sum by month", revenue, "SELECT sum(s)::bigint FROM (SELECT sum(price * qty) AS s FROM sale GROUP BY date_trunc('month', at)) m");
        Scan("sort by a numeric product", 0, $"SELECT id FROM sale ORDER BY price * qty DESC OFFSET {size - 1}");
        Scan("distinct 64-bit integers", size, "SELECT count(DISTINCT reference) FROM sale");
        Scan("filter by jsonb ->>", size / 4, "SELECT count(*) FROM sale WHERE meta ->> 'tag' = 't3'");
        Scan("filter by jsonb @>", 1, """SELECT count(*) FROM sale WHERE meta @> '{"n": 0}'""");

        void Scan(string name, long expected, string query) => meter.Repeat($"{name}, {size:n0} rows", Runs, _ => sql.Expect(expected, query));
    }
}
