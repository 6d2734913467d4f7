using System.Numerics;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>A condition on several tables, or on one that may be missing.</summary>
/// <param name="Tables">A bit for each table that must be joined before it can be tested.</param>
/// <param name="Owner">The table in whose outer join it decides about partners; null: it removes rows.</param>
internal sealed record JoinCondition(Expression Value, ulong Tables, int? Owner)
{
    /// <summary>Both ways to read an equality, as the value of earlier tables and that of the joined one.</summary>
    public (Expression Left, ulong LeftTables, Expression Right, ulong RightTables)[] Sides { get; } =
        Value is Call { Name: "=", Arguments: [var one, var other] } && !JoinConditions.IsVolatile(Value)
        && (JoinConditions.TablesOf(one), JoinConditions.TablesOf(other)) is (not 0 and var first, not 0 and var second)
            ? [(one, first, other, second), (other, second, one, first)] : [];
}

/// <summary>Sorts the conditions of a statement by the tables that they read, and passes constants through equalities.</summary>
internal sealed class JoinConditions
{
    /// <summary>Each derived condition may lead to further ones, so a long statement could otherwise multiply its conditions.</summary>
    private const int MaxDerived = 256;

    public JoinConditions(BoundTable[] tables, Expression? where, Formulas formulas)
    {
        if (where is Call { Name: "AND" or "OR" } && formulas.Run.IsTyped) where = ConstantBranches.Remove(where, formulas);
        var wanted = where is null ? [] : Split(where).ToList();
        Own = Array.ConvertAll(tables, _ => new List<Expression>());
        Kinds = Array.ConvertAll(tables, table => table.Source.Join);
        IsFixed = Array.Exists(Kinds, kind => kind.HasFlag(JoinKind.Right));
        for (var table = 1; table < tables.Length; table++)
        {
            if (!IsFixed && Kinds[table] == JoinKind.Left && wanted.Exists(condition => NeedsRowOf(condition, table))) Kinds[table] = JoinKind.Inner;
            foreach (var condition in tables[table].On is { } on ? Split(on) : [])
            {
                var named = TablesOf(condition);
                if (named == 1UL << table && !Kinds[table].HasFlag(JoinKind.Right) && !IsVolatile(condition)) Own[table].Add(condition);
                else if (IsFixed || Kinds[table] != JoinKind.Inner || IsVolatile(condition))
                    Joining.Add(new JoinCondition(condition, named | (1UL << table), table));
                else wanted.Add(condition);
            }
        }
        wanted.ForEach(Place);
        if (!IsFixed && Joining.Count > 0) PassConstants(formulas);
    }

    /// <summary>For each table the conditions that are tested while it is read.</summary>
    public List<Expression>[] Own { get; }

    public List<JoinCondition> Joining { get; } = [];

    /// <summary>Those that are tested after all joins.</summary>
    public List<Expression> Rest { get; } = [];

    /// <summary>The slots whose values a constant limits on both sides of an equality.</summary>
    public HashSet<int> Narrowed { get; } = [];

    /// <summary>A left join counts as an inner one if WHERE removes the rows without a partner.</summary>
    public JoinKind[] Kinds { get; }

    /// <summary>A right or full join lets no table and no condition pass it.</summary>
    public bool IsFixed { get; }

    /// <summary>A bit for each table that the expression reads.</summary>
    public static ulong TablesOf(Expression expression)
    {
        if (expression is Field field) return 1UL << field.Table;
        var tables = 0UL;
        foreach (var argument in (expression as Call)?.Arguments ?? []) tables |= TablesOf(argument);
        return tables;
    }

    /// <summary>The expression gives another value each time, so it must stay where it was written.</summary>
    public static bool IsVolatile(Expression expression) => expression is Call call && (Formulas.IsVolatile(call) || Array.Exists(call.Arguments, IsVolatile));

    /// <summary>Whether an outer join may put nulls in place of the table's row. WHERE must see those nulls.</summary>
    public bool MayBeMissing(int table) => Kinds[table].HasFlag(JoinKind.Left) || (IsFixed && Kinds.Skip(table + 1).Any(kind => kind.HasFlag(JoinKind.Right)));

    private static IEnumerable<Expression> Split(Expression condition) => Nesting.Conditions.Split(condition)
        .SelectMany(part => part is Call { Name: "OR" } any && BitOperations.PopCount(TablesOf(any)) > 1 ? Alternatives.Implied(any).Append(any) : [part]);

    private static bool NeedsRowOf(Expression condition, int table) =>
        (condition is Call { IsComparison: true } or Call { Name: "LIKE" } && ((Call)condition).Arguments[0] is Field field && field.Table == table)
        || (condition is Call { IsComparison: true, Arguments: [_, Field second] } && second.Table == table);

    private void Place(Expression condition)
    {
        var named = TablesOf(condition);
        var last = BitOperations.Log2(named);
        if (Own.Length == 0 || IsVolatile(condition) || (IsFixed && MayBeMissing(last))) Rest.Add(condition);
        else if (BitOperations.PopCount(named) <= 1 && !MayBeMissing(last)) Own[last].Add(condition);
        else Joining.Add(new JoinCondition(condition, named, null));
    }

    /// <summary>From <c>a.x = b.y</c> and <c>b.y = 7</c> follows <c>a.x = 7</c>, and so for every comparison with constants.</summary>
    private void PassConstants(Formulas formulas)
    {
        var equalities = (from condition in Joining
                          from side in condition.Sides
                          where side is { Left: Field, Right: Field to }
                              && (condition.Owner is { } owner ? owner == to.Table : Kinds[to.Table] == JoinKind.Inner)
                          select (From: (Field)side.Left, To: (Field)side.Right)).ToLookup(pair => pair.From.Slot, pair => pair.To);
        var left = MaxDerived;
        foreach (var (field, known) in Own.SelectMany(own => own).Select(OfField).OfType<(Field, Call)>().ToList())
        {
            if (!equalities.Contains(field.Slot)) continue;
            HashSet<int> reached = [field.Slot];
            for (var open = new Stack<Field>([field]); left > 0 && open.TryPop(out var from);)
            {
                foreach (var to in equalities[from.Slot].Where(to => reached.Add(to.Slot)))
                {
                    Own[to.Table].Add(For(to, field, known, formulas));
                    open.Push(to);
                    left--;
                }
            }
            Narrowed.UnionWith(reached);
        }
    }

    /// <summary>The same comparison for another column. The constants have taken the type of their own column, and must not take that of the other.</summary>
    public static Call For(Field other, Field own, Call comparison, Formulas formulas) => comparison with
    {
        Arguments = [other with { Type = null }, .. comparison.Arguments.Skip(1).Select(value => new Literal(value.At, formulas.Constant(value, own)))],
    };

    /// <summary>A comparison of a column with constants, with the column first; null: the condition is none.</summary>
    public static (Field, Call)? OfField(Expression condition) => condition switch
    {
        Call { Name: "=", Arguments: [var constant, Field field] } equal when Formulas.IsConstant(constant) =>
            (field, equal with { Arguments = [field, constant] }),
        Call { IsComparison: true, Name: not "<>", Arguments: [Field field, ..] } call when call.Arguments.Skip(1).All(Formulas.IsConstant) => (field, call),
        _ => null,
    };
}
