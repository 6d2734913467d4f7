namespace Harper.Tests.Postgres;

/// <summary>Generates the statements of one session. There are so few keys and values that sessions collide often.</summary>
internal sealed class LockWorkload(string level)
{
    /// <summary>The indexes make PostgreSQL visit children in key order, which decides whom a statement waits for first.</summary>
    public const string Schema = """
        DROP TABLE IF EXISTS kept, cascaded, parent;
        CREATE TABLE parent (id int PRIMARY KEY, u text UNIQUE, n int);
        CREATE TABLE cascaded (id int PRIMARY KEY, parent int REFERENCES parent ON DELETE CASCADE);
        CREATE TABLE kept (id int PRIMARY KEY, parent int REFERENCES parent);
        CREATE INDEX ON kept (parent, id); CREATE INDEX ON cascaded (parent, id)
        """;

    public const string Reset = """
        DELETE FROM kept; DELETE FROM cascaded; DELETE FROM parent;
        INSERT INTO parent VALUES (1, 'a', 0), (2, 'b', 0); INSERT INTO kept VALUES (1, 1); INSERT INTO cascaded VALUES (1, 2)
        """;

    public const string AllRows = "TABLE parent ORDER BY id; TABLE kept ORDER BY id; TABLE cascaded ORDER BY id";

    private static readonly string[] RowLocks = ["UPDATE", "NO KEY UPDATE", "SHARE", "KEY SHARE"];

    private bool _hasDeleted;

    /// <param name="status">That of the session's last ReadyForQuery message: idle, in a transaction, or failed.</param>
    /// <param name="unusedKey">A key that no other statement has.</param>
    public string Next(Random random, char status, int unusedKey)
    {
        if (status == 'E') return "ROLLBACK";
        if (status == 'T' && random.Next(6) == 0) return random.Next(4) == 0 ? "ROLLBACK" : "COMMIT";
        if (status == 'I') _hasDeleted = false;
        if (status == 'I' && random.Next(2) == 0) return $"BEGIN ISOLATION LEVEL {level}";
        var statement = Statement(random, unusedKey);
        _hasDeleted |= statement.StartsWith("DELETE", StringComparison.Ordinal);
        return statement;
    }

    private string Statement(Random random, int unusedKey)
    {
        var (key, childKey) = (random.Next(1, 4), random.Next(1, 3));
        var value = $"'{(char)('a' + random.Next(4))}'";
        var child = random.Next(2) == 0 ? "kept" : "cascaded";

        // A waiter finds a row that was deleted and inserted again, which PostgreSQL skips. The reference lists that difference.
        var newKey = _hasDeleted || random.Next(3) == 0 ? unusedKey : key;
        var insert = $"INSERT INTO parent VALUES ({newKey}, {value}, 0)";
        var arbiter = random.Next(2) == 0 ? "id" : "u";
        return random.Next(16) switch
        {
            0 => $"SELECT * FROM parent WHERE id = {key}",
            1 => $"TABLE {child} ORDER BY id",
            2 => $"SELECT * FROM parent WHERE id = {key} FOR {RowLocks[random.Next(RowLocks.Length)]}",
            3 => insert,
            4 => $"{insert} ON CONFLICT ({arbiter}) DO NOTHING",
            5 => $"INSERT INTO parent VALUES ({unusedKey}, {value}, 0) ON CONFLICT DO NOTHING",
            6 => $"{insert} ON CONFLICT ({arbiter}) DO UPDATE SET n = parent.n + 1 RETURNING *",
            7 => $"{insert} ON CONFLICT (id) DO UPDATE SET u = excluded.u, n = parent.n + 1 WHERE parent.n < 1",
            8 => $"UPDATE parent SET n = n + 1 WHERE id = {key} RETURNING n",
            9 => $"UPDATE parent SET u = {value}, n = n + 1 WHERE id = {key}",
            10 or 11 => $"DELETE FROM parent WHERE id = {key}",
            12 or 13 => $"INSERT INTO {child} VALUES ({newKey}, {random.Next(1, 4)})",
            14 => $"UPDATE {child} SET parent = {key} WHERE id = {childKey}",
            _ => $"DELETE FROM {child} WHERE id = {childKey}",
        };
    }
}
