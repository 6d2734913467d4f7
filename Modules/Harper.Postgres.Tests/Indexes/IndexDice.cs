namespace Harper.Tests.Postgres;

/// <summary>Draws indexes, writes and queries for one table, whose name stands in them as <c>@t</c>.</summary>
internal sealed class IndexDice(int seed)
{
    public const string Columns = "id int PRIMARY KEY, a int, b bigint, s text, flag bool, n numeric, price numeric(8, 2), mood @mood, "
        + "raw bytea, at timestamptz, span interval, code char(3), f float8, doc jsonb, tags text[], nums numeric[], filler text";

    private static readonly string[] Integers = ["-2", "0", "1", "2", "3", "256"];
    private static readonly string[] Texts = ["''", "'a'", "'A'", "'ab'", "'aB%'", "'b'", "'é'", "'🐕'", "'ｚ'"];
    private static readonly string[] Decimals = ["-10.5", "-1.25", "-1.2", "0", "1.5", "1.50", "9", "10", "10.001"];

    private static readonly string[] Documents =
    [
        "'{}'", "'[]'", "'1'", "'null'", "'\"k\"'", """'["k", 1.0, [2]]'""", """'{"k": "a"}'""", """'{"k": "ab", "n": 1}'""", """'{"n": 1.00}'""",
        """'{"n": 256, "o": {"k": "a", "l": [1, {"x": null}]}}'""", """'{"o": {}}'""", """'{"o": {"l": [{"x": null}]}}'""", "'[[2]]'",
    ];

    private static readonly string[] TextArrays = ["'{}'", "'{k}'", "'{k,n}'", "'{n,n,o}'", "'{NULL}'", "'{o,NULL}'", "'{\"\"}'"];
    private static readonly string[] NumberArrays = ["'{}'", "'{1.0}'", "'{1,2.50}'", "'{2.5,-3}'"];

    private static readonly Subject[] Stored =
    [
        new("a", Integers),
        new("b", ["-9007199254740993", "-1", "7", "9007199254740992", "9007199254740993", "9223372036854775806", "9223372036854775807"]),
        new("s", Texts), new("flag", ["true", "false"]), new("n", Decimals), new("price", Decimals), new("mood", ["'sad'", "'ok'", "'happy'"]),
        new("raw", [@"'\x'", @"'\x00'", @"'\x0000'", @"'\x01ff'", @"'\xff'"]),
        new("at", ["'1969-12-31 23:59:59.5+00'", "'2024-01-01+00'", "'2024-01-01 00:00:00.000001+00'", "'9000-01-01 00:00:00.000001+00'"]),
        new("span", ["'-1 hour'", "'1 day'", "'24 hours'", "'1 month'"]), new("code", ["''", "'a'", "'a '", "'a b'", "'b'"]),
        new("f", ["-1e300", "-0.5", "0", "0.1", "1e20"]), new("doc", Documents), new("tags", TextArrays), new("nums", NumberArrays),
    ];

    private static readonly Subject[] Subjects =
    [
        .. Stored, .. Stored[..4], new("id", ["5", "50", "120"]), new("lower(s)", Texts), new("(doc->>'k')", Texts), new("(a % 2)", Integers),
        new("((doc->>'n')::numeric)", Integers), new("coalesce(a, 1)", Integers), new("(b - 1)", Stored[1].Values), new("(price * 2)", Decimals),
        new("(at AT TIME ZONE 'UTC')", Stored[8].Values), new("(s IS NULL)", ["true", "false"]), new("repeat(s, 900)", Texts),
    ];

    private readonly Random _random = new(seed);
    private readonly List<Index> _indexes = [];
    private readonly List<string> _labels = [.. Stored[6].Values];
    private int _rows, _names;

    public bool OneIn(int count) => _random.Next(count) == 0;

    public string Insert(int rows) => "INSERT INTO @t VALUES "
        + string.Join(", ", Enumerable.Range(0, rows).Select(_ => $"({++_rows}, {string.Join(", ", Stored.Select(ValueOf))})"));

    /// <summary>Few rows that exceed a transaction's buffer, so that its writes become intents.</summary>
    public static string Overflow() =>
        "INSERT INTO @t (id, filler) SELECT -i, repeat('x', 500000) FROM generate_series(1, 30) i";

    public string Write()
    {
        var index = Pick(_indexes);
        var column = Pick([.. index.Parts.Select(part => part.Subject).Intersect(Stored), Pick(Stored)]);
        return _random.Next(4) switch
        {
            0 => Insert(8),
            1 => $"DELETE FROM @t WHERE {Where(index)} AND id % 20 = {_random.Next(20)}",
            _ => $"UPDATE @t SET {column.Text} = {ValueOf(column)} WHERE {Where(index)} AND id % 7 = {_random.Next(7)}",
        };
    }

