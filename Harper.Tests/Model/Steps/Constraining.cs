using System.Text.Json;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Real;
using Harper.Tests.Model.Roads;
using Harper.Tests.Postgres;

namespace Harper.Tests.Model.Steps;

/// <summary>A row of <see cref="Family"/>. A parent has only a key and a code.</summary>
internal sealed record Kin(int Id, int? Code, int? Parent = null, int? Age = null)
{
    /// <summary>As they are stored.</summary>
    public TypedValues Typed { get; init; } = TypedValues.None;
}

/// <summary>Two tables that SQL declares with every kind of constraint and the types of many spellings, and the rows that they should have.</summary>
internal sealed class Family
{
    public const string Parents = "parents", Children = "children";

    private const string Declaration = $"""
        DROP TABLE IF EXISTS {Children}, {Parents};
        CREATE TABLE {Parents} (id int PRIMARY KEY, code int UNIQUE) WITH (export = true);
        CREATE TABLE {Children} (
            id int PRIMARY KEY, code int REFERENCES {Parents} (code) ON UPDATE CASCADE ON DELETE SET NULL, parent int REFERENCES {Parents} ON DELETE CASCADE,
            age int NOT NULL DEFAULT 1 CHECK (age > 0), {TypedValues.Columns}, UNIQUE (parent, age)) WITH (export = true);
        INSERT INTO {Parents} VALUES (1, 1), (2, 2);
        INSERT INTO {Children} VALUES (1, 1, 1), (2, 1, 2)
        """;

    private List<Kin> _parents = [new(1, 1), new(2, 2)], _children = [new(1, 1, 1, 1), new(2, 1, 2, 1)];

    public static async Task<Family> DeclareAsync(RealNode node)
    {
        await AskAsync(node, Declaration);
        return new Family();
    }

    /// <summary>A broken constraint is refused as on the other roads.</summary>
    public static async Task AskAsync(RealNode node, string sql)
    {
        using var probe = await PgProbe.LogInAsync(node.Address);
        if ((await probe.AskAsync(sql)).Contains("error ", StringComparison.Ordinal))
            throw new Refusal(probe.Fields['C'].StartsWith("23", StringComparison.Ordinal) ? 409 : 503, sql, probe.Complaint);
    }

    public bool Has(string table, int key) => (table == Parents ? _parents : _children).Exists(row => row.Id == key);

    public List<int> ChildrenOf(int parent) => [.. _children.Where(child => child.Parent == parent).Select(child => child.Id).Order()];

    public void ChangeAll(Converter<Kin, Kin> change) => (_parents, _children) = (_parents.ConvertAll(change), _children.ConvertAll(change));

    /// <returns>False: the write breaks a constraint, and has changed nothing.</returns>
    public bool TryWrite(string table, Kin row, bool isDeleted)
    {
        var (parents, children) = (_parents.ToList(), _children.ToList());
        var own = table == Parents ? parents : children;
        var before = own.Find(old => old.Id == row.Id);
        own.Remove(before!);
        if (!isDeleted) own.Add(table == Parents ? row : row with { Age = row.Age ?? before?.Age ?? 1 });
        if (table == Parents && isDeleted) children.RemoveAll(child => child.Parent == row.Id);
        if (table == Parents && before?.Code is { } code)
            children = children.ConvertAll(child => child.Code == code ? child with { Code = isDeleted ? null : row.Code } : child);
        var holds = AreDistinct(parents.Select(parent => parent.Code).OfType<int>())
            && AreDistinct(children.Where(child => child.Parent is not null).Select(child => (child.Parent, child.Age)))
            && AreDistinct(children.Select(child => TypedValues.NumberOf(child.Typed.Amount)).OfType<decimal>())
            && !children.Exists(child => TypedValues.NumberOf(child.Typed.Price) >= 100)
            && children.TrueForAll(child => child.Age > 0 && (child.Parent is null || parents.Exists(parent => parent.Id == child.Parent))
                && (child.Code is null || parents.Exists(parent => parent.Code == child.Code)));
        if (holds) (_parents, _children) = (parents, children);
        return holds;

        static bool AreDistinct<T>(IEnumerable<T> values) => values.GroupBy(value => value).All(same => same.Count() == 1);
    }

