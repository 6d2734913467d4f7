using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Core.Json;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Permissions;

/// <summary>
/// Says which rows one caller may use: it fills the caller's name and claims into the rules of its role and of the schema. Safe for any thread.
/// </summary>
internal sealed partial class RuleBinding(RolePermission role, string? user, JsonElement? claims)
{
    private ImmutableDictionary<Guid, Bound> _bound = [];
    private Bound? _last;

    /// <summary>All that <see cref="Parse"/> needs to give the same rights.</summary>
    public string Text => field ??= new JsonArray(
        user, role.Id, claims is { } given ? JsonObject.Create(given) : null,
        new JsonArray([.. role.Rows.Select(rule => new JsonArray(rule.Key.Database, rule.Key.Table, rule.Value.Json.GetRawText()))]),
        role.IsPublic, role.StructureUser,
        new JsonArray([.. role.StructureDatabases.Order(StringComparer.Ordinal).Select(name => (JsonNode)name)])).ToJsonString();

    public string? RoleId => role.Id;

    /// <summary>What is read will be kept for all callers, so a table with a rule is refused.</summary>
    private bool IsShared { get; init; }

    public static RuleBinding Parse(string text, bool isShared)
    {
        var parts = JsonElement.Parse(text);
        var rows = parts[3].EnumerateArray().ToFrozenDictionary(rule => ($"{rule[0]}", $"{rule[1]}"), rule => new TableRule(JsonElement.Parse($"{rule[2]}")));
        var hasOwnership = parts.GetArrayLength() > 6;
        var role = new RolePermission
        {
            Id = parts[1].GetString(),
            Rows = rows,
            IsPublic = parts.GetArrayLength() > 4 && parts[4].GetBoolean(),
            StructureUser = hasOwnership && parts[5].GetBoolean(),
            StructureDatabases = hasOwnership ? parts[6].EnumerateArray().Select(name => $"{name}").ToFrozenSet() : [],
        };
        return new(role, parts[0].GetString(), parts[2]) { IsShared = isShared };
    }

    /// <summary>The same name and claims with the rules of another role.</summary>
    public RuleBinding Under(RolePermission other) => new(other, user, claims) { IsShared = IsShared };

    public bool IsOf(RolePermission other, string? name) => ReferenceEquals(role, other) && user == name;

    /// <summary>False: the caller may use every row of the database.</summary>
    public bool MayLimit(DatabaseCatalog catalog) => role.Rows.Count > 0 || (TableRule.IsAnyIn(catalog) && !IsExemptOwner(catalog))
        || (role.IsPublic && catalog.Tables.Values.Any(table => WasPublic(catalog, table)));

    /// <summary>Null: the caller may use every row of the table.</summary>
    public RowRights? On(DatabaseCatalog catalog, TableDefinition table)
    {
        if (role.IsPublic && WasPublic(catalog, table)) return RowRights.None;
        if (role.Rows.Count == 0 && TableRule.DeclaredIn(table.NestedTypes) is null) return null;
        if (_last is { } last && last.IsFor(catalog, table)) return last.Rights;
        if (!_bound.TryGetValue(table.Incarnation, out var bound) || !bound.IsFor(catalog, table))
            _bound = _bound.SetItem(table.Incarnation, bound = new Bound(catalog, table, Bind(catalog, table)));
        return (_last = bound).Rights;
    }

    /// <summary>A rule may be older than a rename. Under the former name every row would have null, and so pass <c>IS NULL</c>.</summary>
    private static string CurrentName(TableDefinition table, string name) =>
        table.Find(name) is null && table.Derived.Find(name) is null ? FormerNames.RenamingOf(table)?.Present(name) ?? name : name;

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
    private static RowTest TestOf(string name, RuleOperator how, ValueCandidates candidates, bool isLiteral)
    {
        if (!candidates.IsComparable) return RowTest.Never;
        var others = how switch
        {
            RuleOperator.NotEqual => candidates.Others.Select(other => new RowTest.Comparison(name, how, other.Value)),
            RuleOperator.Equal or RuleOperator.Has => candidates.Others.Where(other => !other.IsAmbiguous)
                .Select(other => new RowTest.Comparison(name, how, other.Value) { IsOtherForm = true, IsLiteral = isLiteral }),
            _ => [],
        };
        return RowTest.Join(needsAll: how == RuleOperator.NotEqual, [new RowTest.Comparison(name, how, candidates.Value) { IsLiteral = isLiteral }, .. others]);
    }

    private static bool Fits(ValueKind kind, string? type) => type switch
    {
        null or "Any" => true,
        "ID" => kind is ValueKind.Text or ValueKind.Number,
        "String" => kind == ValueKind.Text,
        "Boolean" => kind == ValueKind.Boolean,
        "Date" => kind == ValueKind.Date,
        _ => TypedValue.IsNumber(type) && kind == ValueKind.Number,
    };

