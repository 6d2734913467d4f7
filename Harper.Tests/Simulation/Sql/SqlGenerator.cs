namespace Harper.Tests.Simulation;

/// <summary>
/// Draws transactions on few rows, so that they conflict. With small thresholds, a statement on three rows is a large one. Each seed prefers
/// some kinds of statement, because in an even mix two rare ones would hardly ever meet.
/// </summary>
internal sealed class SqlGenerator(SimulatedCluster cluster)
{
    public static readonly string[] Tables = ["lists", "parent", "child"];

    private const int KeysInUse = 5, AppendsPerKey = 15, Parents = 3, Codes = 6, WriteChoices = 17;
    private const string Upsert = "ON CONFLICT (id) DO UPDATE SET items = lists.items || excluded.items";

    private static readonly string[] Duplicate = ["23505"], NoParent = ["23503"], Busy = ["55P03"], DroppedMeanwhile = ["55000"];

    private readonly List<(string Table, string Name)> _columns = [];
    private readonly int[] _listPercents = cluster.Setup.Pick<int[]>("SQL tables", [0], [100], [0, 50, 100]);
    private readonly int[] _rangeLengths = cluster.Setup.Pick<int[]>("SQL ranges", [1], [1, 1, 1, 2, 4]);
    private readonly SqlMode _usualMode = cluster.Setup.Pick("SQL mode", SqlMode.ReadCommitted, SqlMode.RepeatableRead, SqlMode.Serializable);
    private readonly int _usualModeOdds = cluster.Setup.Vary("SQL mode odds", 2, 1);
    private readonly int _savepointOdds = cluster.Setup.Vary("SQL savepoints always", cluster.Setup.Pick("SQL savepoints", 2, 6), 1);
    private readonly int _ddlOdds = cluster.Setup.Pick("SQL DDL", 4, 20, 100);
    private readonly int _busyParents = cluster.Setup.Pick("SQL parents", 1, Parents);
    private readonly int[] _childCounts = cluster.Setup.Pick<int[]>("SQL children", [1, 1, 3, 6], [1, 6, 6]);
    private readonly int _busyLists = cluster.Setup.Vary("SQL lists", KeysInUse, 2, 3);
    private readonly int[] _favouriteWrites = cluster.Setup.RandomFor("SQL writes").GetItems<int>([.. Enumerable.Range(0, WriteChoices)], 4);
    private readonly bool _polls = cluster.Setup.Has(Feature.LocalQuorum) && cluster.Setup.Pick("SQL polling", false, true);
    private int _appends, _stamps;

    public string Schema => $"""
        CREATE TABLE IF NOT EXISTS lists (id int PRIMARY KEY, items text NOT NULL){Options};
        CREATE TABLE IF NOT EXISTS parent (id int PRIMARY KEY, code int UNIQUE, stamp int){Options};
        CREATE TABLE IF NOT EXISTS child (stamp int PRIMARY KEY, parent int NOT NULL REFERENCES parent ON DELETE CASCADE, n int DEFAULT 0){Options}
        """;

    private string Options => cluster.Setup.Has(Feature.ReadLeases) ? " WITH (read_leases = true)" : "";

    private Random Chance => cluster.Chance;

    /// <summary>Waits for all locks, and reads all rows.</summary>
    public SqlTransaction ReadAll() => new(SqlMode.ReadCommitted,
    [
        new SqlStatement($"LOCK TABLE {string.Join(", ", Tables)}"),
        new SqlStatement.OnLists("SELECT id, items FROM lists", [.. Enumerable.Range(0, (_appends / AppendsPerKey) + (2 * KeysInUse))], Locks: false),
        Audit(),
    ]);

    public SqlTransaction SchemaChange() => new(SqlMode.Autocommit, [Ddl(Any(Tables), mayBeConcurrent: true)]);

