using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// Translates the condition of a policy into the language of <c>@rows</c>, and refuses whatever would not mean the same there.
/// That language has no NOT, so a negation moves down to the comparisons, which also preserves SQL's rules for nulls.
/// </summary>
internal sealed class PolicyTranslator(SchemaDraft draft, TableDeclaration table)
{
    private const string Remedy = "compare boolean, integer, text or uuid columns with constants or current_user";

    private readonly List<string> _read = [];

    private PgScope Scope => field ??= new TableTerms(draft, table).Scope(_read).In("policy expressions");

    public PolicyCondition Translate(PgExpression condition)
    {
        foreach (var part in TableTerms.PartsOf(condition.Term))
        {
            if (part is PgTerm.Nested or PgTerm.Parameter || (part is PgTerm.Function && !IsUser(part))) throw Refused(part);

            // A policy would not follow the changes of a type that users define.
            if (part is PgTerm.Cast cast && !IsComparable(cast.Type.Element ?? cast.Type)) throw Refused(part);
        }

        Scope.Condition(condition.Term, "POLICY");
        var rule = Condition(condition.Term, isNegated: false);
        try
        {
            RuleParser.Parse(rule);
        }
        catch (OperationError limit)
        {
            throw PgError.NotServed("this policy", limit.Message, condition.At);
        }

        return new(StoredText.WithColumns(condition.Text, name => ColumnNamed(name)!.Name), rule, [.. _read.Distinct()]);
    }

    private static bool IsText(PgType type) => type == PgType.Text || type == PgType.Varchar || type == PgType.Identifier;

    private static bool IsComparable(PgType type) => IsText(type) || type.IsInteger || type == PgType.Bool || type == PgType.Uuid;

    private static bool IsUser(PgTerm term) => term is PgTerm.Function { Name: "current_user" or "current_role" or "user", Arguments: [] };

    private static bool IsConstant(PgTerm term) => !TableTerms.PartsOf(term).Any(part => part is PgTerm.Named or PgTerm.Function);

    private static string Quoted(ColumnDeclaration column) => $"\"{column.Name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    private static string Joined(bool needsAll, IEnumerable<string> parts) => needsAll
        ? string.Join(" AND ", parts.DefaultIfEmpty("true"))
        : $"({string.Join(" OR ", parts.DefaultIfEmpty("false"))})";

    private static OperationError Refused(PgTerm term) => Refused(term, term switch
    {
        PgTerm.Nested => "a subquery",
        PgTerm.Function call => $"the function {call.Name}",
        PgTerm.Operator applied => $"the operator {applied.Sign.ToUpperInvariant()}",
        PgTerm.Cast cast => $"a cast to {cast.Type}",
        _ => "this expression",
    });

    private static OperationError Refused(PgTerm term, string what) => PgError.NotServed($"{what} in a policy", Remedy, term.At);

    private string Condition(PgTerm term, bool isNegated)
    {
        switch (term)
        {
            case var _ when IsConstant(term):
                return ValueOf(term, PgType.Bool) is bool truth && truth != isNegated ? "true" : "false";
            case PgTerm.Named:
                return $"{Quoted(ColumnOf(term))} = {(isNegated ? "false" : "true")}";
            case PgTerm.Operator { Sign: "not", Sides: [var inner] }:
                return Condition(inner, !isNegated);
            case PgTerm.Operator { Sign: "and" or "or" } logic:
                return Joined(logic.Sign == "and" != isNegated, logic.Sides.Select(side => Condition(side, isNegated)));
            case PgTerm.Operator { Sign: "null" or "notnull", Sides: [var value] } test when Scope.Lower(value).Type.Form != PgForm.Record:
                // A JSON null is not SQL's null, but a rule cannot tell them apart.
                if (Scope.Lower(value).Type.Form == PgForm.Json) throw Refused(term, "a test of JSON");
                return Quoted(ColumnOf(value)) + (test.Sign == "null" != isNegated ? " IS NULL" : " IS NOT NULL");
            case PgTerm.Operator { Sign: "true" or "false", Sides: [var value] } test:
                var column = Quoted(ColumnOf(value));
                return isNegated ? $"({column} != {test.Sign} OR {column} IS NULL)" : $"{column} = {test.Sign}";
            case PgTerm.Operator { Sign: "in", Sides: [var value, .. var items] }:
                return Joined(isNegated, items.Select(item => Comparison(value, "=", item, isNegated)));
            case PgTerm.Operator { Sides: [var left, var right] } applied:
                return Comparison(left, applied.Sign, right, isNegated);
            case PgTerm.Quantified quantified:
                return Quantified(quantified, isNegated);
            default:
                throw Refused(term);
        }
    }

