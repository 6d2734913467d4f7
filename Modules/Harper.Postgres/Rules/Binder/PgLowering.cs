using Harper.Core.Operations;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Running;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// Gives the parts of one statement their types, and turns them into the tree that the engine binds and plans (ADR 24). What has only constants is computed
/// at once, so that indexes serve it.
/// </summary>
/// <param name="types">Of the parameters. Each that is unknown gets the type that its first use asks for.</param>
/// <param name="values">Of the parameters; null: the statement is only described.</param>
internal sealed partial class PgLowering(PgContext context, SqlRun run, PgType[] types, object?[]? values)
{
    private const int MaxDepth = 200, MaxParts = 1_000_000;

    private int _depth, _parts, _names;
    private BoundConstants? _constants;

    public PgContext Context => context;

    public SqlRun Run => run;

    /// <summary>Null unless the text that is being lowered is to be stored.</summary>
    public BoundConstants? Collected => _constants;

    /// <summary>A name is tried on some tables alone, where it must not pass for a whole row.</summary>
    public bool IsNarrowing { get; set; }

    /// <summary>How many calls of advisory locks have been lowered. A condition with one must not be tested twice, since a session counts its locks.</summary>
    public int LockCalls { get; set; }

    /// <summary>How many volatile calls have been lowered, including those in subqueries.</summary>
    public int VolatileCalls { get; private set; }

    /// <summary>The parser repeats the subject of CASE and BETWEEN. A volatile subquery there must be lowered only once.</summary>
    public Dictionary<PgTerm, (PgScope Scope, Typed Value)> VolatileSubqueries => field ??= new(ReferenceEqualityComparer.Instance);

    /// <summary>It reads a table without a schema, in which nobody has chosen that numbers are floats and days are texts.</summary>
    public bool ReadsLooseValues { get; set; }

    /// <summary>It only reads settings, and then calls <c>set_config</c>. Any later part would still see the settings that it began with.</summary>
    public bool OnlySets { get; init; }

    public bool IsDescribed => values is null;

    /// <summary>Only a statement that reads the catalog has one.</summary>
    public SchemaNaming? Naming { get; private set; }

    public GuardLowering Guards => field ??= new(this);

    /// <summary>The sources that are tables or records of them, by their aliases.</summary>
    public Dictionary<string, TableUse> Uses => field ??= [];

    /// <summary>The WITH queries that have run before their readers, by their names in the engine.</summary>
    public Dictionary<string, Provided> Materialized => field ??= [];

    public Dictionary<Relation, LateralRows> Laterals => field ??= new(ReferenceEqualityComparer.Instance);

    public static async ValueTask<PgLowering> OfAsync(PgStatement statement, PgContext context, PgType[] types, object?[]? values)
    {
        for (var place = 0; place < types.Length; place++) types[place] = CurrentType(PgColumnTypes.Resolved(types[place], context.Catalog), context);

        // The catalog of an index has only the schemas of its functions.
        if (statement.ExtensionSchemas is { } schemas && context.InlineDepth == 0) PgExtensionParser.RequireSchemas(schemas, context.Catalog);
        var relations = ViewLowering.RelationsOf(statement, context.Catalog);
        List<Reading.TableChecks>? unproven = null;
        foreach (var (place, (relation, reader, _)) in relations.Index())
        {
            if (relation is not PgTable table || relations.FindIndex(one => one.Relation == table && ReferenceEquals(one.Reader, reader)) < place) continue;

            // A dump turns this off, so that it fails and does not miss rows.
            if (context.Settings["row_security"] == "off" && table.HidesRows)
                throw PgError.Of("42501", $"query would be affected by row-level security policy for table \"{table.Name}\"");
            await table.SampleAsync(context.Pending).ConfigureAwait(false);
            if (values is not null && table.IsReadable && !table.Columns.TrueForAll(column => column.IsTrusted)
                && (!table.IsWhollySampled || table.Columns.Exists(column => column.IsComputed))
                && await new ColumnFit(table, new PgLowering(context, NewRun(null), [], [])).JudgeAsync(reader).ConfigureAwait(false) is { } checks)
                (unproven ??= []).Add(checks);
        }

        if (unproven is not null) await context.Host.Node.JudgeAsync(unproven).ConfigureAwait(false);
        var run = NewRun(statement is PgStatement.Explain { IsAnalyzed: true } ? new StepNotes() : null);
        run.Hold(statement.Bytes);
        var lowering = new PgLowering(context, run, types, values) { OnlySets = SetsAlone(statement), _source = statement };
        if (values is not null && relations.Exists(one => one.Relation is CatalogTable) && context.Catalog.HasTwoNames)
            lowering.Naming = new SchemaNaming(lowering, readsStored: relations.Exists(one => one.Relation is PgTable));
        return lowering;

        SqlRun NewRun(StepNotes? notes) => new(context.Host, new SqlText(statement.Text), 0) { IsTyped = true, Session = context, Notes = notes };
    }

