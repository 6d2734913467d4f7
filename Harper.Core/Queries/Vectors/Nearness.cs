using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Operations;
using Harper.Core.Queries;

namespace Harper.Core.Vectors;

/// <summary>Says that a sort or a comparison is about the distance from a target, as the client wrote it.</summary>
/// <param name="Measure">Null: that of the attribute's index, or else the cosine.</param>
internal sealed record Nearness(double[] Target, VectorMeasure? Measure)
{
    public const int MaxNumbers = 65_536;

    /// <summary>Reads <c>target</c> and <c>distance</c> of a sort or a condition; null: it has neither.</summary>
    /// <exception cref="OperationError">400: they are malformed.</exception>
    public static Nearness? Read(JsonElement item, string label)
    {
        var measure = Member(item, "distance") is { } name ? VectorMeasures.Parse(name.ToString()) : (VectorMeasure?)null;
        if (Member(item, "target") is not { } target)
            return measure is null ? null : throw OperationError.Bad($"'{label}.distance' needs a 'target', the vector from which it is measured");
        return new Nearness(TargetOf(target, $"'{label}.target'"), measure);
    }

    /// <exception cref="OperationError">400: the value is no vector.</exception>
    public static double[] TargetOf(JsonElement target, string what)
    {
        var isList = target.ValueKind == JsonValueKind.Array && target.GetArrayLength() is > 0 and <= MaxNumbers;
        var numbers = isList ? new double[target.GetArrayLength()] : [double.NaN];
        var at = 0;
        if (isList)
            foreach (var item in target.EnumerateArray()) numbers[at++] = item.ValueKind == JsonValueKind.Number ? item.GetDouble() : double.NaN;
        return double.IsFinite(VectorValue.Square(numbers)) ? numbers : throw OperationError.Bad($"{what} must be a list of 1 to {MaxNumbers} numbers");
    }

    /// <summary>The query, with <c>$distance</c> in its selection tied to the target of its sort, or else of its first threshold.</summary>
    /// <exception cref="OperationError">400: the query has no target.</exception>
    public static RecordQuery Selected(RecordQuery query)
    {
        if (query.Select is not { } select || !select.Attributes.Any(IsDistance)) return query;
        var from = query.Sort.FirstOrDefault(term => term.Near is not null) ?? Thresholds(query.Condition).FirstOrDefault() ?? throw NoTarget();
        ImmutableArray<SelectedAttribute> tied = [.. select.Attributes.Select(one => IsDistance(one) ? one with { From = from } : one)];
        return query with { Select = select with { Attributes = tied } };
    }

    public static OperationError NoTarget() => OperationError.Bad($"{DistanceTo.Name} needs a sort or a condition with a 'target'");

    private static bool IsDistance(SelectedAttribute selected) => selected.Name == DistanceTo.Name;

    private static IEnumerable<QuerySort> Thresholds(QueryCondition? condition) => condition switch
    {
        QueryCondition.Test { Near: not null } test => [new QuerySort(test.Path, false) { Near = test.Near }],
        QueryCondition.All all => all.Parts.SelectMany(Thresholds),
        QueryCondition.Any any => any.Parts.SelectMany(Thresholds),
        _ => [],
    };

    private static JsonElement? Member(JsonElement item, string name) =>
        item.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null ? value : null;
}