    private string Quantified(PgTerm.Quantified term, bool isNegated)
    {
        var element = Scope.Lower(term.Among).Type.Element ?? PgCasts.Common([Scope.Lower(term.Value).Type])!;
        if (IsConstant(term.Among))
        {
            var items = ValueOf(term.Among, element.Array) is { } array ? PgMatrix.ElementsOf(array) : [null];
            var constants = items.Select(item => new PgTerm.Constant(term.At, item, element));
            return Joined(term.IsAll != isNegated, constants.Select(item => Comparison(term.Value, term.Sign, item, isNegated)));
        }

        if (isNegated || term is not { Sign: "=", IsAll: false } || !IsText(element)) throw Refused(term, "this comparison with an array");
        return Operand(term.Value, element) is { } value ? $"{value} IN {Quoted(ColumnOf(term.Among))}" : "false";
    }

    private string Comparison(PgTerm left, string sign, PgTerm right, bool isNegated)
    {
        var opposite = sign switch
        {
            "=" => "<>",
            "<>" => "=",
            "<" => ">=",
            "<=" => ">",
            ">" => "<=",
            ">=" => "<",
            _ => throw Refused(left, sign == "same" ? "IS DISTINCT FROM" : $"the operator {sign}"),
        };
        var type = PgLowering.CommonType([Scope.Lower(left), Scope.Lower(right)], "POLICY");
        if (!IsComparable(type) || (sign is not ("=" or "<>") && !type.IsInteger)) throw Refused(left, $"the operator {sign} for {type}");
        var (one, other) = (Operand(left, type), Operand(right, type));
        if (one is ['"', ..] && other is ['"', ..]) throw Refused(left, "a comparison of two columns");
        return one is null || other is null ? "false" : $"{one} {(isNegated ? opposite : sign)} {other}";
    }

    /// <summary>Returns null for a null.</summary>
    private string? Operand(PgTerm term, PgType type)
    {
        if (IsConstant(term))
        {
            return ValueOf(term, type) switch
            {
                null => null,
                bool truth => truth ? "true" : "false",
                string text => StoredText.Literal(text),
                double number => PgText.Of(number, type, draft.Lowering.Context),
                _ => throw Refused(term, "an integer beyond 2^53"),
            };
        }

        var own = Scope.Lower(term).Type;
        if (!IsComparable(own) || IsText(own) != IsText(type)) throw Refused(term, $"a comparison of {own} with {type}");
        if (term is PgTerm.Cast { Sizes: [] } cast && IsText(own) && own != PgType.Identifier) return Operand(cast.Value, type);
        return IsUser(term) ? "$user" : Quoted(ColumnOf(term));
    }

    private object? ValueOf(PgTerm constant, PgType type) =>
        draft.Lowering.Convert(Scope.Lower(constant), type).Value is Literal literal ? literal.Value : throw Refused(constant);

    private ColumnDeclaration ColumnOf(PgTerm term) =>
        (term is PgTerm.Named named ? ColumnNamed(named.Path[^1]) : null) ?? throw Refused(term);

    private ColumnDeclaration? ColumnNamed(PgName name) => name.Among(table.Columns, column => column.Name) is [var only] ? only : null;
}