    /// <summary>
    /// Choices with the same relationship follow it once, so <c>team.owner = $user OR $user IN team.members</c> reads one team. They come last, being dear.
    /// </summary>
    private static RowTest AnyOf(IEnumerable<RowTest> choices)
    {
        var all = choices.ToList();
        var paths = all.OfType<RowTest.Related>().GroupBy(path => path.Hop, path => path.Inner, (hop, inner) => new RowTest.Related(hop, AnyOf(inner)));
        return RowTest.Join(needsAll: false, [.. all.Where(choice => choice is not RowTest.Related), .. paths]);
    }

    /// <summary>The paths that begin at the test's own table.</summary>
    private static IEnumerable<RuleHop> FirstHopsOf(RowTest test) => test switch
    {
        RowTest.Related path => [path.Hop],
        RowTest.Group group => group.Parts.SelectMany(FirstHopsOf),
        _ => [],
    };

    /// <summary>The <see cref="PublicRole"/> of a request may be older than a deployment that has closed the table.</summary>
    private bool WasPublic(DatabaseCatalog catalog, TableDefinition table) =>
        role.Tables.ContainsKey((catalog.Database.Value, table.Name.Value)) && !PublicRole.Opens(table);

    private TableRule[] RulesOn(DatabaseCatalog catalog, TableDefinition table) =>
        [.. new[] { role.Rows.GetValueOrDefault((catalog.Database.Value, table.Name.Value)), FileRuleOf(table) }.OfType<TableRule>()];

    private RowRights? Bind(DatabaseCatalog catalog, TableDefinition table)
    {
        var rules = RulesOn(catalog, table);
        var policies = UnderPolicies(catalog.Database, table);
        var shownByRules = Shown(catalog, table);
        var shown = policies is null ? shownByRules : RowTest.Join(needsAll: true, [policies.Read, shownByRules]);
        if (IsShared && shown != RowTest.Always)
            throw new OperationError(403, $"A cache without a rule would show rows of '{table.Name}' to all: give it one, or use transaction.withAllRows");
        var read = Array.Exists(rules, rule => rule.Conditions.ContainsKey(RuleName.Public)) ? All(rule => Of(rule, RuleName.Read)) : shownByRules;
        var mayLeave = Array.Exists(rules, rule => rule.Conditions.ContainsKey(RuleName.Leave));
        WriteCheck[] all =
        [
            new(RuleName.Read, mayLeave ? WriteMoments.All & ~WriteMoments.AfterUpdate : WriteMoments.All, read),
            new(RuleName.Leave, WriteMoments.AfterUpdate, mayLeave ? All(ReadOrLeave) : RowTest.Always),
            new(RuleName.Write, WriteMoments.All, All(rule => Of(rule, RuleName.Write))),
            new(RuleName.Insert, WriteMoments.Inserted, All(rule => Of(rule, RuleName.Insert))),
            new(RuleName.Update, WriteMoments.BeforeUpdate, All(rule => Of(rule, RuleName.Update))),
            new(RuleName.Update, WriteMoments.AfterUpdate, All(rule => rule.Conditions.ContainsKey(RuleName.After) ? null : Of(rule, RuleName.Update))),
            new(RuleName.After, WriteMoments.AfterUpdate, All(rule => Of(rule, RuleName.After))),
            new(RuleName.Delete, WriteMoments.BeforeDelete, All(rule => Of(rule, RuleName.Delete))),
            .. policies?.Checks ?? [],
        ];
        ImmutableArray<WriteCheck> checks = [.. all.Where(check => check.Test != RowTest.Always)];
        ImmutableArray<FilledValue> fills =
            [.. rules.SelectMany(rule => rule.Fills).DistinctBy(fill => fill.Attribute).Select(fill => Filled(fill.Attribute, fill.Value, table))];
        return shown == RowTest.Always && checks.IsEmpty && fills.IsEmpty ? null
            : new RowRights(shown, checks) { Fills = fills, Referrers = new(() => ReferrersOf(catalog, table), LazyThreadSafetyMode.PublicationOnly) };

        RowTest All(Func<TableRule, RowTest?> testOf) => RowTest.Join(needsAll: true, rules.Select(testOf).OfType<RowTest>());

        RowTest? Of(TableRule rule, RuleName name) => Bind(rule, name, catalog, table);

        RowTest ReadOrLeave(TableRule rule) =>
            RowTest.Join(needsAll: false, [Of(rule, RuleName.Read) ?? RowTest.Always, Of(rule, RuleName.Leave) ?? RowTest.Never]);
    }

    private RowTest Shown(DatabaseCatalog catalog, TableDefinition table) => RowTest.Join(needsAll: true, RulesOn(catalog, table).Select(rule =>
    {
        var (read, open) = (Bind(rule, RuleName.Read, catalog, table) ?? RowTest.Always, Bind(rule, RuleName.Public, catalog, table));
        return open is null ? read : role.IsPublic ? open : RowTest.Join(needsAll: false, [read, open]);
    }));