    public Lowered Query(PgQuery query) => new QueryLowering(new PgScope(this)).Lower(query);

    public SelectPlan Plan(SelectStatement query)
    {
        var plan = new SelectBinder(query, [], run).Plan();
        run.Host.Planned(plan);
        _hasPlanned = true;
        return plan;
    }

    public IAsyncEnumerable<object?[]> Rows(SelectStatement query) => LookupOf(query)?.ReadAsync() ?? PlannedRows(query);

    public IAsyncEnumerable<object?[]> PlannedRows(SelectStatement query) =>
        Plan(query) is { Limit: not 0 } plan ? SelectRows.Of(plan, run) : AsyncEnumerable.Empty<object?[]>();

    /// <summary>Runs a query, and gives the steps of its plan with their figures.</summary>
    public async IAsyncEnumerable<object?[]> AnalyzeAsync(SelectStatement query)
    {
        var plan = Plan(query);
        while (plan.Final is { } final) plan = await final().ConfigureAwait(false);
        run.Notes!.Plan = plan;
        if (plan.Limit != 0) await SelectRows.Of(plan, run).LongCountAsync().ConfigureAwait(false);
        foreach (var step in PlanSteps.Analyzed(plan, run.Notes))
        {
            yield return step;

            // Not "Rows Removed by Filter": a scan reads whole blocks, so a LIMIT can leave rows that no filter has seen.
            if (step is [_, _, _, _, double returned, double read] && read > returned) yield return ["  Rows Read", null, (long)read];
        }
    }

    /// <summary>The values that EXECUTE gives to the parameters of a prepared statement.</summary>
    public object?[] Arguments(List<PgTerm> terms, PgType[] wanted) => terms.Count != wanted.Length ? throw PgError.Syntax("wrong number of parameters")
        : [.. terms.Zip(wanted, (term, type) =>
            Constant(Convert(new PgScope(this).In("EXECUTE").Lower(term), type == PgType.Unknown ? PgType.Text : type, CastPlace.Assignment), "a parameter"))];

    public string NewName() => $"t{++_names}";

    /// <summary>Lowers one text, and reports each constant that gets a type.</summary>
    /// <param name="constants">Null for a view within that text, whose constants are bound already.</param>
    public T Collecting<T>(BoundConstants? constants, Func<T> lower)
    {
        (var outer, _constants) = (_constants, constants);
        try
        {
            return lower();
        }
        finally
        {
            _constants = outer;
        }
    }

    public T Nested<T>(Func<T> lower)
    {
        Count(1);
        StatementState.CheckStack();
        try
        {
            return ++_depth <= MaxDepth ? lower() : throw PgError.TooComplex($"a chain has at most {MaxDepth} operators or joins");
        }
        finally
        {
            _depth--;
        }
    }

    /// <summary>Counts a value that is used once more, since nesting such uses multiplies the work.</summary>
    public Typed Again(Typed value)
    {
        Count(value.Value.Parts().Count());
        return value;
    }

