using Harper.Core.Queries;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Kinds;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>
/// Translates the conditions on one table for the <see cref="SearchPlanner"/>. A search may find more than SQL wants, but never less, and says
/// whether it is exact. Null stands for a condition that a search cannot narrow.
/// </summary>
internal sealed class SearchConditions(TableDefinition table, Formulas formulas)
{
    /// <summary>A search compares each record with every branch, so with more branches reading the whole table is quicker.</summary>
    private const int MaxKeys = 1000, MaxBranches = 100;

    private const int MaxTextChars = 4096;

    private bool _isLoose;

    /// <summary>Equalities come first, because the rules take the first of the ranges.</summary>
    public SearchCondition? All(IEnumerable<Expression> conditions)
    {
        var (parts, equalities) = (new List<SearchCondition>(), 0);
        foreach (var condition in conditions)
        {
            if (parts.Count == MaxBranches || Of(condition) is not { } part) _isLoose = true;
            else parts.Insert(condition is Call { Name: "=" } ? equalities++ : parts.Count, part);
        }

        return parts.Count == 0 ? null : (parts is [var only] ? only : SearchCondition.All(parts)) with { IsExact = !_isLoose };
    }

    /// <summary>With more values in an IN a search reads the whole table.</summary>
    public static int MostValues(bool areKeys) => areKeys ? MaxKeys : MaxBranches;

    public static SearchCondition? Compare(TableDefinition table, Field field, Comparator comparator, object? value) =>
        table.Find(field.Name) is { Type: not "Blob" } attribute ? Test(field, comparator, value, attribute) : null;

    /// <param name="attribute">Null: the field is computed.</param>
    private static SearchCondition.Comparison? Test(Field field, Comparator comparator, object? value, AttributeDefinition? attribute)
    {
        var isNumber = SqlOrder.IsNumber(value) && value is not Postgres.PgFarTime;
        if (!(isNumber || value is bool or string { Length: <= MaxTextChars })) return null;
        var isByKey = comparator == Comparator.Equals && attribute is { IsPrimaryKey: true } and ({ Type: not ("BigInt" or "Date") } or { Column: not null })
            && value is double and > -Json.JsonNumber.FirstInexact and < Json.JsonNumber.FirstInexact;

        // SQL means the exact value of a large float, where a client's search means its shortest digits.
        var operand = SearchOperand.Exactly(SqlCodec.Encode(value).ToArray());
        // A range finds a number also where it is stored as a date or a big integer.
        return comparator == Comparator.Equals && isNumber && !isByKey
            ? new SearchCondition.Comparison([field.Name], Comparator.Between, operand, operand) { IsKey = attribute?.IsPrimaryKey == true, IsWhole = true }
            : new SearchCondition.Comparison([field.Name], comparator, operand) { IsKey = attribute?.IsPrimaryKey == true, IsWhole = true };
    }

    private SearchCondition? Of(Expression condition) => condition is not Call call ? null : (call.Name, call.Arguments) switch
    {
        ("AND", var parts) => All(parts),
        ("OR", { Length: <= MaxBranches } parts) => Any(Array.ConvertAll(parts, Of)),
        ("IN", [Field field, .. var items])
            when items.Length <= MostValues(field.Name == table.PrimaryKey) * CandidatesOfConstant(field, items) =>
            Any(Array.ConvertAll(items, item => Compare(field, "=", item))),
        ("BETWEEN", [Field field, var low, var high]) => All([new Call(call.At, ">=", [field, low]), new Call(call.At, "<=", [field, high])]),
        ("LIKE", [Field field, var pattern, .. var escape]) => Loose(Beginning(field, pattern, escape)),
        (var name, _) when WordFunctions.Has(name) => Words(call, isNegated: false),
        ("NOT", [Call inner]) when WordFunctions.Has(inner.Name) => Words(inner, isNegated: true),
        // Numbers and dates lie in the range, and any text may spell a time.
        (_, [Call { Name: DateFunctions.AsTimeName, Arguments: [Field field] }, .. var others]) when call.IsComparison =>
            Loose(Any([Of(call with { Arguments = [field with { Type = null }, .. others] }),
                Compare(field with { Type = null }, ">=", new Literal(call.At, ""))])),
        (_, [Call { Name: ImplicitCasts.Converting, Arguments: [Field field] }, .. var others]) when call.IsComparison =>
            Loose(Any([Of(call with { Arguments = [field, .. others] }),
                .. TestBinding.UnconvertedRanges(field.Name, field.Name == table.PrimaryKey, StoredTypes.Of(table).ByName[field.Name])])),
        // The index of a computed attribute has its texts as numbers.
        (_, [Call { Name: "+x", Arguments: [Field { Time: TimeKind.Digits } field] }, .. var others]) when call.IsComparison && IsComputed(field) =>
            Of(call with { Arguments = [field, .. others] }),
        ("=" or "<" or "<=" or ">" or ">=", [var value, Call { Name: DateFunctions.AsTimeName or ImplicitCasts.Converting or "+x", Arguments: [Field] } time])
            when Formulas.IsConstant(value) =>
            Of(new Call(call.At, call.Name[0] == '<' ? call.Name.Replace('<', '>') : call.Name.Replace('>', '<'), [time, value])),
        ("=" or "<" or "<=" or ">" or ">=", [Field field, var value]) => Compare(field, call.Name, value),
        ("=" or "<" or "<=", [var value, Field field]) => Compare(field, call.Name.Replace('<', '>'), value),
        (">" or ">=", [var value, Field field]) => Compare(field, call.Name.Replace('>', '<'), value),
        _ => null,
    };