    private ImmutableArray<Referrers> ReferrersOf(DatabaseCatalog catalog, TableDefinition table) =>
    [
        .. from other in catalog.Tables.Values.OrderBy(other => other.Name.Value, StringComparer.Ordinal)
           where other.Derived.Items.Any(field => field.Relationship?.Table == table.Name)
           let shown = Shown(catalog, other)
           let conditions = RulesOn(catalog, other).SelectMany(rule => rule.Conditions.Values)
           from hop in conditions.SelectMany(term => FirstHopsOf(Bind(term, catalog, other))).Distinct()
           where hop.Table == table.Name && hop.To == table.PrimaryKey
           select new Referrers(hop.BackTo(other.Name), shown),
    ];

    private FilledValue Filled(string name, RuleOperand operand, TableDefinition table)
    {
        name = CurrentName(table, name);
        var (type, stored) = (table.Find(name)?.Type, new RecordBuffer(64));
        if (table.Find(name)?.Column is { Narrows: true } column)
            return new(name, ValuesOf(operand, withAny: false) is [var one] && column.TryStore(one, stored) ? stored.Written.ToArray() : []);
        return ValuesOf(operand, withAny: false) is [var given] && Coercion.Of(given, type, CoercionRules.RowRule) is { IsComparable: true, Value: var value }
            && Fits(Coercion.KindOf(value), type) ? new(name, value) : new(name, []);
    }

    /// <summary>Null: the rule has no such condition.</summary>
    private RowTest? Bind(TableRule rule, RuleName name, DatabaseCatalog catalog, TableDefinition table) =>
        rule.Conditions.TryGetValue(name, out var term) ? Bind(term, catalog, table) : null;

    private RowTest Bind(RuleTerm term, DatabaseCatalog catalog, TableDefinition table) => term switch
    {
        RuleTerm.Group { NeedsAll: true } all => RowTest.Join(needsAll: true, all.Parts.Select(part => Bind(part, catalog, table))),
        RuleTerm.Group any => AnyOf(any.Parts.Select(part => Bind(part, catalog, table))),
        RuleTerm.Related path => Bind(path, catalog, table),
        RuleTerm.Old old => new RowTest.Old(Bind(old.Inner, catalog, table)),
        _ => Bind((RuleTerm.Comparison)term, table),
    };

    private RowTest Bind(RuleTerm.Related path, DatabaseCatalog catalog, TableDefinition table)
    {
        if (table.Derived.Find(path.Name)?.Relationship is not { } relationship) return new RowTest.Unbound(RuleReview.NoRelationship(table.Name, path.Name));
        if (relationship.Database != catalog.Database) return new RowTest.Unbound(RuleReview.OtherDatabase(path.Name));
        if (catalog.Find(relationship.Table) is not { } other)
            return new RowTest.Unbound(Exclusions.WordsOf(TableFeature.RuleIntoMissingTable, relationship.Table.Value));
        var inner = Bind(path.Inner, catalog, other);
        return inner == RowTest.Never ? inner : new RowTest.Related(RuleHop.Of(relationship, table, other), inner);
    }

    private RowTest Bind(RuleTerm.Comparison comparison, TableDefinition table)
    {
        var (left, how, right, withAny) = comparison;
        if (left is not RuleOperand.Stored(var name))
        {
            var others = ValuesOf(right, withAny);
            return ValuesOf(left, withAny).Exists(one => others.Exists(other => RowTest.Comparison.Holds(one, how, other))) ? RowTest.Always : RowTest.Never;
        }
        name = CurrentName(table, name);
        if (table.Derived.Find(name) is not null) return RowTest.Never;
        if (right is RuleOperand.Now) return new RowTest.Timed(name, how);
        if (RuleReview.ProblemOfColumn(table.Find(name), comparison) is { } problem) return new RowTest.Unbound(problem);
        if (right is RuleOperand.Stored(var old)) return new RowTest.AgainstOld(name, how, CurrentName(table, old));
        if (how >= RuleOperator.IsNull) return new RowTest.Comparison(name, how, Encoded(ValueOf(right)));
        if (how == RuleOperator.Has && name == table.PrimaryKey) how = RuleOperator.Equal;
        var type = table.Find(name) is { } attribute ? attribute.Column?.CastName() ?? attribute.Elements ?? attribute.Type : null;
        var (rules, isLiteral) = (RulesFor(table, name, type, how, right), right is RuleOperand.Literal);
        return RowTest.Join(needsAll: false, ValuesOf(right, withAny).Select(value => TestOf(name, how, Coercion.Of(value, type, rules), isLiteral)));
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

    private sealed record Bound(DatabaseCatalog Catalog, TableDefinition Table, RowRights? Rights)
    {
        public bool IsFor(DatabaseCatalog catalog, TableDefinition table) => ReferenceEquals(Table, table) && ReferenceEquals(Catalog, catalog);
    }
}
