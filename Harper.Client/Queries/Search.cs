using System.Text.Json;

namespace Harper.Client;

/// <summary>What a query asks for, and the operation that asks a node for it.</summary>
internal sealed record Search(Condition Condition, IReadOnlyList<(AttributePath Path, bool Descending)> Order, int Offset = 0, int? Limit = null)
{
    public const string Distance = "$distance";

    public static readonly Search Everything = new(Condition.Always, []);

    public bool Explain { get; init; }

    /// <summary>The first term of the order is the distance from this vector; null: it is the attribute itself.</summary>
    public JsonElement? Target { get; init; }

    /// <summary>Such a search always asks for the distances. They show that the node has understood it, since earlier versions ignore a target.</summary>
    public bool IsNear => Target is not null || ((Condition as Condition.Group)?.Parts ?? [Condition]).Any(part => part is Condition.Test { Target: not null });

    public bool IsPaged => Offset > 0 || Limit is not null;

    /// <param name="attributes">Null: whole records.</param>
    public ReadOnlyMemory<byte> ToOperation(TableBinding table, IEnumerable<string>? attributes = null) => RecordJson.Object(json =>
    {
        WriteCondition(table, json);
        for (var index = 0; index < Order.Count; index++)
        {
            json.WriteStartObject(index == 0 ? "sort" : "next");
            Order[index].Path.Write(json);
            json.WriteBoolean("descending", Order[index].Descending);
            if (index == 0) Condition.WriteTarget(Target, json);
        }
        foreach (var _ in Order) json.WriteEndObject();
        if (Explain) json.WriteBoolean("explain", true);
        if ((IsNear ? ["*", Distance] : attributes) is { } selected)
        {
            json.WriteStartArray("select");
            foreach (var name in selected) json.WriteStringValue(name);
            json.WriteEndArray();
        }
        if (Offset > 0) json.WriteNumber("offset", Offset);
        if (Limit is { } limit) json.WriteNumber("limit", limit);
    });

    /// <summary>Every record has some key, and none has the key null.</summary>
    private void WriteCondition(TableBinding table, Utf8JsonWriter json)
    {
        if (Condition == Condition.Always)
        {
            table.WriteSearchHead("search_by_value", json);
            json.WriteString("attribute", table.Key.Name);
            json.WriteString("value", "*");
            return;
        }
        table.WriteSearchHead("search_by_conditions", json);
        var condition = Condition == Condition.Never ? Condition.Test.IsNull(new AttributePath([table.Key])) : Condition;
        (condition as Condition.Group ?? new Condition.Group(IsAnd: true, [condition])).Write(json);
    }
}