    public Typed Parameter(int at, int number)
    {
        if (number > types.Length) throw PgError.Of("42P02", $"there is no parameter ${number}", at);
        if (ParametersAreFields) return new(new Field(at, 0, number - 1, $"${number}", null), types[number - 1]);
        Expression value = values is null ? new Call(at, $"${number}", [])
            : Placeholders is null ? new Literal(at, values[number - 1]) : new Placeholder(at, Placeholders.Parameter(number));
        return new(value, types[number - 1]) { Parameter = number };
    }

    /// <summary>The value of a constant. Null if it is null, or a parameter that has no value yet.</summary>
    public object? Constant(Typed value, string what)
    {
        if (IsDescribed) return null;
        foreach (var part in value.Value.Parts())
        {
            if (part is Placeholder placeholder) Placeholders?.AssumeValue(placeholder.Slot);
            else if (part is not (Literal or Call { Detail: null })) throw PgError.NotServed($"{what} that is no constant", at: value.At);
            else if (part is Call { Definition.Volatility: not Volatility.Immutable }) Placeholders?.IsReusable = false;
        }

        return new Formulas(run).Of(value.Value)([]);
    }

    public Typed Truth(Typed value, string clause) =>
        TryConvert(value, PgType.Bool) ?? throw PgError.Mismatch($"argument of {clause} must be type boolean, not type {value.Type}", value.At);

    public Typed Convert(Typed value, PgType to, CastPlace place = CastPlace.Implicit) => TryConvert(value, to, place)
        ?? throw PgError.Of(place == CastPlace.Explicit ? "42846" : "42804", $"cannot cast type {value.Type} to {to}", value.At);

    public Typed? TryConvert(Typed value, PgType to, CastPlace place = CastPlace.Implicit)
    {
        if (to.HasDomain) return TryConvert(value, to.Base, place) is { } plain ? DomainValues.Cast(this, plain, to, place) : null;
        if (value.Type == to) return value.Domain is null ? value : value with { Domain = null };
        if (value.Type.Form == PgForm.Record && to.Form == PgForm.Record) return RowCasts.TryCast(this, value, to, place);
        return Converted(value, to, place)?.CollatedAs(value);
    }

    private Typed? Converted(Typed value, PgType to, CastPlace place)
    {
        if (value.Type == PgType.Unknown)
        {
            if (IsDescribed && value.Parameter > 0 && types[value.Parameter - 1] == PgType.Unknown) types[value.Parameter - 1] = to;
            if (ParsedPerExecution(value, to) is { } placeholder) return placeholder;

            // A placeholder gets here if its text is invalid, and must raise the same error as a literal.
            if (WithValue(value).Value is not Literal { Value: string text }) return new Typed(value.Value, to);
            var parsed = PgText.Parse(text, to, context);
            _constants?.Add(value.At, text, parsed, to);
            return Typed.Of(value.At, parsed, to);
        }

        if (value.Type == PgType.TriggerArguments && place == CastPlace.Explicit && to.Element is not null)
            return to.Oid == value.Type.Oid ? value : throw PlTriggerVariables.LowerBoundLost("casting");
        if (value.Type == PgType.TriggerArguments && place == CastPlace.Assignment && to.Element is not null)
            throw PlTriggerVariables.LowerBoundLost("storing");
        if (PgCasts.PlaceOf(value.Offered, to) > place) return null;
        return PgCasts.IsBinaryCoercible(value.Type, to, context.Zone) ? new Typed(value.Value, to) : Builtin(value.At, PgFunctionCatalog.Cast, to, [value]);
    }

    public static PgType CommonType(IEnumerable<Typed> values, string clause) =>
        values.Any(value => value.Type == PgType.TriggerArguments) ? throw PlTriggerVariables.LowerBoundLost($"{clause} with")
        : PgCasts.Common(values.Select(value => value.Offered))
        ?? throw (values.Any(value => value.Type.Oid == PgType.Record.Oid) ? PgError.NotServed($"{clause} of rows with different fields")
            : PgError.Mismatch($"{clause} types {string.Join(" and ", values.Select(value => value.Type).Distinct())} cannot be matched", values.Last().At));

    public Typed[] Alike(Typed[] values, string clause) =>
        CommonType(values, clause) is var type ? Array.ConvertAll(values, value => Convert(value, type)) : [];

