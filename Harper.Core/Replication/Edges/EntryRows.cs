using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Membership;
using static Harper.Core.Json.JsonMembers;

namespace Harper.Core.Edges;

/// <summary><c>where</c> and <c>edge</c> of an entry of <c>sendsTo</c> or <c>receivesFrom</c>.</summary>
/// <param name="Problem">Why they cannot be understood. The entry is kept all the same, and closes its link: without it everything would flow.</param>
internal sealed record EntryRows(NodeName? Edge, ImmutableDictionary<TableName, RowCondition> Where, string? Problem)
{
    /// <summary>Null: the entry has neither.</summary>
    public static EntryRows? Parse(JsonElement entry, DatabaseName? database)
    {
        if (Find(entry, "where") is null && Find(entry, "edge") is null) return null;
        NodeName? edge = Text(entry, "edge") is { } name ? new NodeName(name) : null;
        if (Find(entry, "where") is not { ValueKind: JsonValueKind.Object } where || !where.EnumerateObject().Any())
            return Wrong("'where' must name tables with their conditions, such as {orders: {store: lisbon}}");
        if (database is not { IsSystem: false }) return Wrong("an entry with 'where' needs a 'database', and not 'system'");
        if (edge is null) return Wrong("an entry with 'where' needs 'edge': the name of the node that has only its own rows");
        var conditions = ImmutableDictionary.CreateBuilder<TableName, RowCondition>();
        foreach (var table in where.EnumerateObject())
        {
            if (RowCondition.Parse(table.Value) is { } condition && conditions.TryAdd(new TableName(table.Name), condition)) continue;
            return Wrong($"the condition on '{table.Name}' must be one attribute with a text, a number or a boolean, "
                + $"or with a list of up to {RowCondition.MostValues} of them");
        }

        return new EntryRows(edge, conditions.ToImmutable(), null);

        EntryRows Wrong(string problem) => new(edge, [], problem);
    }

    /// <summary>What is wrong with the filters of a rule between two nodes; null: nothing.</summary>
    public static string? ProblemOf(FlowRule? rule, NodeName self, NodeName peer) =>
        EdgeLinks.EntriesOf(rule).Select(entry => entry.Rows!.Problem ?? EdgeLinks.Between(self, peer, entry.Database!.Value, rule, null).Problem)
            .FirstOrDefault(problem => problem is not null);

    public void WriteMembers(Utf8JsonWriter writer)
    {
        if (Edge is { } edge) writer.WriteString("edge", edge.Value);
        RowFilter.Write(writer, "where", Where);
    }

    public override string ToString() =>
        string.Join(", ", Where.OrderBy(each => each.Key.Value, StringComparer.Ordinal).Select(each => $"{each.Key} only where {each.Value}"));
}
