namespace Harper.Tests.Postgres;

/// <summary>Generates the body of a function of <c>n int</c>. It always ends, and returns a trace of what it has done.</summary>
/// <param name="usesTable">It reads and writes <c>cell (k, v)</c>.</param>
internal sealed class PlGenerator(int seed, bool usesTable)
{
    private readonly Random _random = new(seed);

    public string Body() => "DECLARE a int := n; b smallint := 2; i int := 0; fuel int := 20; l int[] := '{1,2}'; t text := ''; r record;\n"
        + $"BEGIN\n{Statements(0, [])}{Statements(0, [])}RETURN concat_ws(' ', t, a, b, l, found);\n"
        + "EXCEPTION WHEN others THEN RETURN t || SQLSTATE; END";

    private string One(params string[] choices) => choices[_random.Next(choices.Length)];

    private string Variable() => One("a", "b", "n", "i");

    /// <summary>A query must not have an expression that can fail, since planners may evaluate it although no row needs it.</summary>
    private string Key() => One(Variable(), $"{_random.Next(4)}");

    private string Number(int depth = 0) => _random.Next(depth < 2 ? 9 : 3) switch
    {
        0 => $"{_random.Next(5)}",
        1 or 2 => Variable(),
        3 => $"coalesce(l[{Key()}], 3)",
        4 => $"(CASE WHEN {Variable()} > 1 THEN {Number(depth + 1)} ELSE nullif({Variable()}, 1) END)",
        _ => $"({Variable()} {One("+", "+", "-", "*", "/", "%")} {Number(depth + 1)})",
    };

    private string Test() => One("found", $"{Variable()} IS NULL", $"{Number()} < {Number()}", $"{Number()} <> {Number()}");

    private string Statements(int depth, string[] loops) => string.Concat(Enumerable.Range(0, _random.Next(1, 4)).Select(_ =>
        (depth < 3 && _random.Next(2) == 0 ? Compound(depth + 1, loops) : usesTable && _random.Next(2) == 0 ? Sql() : Simple(loops)) + ";\n"));

    private string Simple(string[] loops) => _random.Next(loops is [] ? 8 : 10) switch
    {
        0 or 1 => $"{Variable()} := {Number()}{One("", "", " * 0.5", "::text")}",
        2 => $"l[{_random.Next(1, 5)}] := {Number()}",
        3 => $"IF {Test()} THEN {One("RAISE 'no'", "RAISE unique_violation", "RETURN t")}; END IF",
        4 => $"SELECT {Key()}, {Key()} INTO a, i WHERE {Variable()} > 0",
        5 or 6 or 7 => $"t := concat(t, {Number()}, found, ',')",
        _ => $"{One("EXIT", "CONTINUE")} {One(["", .. loops])} WHEN {Test()}",
    };

    private string Sql() => _random.Next(7) switch
    {
        0 or 1 => $"INSERT INTO cell VALUES ({Key()}, {Key()}){One("", " ON CONFLICT DO NOTHING", " RETURNING v INTO a")}",
        2 => $"UPDATE cell SET v = v + 1 WHERE k {One("=", "<")} {Key()}; GET DIAGNOSTICS b = ROW_COUNT",
        3 => $"DELETE FROM cell WHERE k = {Key()}",
        4 => $"SELECT v INTO {One("", "STRICT ")}a FROM cell WHERE k >= {Key()} ORDER BY k",
        5 => $"EXECUTE 'SELECT count(*) FROM cell WHERE k < $1' INTO b USING {Number()}",
        _ => $"RAISE NOTICE '% %', {Number()}, (SELECT sum(v) FROM cell)",
    };

    private string Compound(int depth, string[] loops)
    {
        var label = $"loop{depth}";
        var condition = One("others", "division_by_zero", "integrity_constraint_violation", "plpgsql_error");
        return _random.Next(9) switch
        {
            0 => $"IF {Test()} THEN {Inner()} ELSIF {Test()} THEN {Inner()} ELSE {Inner()} END IF",
            1 => $"CASE {Number()} WHEN 0, {Key()} THEN {Inner()} {One("ELSE", "ELSE", "WHEN 2 THEN")} {Inner()} END CASE",
            2 => Loop(One($"FOR i IN 0..{Number()} % 4 LOOP", $"FOR i IN REVERSE 3..{Number()} % 3 BY 2 LOOP")),
            3 => Loop($"WHILE {Test()} LOOP fuel := fuel - 1; EXIT WHEN fuel < 0;"),
            4 => Loop("FOREACH a IN ARRAY l LOOP"),
            5 => Loop($"FOR r IN SELECT k FROM {(usesTable ? "cell" : "unnest(l) k")} ORDER BY k LIMIT 2 LOOP i := r.k;"),
            _ => $"{One("", $"DECLARE a int := {Number()}; ")}BEGIN {Inner()} EXCEPTION WHEN {condition} THEN t := t || SQLSTATE; {Inner()} END",
        };

        string Inner() => Statements(depth, loops);

        string Loop(string head) => $"<<{label}>> {head}\n{Statements(depth, [.. loops, label])}END LOOP";
    }
}