    public string CreateIndex()
    {
        var isInverted = OneIn(6);
        var (isUniform, first) = (OneIn(2), Direction());
        var parts = Enumerable.Range(0, _random.Next(1, 4)).Select(_ => Pick(isInverted ? Stored[^3..] : Subjects)).Distinct()
            .Select(one => (Subject: one, Options: !isInverted ? isUniform ? first : Direction() : one.Text == "doc" && OneIn(2) ? "jsonb_path_ops" : ""));
        var filtered = OneIn(3) ? Pick(Subjects) : null;
        var index = new Index($"@t_{++_names}", [.. parts], isInverted, filtered, filtered is null ? null : Test(filtered));
        _indexes.Add(index);
        var columns = string.Join(", ", index.Parts.Select(part => $"{part.Subject.Text} {part.Options}"));
        return $"CREATE INDEX {index.Name} ON @t {(isInverted ? "USING gin" : "")} ({columns}){(filtered is null ? "" : " WHERE " + index.Predicate)}";
    }

    public string DropIndex()
    {
        var oldest = _indexes[0];
        _indexes.RemoveAt(0);
        return $"DROP INDEX {oldest.Name}";
    }

    public string AddLabel()
    {
        var neighbour = Pick(_labels);
        _labels.Add($"'new{++_names}'");
        return $"ALTER TYPE @mood ADD VALUE {_labels[^1]} BEFORE {neighbour}";
    }

    /// <summary>A query whose result does not depend on the order of ties.</summary>
    public string Query()
    {
        var index = Pick(_indexes);
        var (where, first) = (Where(index), index.Parts[0].Subject.Text);
        var order = index.Parts[_random.Next(index.Parts.Length)..].Select(part => (part.Subject.Text, Options: OneIn(4) ? Direction() : part.Options));
        var isReversed = OneIn(2);
        var terms = index.IsInverted ? "a" : string.Join(", ", order.Select(term => $"{term.Text} {(isReversed ? Reversed(term.Options) : term.Options)}"));
        var page = $"ORDER BY {terms}, {Pick(["id", "id", "id DESC", "f, id"])} LIMIT {Pick([1, 3, 40])} OFFSET {Pick([0, 0, 5])}";
        var outer = $"(SELECT id AS other, {first} AS sought FROM @t WHERE id IN ({_random.Next(_rows)}, {_random.Next(_rows)})) o";
        var link = index.IsInverted ? "@> sought" : Pick(["= sought", "= sought", "BETWEEN sought AND sought", "= sought OR id = other + 1"]);
        var tie = $"({first} {link}) AND {index.Predicate ?? "true"}";
        var extreme = Pick([.. index.Parts.Select(part => part.Subject.Text).Where(HasExtremes).DefaultIfEmpty("a")]);
        return _random.Next(13) switch
        {
            0 => $"SELECT count(*) FROM @t WHERE {where}",
            1 => $"SELECT count(*) FROM (SELECT id FROM @t WHERE {where} LIMIT 30) page",
            2 => $"SELECT id FROM @t, (SELECT min({extreme}) low, max({extreme}) high FROM @t WHERE {where}) m WHERE {extreme} IN (low, high) ORDER BY id",
            3 => $"SELECT other, id FROM {outer} {Pick(["", "LEFT"])} JOIN @t ON {tie} ORDER BY 1, 2",
            4 => $"SELECT other, (SELECT id FROM @t WHERE {tie} ORDER BY {terms}, id LIMIT 1), EXISTS (SELECT FROM @t WHERE {tie}) FROM {outer} ORDER BY 1",
            5 => $"SELECT id FROM @t WHERE ({where}) OR ({Where(Pick(_indexes))}) ORDER BY id",
            8 => $"SELECT id FROM @t JOIN (VALUES (1), (1), (2)) v (other) ON other = id % 3 WHERE {where} {page}",
            6 or 7 => $"SELECT id FROM @t WHERE {where} ORDER BY id",
            _ => $"SELECT id FROM @t WHERE {where} {page}",
        };

        static bool HasExtremes(string subject) => subject is not ("flag" or "raw" or "doc" or "tags" or "nums" or "(s IS NULL)");
    }