    public static PgChoice Choose(int at, string name, Typed[] arguments)
    {
        var given = Array.ConvertAll(arguments, argument => argument.Offered);
        if (PgFunction.Choose(name, given) is { } choice) return choice;
        if (name == "pg_export_snapshot") throw PgError.NotServed(name, PgCommandParser.AdviceForSnapshots, at);
        var isKnown = PgFunction.Named(name).Any() && !given.Contains(PgType.Bytea) && !given.Contains(PgType.Inet)
            && name is not ("timezone" or "parse_ident" or "array_fill") && !name.StartsWith("jsonb_path", StringComparison.Ordinal)
            && !(name == "@@" && given.Contains(PgType.Jsonb)) && !(name == "<->" && !given.Contains(PgType.Tsquery));
        throw isKnown || !(PgLexer.IsSign(name[0]) || RoutineLookup.IsBuiltIn(name) || PostgresFunctionNames.Has(name)) ? Undefined(at, name, given)
            : PgError.NotServed($"the {(PgLexer.IsSign(name[0]) ? "operator" : "function")} {name}({string.Join<PgType>(", ", given)})", at: at);
    }

    public static OperationError Undefined(int at, string name, params PgType[] given) =>
        Array.Find(given, one => ExpressionTypeCodec.Has(one) || one == PgType.TimeTz) is { } type
        ? PgError.NotServed($"{name} of a {type}", "cast the value to another type", at) : NoOverload(at, name, given);

    private static OperationError NoOverload(int at, string name, PgType[] given) => PgError.Of(
        "42883", PgLexer.IsSign(name[0]) ? $"operator does not exist: {(given.Length == 1 ? name + " " : "")}{string.Join<PgType>($" {name} ", given)}"
            : $"function {name}({string.Join<PgType>(", ", given)}) does not exist", at);

    public Typed Apply(int at, string name, params Typed[] arguments)
    {
        if (ReadsLooseValues) arguments = new LooseValues(this).For(name, arguments);
        if (name == "set_config" && !OnlySets) throw PgError.NotServed("set_config within a query", "give it a SELECT of its own", at);
        name = Collation.VariantOf(name, arguments);
        var choice = Choose(at, name, arguments);
        _constants?.AddCall(name, choice, arguments);
        if (choice.Result.Element is not null && name != "[:]" && Array.Exists(arguments, value => value.Type == PgType.TriggerArguments))
            throw PlTriggerVariables.LowerBoundLost("building an array from");
        var function = PgFunctionCatalog.Find(new(name, choice.Types, choice.Result), choice)!;
        var result = Call(at, function, [.. arguments.Zip(choice.Types, (argument, type) => Convert(argument, type))]);
        if (arguments is [{ Domain: { } domain }, _] && JsonRecords.Populates(name))
            return JsonRecords.AsDomain(this, result, domain, choice.Function.GivesRows);
        return choice.Function.Native is { } native && result.Value is Call call
            ? result with { Value = call with { Name = native, Function = null } } : result;
    }

    /// <summary>Calls one of the functions that <see cref="PgFunctionCatalog"/> names.</summary>
    public Typed Builtin(int at, string name, PgType result, Typed[] arguments, string modifier = "") =>
        Call(at, PgFunctionCatalog.Find(new(name, Array.ConvertAll(arguments, one => one.Type), result, modifier))!, arguments);

    /// <summary>The value of a column, from its stored value.</summary>
    public Typed Read(PgColumn column, Typed stored) => Call(stored.At, PgFunctionCatalog.ReaderOf(column), [stored]);

    /// <summary>A strict function that is not in the catalog, and so is not pushed down.</summary>
    public Typed Map(string name, Typed value, PgType result, Func<object, object?> map) =>
        Local(value.At, name, result, [value], Volatility.Immutable, takesNull: false, (given, _) => map(given[0]!));

    public Typed Map(string name, Typed value, PgType result, Func<object, PgContext, object?> map) =>
        Local(value.At, name, result, [value], Volatility.Stable, takesNull: false, (given, its) => map(given[0]!, PgContext.Of(its)));

