using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Checks the types and expressions that a table is to keep, so that no later write finds them wrong.</summary>
internal sealed class TableTerms(SchemaDraft draft, TableDeclaration table)
{
    /// <summary>What these give depends on when or by whom they are computed.</summary>
    private static readonly string[] Changing =
    [
        "now", "clock_timestamp", "statement_timestamp", "transaction_timestamp", "current_timestamp", "current_date", "current_time", "localtime",
        "localtimestamp", "random", "gen_random_uuid", "uuid_generate_v4", "uuidv4", "uuidv7", "nextval", "currval", "lastval", "setval", "age",
        "gen_random_bytes", "uuid_generate_v1", "uuid_generate_v1mc",
    ];

    /// <summary>The leader computes stored expressions for every road, and has no session to ask.</summary>
    private static readonly string[] OfSession =
    [
        "set_config", "current_schema", "pg_backend_pid", "pg_sleep", "nextval", "currval", "lastval", "setval", "pg_notify", "setseed", "pg_snapshot_xmax",
    ];

    private readonly PgLowering _lowering = draft.Lowering;

    public static ColumnType TypeOf(SchemaDraft draft, PgTerm.Cast written)
    {
        if (written.Type == PgType.Unknown) throw PgError.Of("42P16", "a column cannot have the pseudo-type unknown", written.At);
        var type = PgColumnTypes.Of(written, draft.Catalog);
        var isForeign = type.UserTypeName is not null
            && PgColumnTypes.Resolved(written.Type, draft.Catalog).Oid != PgColumnTypes.DeclaredTypeOf(type, draft.Database).Oid;
        return isForeign ? throw SchemaDraft.TwoDatabases() : type;
    }

    /// <summary>The column with this default, or with the sequence that it draws from.</summary>
    public ColumnDeclaration WithDefault(ColumnDeclaration column, PgExpression? value)
    {
        column = draft.WithCreator(column with { Default = null, DefaultNeeds = null, Sequence = null, InheritsDefault = null });

        // DEFAULT NULL overrides the default of a domain.
        if (column.Type.Domain is not null && value is not null && Uncast(value.Term) is PgTerm.Constant { Value: null })
            return column with { Default = "NULL" };
        if (value is null || Uncast(value.Term) is PgTerm.Constant { Value: null }) return column;
        if (value.Term is PgTerm.Function { Name: "nextval", Arguments: [var named] } && Uncast(named) is PgTerm.Constant { Value: string sequence })
            return column with { Sequence = SequenceFor(column, sequence) };
        var sequences = new StoredText(value.Text).Sequences.Select(one => one.Token).ToList();
        var draws = PartsOf(value.Term).Count(part => part is PgTerm.Function { Name: "nextval" });
        RefuseUnstorable(value, "DEFAULT expression", mayDraw: draws == sequences.Count && table.Placement.HasConstraints, isDefault: true);
        foreach (var token in sequences) draft.Require(PgKind.Sequence, PathOf(token.Value));
        if (PartsOf(value.Term).OfType<PgTerm.Named>().FirstOrDefault() is { } other)
            throw PgError.Of(PgError.NotServedState, "cannot use column reference in DEFAULT expression", other.At);
        var (constants, type) = (new BoundConstants(_lowering.Context) { IsOfDefault = true }, TypeOf(column));
        var given = _lowering.Collecting(constants, () => Scope([]).In("DEFAULT expressions").Lower(value.Term));
        var converted = _lowering.Collecting(constants, () => _lowering.TryConvert(given, type, CastPlace.Assignment))
            ?? throw PgError.Mismatch($"column \"{column.Name}\" is of type {type} but default expression is of type {given.Type}");

        // A moment is spelled out, because the session's zone is not known later. A label needs no cast, which would have to follow its type's name.
        var isSpelledOut = Uncast(value.Term) is PgTerm.Constant && (type == PgType.Timestamptz || column.Type.Family == TypeFamily.Enum);
        return draft.WithCreator(column with
        {
            Default = isSpelledOut && converted.Value is Literal { Value: { } constant }
                ? StoredText.Literal(PgText.Of(constant, type, _lowering.Context)) : Pinned(constants.WrittenInto(value.Text, value.At)),
            DefaultNeeds = constants.Needs,
        });
    }

    public DeclaredExpression Check(PgExpression condition) => Declared(condition, "check constraint", value => _lowering.Truth(value, "CHECK"));

    public DeclaredExpression Predicate(PgExpression condition) => Declared(Immutable(condition, "index predicate"), "index predicate", value =>
        _lowering.Truth(value, "WHERE"));

    public DeclaredExpression Indexed(PgExpression value) => Declared(Immutable(value, "index expression"), "index expression", typed => typed);

    public void CheckCollation(PgTerm key) => Scope([]).In("index expressions").Lower(key);

    public DeclaredExpression Generated(ColumnDeclaration column, PgExpression value)
    {
        var generated = Declared(Immutable(value, "generation expression"), "generation expression", given =>
            _lowering.TryConvert(given, TypeOf(column), CastPlace.Assignment)
            ?? throw PgError.Mismatch($"column \"{column.Name}\" is of type {column.Type} but default expression is of type {given.Type}"));
        return generated.Columns.FirstOrDefault(read => table.Find(read)!.Generated is not null) is { } other
            ? throw PgError.Of("42P17", $"cannot use generated column \"{other}\" in column generation expression") : generated;
    }

    /// <summary>The value of USING, or the column itself, must fit the new type without a cast.</summary>
    public void CheckConversion(ColumnDeclaration column, PgTerm value, bool isGiven)
    {
        if (PartsOf(value).OfType<PgTerm.Nested>().FirstOrDefault() is { } query)
            throw PgError.Of(PgError.NotServedState, "cannot use subquery in transform expression", query.At);
        if (_lowering.TryConvert(Scope([]).In("transform expressions").Lower(value), TypeOf(column), CastPlace.Assignment) is null)
            throw PgError.Mismatch(
                $"{(isGiven ? "result of USING clause for " : "")}column \"{column.Name}\" cannot be cast automatically to type {column.Type}");
    }

