namespace Harper.Tests.Sql;

/// <summary>Draws statements that mean the same here and in SQLite, over the tables a, b and c with the columns id, x and y.</summary>
internal sealed class StatementDice(int seed)
{
    public static readonly string[] Tables = ["a", "b", "c"];

    private readonly Random _random = new(seed);
    private readonly List<string> _common = [];
    private int _names;

    /// <summary>A SELECT whose rows are compared without their order.</summary>
    public string Query()
    {
        var with = With();
        return with + (OneIn(4) ? Combined([], 2) : Select([], 2));
    }

    /// <summary>A SELECT over up to four tables, with ORs across them and sub-selects of the kinds that become joins.</summary>
    public string Joins()
    {
        _common.Clear();
        string[] own = [Name()];
        var from = $"FROM {Source([], 1)} {own[0]}";
        for (var left = _random.Next(4); left > 0; left--)
        {
            var next = Name();
            from += $" {(OneIn(15) ? "FULL" : Any("", "", "LEFT"))} JOIN {Source([], 1)} {next} ON {Tie([next], own)}";
            own = [.. own, next];
        }

        var rows = $"{from} WHERE {(OneIn(3) ? "1 = 1" : Asking(own))}{Any("", "", $" AND {Column(own)} < 4", $" {Any("AND", "OR")} {Asking(own)}")}";
        var value = OneIn(2) ? Looked(own) : $"COALESCE({Column(own)} * 2 - {Column(own)}, CASE WHEN {Condition(own, 0)} THEN {Column(own)} END)";
        var (one, rank) = ((string[])[Any(own)], $"ROW_NUMBER() OVER (PARTITION BY {Column(own)} ORDER BY {own[0]}.y DESC, {own[0]}.x)");
        return _random.Next(7) switch
        {
            5 => $"SELECT {Column(own)}, COUNT({Any("*", Column(one))}), TOTAL({Column(one)}), MAX({Column(own)}) {rows} GROUP BY 1",
            6 => $"SELECT * FROM (SELECT {own[0]}.x, {own[0]}.y, {rank} AS place {rows}) ranked WHERE place <= 2{Any("", " AND x > 0")}",
            0 => $"SELECT {Column(own)}, {Any(Column(own), "NULL")}, COUNT(*), TOTAL({value}), {Aggregate(own, 0)} {rows} GROUP BY 1, 2",
            1 => $"SELECT COUNT({Column(own)}), TOTAL({value}) {rows}",
            _ => $"SELECT {Any("", "", "DISTINCT ")}{Column(own)}, {Column(own)}, {value} {rows}",
        };
    }

    /// <summary>Groups of joined tables, mostly by x and id, with aggregates that several nodes can work on.</summary>
    public string Totals()
    {
        string[] own = [Name()];
        var from = $"FROM {Any(Tables)} {own[0]}";
        for (var left = 1 + _random.Next(2); left > 0; left--)
        {
            var next = Name();
            var tie = OneIn(4) ? Tie([next], own) : $"{next}.{Any("x", "x", "id")} = {Any(own)}.{Any("x", "x", "id")}";
            from += $" {Any("", "", "LEFT")} JOIN {Any(Tables)} {next} ON {tie}{(OneIn(4) ? $" AND {Condition([.. own, next], 0)}" : "")}";
            own = [.. own, next];
        }

        var (rows, key) = ($"{from}{Any("", $" WHERE {Condition(own, 0)}", $" WHERE {Column(own)} IN (1, 3)")}", Column(own));
        var sums = $"COUNT({Any("*", Column(own))}), COALESCE(SUM({Column(own)} * {Column(own)}), 0), {Any("MIN", "MAX")}({Column(own)})";
        return OneIn(4) ? $"SELECT {sums} {rows}" : $"SELECT {key}, {sums} {rows} GROUP BY 1{Any("", " HAVING COUNT(*) > 1")}{Any("", " ORDER BY 1")}";
    }

