namespace Harper.Tests.Simulation;

/// <summary>
/// Draws the transactions of an order system. The seed decides whether triggers keep a journal and totals, and whether the foreign key is deferred.
/// </summary>
internal sealed class OrderGenerator(SimulatedCluster cluster)
{
    public static readonly string[] Tables = ["regions", "sales", "lines", "journal", "jobs", "tickets"];

    private const int Regions = 2, Orders = 3, LinesPerOrder = 4;

    private const string Function = """
        CREATE OR REPLACE FUNCTION book() RETURNS trigger LANGUAGE plpgsql AS $$
        DECLARE change int := coalesce(new.amount, 0) - coalesce(old.amount, 0);
        BEGIN
            INSERT INTO journal (stamp, change) VALUES (coalesce(new.stamp, old.stamp), change);
            UPDATE regions SET total = total + change WHERE id = coalesce(new.region, old.region);
            RETURN NULL;
        END $$
        """;

    private const string Triggers = $"""
        {Function};
        CREATE OR REPLACE TRIGGER book AFTER INSERT OR DELETE OR UPDATE OF amount ON lines FOR EACH ROW EXECUTE FUNCTION book()
        """;

    /// <summary>The first column is the position in <see cref="Tables"/>.</summary>
    private const string AllRows = "SELECT 0, id, total, 0, 0, 0 FROM regions UNION ALL SELECT 1, region, id, 0, 0, 0 FROM sales"
        + " UNION ALL SELECT 2, region, order_id, number, amount, stamp FROM lines UNION ALL SELECT 3, id, stamp, change, 0, 0 FROM journal"
        + " UNION ALL SELECT 4, id, stamp, 0, 0, 0 FROM jobs UNION ALL SELECT 5, number, 0, 0, 0, 0 FROM tickets";

    private static readonly string[] Violations = ["23505", "23503"];

    private readonly bool _defersForeignKey = cluster.Setup.Pick("deferred foreign key", false, false, true);
    private readonly int _busyOrders = cluster.Setup.Pick("busy orders", 1, Orders);
    private int _stamps, _columns;

    public static SqlStatement Audit => new OrderStatement.ReadAll(AllRows);

    public bool HasTriggers { get; } = cluster.Setup.Pick("triggers", true, false);

    public string Schema => $"""
        CREATE TABLE IF NOT EXISTS regions (id int PRIMARY KEY, total int NOT NULL);
        CREATE TABLE IF NOT EXISTS sales (region int, id int, PRIMARY KEY (region, id));
        CREATE TABLE IF NOT EXISTS lines (region int, order_id int, number int, amount int NOT NULL, stamp int NOT NULL,
            PRIMARY KEY (region, order_id, number),
            FOREIGN KEY (region, order_id) REFERENCES sales ON DELETE CASCADE ON UPDATE CASCADE {Deferral});
        CREATE TABLE IF NOT EXISTS journal (id serial PRIMARY KEY, stamp int, change int);
        CREATE TABLE IF NOT EXISTS jobs (id serial PRIMARY KEY, stamp int);
        CREATE TABLE IF NOT EXISTS tickets (number int);
        INSERT INTO regions VALUES (0, 0), (1, 0) ON CONFLICT DO NOTHING;
        {(HasTriggers ? Triggers : "")}
        """;

    private string Deferral => _defersForeignKey ? "DEFERRABLE INITIALLY DEFERRED" : "";

    private Random Chance => cluster.Chance;

    public SqlTransaction Transaction() => Chance.Next(12) switch
    {
        0 => new(Any(Enum.GetValues<SqlMode>()), [Audit]),
        1 => ReadWithCursor(),
        2 => DrawTicket(),
        < 6 => Write(NewOrder()),
        _ => Write([.. Enumerable.Range(0, Chance.Next(1, 4)).Select(_ => Change())]),
    };

    public SqlTransaction SchemaChange()
    {
        var table = Any(["sales", "lines", "jobs"]);
        var text = Chance.Next(6) switch
        {
            0 => $"CREATE INDEX {Any(["", "CONCURRENTLY "])}IF NOT EXISTS lines_index ON lines (stamp)",
            1 => "DROP INDEX IF EXISTS lines_index",
            2 when HasTriggers => Function,
            3 => "ALTER SEQUENCE jobs_id_seq " + Any(["INCREMENT 1", "INCREMENT 2", "CACHE 1", "CACHE 3"]),
            _ => $"ALTER TABLE {table} ADD COLUMN c{++_columns} int DEFAULT 1",
        };
        return new(SqlMode.Autocommit, [new SqlStatement.Ddl(text) { Errors = ["55000"] }]);
    }

