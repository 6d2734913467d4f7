namespace Harper.Bench.Joins;

/// <summary>Tables, and the queries that are asked of them.</summary>
/// <param name="IsThroughPort">The queries are in PostgreSQL's own SQL and reach a node through that port. DuckDB is not asked.</param>
internal sealed record TradeSet(TradeTable[] Tables, string[] Queries, bool IsThroughPort)
{
    /// <summary>A node gets the tables by CREATE TABLE and COPY, so they are agreed ones.</summary>
    public bool IsMadeBySql { get; init; }

    public static TradeSet Trade(double scale) => new(new TradeTables(scale).All, TradeQueries.All(scale), IsThroughPort: false);

    public static TradeSet Films(double scale) => new(new FilmTables(scale).All, FilmQueries.All, IsThroughPort: true);

    public static TradeSet Shop(double scale) => new(new ShopTables(scale).All, ShopQueries.All, IsThroughPort: true) { IsMadeBySql = true };
}
