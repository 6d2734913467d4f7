using Harper.Core.Operations;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.Postgres.Typed;

namespace Harper.Core.Sql.Postgres;

/// <summary>Lowers one expression.</summary>
internal sealed class TermLowering(PgScope scope)
{
    private readonly PgLowering _statement = scope.Statement;

    /// <summary>The name of a column that has no alias. A weak one gives way to the type of a cast.</summary>
    public static (string Name, bool IsWeak) NameOf(PgTerm term) => term switch
    {
        PgTerm.Parameter { Path: [.., var variable] } => (variable.Value, false),
        PgTerm.Named named => (named.Path[^1].Value, false),
        PgTerm.Star { Table: [.., var table] } => (table.Value, false),
        PgTerm.Nested { Kind: SubQueryKind.Value, Query: PgQuery.Values } => ("column1", false),
        PgTerm.Member member => (member.Name.Value, false),
        PgTerm.Function call => (call.Path?[^1].Value ?? call.Name, false),
        PgTerm.Cast cast => NameOf(cast.Value) is (var name, false) ? (name, false) : (cast.Type.Name.TrimStart('_'), true),
        PgTerm.Operator { Sign: "case" } choice => NameOf(choice.Sides[^1]) is (var name, false) ? (name, false) : ("case", true),
        PgTerm.Operator { Sign: "array" or "row" } list => (list.Sign, false),
        PgTerm.Operator { Sign: "[]" or "[:]" or "collate" } item => NameOf(item.Sides[0]),
        PgTerm.Nested { Kind: not SubQueryKind.Value } nested => (nested.Kind == SubQueryKind.List ? "array" : "exists", false),
        PgTerm.Nested { Query: PgQuery.Select { Items: [var item] } } => (item.Alias ?? NameOf(item.Value).Name, false),
        PgTerm.Nested { Query: PgQuery.Combined combined } nested => NameOf(nested with { Query = combined.Parts[0].Query }),
        _ => ("?column?", true),
    };

    public Typed Lower(PgTerm term) => term switch
    {
        PgTerm.Parameter parameter when VariableLowering.IsAmbiguous(parameter, scope) => throw VariableLowering.Ambiguous(parameter.Path!),
        PgTerm.Named { Variable: not null } named when _statement.Variables.Find(named, scope) is { } variable => variable,
        PgTerm.Star star when VariableLowering.RowOf(star, scope) is { } variable => variable,
        PgTerm.Constant constant => Of(term.At, constant.Value, constant.Type),
        PgTerm.Parameter parameter => _statement.Parameter(term.At, parameter.Number),
        PgTerm.Named named => scope.Find(named.Path, term.At) ?? WholeRow(term.At, (_statement.IsNarrowing ? null : scope.FindTable(named.Path, term.At))
            ?? throw Missing(named)),
        PgTerm.Star { Table: [_, ..] } star => WholeRow(term.At, scope.ColumnsOf(star.Table, term.At)),
        PgTerm.Cast cast => Cast(cast),
        PgTerm.Member { IsStar: true } => throw PgError.NotServed("row expansion via \"*\" in this place", at: term.At),
        PgTerm.Member member =>
            scope.Lower(member.Value) is var whole && Array.FindIndex(whole.Type.Fields, field => field.Name == member.Name.Value) is >= 0 and var place
            ? whole.Field(place) : throw RowValues.NoField(whole, member.Name),
        PgTerm.Nested nested => SubSelect(nested),
        PgTerm.Quantified quantified => new Comparisons(scope).Quantified(quantified),
        PgTerm.Operator { Sign: "and" or "or" or "not" } logic when logic.Sign.ToUpperInvariant() is var word =>
            Test(term.At, word, logic.Sides.Select(side => scope.Condition(side, word))),
        PgTerm.Operator { Sign: "collate", Sides: [var value, PgTerm.Constant { Value: string name }] } => Collated(scope.Lower(value), name),
        PgTerm.Operator { Sign: "[]" or "[:]" } subscript => Subscript(subscript),
        PgTerm.Operator { Sign: "row" } row => Operator(term.At, row.Sign, [.. row.Sides.SelectMany(FieldsOf)]),
        PgTerm.Operator applied => Operator(term.At, applied.Sign, Array.ConvertAll(applied.Sides, scope.Lower)),
        PgTerm.Function { Name: DomainConstraints.Function } call when scope.Clause == RowExpressions.Clause => DomainConstraints.Lower(call, scope),
        PgTerm.Function call when BackendFunctions.IsOfSnapshot(call, "pg_snapshot_xmax") => BackendFunctions.SnapshotXmax(term.At),
        PgTerm.Function call when RoutineLowering.Find(call, scope) is { } routine => routine.AsValue(),
        PgTerm.Function call when SequenceFunctions.Has(call.Name) => new SequenceFunctions(scope).Lower(call),
        PgTerm.Function call when WordLowering.Takes(call) => new WordLowering(scope).Lower(call),
        PgTerm.Function call =>
            AggregateLowering.Takes(call) ? new AggregateLowering(scope, call).Lower() : Function(call, Array.ConvertAll(call.Arguments, scope.Lower)),
        _ => throw PgError.Syntax($"{(term is PgTerm.Default ? "DEFAULT" : "*")} is not allowed in this context", term.At),
    };