    /// <summary>The expressions must still have a meaning after a column has got another type. They may then call other overloads.</summary>
    public void CheckAgain()
    {
        var rebound = table with
        {
            Checks = [.. table.Checks.Select(check => check.Domain is null ? check with { Condition = Rebound(check.Condition, Check)! } : check)],
            Indexes = [.. table.Indexes.Select(index => index with
            {
                Where = Rebound(index.Where, Predicate),
                Parts = [.. index.Parts.Select(part => part with { Expression = Rebound(part.Expression, Indexed) })],
            })],
        };
        if (!rebound.Expressions.SequenceEqual(table.Expressions)) draft.Put(rebound);

        static DeclaredExpression? Rebound(DeclaredExpression? expression, Func<PgExpression, DeclaredExpression> bind) =>
            expression is null ? null : expression with { Needs = bind(Stored(expression.Text)).Needs };
    }

    public PgType TypeOf(ColumnDeclaration column) => PgColumnTypes.TypeOf(column.Type, draft.Database);

    public static bool NeedsSession(string function) =>
        PgFunction.IsSessionReader(function) || OfSession.Contains(function) || function.StartsWith("pg_", StringComparison.Ordinal);

    public static bool IsChanging(string function) => Changing.Contains(function);

    public static PgExpression Stored(string text) => new(0, StoredText.Parse(text), text);

    public static PgTerm Uncast(PgTerm term) => term is PgTerm.Cast cast ? Uncast(cast.Value) : term;

    public static IEnumerable<PgTerm> PartsOf(PgTerm whole)
    {
        var (left, seen) = (new Stack<PgTerm>([whole]), new HashSet<PgTerm>(ReferenceEqualityComparer.Instance));
        while (left.TryPop(out var term))
        {
            yield return term;
            PgTerm[] inner = term switch
            {
                PgTerm.Operator applied => applied.Sides,
                PgTerm.Function call => call.Arguments,
                PgTerm.Cast cast => [cast.Value],
                PgTerm.Member member => [member.Value],
                PgTerm.Quantified compared => [compared.Value, compared.Among],
                _ => [],
            };

            // BETWEEN names its value twice, so nested ones would double the work at each level.
            foreach (var part in inner.Where(seen.Add)) left.Push(part);
        }
    }

    private static PgExpression Immutable(PgExpression expression, string place) =>
        PartsOf(expression.Term).Any(part => part is PgTerm.Function call
            && (Changing.Contains(call.Name) || TextSearchFunctions.UsesDefaultConfiguration(call)))
            ? throw PgError.Of("42P17", $"functions in {place} must be marked IMMUTABLE") : expression;

    public static PgName[] PathOf(string text) => Array.ConvertAll(PgNames.Split(text, '.'), name => new PgName(name));

    /// <param name="mayDraw">It may call <c>nextval</c>.</param>
    private static void RefuseUnstorable(PgExpression expression, string place, bool mayDraw = false, bool isDefault = false)
    {
        foreach (var part in PartsOf(expression.Term).Where(part => !(mayDraw && part is PgTerm.Function { Name: "nextval" })))
        {
            if (part is PgTerm.Nested) throw PgError.Of(PgError.NotServedState, $"cannot use subquery in {place}", part.At);
            if (part is PgTerm.Parameter parameter) throw PgError.Of("42P02", $"there is no parameter ${parameter.Number}", part.At);
            if (part is PgTerm.Star) throw PgError.NotServed($"a whole row in a {place}", at: part.At);
            if (part is PgTerm.Function call && NeedsSession(call.Name) && !(isDefault && PgFunction.IsSessionReader(call.Name)))
                throw PgError.NotServed($"{call.Name} within a {place}", at: part.At);
        }
    }

    private string Pinned(string expression) => new StoredText(draft.Pinned(expression)).WithQualifiedCollations();

    private string SequenceFor(ColumnDeclaration column, string text)
    {
        var name = draft.Require(PgKind.Sequence, PathOf(text));
        return PgCasts.PlaceOf(PgType.Int8, TypeOf(column)) <= CastPlace.Assignment ? name
            : throw PgError.Mismatch($"column \"{column.Name}\" is of type {column.Type} but default expression is of type bigint");
    }

    private DeclaredExpression Declared(PgExpression expression, string place, Func<Typed, Typed> check)
    {
        List<string> read = [];
        RefuseUnstorable(expression, place);
        var constants = new BoundConstants(_lowering.Context);
        _lowering.Collecting(constants, () => check(Scope(read).In($"{place}s").Lower(expression.Term)));
        var bound = Pinned(constants.WrittenInto(expression.Text, expression.At));
        var text = StoredText.WithColumns(bound, name => name.Among(table.Columns, column => column.Name) is [var only] ? only.Name
            : throw PgError.NotServed($"a whole row in a {place}"));
        return new DeclaredExpression(text, [.. read.Distinct()]) { Needs = constants.Needs };
    }

    public PgScope Scope(List<string> read)
    {
        var columns = table.Columns.Select(column => new ScopeColumn(column.Name, at =>
        {
            read.Add(column.Name);
            return new Typed(new Column(at, [table.Name], column.Name), TypeOf(column));
        }));
        var home = draft.Catalog.HomeOf(draft.Database, table.Name);
        return new PgScope(_lowering).Inner(PgNamespace.Of(new PgFrom.Table(0, []), draft.Short(table.Name), columns, home.Schema));
    }
}