    public string Change()
    {
        var (with, table) = (With(), Any(Tables));
        var where = $"WHERE {Condition([table], 2)}";
        // SQLite lets the sub-selects of an UPDATE see the rows that it has changed so far.
        return OneIn(3) ? $"{with}DELETE FROM {table} {where} AND id % 4 = 0"
            : OneIn(2) ? $"{with}UPDATE {table} SET y = (SELECT MAX(t.x) FROM {Any(Tables)} t WHERE t.id < {table}.id) "
                + $"WHERE x IN (SELECT x FROM {Any(Tables)} WHERE id < 5)"
            : $"{with}INSERT INTO {table} (id, x, y) SELECT id + (SELECT MAX(id) + 1 FROM {table}), x, y FROM {table} {where} ORDER BY id LIMIT 2";
    }

    private bool OneIn(int times) => _random.Next(times) == 0;

    private T Any<T>(params IReadOnlyList<T> choices) => choices[_random.Next(choices.Count)];

    private string Name() => $"t{_names++}";

    private string Tie(string[] own, string[] others)
    {
        string[] all = [.. own, .. others];
        var equal = $"{Column(own)} = {Column(others)}";
        return _random.Next(8) switch
        {
            0 => $"(({equal} AND {Condition(own, 0)} AND {Condition(others, 0)}) OR ({Condition(all, 0)} AND {equal}))",
            1 => $"{equal} AND {Column(own)} = {Column(others)}{Any("", " + 1")}",
            2 or 3 => $"{equal} AND {Condition(Any(own, all), 0)}",
            _ => equal,
        };
    }

    private string Asking(string[] outer)
    {
        var (from, own) = From([], 0);
        var (rows, not) = ($"{from} WHERE {Tie(own, outer)}{(OneIn(6) ? $" AND {Asking(own)}" : "")}", Any("", "NOT "));
        return _random.Next(7) switch
        {
            6 => $"{not}EXISTS {OneGroup(from, own, outer)}",
            0 or 1 => $"{not}EXISTS (SELECT * {rows})",
            2 => $"{Column(outer)} {not}IN (SELECT {Column(own)} {Any(rows, $"{from} WHERE {Condition(own, 0)}")})",
            3 => $"(+{Column(outer)}, +{Column(outer)}) {not}IN (SELECT {Column(own)}, {Column(own)} {rows})",
            _ => $"{Column(outer)} {Any("=", ">=", "<")} {Looked(outer)}",
        };
    }

    private string Looked(string[] outer)
    {
        var (from, own) = From([], 0);
        return _random.Next(5) switch
        {
            4 => OneGroup(from, own, outer),
            0 => $"(SELECT COALESCE(k.y, 7) FROM {Any(Tables)} k WHERE k.id = {Column(outer)})",
            1 => $"(SELECT {Column(own)} {from} WHERE {Tie(own, outer)} ORDER BY {Column(own)} DESC, 1 LIMIT 1)",
            _ => $"(SELECT {Aggregate(own, 0)}{Any("", $" + {Column(outer)}")} {from} WHERE {Tie(own, outer)})",
        };
    }

    private string OneGroup(string from, string[] own, string[] outer)
    {
        var (key, having) = (Column(own), Any("", " HAVING COUNT(*) > 1", $" HAVING {Aggregate(own, 0)} < {Any("3", Column(outer))}"));
        return $"(SELECT {Any(key, Aggregate(own, 0))} {from} WHERE {key} = {Column(outer)}{Any("", $" AND ({Tie(own, outer)})")} GROUP BY {key}{having})";
    }

    private string With()
    {
        _common.Clear();
        List<string> definitions = [];
        while (OneIn(3))
        {
            var name = Name();
            definitions.Add($"{name} (id, x, y) AS ({(OneIn(2) ? Select([], 1) : Recursion(name))})");
            _common.Add(name);
        }
        return definitions.Count == 0 ? "" : $"WITH RECURSIVE {string.Join(", ", definitions)} ";
    }