    /// <summary>While a name is tried on some tables alone, <c>xmin</c> may still be a column of another.</summary>
    private OperationError Missing(PgTerm.Named named) =>
        named.Path[^1].Value is "ctid" or "xmin" or "xmax" or "cmin" or "cmax" or "tableoid" && scope.Names.Tables is not [] && !_statement.IsNarrowing
            ? PgError.NotServed($"the system column {named.Path[^1]}", "name a record by its key", named.At)
            : named.Path is [var table, var name] && !_statement.IsNarrowing && IsFunctionOfRow(table, name, named.At)
            ? PgError.NotServed("calling a function with column notation", $"write {name}({table})", named.At)
            : PgError.Of("42703", $"column \"{string.Join('.', named.Path)}\" does not exist", named.At);

    private bool IsFunctionOfRow(PgName table, PgName name, int at)
    {
        var catalog = _statement.Context.Catalog;
        if (!catalog.MayHaveRoutines || scope.FindTable([table], at) is not [{ Source: { } source }, ..]) return false;
        return RoutineLookup.Named(catalog, [name])
            .Exists(routine => routine.Declared.Inputs.ToList() is [var only] && routine.TypeOf(only.Type, catalog).Oid == source.RowType()?.Oid);
    }

    /// <summary>A row that an outer join has not found is null, which only a column that is never null can tell.</summary>
    private Typed WholeRow(int at, List<ScopeColumn> columns)
    {
        var visible = columns.Where(column => !column.IsHidden);
        var row = Row(at, [.. visible.Select(column => new PgOutput(column.FieldName ?? column.Name, _statement.Again(column.Use(at))))]);
        row = RowValues.AsWholeRow(row, columns);
        foreach (var column in columns) column.Relation?.WholeRows.Add(at);
        if (!columns.Exists(column => column.MayBeMissing)) return row;
        if (!Array.Exists(row.Fields!, field => field.Origin is { Column.IsRequired: true }))
            throw PgError.NotServed("a whole row without a key beside an outer join", "name its columns", at);
        return Native(at, "CASE", row.Type, Operator(at, "null", [row]), Of(at, null, row.Type), row) with { Fields = row.Fields, IsWholeRow = true };
    }

    /// <summary>Within a row constructor, <c>t.*</c> is expanded as in a select list.</summary>
    public IEnumerable<Typed> FieldsOf(PgTerm term) => term is PgTerm.Star { Table: [_, ..] } or PgTerm.Member { IsStar: true }
        ? SelectLowering.Outputs([new PgItem(term)], scope).Select(output => output.Value) : [scope.Lower(term)];

    private static Typed Row(int at, PgOutput[] fields) =>
        Native(at, "[]", PgType.RecordOf([.. fields.Select(field => (field.Name, field.Value.Type))]), fields.Select(field => field.Value)) with
        { Fields = [.. fields.Select(field => field.Value)] };

    private Typed Collated(Typed value, string collation)
    {
        Collation.Require(collation, value.Type, _statement.Context.Catalog, value.At);
        return value with { Collation = new Collation(collation, IsExplicit: true) };
    }

