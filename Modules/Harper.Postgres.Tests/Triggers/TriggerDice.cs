namespace Harper.Tests.Postgres;

/// <summary>Generates triggers on a parent and a child table, and writes that fire them. It uses the functions of <c>log.sql</c>.</summary>
internal sealed class TriggerDice(int seed)
{
    private const int Triggers = 9, Writes = 14;

    private static readonly string[] Operations = ["INSERT", "UPDATE", "DELETE"];

    private readonly Random _random = new(seed);

    public IEnumerable<string> Script()
    {
        yield return "DROP TABLE IF EXISTS c, t; CREATE TABLE t (id int PRIMARY KEY, n int NOT NULL CHECK (n < 40), p int);"
            + $"CREATE TABLE c (id int PRIMARY KEY, n int, p int UNIQUE REFERENCES t ON DELETE {Action()} ON UPDATE {Action()});"
            + "INSERT INTO t SELECT i, i, i FROM generate_series(1, 8) i; INSERT INTO c SELECT * FROM t WHERE id % 3 > 0";
        yield return string.Join("; ", Enumerable.Range(0, Triggers).Select(Trigger));
        for (var turn = 0; turn < Writes; turn++) yield return $"/* seed {seed} */ {Write(Pick("t", "t", "c"))} RETURNING *; SELECT flush()";
        yield return "TABLE t ORDER BY id; TABLE c ORDER BY id";
    }

    private string Pick(params string[] choices) => choices[_random.Next(choices.Length)];

    private string Action() => Pick("CASCADE", "CASCADE", "SET NULL", "NO ACTION", "RESTRICT");

    private string Trigger(int number)
    {
        var (table, timing, isRow) = (Pick("t", "t", "c"), Pick("BEFORE", "AFTER"), _random.Next(4) > 0);
        var events = Operations.Where(_ => _random.Next(2) == 0).DefaultIfEmpty("UPDATE").ToList();
        var row = !events.Contains("DELETE") ? "NEW" : events.Contains("INSERT") ? null : "OLD";
        var condition = isRow && row is not null && _random.Next(2) == 0 ? $"WHEN ({row}.n % {_random.Next(2, 6)} = 1)" : "";

        // A child that skips the action of its foreign key would be left an orphan in PostgreSQL.
        var function = Pick(
            "note()", "note()", "look()",
            isRow && row == "NEW" ? $"bump({_random.Next(1, 4)})" : "note('x')",
            condition is not "" && table == "t" ? Pick("skip()", "skip()", "fail()") : "note()",
            timing == "AFTER" && events.Count == 1 ? "list()" : "look()");
        var referencing = function == "list()" ? $"REFERENCING {row} TABLE changed" : "";
        var written = events.Select(one => one == "UPDATE" && referencing is "" ? one + Pick("", "", " OF n", " OF id, p") : one);
        return $"CREATE TRIGGER \"{Pick("A", "m", "z")}{number}\" {timing} {string.Join(" OR ", written)} ON {table} {referencing} "
            + $"FOR EACH {(isRow ? "ROW" : "STATEMENT")} {condition} EXECUTE FUNCTION {function}";
    }

    private string Write(string table)
    {
        var first = _random.Next(1, 11);
        var last = first + _random.Next(3);
        var (insert, range) = ($"INSERT INTO {table} SELECT i, i + 1, i FROM generate_series({first}, {last}) i", $"WHERE id BETWEEN {first} AND {last}");
        return Pick(
            insert,
            $"{insert} ON CONFLICT DO NOTHING",
            $"{insert} ON CONFLICT (id) DO UPDATE SET n = {table}.n + excluded.n WHERE {table}.n % 4 > 0",
            $"UPDATE {table} SET n = n + {_random.Next(5)} {range}",
            $"UPDATE {table} SET {Pick("id = id + 4", "p = NULL", "p = p + 3")} {range}",
            $"DELETE FROM {table} {range}");
    }
}
