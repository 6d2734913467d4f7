using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Real;
using Harper.Tests.Postgres;

namespace Harper.Tests.Model.Roads;

/// <summary>PostgreSQL's protocol. Several writes are the statements of one transaction.</summary>
internal sealed class PostgresRoad(RealNode node, long start) : Road(node, start), ICountingRoad
{
    public override bool SortsMissingFirst => false;

    /// <summary>This dialect converts values that other roads refuse, gives each column one type, and checks unique values after each statement.</summary>
    public override bool Expresses(Write[] writes) => writes.All(write =>
        write is { Verb: Verb.Delete } or { Verb: Verb.Insert or Verb.Update, Values.Count: > 0, Adds: false, Expires: null, IsWrong: false }
        && !write.Values.ContainsKey("extra") && !write.Values.ContainsKey(Shop.Photo.Name) && (writes.Length == 1 || write.Table != Shop.Seat));

    public override bool Expresses(Query query) => query is { Target: null, SortBy: not ("extra" or "tags") } && new SqlRoad(Node, 0).Expresses(query)
        && query.Comparisons.All(one => one.Value.IsNull() || !one.Path.StartsWith("extra", StringComparison.Ordinal));

    public override async Task<string> WriteAsync(Write[] writes)
    {
        using var probe = await PgProbe.LogInAsync(Node.Address, Node.User, password: Node.PasswordOf(Node.User));
        List<string> keys = [];
        if (writes.Length > 1) await AskAsync(probe, "BEGIN");
        foreach (var write in writes)
        {
            if (await AskAsync(probe, StatementOf(write) + " RETURNING id") is [var key]) keys.Add(key);
            else if (writes is not [{ Verb: Verb.Delete }]) throw new Refusal(404, write.ToString(), "no row");
        }

        if (writes.Length > 1) await AskAsync(probe, "COMMIT");
        return writes[0].Key ?? keys[0];
    }

    public override async Task<JsonElement> GetAsync(Table table, string key) =>
        (await SearchAsync(new Query(table, new Filter.Comparison("id", "eq", table.Key(key))))).EnumerateArray().SingleOrDefault(Json.Null);

    public override async Task<JsonElement> SearchAsync(Query query) =>
        Json.Of((await SelectAsync("to_jsonb(t)", query)).Select(row => RecordOf(row, query.Table)));

    public async Task<int> CountAsync(Query query) => int.Parse((await SelectAsync("count(*)", query))[0]);

    private static JsonObject RecordOf(string row, Table table)
    {
        var record = JsonNode.Parse(row)!.AsObject();
        if (table.IsDeclared) record.Remove("twice");
        if ($"{record["raw"]}" is ['\\', 'x', .. var digits]) record["raw"] = Convert.ToBase64String(Convert.FromHexString(digits));

        // A mixture of single values is a column of texts.
        if ($"{record["extra"]}" is ("5.5" or "false") and var single) record["extra"] = JsonNode.Parse(single);
        return record;
    }

    public static async Task<string[]> AskAsync(PgProbe probe, string sql) => (await probe.AskAsync(sql)).Split("; ") switch
    {
        ["error 57P03", ..] => throw new Refusal(probe.Complaint.Contains("more writes waiting") ? 503 : 502, sql, probe.Complaint),
        ["error XX000" or "error 40003", ..] or [.., "closed"] => throw new Refusal(500, sql, probe.Complaint),
        [['e', 'r', 'r', ..], ..] => throw new Refusal(400, sql, probe.Complaint),
        var lines => [.. lines.Skip(1).SkipLast(2)],
    };

    private static string Literal(string name, JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.String when name == "raw" => $"decode('{value}', 'base64')",
        JsonValueKind.String => $"'{value.GetString()!.Replace("'", "''")}'",
        JsonValueKind.Array or JsonValueKind.Object => $"$${value}$$::jsonb",
        _ => value.GetRawText(),
    };

    private static string Column(string path) => path.Split('.') is [var outer, var inner] ? $"({outer} ->> '{inner}'){(inner == "zip" ? "::int" : "")}" : path;

    private static string Spell(Filter? filter) => filter switch
    {
        Filter.Pair pair => $"({Spell(pair.Left)} {pair.Operator} {Spell(pair.Right)})",
        Filter.Comparison one when one.Value.IsNull() => $"{Column(one.Path)} IS NOT NULL",
        Filter.Comparison { SeeksWords: true } one => $"{one.Comparator}({one.Path}, {Literal("", one.Value)})",
        Filter.Comparison { Comparator: "sw" or "ct" } one =>
            $"{Column(one.Path)} LIKE '{(one.Comparator == "ct" ? "%" : "")}' || {Literal("", one.Value)} || '%'",
        Filter.Comparison one => $"{Column(one.Path)} {SqlRoad.Operators[one.Comparator]} {Literal(one.Path, one.Value)}",
        _ => "true",
    };

    private string StatementOf(Write write)
    {
        var values = Sent(write, withKey: write.Verb == Verb.Insert);
        var (names, literals) = (string.Join(", ", values.Keys.Select(name => $"\"{name}\"")),
            string.Join(", ", values.Select(one => Literal(one.Key, one.Value))));
        if (write.Verb == Verb.Insert) return $"INSERT INTO {write.Table} ({names}) VALUES ({literals})";
        return (write.Verb == Verb.Update ? $"UPDATE {write.Table} SET ({names}) = ROW({literals})" : $"DELETE FROM {write.Table}")
            + $" WHERE id = {Literal("id", write.Table.Key(write.Key!))}";
    }

    private async Task<string[]> SelectAsync(string value, Query query)
    {
        using var probe = await PgProbe.LogInAsync(Node.Address, Node.User, password: Node.PasswordOf(Node.User));
        var order = query.SortBy is null ? "" : $"ORDER BY {Column(query.SortBy)}{(query.Descending ? " DESC NULLS LAST" : "")}";
        return await AskAsync(probe, $"SELECT {value} FROM {query.Table} t WHERE {Spell(query.Filter)} {order} LIMIT {query.Limit?.ToString() ?? "ALL"}");
    }
}