    private Typed Subscript(PgTerm.Operator subscript)
    {
        List<PgTerm.Operator> chain = [subscript];
        while (chain[0].Sides[0] is PgTerm.Operator { Sign: "[]" or "[:]", IsParenthesized: false } inner && chain.Count <= PgMatrix.MaxDimensions)
            chain.Insert(0, inner);
        var container = scope.Lower(chain[0].Sides[0]);
        var hasJsonKey = container.Type.Element == PgType.Jsonb && chain.Exists(one => one.Sides[1] is PgTerm.Constant { Value: string });
        if (chain.Count == 1 || container.Type.Element is null || hasJsonKey) return chain.Aggregate(container, Subscript);
        if (chain.Count > PgMatrix.MaxDimensions) throw PgMatrix.TooDeep();

        // Beside a slice, [2] means [1:2].
        var isSlice = chain.Exists(one => one.Sign == "[:]");
        var bounds = chain.SelectMany(one => isSlice && one.Sign == "[]" ? [PgTermParser.Number(one.At, "1"), one.Sides[1]] : one.Sides[1..])
            .Select(bound => _statement.Convert(scope.Lower(bound), PgType.Int4, CastPlace.Assignment));
        return _statement.Apply(subscript.At, isSlice ? MatrixFunctions.SliceName : MatrixFunctions.ElementName, [container, .. bounds]);
    }

    private Typed Subscript(Typed container, PgTerm.Operator subscript)
    {
        Typed[] sides = [container, .. subscript.Sides.Skip(1).Select(scope.Lower)];
        if (sides is [var document, var key] && document.Type == PgType.Jsonb && key.Type.Category is not ('S' or 'X') && !key.Type.IsInteger
            && !_statement.ReadsLooseValues)
            throw PgError.Mismatch($"subscript type {key.Type} is not supported", key.At);
        return Operator(subscript.At, subscript.Sign, sides);
    }

    private Typed Cast(PgTerm.Cast cast)
    {
        cast = cast with { Type = PgColumnTypes.Resolved(cast.Type, _statement.Context.Catalog, cast.At) };
        _statement.Collected?.AddFeature(BaselineCatalog.FeatureOf(cast.Type));
        if (cast.Type.HasDomain)
        {
            PgColumnTypes.Of(cast.Type, cast.Sizes, cast.At);
            return DomainValues.Cast(_statement, Cast(cast with { Type = cast.Type.Base }), cast.Type, CastPlace.Explicit);
        }

        if (cast.Type == PgType.Record.Array && scope.Lower(cast.Value) is { Type.Element.Form: PgForm.Record } rows) return rows;
        if (cast.Type == PgType.Bit) return BitStrings.Cast(scope.Lower(cast.Value), cast.Sizes, _statement);
        if (cast is not { Value: PgTerm.Operator { Sign: "array" } list, Type.Element: { } element }) return Cast(scope.Lower(cast.Value), cast);
        var items = Array.ConvertAll(list.Sides, item => item is PgTerm.Operator { Sign: "array" } ? Cast(cast with { Value = item }) : scope.Lower(item));
        return Array.Exists(items, item => item.Type.Element is not null)
            ? MatrixFunctions.Stack(_statement, cast.At, cast.Type, Array.ConvertAll(items, item => Cast(item, cast)))
            : _statement.List(cast.At, cast.Type, Array.ConvertAll(items, item => Cast(item, cast with { Type = element })));
    }

    private Typed Cast(Typed given, PgTerm.Cast cast)
    {
        var value = _statement.Convert(given, cast.Type == PgType.Unknown ? PgType.Text : cast.Type, CastPlace.Explicit);
        return cast.Sizes is [] ? value
            : _statement.Builtin(value.At, PgFunctionCatalog.Size, cast.Type, [value], string.Join(' ', cast.Sizes));
    }

    private Typed SubSelect(PgTerm.Nested nested)
    {
        var volatileCalls = _statement.VolatileCalls;
        if (volatileCalls > 0 && _statement.VolatileSubqueries.TryGetValue(nested, out var known) && ReferenceEquals(known.Scope, scope))
            return known.Value;
        var (query, columns) = new QueryLowering(scope).Lower(nested.Query);
        if (nested.Kind == SubQueryKind.Exists) query = WithoutSelectList(query, nested.At);
        var type = nested.Kind == SubQueryKind.Exists ? PgType.Bool
            : columns is [var only] ? only.Type : throw PgError.Syntax("subquery must return only one column", nested.At);
        var result = new Typed(new SubQuery(query, nested.Kind).Of(nested.At), nested.Kind == SubQueryKind.List ? (type.Element ?? type).Array : type);
        if (nested.Kind == SubQueryKind.List && type.Element is not null)
        {
            _statement.Collected?.AddFeature(MatrixFunctions.Feature);
            result = _statement.Map("accumulate", result, result.Type, arrays => MatrixFunctions.Accumulate((object?[])arrays));
        }

        if (nested.Kind != SubQueryKind.Exists) result = result with { Collation = Collation.Implicit(columns[0].Value.Collation?.Name) };
        if (_statement.VolatileCalls > volatileCalls) _statement.VolatileSubqueries[nested] = (scope, result);
        return result;
    }