    /// <summary>Null: the node has the rows that it should.</summary>
    public async Task<string?> DifferenceAtAsync(RealNode node)
    {
        foreach (var (table, expected) in new[] { (Parents, _parents), (Children, _children) })
        {
            var order = table == Children ? "amount NULLS FIRST, id" : "id";
            var answer = await node.DoAsync(new { operation = "sql", sql = $"SELECT * FROM data.{table} ORDER BY {order}" });
            var seen = answer.EnumerateArray().Select(row =>
                row.Deserialize<Kin>(JsonSerializerOptions.Web)! with { Typed = row.Deserialize<TypedValues>(JsonSerializerOptions.Web)! });
            if (!seen.SequenceEqual(expected.OrderBy(row => TypedValues.NumberOf(row.Typed.Amount)).ThenBy(row => row.Id)))
                return $"{table} on {node.Name}: expected {string.Join(", ", expected)}, but saw {answer}";
        }

        return null;
    }

    public async Task AuditAsync(World world)
    {
        foreach (var node in world.Expected.Nodes.Select(name => world.Real[name]))
        {
            await node.UntilCurrentAsync();
            if (await DifferenceAtAsync(node) is { } difference) throw new Difference(Law.ConstraintsHold, difference);
        }

        await AskAsync(world.Real['a'], $"DROP TABLE {Children}, {Parents}");
        await world.ReplicateAsync();
    }
}

/// <summary>Inserts, updates or deletes a parent or a child by some road. The first such step declares the tables.</summary>
/// <param name="Row">An age of null is left out.</param>
internal sealed record WriteKin(char Node, Via Road, string Table, Kin Row, bool IsDeleted) : StepAt(Node)
{
    public override bool NeedsMajority => true;

    public static WriteKin Draw(Dice dice)
    {
        var (table, key) = (dice.Pick(Family.Parents, Family.Children), dice.Pick(1, 2, 3));
        var row = table == Family.Parents ? new Kin(key, Value()) : new Kin(key, Value(), Value(), dice.Pick<int?>(null, null, 0, 1, 2));
        if (table == Family.Children) row = row with { Typed = dice.Pick(TypedValues.All).Stored };
        return new(dice.Node(), dice.Pick(Via.Operations, Via.Rest, Via.Sql, Via.Postgres), table, row, dice.OneIn(5));

        int? Value() => dice.Pick<int?>(null, 1, 1, 2, 3);
    }

    public override async Task RunAsync(World world)
    {
        var node = world.Real[Node];
        var family = world.Family ??= await Family.DeclareAsync(node);
        var exists = family.Has(Table, Row.Id);
        if (IsDeleted && !exists) return;
        var refusal = await World.AttemptAsync(() => SendAsync(node, exists));
        if (family.TryWrite(Table, Row, IsDeleted) != refusal is null)
            throw new Difference(Law.ConstraintsHold, refusal is null ? "a write that breaks a constraint was taken" : $"it was refused: {refusal.Answer}");
        if (await family.DifferenceAtAsync(node) is { } difference) throw new Difference(Law.ConstraintsHold, difference);
    }

    public override string ToString() => $"{Node}, by {Road}: {(IsDeleted ? "delete" : "write")} {Row} in {Table}";

    public Task SendAsync(RealNode node, bool exists)
    {
        Dictionary<string, object?> values = new() { ["id"] = Row.Id, ["code"] = Row.Code };
        if (Table == Family.Children)
        {
            values["parent"] = Row.Parent;
            foreach (var (column, value) in Array.Find(TypedValues.All, one => one.Stored == Row.Typed).Sent.ByColumn()) values[column] = value;
        }

        if (Row.Age is not null) values["age"] = Row.Age;
        return Road switch
        {
            Via.Rest => IsDeleted ? node.RestAsync("DELETE", $"/{Table}/{Row.Id}") : node.RestAsync(exists ? "PATCH" : "PUT", $"/{Table}/{Row.Id}", values),
            Via.Operations when IsDeleted => node.DoAsync(new { operation = "delete", table = Table, ids = new[] { Row.Id } }),
            Via.Operations => node.DoAsync(new { operation = "upsert", table = Table, records = new[] { values } }),
            Via.Sql => node.DoAsync(new { operation = "sql", sql = StatementOf(values, exists) }),
            _ => Family.AskAsync(node, StatementOf(values, exists)),
        };
    }

    private string StatementOf(Dictionary<string, object?> values, bool exists)
    {
        var texts = values.ToDictionary(value => value.Key, value => value.Value is string text ? $"'{text}'" : JsonSerializer.Serialize(value.Value));
        return IsDeleted ? $"DELETE FROM data.{Table} WHERE id = {Row.Id}"
            : exists ? $"UPDATE data.{Table} SET {string.Join(", ", texts.Skip(1).Select(one => $"{one.Key} = {one.Value}"))} WHERE id = {Row.Id}"
            : $"INSERT INTO data.{Table} ({string.Join(", ", texts.Keys)}) VALUES ({string.Join(", ", texts.Values)})";
    }
}
