using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Indexes;

/// <summary>Proves that a row which passes some conditions passes another, such as the predicate of a partial index.</summary>
internal sealed class PredicateProof(BoundIndex index, ExpressionMatcher matcher)
{
    /// <summary>Nested AND and OR can multiply the work, so a proof is given up after so many steps.</summary>
    private int _stepsLeft = 5000;

    /// <returns>False if no proof was found.</returns>
    public bool Implies(IReadOnlyList<Expression> given, Expression wanted)
    {
        if (--_stepsLeft < 0) return false;
        if (wanted is Call { Name: "AND" } all) return Array.TrueForAll(all.Arguments, part => Implies(given, part));
        if (wanted is Call { Name: "OR" } any && Array.Exists(any.Arguments, branch => Implies(given, branch))) return true;
        return given.Any(condition => FollowsFrom(condition, wanted)) || FollowsFromRanges(given, wanted);
    }

    private static Expression SubjectOf(Expression test) => test switch
    {
        Call { Name: "NOT" or "OR", Arguments: [var inner, ..] } => SubjectOf(inner),
        Call { IsComparison: true, Arguments: [Literal, var right] } => right,
        Call call when call.IsComparison || call.Name is "IS" or "(any)" => call.Arguments[0],
        _ => test,
    };

    /// <summary>Keys for which a condition is sure to hold.</summary>
    private static KeySet SureKeys(Expression condition, ColumnTests tests) => condition is Call { Name: "OR" } any
        ? KeySet.Of([.. any.Arguments.SelectMany(branch => SureKeys(branch, tests).Ranges)])
        : tests.Of(condition) is (var keys, true) ? keys : KeySet.Empty;

    private bool FollowsFrom(Expression condition, Expression wanted) => matcher.AreSame(condition, wanted) || condition switch
    {
        Call { Name: "AND" } all => Implies(all.Arguments, wanted),
        Call { Name: "OR" } any => Array.TrueForAll(any.Arguments, branch => Implies([branch], wanted)),
        _ => false,
    };

    private bool FollowsFromRanges(IReadOnlyList<Expression> given, Expression wanted)
    {
        var subject = SubjectOf(wanted);
        var column = Array.Find(index.TableColumns, one => matcher.FormOf(one, subject) is not null) ?? new IndexColumn([new KeyForm(subject)]);
        var tests = new ColumnTests(column, matcher);
        var sure = SureKeys(wanted, tests);
        if (sure.IsEmpty) return false;

        var possible = given.Any(condition => RejectsNull(condition, column)) ? KeySet.NotNull : KeySet.All;
        foreach (var condition in given)
            if (IndexConstraint.Of(condition, [tests]) is { } constraint) possible = possible.Intersect(constraint.KeysOf(0, []));
        return possible.Except(sure).IsEmpty;
    }

    /// <summary>Whether the expression is null whenever the column is.</summary>
    private bool RejectsNull(Expression value, IndexColumn column) => matcher.FormOf(column, value) is not null || value switch
    {
        Call { Name: "IN" or "BETWEEN" } call => call.Arguments.Length > 1 && RejectsNull(call.Arguments[0], column),
        Call { Detail: null } call when call.IsComparison || call.Definition is { TakesNull: false } =>
            Array.Exists(call.Arguments, argument => RejectsNull(argument, column)),
        _ => false,
    };
}
