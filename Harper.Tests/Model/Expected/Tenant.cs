using System.Text.Json;

namespace Harper.Tests.Model.Expected;

/// <summary>
/// A user who has every right on every table, under one rule by row. The rule stands here twice: as its role spells it, and as the model means it.
/// </summary>
internal sealed record Tenant(string Name, object Rows, Func<RecordValues, bool> Reads, Func<RecordValues, bool> AlsoWrites, params Field[] Fields)
{
    public static readonly Tenant[] All =
    [
        new(
            "opener", new { read = "open = $claims.open", write = "count IS NULL OR count < $claims.most" },
            Is(true), record => !(CountOf(record) >= 10), Shop.Open, Shop.Count)
        {
            Claims = new { open = true, most = 10 },
        },
        new(
            "Ann", new { read = "name = $user OR count >= 1 OR name = $claims.missing" },
            record => record.Member("name").ToString() == "Ann" || CountOf(record) >= 1, _ => true, Shop.Name, Shop.Count),
        new(
            "a", new { read = "$user IN tags OR (open != true AND $role = 'a')", write = "open IS NOT NULL" },
            record => Is(false)(record) || new Filter.Comparison("tags", "eq", Json.Of("a")).Takes(name => record.Member(name)),
            record => !record.Member("open").IsNull(), Shop.Tags, Shop.Open),
    ];

    /// <summary>Not null: it is no stored user, and has an API key with these claims.</summary>
    public object? Claims { get; init; }

    public bool Writes(RecordValues record) => Reads(record) && AlsoWrites(record);

    public override string ToString() => $"{Name} {Json.Text(Rows)}";

    private static Func<RecordValues, bool> Is(bool open) => record => record.Member("open").ValueKind == (open ? JsonValueKind.True : JsonValueKind.False);

    private static int? CountOf(RecordValues record) => record.Member("count") is { ValueKind: JsonValueKind.Number } count ? count.GetInt32() : null;
}