    /// <summary>The limits of IN count the written constants, of which <see cref="ImplicitCasts"/> may have made several each.</summary>
    private static int CandidatesOfConstant(Field field, Expression[] items) => field switch
    {
        { Type: null, Declared.Name: "Float" } => 3,
        { Type: null, Declared.Name: "ID" } => 2,
        { Declared: null } when items.Count(item => item is Literal { Value: string }) is var texts && texts > 0 && texts < items.Length => 2,
        _ => 1,
    };

    private bool IsComputed(Field field) => table.Derived.Find(field.Name) is not null;

    private SearchCondition? Loose(SearchCondition? condition)
    {
        _isLoose = true;
        return condition;
    }

    private SearchCondition.Words? Words(Call call, bool isNegated)
    {
        if (call.Arguments is not [_, .., var words] || !Formulas.IsConstant(words)) return null;
        var values = call.Arguments[..^1];
        if (!Array.TrueForAll(values, value => value is Field field && FullTextFields.Problem(table, field.Name) is null)) return null;
        return SqlValue.Text(formulas.Constant(words, words)) is not { } text ? null : new SearchCondition.Words(
            [.. values.Cast<Field>().Select(field => field.Name).Distinct()], SoughtWords.Of(WordFunctions.ComparatorOf(call.Name, isNegated), text));
    }

    /// <summary>The part of a pattern before its first wildcard or escape.</summary>
    private SearchCondition.Beginning? Beginning(Field field, Expression pattern, Expression[] escape)
    {
        if (table.Find(field.Name) is not ({ Indexed: true } or { IsPrimaryKey: true }) || !Formulas.IsConstant(pattern)) return null;
        if (escape is not ([] or [Literal { Value: string }]) || formulas.Constant(pattern, pattern) is not string text) return null;
        var end = text.AsSpan().IndexOfAny(escape is [Literal { Value: string sign }] ? "%_" + sign : "%_");
        return end == 0 || text.Length == 0 ? null : new SearchCondition.Beginning(field.Name, end < 0 ? text : text[..end]);
    }

    private static SearchCondition? Any(SearchCondition?[] branches) => branches is [var only] ? only
        : branches.Length == 0 || Array.IndexOf(branches, null) >= 0 ? null : new SearchCondition.Or([.. branches.OfType<SearchCondition>()]);

    private SearchCondition? Compare(Field field, string sign, Expression value)
    {
        var comparator = ImplicitCasts.ComparatorOf(sign);
        if (!Formulas.IsConstant(value)) return null;
        var constant = formulas.Constant(value, field);
        // An index may have one entry for neighbouring numbers of this size.
        _isLoose |= constant is double number && Math.Abs(number) >= Json.JsonNumber.FirstInexact;
        if (table.Derived.Find(field.Name) is not { } derived) return Compare(table, field, comparator, constant);
        return table.Indexes.Any(index => index.Attributes.Contains(field.Name)) && Test(field, comparator, constant, attribute: null) is { } test
            ? Loose(SearchCondition.Computed.Of(formulas.Run.Host.Scope, table, derived, test)) : null;
    }
}