    private static SqlStatement Statement(string text) => new(text) { Errors = Violations };

    private T Any<T>(T[] items) => items[Chance.Next(items.Length)];

    private SqlTransaction ReadWithCursor() => new(SqlMode.ReadCommitted,
        [new SqlStatement($"DECLARE c CURSOR FOR {AllRows}"), new OrderStatement.ReadAll("FETCH 3 c"), new OrderStatement.ReadAll("FETCH ALL c")]);

    /// <summary>No constraint and no row lock keeps two tickets apart, only the advisory lock.</summary>
    private static SqlTransaction DrawTicket() => new(SqlMode.ReadCommitted,
        [new SqlStatement("SELECT pg_advisory_xact_lock(7)"), new SqlStatement("INSERT INTO tickets SELECT count(*) + 1 FROM tickets")]);

    private SqlTransaction Write(List<SqlStatement> plan)
    {
        var mode = Any([SqlMode.Autocommit, SqlMode.ReadCommitted, SqlMode.ReadCommitted, SqlMode.RepeatableRead, SqlMode.Serializable]);
        if (mode == SqlMode.Autocommit) return new(mode, [Any([.. plan])]);
        if (Chance.Next(3) == 0)
        {
            plan.Insert(Chance.Next(plan.Count), SqlStatement.Savepoint);
            if (Chance.Next(2) == 0) plan.AddRange([SqlStatement.RollBackToSavepoint, Change()]);
        }

        return new(mode, plan)
        {
            Ending = Chance.Next(10) == 0 ? Any([SqlEnding.Rollback, SqlEnding.Disconnect]) : SqlEnding.Commit,
            CommitErrors = _defersForeignKey ? ["23503"] : [],
        };
    }

    private List<SqlStatement> NewOrder()
    {
        var (region, order) = (Chance.Next(Regions), Chance.Next(_busyOrders));
        var conflict = Any(["", " ON CONFLICT DO NOTHING"]);
        List<SqlStatement> plan = [Statement($"INSERT INTO sales (region, id) VALUES ({region}, {order}){conflict}"), AddLines(region, order)];
        if (_defersForeignKey && Chance.Next(2) == 0) plan.Reverse();
        return plan;
    }

    private SqlStatement Change()
    {
        var (region, order, number) = (Chance.Next(Regions), Chance.Next(_busyOrders), Chance.Next(LinesPerOrder));
        var (ofOrder, lines) = ($"region = {region} AND id = {order}", $"region = {region} AND order_id = {order}");
        return Chance.Next(12) switch
        {
            < 2 => AddLines(region, order),
            2 => Statement($"UPDATE lines SET amount = amount + 1 WHERE {lines}"),
            3 => Statement($"UPDATE lines SET amount = amount + 1 WHERE {lines} AND number = {number}"),
            4 => Statement($"UPDATE lines SET number = {Chance.Next(LinesPerOrder)} WHERE {lines} AND number = {number}"),
            5 => Statement($"DELETE FROM lines WHERE {lines} AND number <= {number}"),
            6 => Statement($"DELETE FROM sales WHERE {ofOrder}"),
            7 => Statement($"UPDATE sales SET id = {Chance.Next(Orders)} WHERE {ofOrder}"),
            < 10 => new OrderStatement.AddJob($"INSERT INTO jobs (stamp) VALUES ({++_stamps}) RETURNING id", _stamps),
            _ => new OrderStatement.TakeJob("DELETE FROM jobs WHERE id = (SELECT id FROM jobs ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING stamp"),
        };
    }

    private OrderStatement.AddLines AddLines(int region, int order)
    {
        const string Columns = "lines (region, order_id, number, amount, stamp)";
        const string Upsert = "ON CONFLICT (region, order_id, number) DO UPDATE SET amount = lines.amount + excluded.amount";
        var (first, count) = (Chance.Next(LinesPerOrder), Any([1, 1, 2, LinesPerOrder]));
        int[] stamps = [.. Enumerable.Range(0, count).Select(_ => ++_stamps)];
        var rows = stamps.Select((stamp, place) => $"{region},{order},{(first + place) % LinesPerOrder},{Chance.Next(1, 9)},{stamp}").ToList();
        var insert = $"INSERT INTO {Columns} VALUES ({string.Join("), (", rows)})";
        return Chance.Next(5) switch
        {
            0 => new($"COPY {Columns} FROM STDIN (FORMAT csv)", stamps) { Input = string.Join('\n', rows), Errors = Violations },
            1 or 2 => new($"{insert} {Upsert}", stamps, IsUpsert: true) { Errors = ["23503"] },
            _ => new(insert, stamps) { Errors = Violations },
        };
    }
}
