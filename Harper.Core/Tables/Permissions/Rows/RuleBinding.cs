using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Core.Identity;
using Harper.Core.Json;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Permissions;

/// <summary>
/// Says which rows one caller may use: it fills the caller's name and claims into the rules of its role and of the schema. Safe for any thread.
/// </summary>
internal sealed class RuleBinding(RolePermission role, string? user, JsonElement? claims)
{
    private ImmutableDictionary<Guid, Bound> _bound = [];
    private Bound? _last;

    /// <summary>All that <see cref="Parse"/> needs to give the same rights.</summary>
    public string Text => field ??= new JsonArray(
        user, role.Id, claims is { } given ? JsonObject.Create(given) : null,
        new JsonArray([.. role.Rows.Select(rule => new JsonArray(rule.Key.Database, rule.Key.Table, rule.Value.Json.GetRawText()))])).ToJsonString();

    public string? RoleId => role.Id;

    /// <summary>What is read will be kept for all callers, so a table with a rule is refused.</summary>
    private bool IsShared { get; init; }

    public static RuleBinding Parse(string text, bool isShared)
    {
        var parts = JsonElement.Parse(text);
        var rows = parts[3].EnumerateArray().ToFrozenDictionary(rule => ($"{rule[0]}", $"{rule[1]}"), rule => new TableRule(JsonElement.Parse($"{rule[2]}")));
        return new(new RolePermission { Id = parts[1].GetString(), Rows = rows }, parts[0].GetString(), parts[2]) { IsShared = isShared };
    }

    /// <summary>The same name and claims with the rules of another role.</summary>
    public RuleBinding Under(RolePermission other) => new(other, user, claims) { IsShared = IsShared };

    public bool IsOf(RolePermission other, string? name) => ReferenceEquals(role, other) && user == name;

    /// <summary>False: the caller may use every row of the database.</summary>
    public bool MayLimit(DatabaseCatalog catalog) => role.Rows.Count > 0 || TableRule.IsAnyIn(catalog);

    /// <summary>Null: the caller may use every row of the table.</summary>
    public RowRights? On(DatabaseName database, TableDefinition table)
    {
        if (role.Rows.Count == 0 && TableRule.DeclaredIn(table.NestedTypes) is null) return null;
        if (_last is { } last && ReferenceEquals(last.Table, table)) return last.Rights;
        if (!_bound.TryGetValue(table.Incarnation, out var bound) || !ReferenceEquals(bound.Table, table))
            _bound = _bound.SetItem(table.Incarnation, bound = new Bound(table, Bind(database, table)));
        return (_last = bound).Rights;
    }

    private static byte[] Encoded(JsonElement json)
    {
        var value = new RecordBuffer(64);
        JsonValueReader.Read(json, value);
        return value.Written.ToArray();
    }

    /// <summary>The value as a write would store it. A text becomes a number only in its one spelling, because the users 7 and 007 are two.</summary>
    private static byte[]? Typed(byte[] value, string? type)
    {
        var (typed, spelled) = (new RecordBuffer(64), new RecordBuffer(64));
        if (!TypedValue.TryConvert(value, type, typed)) return value;
        return new ValueReader(typed.Written).Kind == ValueKind.Binary
            || (TypedValue.TryConvert(typed.Written, "String", spelled) && !ValueComparison.Equal(spelled.Written, value)) ? null : typed.Written.ToArray();
    }

    /// <summary>A value, and the text, number or truth that spells the same.</summary>
    private static IEnumerable<byte[]> FormsOf(byte[] value) => new ValueReader(value).Kind == ValueKind.Boolean
        ? [value, .. (new ValueReader(value).ReadBoolean() ? ["\"true\"", "1"] : (string[])["\"false\"", "0"]).Select(json => Encoded(JsonElement.Parse(json)))]
        : ((string?[])[null, "String", "Float", "Boolean"]).Select(type => Typed(value, type)).OfType<byte[]>().Distinct();

    private RowRights? Bind(DatabaseName database, TableDefinition table)
    {
        var rules = new[] { role.Rows.GetValueOrDefault((database.Value, table.Name.Value)), TableRule.DeclaredIn(table.NestedTypes) }.OfType<TableRule>();
        var read = RowTest.Join(needsAll: true, rules.Select(rule => Bind(rule.Read, table)));
        if (IsShared && read != RowTest.Always)
            throw new OperationError(403, $"A cache without a rule would show rows of '{table.Name}' to all: give it one, or use transaction.withAllRows");
        var write = RowTest.Join(needsAll: true, rules.Select(rule => Bind(rule.Write, table)));
        return read == RowTest.Always && write == RowTest.Always ? null : new RowRights(read, write);
    }

    private RowTest Bind(RuleTerm term, TableDefinition table)
    {
        if (term is RuleTerm.Group group) return RowTest.Join(group.NeedsAll, group.Parts.Select(part => Bind(part, table)));
        var (left, how, right, withAny) = (RuleTerm.Comparison)term;
        var values = ValuesOf(right, withAny);
        if (left is not RuleOperand.Stored(var name))
            return ValuesOf(left, withAny).Exists(one => values.Exists(other => RowTest.Comparison.Holds(one, how, other))) ? RowTest.Always : RowTest.Never;
        if (table.Derived.Find(name) is not null) return RowTest.Never;
        if (how >= RuleOperator.IsNull) return new RowTest.Comparison(name, how, Encoded(ValueOf(right)));
        if (how == RuleOperator.Has && name == table.PrimaryKey) how = RuleOperator.Equal;
        var type = table.Find(name) is { } attribute ? attribute.Elements ?? attribute.Type : null;
        var hasForms = how == RuleOperator.NotEqual ? type is not (null or "Any")
            : how is RuleOperator.Equal or RuleOperator.Has && FormerValues.InDoubt(table, name) is not null;
        return RowTest.Join(needsAll: false, values.Select(written => Typed(written, type) is { } value ? Test(value, written) : RowTest.Never));

        // A value from before the attribute got its type is the same value, and must not pass for another one.
        RowTest Test(byte[] value, byte[] written) => RowTest.Join(needsAll: how == RuleOperator.NotEqual,
            (!hasForms ? [value] : type == "Date" ? [value, written] : FormsOf(value))
                .Select((form, at) => new RowTest.Comparison(name, how, form) { IsOtherForm = at > 0 && how != RuleOperator.NotEqual }));
    }

    /// <summary>A claim that is missing, null or an object has no value, so nothing matches it.</summary>
    private List<byte[]> ValuesOf(RuleOperand operand, bool withAny) =>
    [
        .. (ValueOf(operand) is var value && withAny && value.ValueKind == JsonValueKind.Array ? value.EnumerateArray().ToArray() : [value])
            .Where(one => one.ValueKind is JsonValueKind.String or JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False).Select(Encoded),
    ];

    private JsonElement ValueOf(RuleOperand operand) => operand switch
    {
        RuleOperand.Literal literal => literal.Value,
        RuleOperand.Claim claim => claim.Path.Aggregate(
            claims.GetValueOrDefault(),
            (outer, name) => outer.ValueKind == JsonValueKind.Object && outer.TryGetProperty(name, out var inner) ? inner : default),
        _ => RuleParser.JsonOf(operand is RuleOperand.User ? user : role.Id),
    };

    private sealed record Bound(TableDefinition Table, RowRights? Rights);
}
