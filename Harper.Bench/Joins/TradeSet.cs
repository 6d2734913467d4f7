namespace Harper.Bench.Joins;

/// <summary>Tables, and the queries that are asked of them.</summary>
/// <param name="IsThroughPort">The queries are in PostgreSQL's own SQL and reach a node through that port. DuckDB is not asked.</param>
internal sealed record TradeSet(TradeTable[] Tables, string[] Queries, bool IsThroughPort)
{
    public static TradeSet Trade(double scale) => new(new TradeTables(scale).All, TradeQueries.All(scale), IsThroughPort: false);

    public static TradeSet Films(double scale) => new(new FilmTables(scale).All, FilmQueries.All, IsThroughPort: true);
}
