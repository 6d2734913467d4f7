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

    private static CoercionRules RulesFor(TableDefinition table, string name, string? type, RuleOperator how, RuleOperand constant)
    {
        // A load may have widened the column, and so turned the 7 that "!= 7" hides into "7".
        if (how == RuleOperator.NotEqual && table.Find(name) is { Type: null, Unchecked: UncheckedType.String })
            return CoercionRules.RowRule | CoercionRules.AllSpellings;

        // A name is always a text, and the provider chooses the kind of a claim. Neither says how an attribute without a type holds the user 7.
        if (type is null or "Any")
            return constant is RuleOperand.Literal ? CoercionRules.RowRule : CoercionRules.RowRule | CoercionRules.TextAsNumber | CoercionRules.NumberAsText;

        // A value from before the attribute got its type is the same value, and must never pass for another one.
        return how == RuleOperator.NotEqual || FormerValues.MayHoldUnconverted(table, name)
            ? CoercionRules.RowRule | CoercionRules.AllSpellings
            : CoercionRules.RowRule | CoercionRules.OnlyDeclaredKind;
    }

    /// <summary>In doubt a rule hides the row. So an ambiguous candidate is neither equal nor different, and a range has only the declared kind.</summary>
    private static RowTest TestOf(string name, RuleOperator how, ValueCandidates candidates)
    {
        if (!candidates.IsComparable) return RowTest.Never;
        var others = how switch
        {
            RuleOperator.NotEqual => candidates.Others.Select(other => new RowTest.Comparison(name, how, other.Value)),
            RuleOperator.Equal or RuleOperator.Has => candidates.Others.Where(other => !other.IsAmbiguous)
                .Select(other => new RowTest.Comparison(name, how, other.Value) { IsOtherForm = true }),
            _ => [],
        };
        return RowTest.Join(needsAll: how == RuleOperator.NotEqual, [new RowTest.Comparison(name, how, candidates.Value), .. others]);
    }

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
        var rules = RulesFor(table, name, type, how, right);
        return RowTest.Join(needsAll: false, values.Select(value => TestOf(name, how, Coercion.Of(value, type, rules))));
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
