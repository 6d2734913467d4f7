namespace Harper.Tests.Postgres;

/// <summary>Generates how mappers read relations of the <see cref="Kennel"/>: lateral joins and sub-selects, within each other and paged.</summary>
internal sealed class RelationDice(int seed)
{
    private readonly Random _random = new(seed);
    private int _names;

    public string Next()
    {
        var (joins, values) = Related("d", depth: 2);
        var order = One("d.id", "d.id DESC", "d.born DESC, d.id", "lower(d.name), 1", "d.age, d.id", "2, 1");
        var where = One("", "", "WHERE d.good", "WHERE d.id > 2 AND upper(d.name) <> 'REX'", $"WHERE {values[0]} > '1'");
        var page = One("", "LIMIT 3", "LIMIT 2 OFFSET 2", "LIMIT 1");

        // The rows of one dog tie unless they are ordered by their values, and with that order no page can be taken on the left.
        var rest = joins.Contains("LATERAL (SELECT concat", StringComparison.Ordinal) ? string.Concat(values.Select((_, at) => $", {at + 2}")) : "";
        return $"SELECT d.id, {string.Join(", ", values)} FROM dog d {joins} {where} ORDER BY {order}{rest} {page}";
    }

    private string One(params string[] all) => all[_random.Next(all.Length)];

    /// <summary>One or two texts that belong to a row, and the joins that they need.</summary>
    private (string Joins, List<string> Values) Related(string outer, int depth)
    {
        var (joins, values) = ("", new List<string>());
        for (var left = _random.Next(1, 3); left > 0; left--)
        {
            var (name, kind) = ($"t{_names++}", _random.Next(6));
            var rows = Rows(outer, depth);
            var total = One("string_agg(v, ',' ORDER BY v)", "json_agg(v ORDER BY v)::text", "count(v)::text", "max(v)");
            var whole = $"(SELECT {total} AS v FROM ({rows}) {name})";
            if (kind < 4) joins += $" {(kind == 0 ? "JOIN" : "LEFT JOIN")} LATERAL {One(whole, $"({rows})")} {name} ON true";
            values.Add(kind < 4 ? $"{name}.v" : kind == 4 ? whole : $"CASE WHEN {outer}.age > 1 OR EXISTS ({rows}) THEN {whole} END");
        }

        return (joins, values);
    }

    private string Rows(string outer, int depth)
    {
        var own = $"t{_names++}";
        var (joins, values) = depth > 1 && _random.Next(2) == 0 ? Related(own, depth - 1) : ("", [$"{own}.name"]);
        var tie = $"{own}.{One("age", "breed", "id")} = {outer}.{One("age", "breed", "id")}"
            + One("", "", $" AND {own}.id <> {outer}.id", $" AND length(upper({own}.name)) > 2", $" AND {own}.good = {outer}.good");
        var from = One("", "", $"JOIN breed b{own} ON b{own}.id = {own}.breed", $"LEFT JOIN breed b{own} ON b{own}.id = {own}.age");
        return $"SELECT concat({own}.id, {string.Join(", ", values)}) AS v FROM dog {own} {from} {joins} WHERE {tie}"
            + One("", $" ORDER BY {own}.id DESC{(joins.Contains("LATERAL (SELECT concat", StringComparison.Ordinal) ? ", 1" : "")} LIMIT 2",
                $" ORDER BY {own}.weight, 1 LIMIT 1 OFFSET 1");
    }
}