    private string Recursion(string name) => $"SELECT id, x, 0 FROM {Any(Tables)} WHERE id < 2 " + (OneIn(2)
        ? $"UNION SELECT n.id, n.x, n.y FROM {name} JOIN {Any(Tables)} n ON n.{Any("id", "x", "y")} = {name}.x"
        : $"UNION ALL SELECT n.id, n.x, {name}.y + 1 FROM {Any(Tables)} n, {name} WHERE n.id = {name}.x AND {name}.y < 3");

    /// <summary>The order is ascending, because SQLite hands a descending one on to the windows of an outer SELECT with groups.</summary>
    private string Combined(string[] outer, int depth) => Select(outer, depth - 1) + $" {Any("UNION", "UNION ALL", "EXCEPT", "INTERSECT")} "
        + Select(outer, depth - 1) + (OneIn(2) ? $" {Any("UNION", "UNION ALL", "EXCEPT")} {Select(outer, 0)}" : "")
        + (OneIn(3) ? $" ORDER BY 2, 1, 3 LIMIT {1 + _random.Next(6)}" : "");

    private string Source(string[] outer, int depth) =>
        depth > 0 && OneIn(5) ? $"({(OneIn(3) ? Combined(outer, depth) : Select(outer, depth - 1))})" : Any([.. Tables, .. _common, .. _common]);

    private (string Text, string[] Own) From(string[] outer, int depth)
    {
        var (first, second) = (Name(), Name());
        var from = $"FROM {Source(outer, depth)} {first}";
        if (!OneIn(3)) return (from, [first]);
        var on = OneIn(4) ? $"USING ({Any("id", "x", "x, y")})"
            : $"ON {Column([second])} = {(depth > 0 && OneIn(3) ? Scalar([first], 0) : Column([first]))} AND {Condition([first, second, .. outer], 0)}";
        return ($"{from} {Any("", "", "LEFT", "RIGHT", "FULL")} JOIN {Source(outer, 0)} {second} {on}", [first, second]);
    }

    private string Where(string[] own, string[] outer, int depth) => (outer.Length > 0 && !OneIn(3), OneIn(2)) switch
    {
        (true, true) => $"WHERE {Column(own)} = {Column(outer)}",
        (true, false) => $"WHERE {Column(own)} {Any("=", "=", "<")} {Column(outer)} AND {Condition([.. own, .. outer], depth)}",
        (false, true) => "",
        (false, false) => $"WHERE {Condition([.. own, .. outer], depth)}",
    };

    /// <summary>It gives the columns id, x and y.</summary>
    private string Select(string[] outer, int depth)
    {
        var (from, own) = From(outer, depth);
        var (key, rows) = (Column(own), $"{from} {Where(own, outer, depth)}");
        return _random.Next(4) switch
        {
            0 => $"SELECT {key} AS id, {Aggregate(own, depth)} AS x, {(OneIn(2) ? $"TOTAL(COUNT(*)) OVER (ORDER BY {key})" : Aggregate(own, 0))} AS y {rows} "
                + $"GROUP BY {key}{(OneIn(3) ? $" HAVING COUNT(*) > (SELECT COUNT(*) - 1 FROM {Any(Tables)} WHERE y = {key})" : "")}",
            1 => $"SELECT {Column(own)} AS id, {Window(own)} AS x, {Window(own)} AS y {rows}",
            _ => $"SELECT {Any("", "", "DISTINCT ")}{Column(own)} AS id, {Value([.. own, .. outer], depth)} AS x, {Value(own, 0)} AS y {rows}",
        };
    }

    private string Column(string[] tables) => $"{Any(tables)}.{Any("id", "x", "x", "y")}";