    /// <summary>A function that also gets nulls.</summary>
    public Typed Compute(int at, string name, PgType result, Func<object?[], object?> compute, params Typed[] arguments) =>
        Local(at, name, result, arguments, Volatility.Immutable, takesNull: true, (given, _) => compute(given));

    public Typed Compute(int at, string name, PgType result, Func<object?[], PgContext, object?> compute, params Typed[] arguments) =>
        Local(at, name, result, arguments, Volatility.Stable, takesNull: true, (given, its) => compute(given, PgContext.Of(its)));

    /// <summary>A strict function that is <see cref="SqlFunction.IsVolatile"/>.</summary>
    public Typed Volatile(int at, string name, PgType result, Func<object?[], object?> compute, params Typed[] arguments) =>
        Local(at, name, result, arguments, Volatility.Volatile, takesNull: false, (given, _) => compute(given));

    public Typed Volatile(int at, string name, PgType result, Func<object?[], PgContext, object?> compute, params Typed[] arguments) =>
        Local(at, name, result, arguments, Volatility.Volatile, takesNull: false, (given, its) => compute(given, PgContext.Of(its)));

    public Typed List(int at, PgType type, params Typed[] items) => Array.TrueForAll(items, item => item.Value is Literal)
        ? Typed.Of(at, Array.ConvertAll(items, item => ((Literal)item.Value).Value), type).CollatedAs(items)
        : ListPerExecution(at, type, items) ?? Typed.Native(at, "[]", type, items);

    public static bool SetsAlone(PgStatement statement) => statement is PgStatement.Read { Query: PgQuery.Select { Order: [] } select }
        && select.From is null or PgFrom.Table { Path: [.., { Value: SystemTables.Settings }] }
        && select.Items.SkipWhile(item => item.Value is PgTerm.Function { Name: "current_setting", Arguments: [PgTerm.Constant] })
            .All(item => item.Value is PgTerm.Function { Name: "set_config" } call
                && (select.Items.Count == 1 || Array.TrueForAll(call.Arguments, argument => argument is PgTerm.Constant or PgTerm.Parameter)));

    private Typed Local(
        int at, string name, PgType result, Typed[] arguments, Volatility volatility, bool takesNull, Func<object?[], SqlRun, object?> apply)
    {
        var signature = new FunctionSignature(name, Array.ConvertAll(arguments, one => one.Type), result);
        return Call(at, SqlFunction.Of(signature, apply, takesNull) with { Volatility = volatility, IsLocal = true }, arguments);
    }

    private Typed Call(int at, SqlFunction function, Typed[] arguments)
    {
        run.Session ??= context;
        var result = function.Signature!.Result;
        if (function.IsVolatile) VolatileCalls++;
        else if (FoldedPerExecution(at, function, arguments) is { } placeholder) return placeholder;
        else if (Array.TrueForAll(arguments, argument => argument.Value is Literal) && Folded(function, arguments) is [var known])
            return Typed.Of(at, known, result).CollatedAs(arguments);

        var call = new Call(at, function.Id, Array.ConvertAll(arguments, argument => argument.Value)) { Function = function, SqlType = result.Base };
        return new Typed(call, result).CollatedAs(arguments);
    }

    /// <summary>Empty: it fails, which counts only if a row needs the value.</summary>
    private object?[] Folded(SqlFunction function, Typed[] arguments)
    {
        var given = Array.ConvertAll(arguments, argument => ((Literal)argument.Value).Value);
        run.Host.CheckDeadline();
        run.BeginRow();
        try
        {
            var value = function.TakesNull || Array.IndexOf(given, null) < 0 ? function.Apply(given, run) : null;
            run.Hold(SqlValue.Size(value));
            return [value];
        }
        catch (OperationError error) when (error.Sql is { State: not (PgError.NotServedState or "57014") })
        {
            return [];
        }
    }

    private void Count(int parts)
    {
        if ((_parts += parts) > MaxParts) throw PgError.TooComplex($"it has more than {MaxParts} columns, values and operators");
        if (_parts % 64 == 0) run.Host.CheckDeadline();
    }
}
