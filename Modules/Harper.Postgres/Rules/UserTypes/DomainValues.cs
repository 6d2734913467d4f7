using System.Runtime.CompilerServices;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Checks values against the constraints of domains. Safe for any thread.</summary>
internal sealed class DomainValues(PgContext context)
{
    private static readonly ConditionalWeakTable<PgContext, DomainValues> OfContext = [];

    private readonly Dictionary<(PgType Type, string Condition), (Formula Test, SqlRun Run)> _compiled = [];
    private readonly Lock _lock = new();

    /// <param name="value">Has the base type.</param>
    public static Typed Cast(PgLowering statement, Typed value, PgType domain, CastPlace place) =>
        statement.Compute(value.At, $"domain {place}", domain, (given, context) => Checked(given[0], domain, context, place), value);

    /// <summary>Applies the length and the constraints of a domain to a value of its base type. Does nothing for other types.</summary>
    public static object? Checked(object? value, PgType type, PgContext context, CastPlace place = CastPlace.Assignment) =>
        type.HasDomain ? Checked(value, type, type, context, place) : value;

    /// <summary>Binds the condition of a check constraint, in which VALUE stands for the given value.</summary>
    public static Typed Bind(PgTerm condition, PgLowering statement, Typed value)
    {
        var names = new PgNamespace([], [new ScopeColumn(DomainDeclaration.Value, _ => value with { Collation = null })]);
        return new PgScope(statement) { Names = names }.In("check constraints").Condition(condition, "CHECK");
    }

    /// <summary>The only input of a formula.</summary>
    public static Typed Slot(PgType type) => new(new Field(0, 0, 0, DomainDeclaration.Value, null), type);

    private static bool Violates(object? value, PgType domain, string condition, PgContext context) =>
        OfContext.GetValue(context, static its => new DomainValues(its)).Evaluate(value, domain, condition) is false;

    /// <param name="named">Errors name the outermost of several domains that are based on each other.</param>
    private static object? Checked(object? value, PgType type, PgType named, PgContext context, CastPlace place)
    {
        Nesting.StatementState.CheckStack();
        if (type.Column is null)
            return value is null ? null : PgMatrix.Map(value, item => Checked(item, type.Element!, context, place));
        var domain = context.Catalog.SchemaOf(type.Database!).Domain(type.Name) ?? throw SchemaDraft.MissingType([new(type.Name)]);
        if (value is null && domain.IsRequired) throw PgError.Of("23502", $"domain {named} does not allow null values");
        value = domain.BaseType.HasDomain
            ? Checked(value, PgColumnTypes.DeclaredTypeOf(domain.BaseType, type.Database!), named, context, place)
            : PgCasts.Sized(value, domain.BaseType, place);
        foreach (var check in domain.Checks.OrderBy(one => one.Name, StringComparer.Ordinal))
        {
            if (!Violates(value, type, check.Condition.Text, context)) continue;
            throw new OperationError(400, $"value for domain {named} violates check constraint \"{check.Name}\"")
            {
                Sql = ("23514", null),
                Violation = new Violation(type.Database!, "") { Constraint = check.Name },
            };
        }

        return value;
    }

    private object? Evaluate(object? value, PgType domain, string condition)
    {
        lock (_lock)
        {
            if (!_compiled.TryGetValue((domain, condition), out var compiled)) _compiled[(domain, condition)] = compiled = Compile(domain, condition);
            compiled.Run.BeginRow();
            return compiled.Test([value]);
        }
    }

    private (Formula, SqlRun) Compile(PgType domain, string condition)
    {
        var run = new SqlRun(context.Host, new SqlText(""), 0) { IsTyped = true, Session = context };
        var statement = new PgLowering(context, run, [], []);
        var test = context.Catalog.AtHome(domain.Database!, () => Bind(RowExpressions.Parse(condition), statement, Slot(domain.Base)));
        return (new Formulas(run).Of(test.Value), run);
    }
}