    /// <summary>As in PostgreSQL, EXISTS does not evaluate what cannot change whether there is a row.</summary>
    private static SelectStatement WithoutSelectList(SelectStatement query, int at)
    {
        var values = query.Items.Select(item => item.Value).Concat(query.OrderBy.Select(term => term.Value)).Concat(query.DistinctOn);
        if (query.Offset > 0 || GuardLowering.IsGrouped(query with { Items = Lowered.ItemsOf(values) })) return query;
        return query with { Items = Lowered.ItemsOf([new Literal(at, 1d)]), Distinct = false, DistinctOn = [], OrderBy = [] };
    }

    private Typed Operator(int at, string sign, Typed[] sides) => sign switch
    {
        "null" or "notnull" when sides[0] is { Type.Form: PgForm.Record, Fields: null or [] } => RowValues.NullTest(_statement, sides[0], sign == "null"),
        "null" or "notnull" => Comparisons.All(at, "AND", (sides[0].Fields ?? sides).Select(value => sign == "null" ? value.Is(null) : value.Is(null).Not())),
        "true" or "false" => _statement.Truth(sides[0], "IS").Is(sign == "true"),
        "case" => Case(at, sides),
        "row" => Row(at, [.. sides.Select((side, place) => new PgOutput($"f{place + 1}", side))]),
        "array" when Array.Exists(sides, side => side.Type.Element is not null) && _statement.Alike(sides, "ARRAY") is var arrays =>
            MatrixFunctions.Stack(_statement, at, arrays[0].Type, arrays),
        "array" => _statement.Alike(sides, "ARRAY") is [var first, ..] items
            ? _statement.List(at, first.Type.Array, items) with { Domain = CommonDomain(sides)?.ArrayOrNone }
            : throw PgError.Of("42P18", "cannot determine type of empty array", at),
        "[]" when sides[0].Type.Element is not null => _statement.Apply(at, sign, sides[0], _statement.Convert(sides[1], PgType.Int4, CastPlace.Assignment)),
        "in" => new Comparisons(scope).In(at, sides[0], sides[1..]),

        // Only a pattern sees the blanks that pad a text.
        ['~', ..] or ['!', '~', ..] when sides[0].Type == PgType.Bpchar =>
            Operator(at, sign, [new Typed(sides[0].Value, PgType.Text).CollatedAs(sides[0]), .. sides[1..]]),
        "~~" => _statement.Predicate(scope, sides, known => Like(at, known)),
        _ => Comparisons.Has(sign) ? new Comparisons(scope).Compare(at, sign, sides[0], sides[1]) : _statement.Apply(at, sign, sides),
    };

    private static PgType? CommonDomain(Typed[] values) =>
        values[0].Domain is { } domain && Array.TrueForAll(values, value => value.Domain?.Oid == domain.Oid) ? domain : null;

    private Typed Case(int at, Typed[] parts)
    {
        var type = PgLowering.CommonType(parts.Where((_, place) => place % 2 == 1).Prepend(parts[^1]), "CASE");
        return Native(at, "CASE", type, parts.Select((part, place) =>
            place % 2 == 1 || place == parts.Length - 1 ? _statement.Convert(part, type) : _statement.Truth(part, "CASE/WHEN")));
    }

    /// <summary>The beginning of a pattern is a range of texts, which keys and indexes serve.</summary>
    private Typed Like(int at, Typed[] sides)
    {
        var like = _statement.Apply(at, "~~", sides);
        if (sides[0].Type == PgType.Citext) return like;
        if (like.Value is not Call { Arguments: [Column, Literal { Value: string pattern }, .. var rest] } || rest is not ([] or [Literal { Value: string }]))
            return like;
        var escape = rest is [Literal { Value: string given }] ? given : "\\";
        var prefix = string.Concat(pattern.TakeWhile(letter => letter is not ('%' or '_') and < '\uD7FF' && !escape.Contains(letter)));
        if (prefix.Length == 0) return like;
        Typed[] range = [Test(at, ">=", sides[0], Of(at, prefix, PgType.Text)),
            Test(at, "<", sides[0], Of(at, prefix[..^1] + (char)(prefix[^1] + 1), PgType.Text))];
        return Test(at, "AND", pattern == prefix + "%" && escape == "\\" ? range : [.. range, like]);
    }