    public SqlTransaction Transaction()
    {
        if (_polls && OneIn(2)) return Poll();
        var mode = OneIn(_usualModeOdds) ? _usualMode : Any(Enum.GetValues<SqlMode>());

        // A leased table is invalid while it is written, so it is written less often.
        var isReadOnly = cluster.Setup.Has(Feature.ReadLeases) ? !OneIn(4) : OneIn(4);
        var listPercent = Any(_listPercents);
        if (mode == SqlMode.Autocommit) return new SqlTransaction(mode, [Next()]);

        // The first query takes the snapshot, even if it names no table.
        List<SqlStatement> plan = OneIn(4) ? [new SqlStatement("SELECT 1")] : [];
        var savepoints = 0;
        for (var left = Chance.Next(1, 5); left > 0; left--)
        {
            if (!isReadOnly && OneIn(_savepointOdds))
            {
                plan.Add(SqlStatement.Savepoint);
                savepoints++;
            }

            plan.Add(Next());
            if (plan[^1] is SqlStatement.Write or SqlStatement.OnLists { Locks: true } && OneIn(_ddlOdds))
                plan.Add(Ddl(plan[^1] is SqlStatement.OnLists ? "lists" : Any(["parent", "child"]), mayBeConcurrent: false));
            if (savepoints == 0 || OneIn(3)) continue;
            plan.Add(OneIn(3) ? SqlStatement.Release : SqlStatement.RollBackToSavepoint);
            if (plan[^1] == SqlStatement.Release) savepoints--;
        }

        return new SqlTransaction(mode, plan)
        {
            Ending = OneIn(10) ? Any([SqlEnding.Rollback, SqlEnding.Disconnect]) : SqlEnding.Commit,
            IsReadOnly = isReadOnly,
            ReadsLocally = isReadOnly && OneIn(4),
            HasLockTimeout = !isReadOnly && OneIn(10),
        };

        SqlStatement Next()
        {
            if (Chance.Next(100) < listPercent) return isReadOnly || OneIn(4) ? ReadLists() : LockLists();
            return isReadOnly || OneIn(8) ? Audit() : WriteConstrained();
        }
    }

    /// <summary>A write to one of the lists that an open transaction has read or written. Null if it has used none.</summary>
    public SqlTransaction? ConflictWith(SqlTransaction open)
    {
        var keys = open.Done.Select(done => done.Statement).OfType<SqlStatement.OnLists>().SelectMany(statement => statement.Keys).ToArray();
        if (keys is []) return null;
        var key = Any(keys);
        return new SqlTransaction(SqlMode.Autocommit, [Append([key], $"id = {key}")]);
    }

    /// <summary>Reads so often that a follower takes short read leases.</summary>
    private SqlTransaction Poll() => new(SqlMode.ReadCommitted, [.. Enumerable.Repeat(ReadLists(), 12)]) { IsReadOnly = true };

    private bool OneIn(int odds) => Chance.Next(odds) == 0;

    private T Any<T>(T[] items) => items[Chance.Next(items.Length)];

    /// <summary>The keys move on, so that lists stay short, and some are always missing.</summary>
    private (int[] Keys, string Condition) SomeLists()
    {
        int[] keys = [.. Enumerable.Range((_appends / AppendsPerKey) + Chance.Next(_busyLists), Any(_rangeLengths))];
        return (keys, keys is [var only] ? $"id = {only}" : $"id BETWEEN {keys[0]} AND {keys[^1]}");
    }

    private SqlStatement.OnLists ReadLists()
    {
        var (keys, condition) = SomeLists();
        return new($"SELECT id, items FROM lists WHERE {condition}", keys, Locks: false);
    }

    private SqlStatement.OnLists LockLists()
    {
        var (keys, condition) = SomeLists();
        if (OneIn(5))
        {
            var clause = Any(["UPDATE", "UPDATE", "SHARE", "UPDATE NOWAIT"]);
            return new($"SELECT id, items FROM lists WHERE {condition} FOR {clause}", keys, Locks: true) { Errors = clause == "UPDATE NOWAIT" ? Busy : [] };
        }

        return Append(keys, condition);
    }

    private SqlStatement.OnLists Append(int[] keys, string condition)
    {
        var value = ++_appends;
        var text = OneIn(2) ? $"UPDATE lists SET items = items || ' {value}' WHERE {condition}"
            : keys is [var only] ? $"INSERT INTO lists (id, items) VALUES ({only}, ' {value}') {Upsert}"
            : $"INSERT INTO lists (id, items) SELECT generate_series({keys[0]}, {keys[^1]}), ' {value}' {Upsert}";
        return new($"{text} RETURNING id, items", keys, Locks: true, value);
    }

