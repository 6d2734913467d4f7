using System.Text.RegularExpressions;

namespace Harper.Tests.Postgres;

/// <summary>Generates statements over the tables of the <see cref="Kennel"/>. Each letter in braces becomes a value of that type.</summary>
internal sealed partial class TypedDice(int seed)
{
    private static readonly Dictionary<char, (string Plain, string Composed)> Forms = new()
    {
        ['i'] = ("d.id;d.age;d.breed;d.chip;2;7;(-3);NULL::int;100::int2",
            "{i} + {i};{i} - {i};{i} * {i};{i} / nullif({i}, 0);{i} % 5;abs({i});length({s});{n}::int8;{f}::int8;{b}::int;strpos({s}, {s});"
            + "{t}::date - {t}::date;(SELECT count(*) FROM breed WHERE id < {i})"),
        ['n'] = ("1.5;0.001;(-2.50);12345.678;d.age::numeric",
            "{n} + {i};{n} - {n};{n} * {n};{i} / nullif({n}, 0);{n} / 7;{n} % 0.7;round({n}, 1);trunc({n});floor({n});{f}::numeric;sqrt(abs({n}));"
            + "extract(epoch FROM {v});extract(second FROM {t});extract(week FROM {t});nullif({i}, {n})"),
        ['f'] = ("d.weight;2.5::float8",
            "{f} + {i};{f} * {n};{f} / 3;round({f});ceil({f});abs({f});sqrt(abs({f}));{i}::float8;date_part('hour', {v});nullif({f}, {i})"),
        ['s'] = ("d.name;'e'::text;'Rex'::varchar;' a b '::text",
            "{s} || {s};{s} || {i};{n}::text;{f}::text;{t}::text;{v}::text;upper({s});trim({s});substr({s}, d.age, 2);left({s}, d.age);right({s}, d.age);"
            + "replace({s}, {s}, 'x');concat({s}, {b});rpad({s}, d.age, {s});reverse({s});d.tags ->> 0;to_json({s})::text;ARRAY[{s}, {s}]::text"),
        ['t'] = ("d.born;timestamptz '2020-03-31 01:02:03.000004';timestamp '2021-01-31'",
            "{t} + {v};{t} - {v};date_trunc('month', {t});date_trunc('hour', {t});{t}::date + {v};{t} AT TIME ZONE 'Europe/Paris'"),
        ['v'] = ("interval '1 month';interval '-36 hours';interval '2 days 0.5 s'", "{t} - {t};{v} + {v};-{v};{v} * d.weight;{v} / 7;age({t}, {t})"),
        ['b'] = ("d.good;true;d.age > 2;d.id <= 3;d.age IN (1, 3);d.name LIKE 'R%'",
            "{b} AND {b};{b} OR {b};NOT {b};{i} < {n};{i} = {i};{f} >= {n};{s} < {s};{t} > {t};{v} <= {v};{s} LIKE '%e_';{s} ILIKE 'r%';{i} IS NULL;"
            + "{i} BETWEEN {i} AND {n};{i} NOT IN ({i}, {i});{i} IS DISTINCT FROM {i};{i} = ANY (ARRAY[{i}, 3]);{n} IN (SELECT id FROM breed);"
            + "{i} > ALL (SELECT age FROM dog WHERE breed = d.breed);EXISTS (SELECT 1 FROM breed WHERE id = {i})"),
        ['q'] = ("", "SELECT {?}, {?} FROM dog d WHERE {b} ORDER BY d.id;SELECT {?}, d.id FROM dog d ORDER BY 1 DESC, 2 LIMIT 4;"
            + "SELECT {b}, sum({i}), avg({i}), sum({n}), max({s}), min({t}), avg({v}), count({?}) FROM dog d GROUP BY 1 ORDER BY 1;"
            + "SELECT d.id, b.id, {?} FROM dog d LEFT JOIN breed b ON b.id = d.breed AND {b} ORDER BY 1, 2;"
            + "SELECT d.id, rank() OVER (ORDER BY {?}), sum({i}) OVER (PARTITION BY {b} ORDER BY d.id) FROM dog d ORDER BY 1;"
            + "SELECT {i} FROM dog d UNION SELECT {i} FROM dog d WHERE {b} ORDER BY 1"),
    };

    private static readonly string[] Choices = ["CASE WHEN {b} THEN {?} ELSE {?} END", "coalesce({?}, {?})", "least({?}, {?})"];

    private readonly Random _random = new(seed);

    public string Next() => Filled(One(Forms['q'].Composed.Split(';')), depth: 3);

    [GeneratedRegex(@"\{.\}")]
    private static partial Regex Hole();

    private T One<T>(T[] all) => all[_random.Next(all.Length)];

    private string Filled(string form, int depth) =>
        Hole().Replace(form, hole => $"({Of(hole.Value[1] == '?' ? One("infstvb".ToCharArray()) : hole.Value[1], depth)})");

    private string Of(char type, int depth) => _random.Next(depth + 1) == 0 ? One(Forms[type].Plain.Split(';'))
        : Filled(_random.Next(8) == 0 ? One(Choices).Replace('?', type) : One(Forms[type].Composed.Split(';')), depth - 1);
}