    /// <summary>The first groups, distinct rows or window results in the order of an index. Equal values may print differently, so it shows none.</summary>
    public string GroupedPage()
    {
        var index = Pick(_indexes);
        var parts = index.Parts.Take(_random.Next(5)).TakeWhile(part => part.Subject.Text is not ("doc" or "tags" or "nums")).ToList();
        if (parts.Count == 0) parts.Add((new Subject("id", []), Direction()));
        var keys = string.Join(", ", parts.Select(part => part.Subject.Text));
        var terms = string.Join(", ", parts.Select(part => $"{part.Subject.Text} {part.Options}"));
        var join = OneIn(3) ? $"{Pick(["", "LEFT"])} JOIN (VALUES (1), (1), (2)) v (other) ON other = id % 3" : "";
        var (rows, limit) = ($"@t {join} WHERE {Where(index)}", $"LIMIT {Pick([1, 1, 3])} OFFSET {Pick([0, 0, 1])}");
        var window = Pick([$"PARTITION BY {keys}", $"ORDER BY {terms}", $"PARTITION BY flag ORDER BY {terms}", "ORDER BY f", ""]);
        return _random.Next(5) switch
        {
            0 => $"SELECT count(*), sum(id) FROM {rows} GROUP BY {keys} {Pick(["", "", "HAVING min(id) > 9"])} ORDER BY {terms} {limit}",
            1 => $"SELECT DISTINCT ON ({keys}) id FROM {rows} ORDER BY {terms}, id DESC {limit}",
            2 => $"SELECT rest FROM (SELECT DISTINCT {keys}, id % 50 AS rest FROM {rows} ORDER BY {terms}, rest {limit}) page",
            3 => $"SELECT id, {Pick(["rank()", "sum(id)", "cume_dist()"])} OVER ({window}) FROM {rows} ORDER BY {terms}, id {limit}",
            _ => $"SELECT EXISTS (SELECT FROM {rows}), (SELECT 1 FROM {rows} LIMIT 1 OFFSET 3)",
        };
    }

    private static string Reversed(string options) => options switch
    {
        "" => "DESC",
        "DESC" => "",
        "NULLS FIRST" => "DESC NULLS LAST",
        _ => "NULLS FIRST",
    };

    private T Pick<T>(IReadOnlyList<T> choices) => choices[_random.Next(choices.Count)];

    private string Direction() => Pick(["", "", "DESC", "NULLS FIRST", "DESC NULLS LAST"]);

    private string Sign() => Pick(["<", "<=", ">", ">="]);

    private string ValueOf(Subject subject) => OneIn(9) ? "NULL" : subject.Text == "mood" ? Pick(_labels) : Pick(subject.Values);

    private string Where(Index index)
    {
        var subjects = index.Parts.Select(part => part.Subject).Take(_random.Next(index.IsInverted ? 1 : 0, 4)).ToList();
        var tests = subjects.ConvertAll(one => index.IsInverted ? Containment(one) : OneIn(2) ? $"{one.Text} = {ValueOf(one)}" : Test(one));
        if (subjects.Count > 1 && OneIn(3))
            tests = [$"({string.Join(", ", subjects.Select(one => one.Text))}) {(OneIn(3) ? $"IN ({Row()}, {Row()})" : $"{Sign()} {Row()}")}"];
        if (index.Filtered is { } filtered) tests.Add(OneIn(2) ? Test(filtered) : index.Predicate!);
        if (OneIn(5)) tests.Add(Test(Pick(Subjects)));
        return string.Join(" AND ", tests.DefaultIfEmpty("true"));

        string Row() => $"({string.Join(", ", subjects.Select(ValueOf))})";
    }

    private string Test(Subject subject) => _random.Next(13) switch
    {
        0 => $"{subject.Text} IS {Pick(["", "NOT"])} NULL",
        1 => $"{subject.Text} {Pick(["", "", "NOT"])} IN ({ValueOf(subject)}, {ValueOf(subject)})",
        2 => $"{subject.Text} BETWEEN {ValueOf(subject)} AND {ValueOf(subject)}",
        3 => $"({Test(subject)} OR {Test(subject)})",
        4 => $"NOT ({Test(subject)})",
        5 => $"{ValueOf(subject)} {Sign()} {subject.Text}",
        6 => $"{subject.Text} {Pick(["=", "<>", "IS DISTINCT FROM", "IS NOT DISTINCT FROM"])} {ValueOf(subject)}",
        7 or 8 when subject.Values == Texts => $"{subject.Text} LIKE {Pick(["'a%'", "'a_'", "'a'", @"'aB\%'", "'%b'", "'é%'", "'🐕%'"])}",
        7 or 8 or 9 when subject.Values[0] == "true" => $"{subject.Text} {Pick(["", "IS TRUE", "IS NOT TRUE", "IS FALSE"])}",
        10 when subject.Values == Integers => $"{subject.Text} {Sign()} 1.5",
        _ => $"{subject.Text} {Sign()} {ValueOf(subject)}",
    };

    private string Containment(Subject subject) => _random.Next(4) switch
    {
        0 => $"{ValueOf(subject)} {Pick(["<@", "@>"])} {subject.Text}",
        1 when subject.Values == Documents => $"doc ? {Pick(["'k'", "'o'", "'x'"])}",
        2 when subject.Values == Documents => $"doc {Pick(["?|", "?&"])} {Pick(TextArrays)}",
        1 or 2 => $"{subject.Text} {Pick(["&&", "<@", "="])} {ValueOf(subject)}",
        _ => $"{subject.Text} @> {ValueOf(subject)}",
    };

    private sealed record Subject(string Text, string[] Values);

    private sealed record Index(string Name, (Subject Subject, string Options)[] Parts, bool IsInverted, Subject? Filtered, string? Predicate);
}
