namespace Harper.Tests.Postgres;

/// <summary>
/// Makes up changes of schema, writes and transactions over a few names, so that they often meet. No statement depends on the order in which rows are stored.
/// </summary>
internal sealed class HistoryDice(int seed)
{
    private readonly Random _random = new(seed);

    private string Table => Pick("p", "p", "p", "q", "q", "q", "r");

    private string Column => Pick("a", "a", "b", "b", "c", "c", "d");

    private string Number => Pick("1", "2", "3", "4", "5", "6");

    private string Value => _random.Next(8) == 0 ? "NULL" : $"'{Number}'";

    private string Type => Pick("int", "int", "int", "bigint", "text", "numeric(4, 1)");

    private string Cascade => Pick("", " CASCADE");

    private string Actions => $"ON DELETE {Pick("CASCADE", "SET NULL", "NO ACTION")} ON UPDATE {Pick("CASCADE", "NO ACTION")}";

    public static IEnumerable<string> Beginning =>
    [
        "DROP SCHEMA public CASCADE; CREATE SCHEMA public", "CREATE TABLE p (a int PRIMARY KEY, b int, c int)",
        "CREATE TABLE q (a int, b int REFERENCES p ON DELETE CASCADE ON UPDATE CASCADE, c int)",
        "INSERT INTO p VALUES (1, 1, 1), (2, 2, 1), (3, 3, NULL); INSERT INTO q VALUES (1, 1, 4), (2, 1, 5), (3, 2, 6)",
    ];

    /// <param name="state">As the server has told it: idle, in a transaction, or in a failed one.</param>
    public string Next(char state) => (state, _random.Next(20)) switch
    {
        ('E', var roll) => roll < 19 ? "ROLLBACK TO s" : "ROLLBACK",
        ('I', < 6) => "BEGIN; SAVEPOINT s",
        ('T', < 2) => "COMMIT",
        ('T', 2) => Pick("ROLLBACK", "ROLLBACK TO s"),
        (_, var roll) => (roll < 12 ? Write() : Definition()) + (state == 'T' && roll % 4 > 0 ? "; SAVEPOINT s" : ""),
    };

    private string Pick(params string[] choices) => choices[_random.Next(choices.Length)];

    private string Write() => _random.Next(6) switch
    {
        0 => $"DELETE FROM {Table} WHERE {Column} = '{Number}'",
        1 or 2 => $"UPDATE {Table} SET {Column} = {Value} WHERE {Column} = '{Number}'",
        3 => $"INSERT INTO {Table} ({Column}) VALUES ({Value})",
        _ => $"INSERT INTO {Table} VALUES ({Value}, {Value})",
    };

    private string Definition() => _random.Next(24) switch
    {
        0 or 1 => $"CREATE TABLE {Table} (a {Type}{Pick("", " PRIMARY KEY", " UNIQUE")}, b {Type} DEFAULT {Number}, c int)",
        2 => Pick($"DROP TABLE {Table}{Cascade}", $"CREATE TABLE {Table} AS TABLE {Table}"),
        3 => $"TRUNCATE {Table}{Cascade}",
        4 => $"ALTER TABLE {Table} RENAME TO {Table}",
        5 or 6 => $"ALTER TABLE {Table} RENAME {Column} TO {Pick("a", "b", "c", "d", "d")}",
        7 => $"CREATE {Pick("", "UNIQUE ")}INDEX ON {Table} ({Column}){Pick("", $" WHERE {Column} IS NOT NULL")}",
        8 => $"CREATE VIEW {Pick("v", "w")} AS SELECT {Pick("*", Column)} FROM {Pick(Table, Table, "v")}",
        9 => $"DROP VIEW {Pick("v", "w")}{Cascade}",
        _ => Alteration(Table),
    };

    private string Alteration(string table) => $"ALTER TABLE {table} {Step(table)}";

    private string Step(string table) => _random.Next(13) switch
    {
        0 or 1 => $"ADD {Pick("b", "c", "d", "d")} {Type}{Pick("", "", $" DEFAULT {Number}", $" NOT NULL DEFAULT {Number}")}",
        2 => $"DROP {Column}{Cascade}",
        3 or 4 when (Column, Type) is var (column, type) => $"ALTER {column} TYPE {type}{Pick("", $" USING {column}::numeric::int + 1")}",
        5 => $"ALTER {Column} {Pick("SET", "DROP")} NOT NULL",
        6 => $"ALTER {Column} {Pick($"SET DEFAULT {Number}", "DROP DEFAULT")}",
        7 => $"ADD {Pick("PRIMARY KEY", "UNIQUE")} ({Pick(Column, Column, "a, b")})",
        8 => $"ADD CHECK ({Column}::numeric <> {Number})",
        9 or 10 => $"ADD FOREIGN KEY ({Column}) REFERENCES {Table} {Actions}",
        _ => $"DROP CONSTRAINT {table}_{Pick("pkey", "b_fkey", $"{Column}_fkey", $"{Column}_key", $"{Column}_check")}{Cascade}",
    };
}