    private string Aggregate(string[] own, int depth) => $"{Any("COUNT(", "COUNT(DISTINCT ", "TOTAL(", "MIN(", "MAX(")}{Column(own)} + {Value(own, depth)})"
        + (OneIn(4) ? $" FILTER (WHERE {Condition(own, 0)})" : "");

    /// <summary>What depends on the order among peers gets an order in which peers are equal rows, and is then only summed or counted among them.</summary>
    private string Window(string[] own)
    {
        var partition = OneIn(2) ? $"PARTITION BY {Column(own)} " : "";
        var order = $"ORDER BY {Column(own)}{Any("", " DESC", " NULLS LAST", " DESC NULLS FIRST")}";
        var whole = $"{order}, {string.Join(", ", own.Select(table => $"{table}.id, {table}.x, {table}.y"))}";
        var edges = Any(
            "UNBOUNDED PRECEDING AND CURRENT ROW", "2 PRECEDING AND 1 FOLLOWING", "CURRENT ROW AND UNBOUNDED FOLLOWING", "3 PRECEDING AND 1 PRECEDING",
            "1 FOLLOWING AND 2 FOLLOWING", "UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING", "1 PRECEDING AND CURRENT ROW");
        var aggregate = $"{Any("COUNT", "TOTAL", "MIN", "MAX")}({Column(own)}){(OneIn(4) ? $" FILTER (WHERE {Condition(own, 0)})" : "")}";
        return _random.Next(5) switch
        {
            0 => $"{Any("RANK", "DENSE_RANK")}() OVER ({partition}{order})",
            1 => $"{aggregate} OVER ({partition}{Any("", order)})",
            2 => $"{aggregate} OVER ({partition}{order} {Any("RANGE", "GROUPS")} BETWEEN {edges})",
            3 => $"{Any("ROW_NUMBER()", "NTILE(3)", $"LAG({Column(own)})", $"LEAD({Column(own)}, 2, -1)")} OVER ({partition}{whole})",
            _ => $"{Any(aggregate, $"FIRST_VALUE({Column(own)})", $"LAST_VALUE({Column(own)})", $"NTH_VALUE({Column(own)}, 2)")} "
                + $"OVER ({partition}{whole} ROWS BETWEEN {edges})",
        };
    }

    private string Scalar(string[] outer, int depth)
    {
        var (from, own) = From(outer, depth);
        var rows = $"{from} {Where(own, outer, depth)}";
        return OneIn(3) ? $"(SELECT {Column(own)} {rows} ORDER BY 1 DESC LIMIT 1)" : $"(SELECT {Aggregate(own, 0)} {rows})";
    }

    private string Value(string[] tables, int depth) => _random.Next(depth > 0 ? 7 : 4) switch
    {
        0 => $"{_random.Next(6)}",
        4 or 5 => Scalar(tables, depth - 1),
        6 => $"CASE WHEN {Condition(tables, depth)} THEN {Scalar(tables, 0)} ELSE {Column(tables)} + 1 END",
        _ => Column(tables),
    };

    private string Condition(string[] tables, int depth)
    {
        if (OneIn(5)) return $"({Condition(tables, depth)} {Any("AND", "OR", "AND NOT")} {Condition(tables, 0)})";
        if (depth == 0 || OneIn(3)) return $"{Column(tables)} {Any("=", "<", ">=", "<>", "IS DISTINCT FROM", "IS NOT DISTINCT FROM")} {Value(tables, depth)}";
        var outer = OneIn(3) ? [] : tables;
        var (from, own) = From(outer, depth - 1);
        var (rows, not) = ($"{from} {Where(own, outer, depth - 1)}", Any("", "NOT "));
        return _random.Next(5) switch
        {
            0 or 1 => $"{not}EXISTS (SELECT 1 {rows})",
            // Without the signs SQLite searches by these values, and then miscounts the rows of a RIGHT JOIN.
            2 => $"(+{Column(tables)}, +{Column(tables)}) {not}IN (SELECT {Column(own)}, {Column(own)} {rows})",
            _ => $"{Column(tables)} {not}IN (SELECT {Column(own)} {rows})",
        };
    }
}