    private Typed Function(PgTerm.Function call, Typed[] arguments)
    {
        var (at, name) = (call.At, call.Name);
        if (scope.Clause == RowExpressions.Clause && PgFunction.IsSessionReader(name)) throw RowExpressions.NoSession(name);
        switch (name, arguments)
        {
            case ("coalesce", [_, ..]):
                return FirstKnown(at, _statement.Alike(arguments, "COALESCE")) with { Domain = CommonDomain(arguments) };
            case ("pg_typeof", [{ Domain: { } domain } value]):
                return _statement.Compute(at, $"{name} {domain.Oid}", PgType.Regtype, _ => (double)domain.Oid, value);
            case ("nullif", [var value, var other]):
                return NullIf(at, value, other);
            case ("greatest" or "least", [_, ..]):
                var alike = _statement.Alike(arguments, name.ToUpperInvariant());
                return _statement.Builtin(at, name, alike[0].Type, Array.ConvertAll(alike, new Comparisons(scope).Extremal));
            case ("current_timestamp" or "localtimestamp" or "localtime" or "current_time", [{ Value: Literal { Value: double digits } }]):
                return Cast(new PgTerm.Cast(at, call with { Arguments = [] }, PgLowering.Choose(at, name, []).Result, (int)digits));
            case ("pg_sleep", [var seconds]):
                var pause = QueryParser.AllOf(at, MadeRows.Delayed(_statement.Convert(seconds, PgType.Float8).Value));
                return new Typed(new SubQuery(pause, SubQueryKind.Value).Of(at), PgType.Void);
            case var _ when SlotFunctions.Has(name):
                _statement.Collected?.AddFeature($"the function {name}");
                return SlotFunctions.Lower(at, name, arguments, _statement);
            case var _ when BackendFunctions.Has(name):
                _statement.Collected?.AddFeature($"the function {name}");
                return BackendFunctions.Lower(at, name, arguments, _statement);
            case var _ when AdvisoryFunction.Find(name) is { } advisory:
                return advisory.Lower(at, arguments, _statement);
            case (_, [var value]) when PgType.Find(name) is { Category: not 'X' } type:
                _statement.Collected?.AddFeature(BaselineCatalog.FeatureOf(type));
                return _statement.Convert(value, type, CastPlace.Explicit);
            default:
                var result = _statement.Apply(at, name, arguments);
                return !PgFunction.Named(name).First().GivesRows ? result
                    : scope.Expand?.Invoke(result) ?? throw PgError.NotServed($"the set-returning function {name} in this place", "put it into FROM", at);
        }
    }

    /// <summary>The result has the type in which its first value is compared, and PostgreSQL compares integers, floats and times as they are.</summary>
    private Typed NullIf(int at, Typed value, Typed other)
    {
        var common = PgCasts.Common([value.Type, other.Type]) ?? throw PgLowering.Undefined(at, "=", value.Type, other.Type);
        var kept = value.Type.Form == common.Form && common.Form != PgForm.Text ? value
            : _statement.Convert(value, common == PgType.Varchar ? PgType.Text : common);
        return kept.Type == common && common.Form != PgForm.Json && !common.HasEqualityKey
            ? Native(at, "NULLIF", common, kept, _statement.Convert(other, common))
            : Native(at, "CASE", kept.Type, new Comparisons(scope).Compare(at, "=", kept, other), Of(at, null, common), _statement.Again(kept));
    }

    /// <summary>The engine computes all arguments of COALESCE, so those that can fail stand in a CASE.</summary>
    private Typed FirstKnown(int at, Typed[] values) => values.Skip(1).All(value => value.Value is not Call)
        ? Native(at, "COALESCE", values[0].Type, values)
        : Native(at, "CASE", values[0].Type, [.. values[..^1].SelectMany(value => new[] { value.Is(null).Not(), _statement.Again(value) }), values[^1]]);
}
