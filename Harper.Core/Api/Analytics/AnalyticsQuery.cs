using System.Globalization;
using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Json;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Values;

namespace Harper.Core.Analytics;

/// <summary>The arguments of <c>get_analytics</c>. Clients send 0, null and empty lists for what they leave open.</summary>
/// <param name="FromMs">The first time that counts, in milliseconds since 1970. <paramref name="UntilMs"/> is the first that does not.</param>
/// <param name="Selection">Null: all attributes.</param>
public sealed record AnalyticsQuery(string Metric, double FromMs, double UntilMs, SearchCondition? Condition, JsonSelection? Selection)
{
    private static readonly TableDefinition Untyped = new()
    {
        Id = 0, Name = new TableName("hdb_analytics"), PrimaryKey = "id", Incarnation = Guid.Empty, Attributes = [],
    };

    public static AnalyticsQuery Parse(OperationFields fields) => new(
        fields.Text("metric") ?? throw OperationError.Bad("Search condition for metric must have a value"),
        TimeOf(fields, "start_time") ?? 0,
        TimeOf(fields, "end_time") ?? double.PositiveInfinity,
        ListOf(fields, "conditions") is { } conditions ? ConditionParser.Parse(conditions, fields.Text("operator"), Untyped) : null,
        NamesOf(fields, "get_attributes") is { } names && !names.Contains("*") ? new JsonSelection([.. names.Union(["id"])], absentAsNull: false) : null);

    /// <summary>A list of names; null if it is absent or empty.</summary>
    public static List<string>? NamesOf(OperationFields fields, string name) => ListOf(fields, name)?.EnumerateArray().Select(item => item.ToString()).ToList();

    public bool Matches(in EncodedRecord row) =>
        RecordReader.TryFind(row, "id", out var id) && new ValueReader(id).ReadNumber() is var time && time >= FromMs && time < UntilMs
        && Condition?.Matches(row) != false;

    private static JsonElement? ListOf(OperationFields fields, string name) => fields.Element(name) switch
    {
        null or { ValueKind: JsonValueKind.Null } => null,
        { ValueKind: JsonValueKind.Array } list => list.GetArrayLength() == 0 ? null : list,
        _ => throw OperationError.Bad($"'{name}' must be an array"),
    };

    private static double? TimeOf(OperationFields fields, string name)
    {
        if (!fields.Has(name) || fields.IsNull(name)) return null;
        var text = fields.Text(name);
        if (double.TryParse(text, CultureInfo.InvariantCulture, out var number) && double.IsFinite(number)) return number == 0 ? null : number;
        return DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var date)
            ? date.ToUnixTimeMilliseconds()
            : throw OperationError.Bad($"'{name}' must be milliseconds since 1970, or a date such as 2026-03-01T12:00:00Z");
    }
}
