using Harper.Tests.Model.Expected;

namespace Harper.Tests.Model.Roads;

/// <summary>Spells a condition so that it finds the same records through sub-selects, WITH, set operations, windows or USING.</summary>
internal static class SqlNesting
{
    /// <summary>Whether the statement reads its table more than once.</summary>
    public static bool Nests(Query query) => query is { Filter: not null, Spelling: < 14 };

    /// <param name="condition">Spells the plain condition. It is called once for each place, since each takes parameters of its own.</param>
    public static string Of(Query query, Func<string> condition)
    {
        var table = $"`{query.Table}`";
        return (query.Spelling / 2) switch
        {
            0 => $"id IN ({Keys()})",
            1 => $"EXISTS (SELECT 1 FROM {table} same WHERE same.id = {table}.id AND {condition()})",
            2 => $"id IN (WITH found AS ({Keys()}) SELECT id FROM found JOIN found twin USING (id))",
            3 => $"id NOT IN (SELECT id FROM {table} EXCEPT SELECT id FROM ({Keys()} UNION ALL {Keys()}) twice)",
            4 => $"id = ANY (SELECT id FROM (SELECT id, COUNT(*) FILTER (WHERE {condition()}) OVER (PARTITION BY id) AS hits FROM {table}) t WHERE hits = 1)",
            5 => $"id IN (WITH RECURSIVE found AS ({Keys()} UNION SELECT id FROM found JOIN {table} USING (id)) SELECT id FROM found)",
            6 when query.Spelling % 2 == 1 =>
                $"(SELECT COUNT(*) FROM {table} same WHERE same.id = {table}.id AND {condition()} GROUP BY same.id HAVING COUNT(*) < 2) = 1",
            6 => $"(SELECT COUNT(*) FROM {table} same WHERE same.id = {table}.id AND {condition()}) = 1",
            _ => condition(),
        };

        string Keys() => $"SELECT id FROM {table} WHERE {condition()}";
    }
}