    private SqlStatement.Audit Audit()
    {
        var (code, parent) = (Chance.Next(Codes), Chance.Next(Parents));
        const string Parts = "SELECT 0, stamp, id, code FROM parent UNION ALL SELECT 1, stamp, parent, n FROM child";
        var text = $"{Parts} UNION ALL SELECT 2, stamp, id, code FROM parent WHERE code = {code}"
            + $" UNION ALL SELECT 3, stamp, parent, n FROM child WHERE parent = {parent}";
        return new(text, code, parent);
    }

    private SqlStatement.Write WriteConstrained()
    {
        var (id, code) = (Chance.Next(_busyParents), Chance.Next(Codes));
        var choice = cluster.Setup.Has(Feature.Swarm) && OneIn(2) ? Any(_favouriteWrites) : Chance.Next(WriteChoices);
        return choice switch
        {
            < 3 => InsertParent(id, code),
            < 5 => InsertAllParents(code),
            < 10 => InsertChildren(id),
            10 or 11 => new($"DELETE FROM parent WHERE id = {id}") { Deleted = [id], Locked = id },
            12 when OneIn(5) => new("TRUNCATE parent, child") { Deleted = [.. Enumerable.Range(0, Parents)] },
            12 when OneIn(2) => new("DELETE FROM parent") { Deleted = [.. Enumerable.Range(0, Parents)] },
            12 => new($"DELETE FROM child WHERE parent = {id}") { Deleted = [id], KeepsParents = true },
            13 => new($"UPDATE parent SET code = {code} WHERE id = {id}") { Errors = Duplicate },
            14 => new($"UPDATE parent SET code = (code + {code}) % {Codes}") { Errors = Duplicate },
            15 => new($"SELECT stamp FROM parent WHERE id = {id} FOR UPDATE") { Locked = id },
            _ => new($"UPDATE child SET n = n + 1 WHERE parent = {id}"),
        };
    }

    private SqlStatement.Write InsertParent(int id, int code)
    {
        var conflict = Any(["", " ON CONFLICT DO NOTHING", " ON CONFLICT (id) DO UPDATE SET code = excluded.code"]);
        var stamp = ++_stamps;
        return new($"INSERT INTO parent (id, code, stamp) VALUES ({id}, {code}, {stamp}){conflict} RETURNING stamp")
        {
            Inserted = [new(stamp, id, IsChild: false)],
            Errors = conflict.EndsWith("NOTHING", StringComparison.Ordinal) ? [] : Duplicate,
        };
    }

    private SqlStatement.Write InsertAllParents(int code)
    {
        var rows = $"SELECT g, (g + {code}) % {Codes}, g + {_stamps + 1} FROM generate_series(0, {Parents - 1}) g";
        return new($"INSERT INTO parent (id, code, stamp) {rows} ON CONFLICT DO NOTHING RETURNING stamp")
        {
            Inserted = [.. Enumerable.Range(0, Parents).Select(id => new StampedRow(++_stamps, id, IsChild: false))],
        };
    }

    private SqlStatement.Write InsertChildren(int parent)
    {
        StampedRow[] children = [.. Enumerable.Range(0, Any(_childCounts)).Select(_ => new StampedRow(++_stamps, parent, IsChild: true))];
        var rows = children is [_] ? $"VALUES ({_stamps}, {parent})" : $"SELECT generate_series({children[0].Stamp}, {_stamps}), {parent}";
        return new($"INSERT INTO child (stamp, parent) {rows} RETURNING stamp") { Inserted = children, Errors = NoParent };
    }

    private SqlStatement.Ddl Ddl(string table, bool mayBeConcurrent)
    {
        var concurrently = mayBeConcurrent && OneIn(2) ? " CONCURRENTLY" : "";
        var columns = table switch { "lists" => "items", "parent" => "stamp", _ => Any(["parent", "parent, n"]) };
        switch (Chance.Next(8))
        {
            case < 2:
                return new($"CREATE INDEX{concurrently} IF NOT EXISTS {table}_index ON {table} ({columns})") { Errors = DroppedMeanwhile };
            case 2:
                return new($"DROP INDEX{concurrently} IF EXISTS {table}_index");
            case 3 when _columns.FindLast(column => column.Table == table).Name is { } last:
                return new($"ALTER TABLE {table} DROP COLUMN IF EXISTS {last}");
            default:
                // A default makes a small table be rewritten.
                _columns.Add((table, $"c{_columns.Count}"));
                return new($"ALTER TABLE {table} ADD COLUMN {_columns[^1].Name} int{(OneIn(4) ? "" : " DEFAULT 1")}");
        }
    }
}
