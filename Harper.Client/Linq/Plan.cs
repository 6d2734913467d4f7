using System.Linq.Expressions;

namespace Harper.Client;

/// <summary>
/// What the operators of a query have asked for, both as a search and as SQL. A search goes first, because only it can be followed and can find near vectors.
/// </summary>
/// <param name="Shape">What the query gives for each record or group.</param>
internal sealed record Plan(TableBinding Table, ParameterExpression Record, Expression Shape, Search Search)
{
    /// <summary>The part of the query that no search can express; null: there is none.</summary>
    public string? NoSearch { get; private init; }

    /// <summary>An operator was given a delegate, so the query means what LINQ in memory does with the records as the program reads them.</summary>
    public bool FollowsMemory { get; init; }

    public bool IsGrouped => Keys is not null;

    public bool IsSql => NoSearch is not null || (SearchDiffers && NoSql is null);

    public bool IsWholeTable => Shape == Record && NoSearch is null && Search == Search.Everything;

    public bool IsEmpty => Search.Limit <= 0 || Search.Condition == Condition.Never;

    public SqlReader Reader => new(Record, Table.Client.Json) { FillsAbsent = IsGrouped, FillsEveryType = FollowsMemory };

    /// <summary>For keys and aggregates, where null beside 0 would make two groups of one value.</summary>
    private SqlReader FillingReader => new(Record, Table.Client.Json) { FillsAbsent = true, FillsEveryType = FollowsMemory };

    /// <summary>Why the query cannot be SQL; null: it can.</summary>
    private string? NoSql => NoSqlFilter ?? NoSqlOrder;

    private string? NoSqlFilter { get; init; }

    private string? NoSqlOrder { get; init; }

    /// <inheritdoc cref="SqlReader.SearchDiffers"/>
    private bool SearchDiffers { get; init; }

    /// <summary>The shape may call code with effects. Any further operator but Take would repeat such a call, or leave it out.</summary>
    private bool Acts { get; init; }

    /// <summary>The query whose records this one takes; null: it reads the table.</summary>
    private Plan? Source { get; init; }

    /// <summary>What the source computes beside the attributes.</summary>
    private IReadOnlyList<SqlText> Computed { get; init; } = [];

    private IReadOnlyList<SqlText> Filters { get; init; } = [];

    private IReadOnlyList<SqlText>? Keys { get; init; }

    private IReadOnlyList<SqlText> GroupFilters { get; init; } = [];

    private IReadOnlyList<SqlText> Order { get; init; } = [];

    /// <summary>How many keys the order has. A key that only one of the two forms can express is missing in the other.</summary>
    private int SortKeys => Math.Max(Order.Count, Search.Order.Count);

    /// <summary>So many keys at the end of the order are those of an earlier OrderBy, which LINQ in memory keeps among equals.</summary>
    private int EarlierKeys { get; init; }

    private AbsentValues Absent => new(Record, Table);

    public static Plan Of(TableBinding table, Search search)
    {
        var record = Expression.Parameter(table.Type.Type, "record");
        return new Plan(table, record, record, search);
    }

    public Plan Select(LambdaExpression selector)
    {
        // Such code could change an object of an earlier Select, which is made anew wherever it is named.
        var acts = Effects.MayBeIn(selector.Body);
        if (acts && !IsOnlyRead(Shape)) throw SqlReader.Refused(selector, "it may have effects");
        return Passive() with { Shape = Inliner.Apply(selector, Shape), Acts = acts };

        static bool IsOnlyRead(Expression? part) => part is ParameterExpression or NodeValue or NodeGroup
            || (part is MemberExpression member && IsOnlyRead(member.Expression))
            || (part is NewExpression made && Members.IsItsArguments(made) && made.Arguments.All(IsOnlyRead));
    }

    /// <param name="holds">False: the elements of which the predicate is false.</param>
    public Plan Where(LambdaExpression predicate, bool holds = true)
    {
        var (plan, test) = (Unpaged(), Simplified(Inliner.Apply(predicate, Shape)));
        if (FollowsMemory) test = Absent.Test(test);
        if (!holds) test = Expression.Not(test);
        if (IsGrouped) return plan with { GroupFilters = [.. GroupFilters, Reader.Condition(test)] };
        return plan.Both(
            predicate,
            search => search with { Condition = Condition.Join(isAnd: true, search.Condition, new PredicateReader(Record, Table.Client.Json).Read(test)) },
            (before, reader) => before with { Filters = [.. before.Filters, reader.Condition(test)] },
            (before, reason) => before with { NoSqlFilter = reason });
    }

    /// <param name="isFirst">False: the key orders what the earlier ones leave equal.</param>
    public Plan OrderBy(LambdaExpression key, bool descending, bool isFirst)
    {
        var given = Inliner.Apply(key, Shape);
        var (plan, value) = (Unpaged(), ValueOf(given));
        if (Effects.AreIn(given) || (value is ConstantExpression && Effects.MayBeIn(given))) throw SqlReader.Refused(given, "it has another value each time");
        if (isFirst && FollowsMemory)
            plan = Search.Target is null ? plan with { EarlierKeys = SortKeys } : throw SqlReader.Refused(given, "the order is by distance");
        if (value is ConstantExpression) return plan;
        if (isFirst && !FollowsMemory)
            plan = plan with { Order = [], NoSqlOrder = null, Search = plan.Search with { Order = [], Target = null } };
        return plan.Both(
            key,
            search => search with { Order = Added(search.Order, (SortablePath(value), descending)) },
            (before, reader) => before with { Order = Added<SqlText>(before.Order, $"{reader.Sortable(value).Sql}{SqlText.Words(descending ? " DESC" : "")}") },
            (before, reason) => before with { NoSqlOrder = reason });

        IReadOnlyList<T> Added<T>(IReadOnlyList<T> order, T term) => [.. order.SkipLast(plan.EarlierKeys), term, .. order.TakeLast(plan.EarlierKeys)];
    }

    public Plan Skip(int count) =>
        count <= 0 ? this : Passive() with { Search = Search with { Offset = checked(Search.Offset + count), Limit = Search.Limit - count } };

    public Plan Take(int count) => this with { Search = Search with { Limit = Math.Clamp(count, 0, Math.Max(0, Search.Limit ?? int.MaxValue)) } };

    /// <summary>Adds a condition or an order by distance.</summary>
    public Plan Near(Func<Search, Search> change) =>
        (Unpaged() with { Search = change(Search), NoSqlFilter = $"A search for near vectors takes plain comparisons only. {SqlReader.Remedy}" }).Checked();

    /// <summary>Groups come in the order of their first records.</summary>
    public Plan GroupBy(Type group, LambdaExpression key, LambdaExpression? element)
    {
        if (element is not null && Effects.MayBeIn(element.Body)) throw SqlReader.Refused(element, "it may have effects");
        var plan = Passive().Grouped(ValueOf(Inliner.Apply(key, Shape)), out var keyShape);
        return plan with { Shape = new NodeGroup(group, keyShape, element is null ? Shape : Inliner.Apply(element, Shape)) };
    }

    public Plan Distinct() =>
        Shape == Record && !Members.HasOwnEquality(Record.Type) ? this : Passive().Grouped(ValueOf(Shape), out var shape) with { Shape = shape };

    /// <summary>The same elements in any order, where the order does not choose them.</summary>
    public Plan Unordered() =>
        Search.IsPaged || Search.IsNear ? Passive() : Passive() with { Order = [], NoSqlOrder = null, Search = Search with { Order = [] } };

    /// <summary>The SELECT of one aggregate, in the column <c>v</c>.</summary>
    /// <param name="name">The name of its method in LINQ.</param>
    public (SqlText Statement, NodeValue Result) Total(string name, Type type)
    {
        var (plan, reader) = ((Unordered() with { NoSearch = name }).Checked(), FillingReader);
        var value = name == "Count" ? Expression.Constant(1) : ValueOf(Shape);
        if (name == "Average" && SqlReader.NeedsDigits(type)) name = SqlSequences.SumAndCount;
        if (!IsGrouped && !Search.IsPaged)
        {
            var total = reader.Sequences.Total(name, value, type);
            return (plan.Statement($"{total.Sql} AS v"), total);
        }
        var each = reader.Value(value);
        var result = reader.Sequences.Total(name, each.At($"s.v"), type);
        return ($"SELECT {result.Sql} AS v FROM ({plan.Statement($"{each.Sql} AS v")}) AS s", result);
    }

    /// <summary>The offset is always there and a parameter, so that an original, which ignores parameters, refuses the statement.</summary>
    public SqlText Statement(SqlText columns)
    {
        SqlText from = Source is null ? SqlText.Table(Table.Database, Table.Name) : $"({Source.Statement(SqlText.Join(", ", [$"*", .. Computed]))})";
        SqlText limit = Search.Limit is { } most ? $" LIMIT {RecordJson.Of(Math.Max(0, most))}" : SqlText.Empty;
        SqlText rows = $"{from} AS t{Clause("WHERE", " AND ", Filters)}{Clause("GROUP BY", ", ", Keys ?? [])}{Clause("HAVING", " AND ", GroupFilters)}";
        return $"SELECT {columns} FROM {rows}{Clause("ORDER BY", ", ", Order)}{limit} OFFSET {RecordJson.Of(Search.Offset)}";

        static SqlText Clause(string word, string separator, IReadOnlyList<SqlText> parts) =>
            parts.Count == 0 ? SqlText.Empty : $" {SqlText.Words(word)} {SqlText.Join(separator, parts)}";
    }

    private Expression Simplified(Expression expression) => FollowsMemory && Effects.AreIn(expression)
        ? throw SqlReader.Refused(expression, "it has another value each time") : Simplifier.Apply(expression);

    private Expression ValueOf(Expression expression) => FollowsMemory ? Absent.Value(Simplified(expression)) : Simplified(expression);

    private AttributePath SortablePath(Expression value) =>
        AttributePath.Of(value, Table.Client.Json) is var path && StoredOrder.Sorts(SqlReader.Column(path.Last)) ? path
            : throw SqlReader.Refused(value, SqlReader.OtherOrder);

    /// <summary>Adds an operator in each form that can express it.</summary>
    private Plan Both(LambdaExpression lambda, Func<Search, Search> search, Func<Plan, SqlReader, Plan> sql, Func<Plan, string, Plan> noSql)
    {
        var (plan, reader) = (this, Reader);
        try
        {
            if (NoSearch is null) plan = plan with { Search = search(Search) };
        }
        catch (NotSupportedException)
        {
            plan = plan with { NoSearch = lambda.ToString() };
        }
        try
        {
            plan = sql(plan, reader);
        }
        catch (NotSupportedException refusal) when (plan.NoSearch is null)
        {
            plan = noSql(plan, refusal.Message);
        }
        return (plan with { SearchDiffers = SearchDiffers || reader.SearchDiffers }).Checked();
    }

    private Plan Checked() => NoSearch is null || NoSql is null ? this
        : throw new NotSupportedException($"'{NoSearch}' cannot be part of this query. {NoSql}");

    private Plan Passive() => Acts ? throw SqlReader.Refused(Shape, "it may have effects") : this;

    private Plan Unpaged() => !Passive().Search.IsPaged ? this
        : IsGrouped ? throw new NotSupportedException("A node filters and sorts groups and distinct values first: call Skip and Take last") : Nested();

    private Plan Nested() => (this with
    {
        Source = this,
        Search = Search.Everything,
        Filters = [],
        NoSearch = "operators after Skip or Take",
    }).Checked();

    private Plan Grouped(Expression key, out Expression shape)
    {
        if (IsGrouped) throw new NotSupportedException("A node makes groups or distinct values once: call AsAsyncEnumerable() before this operator");
        List<SqlText> keys = [], computed = [];
        shape = Part(key);
        var plan = Search.IsPaged || Order.Count > 0 || computed.Count > 0 ? Nested() with { Computed = computed } : this;
        plan = plan with { EarlierKeys = 0 };
        // Without a key SQL has one group even if there are no records.
        return (plan with { Keys = keys, GroupFilters = keys.Count > 0 ? [] : [$"COUNT(*) > 0"], Order = [], NoSearch = "GroupBy or Distinct" }).Checked();

        Expression Part(Expression part)
        {
            // What has become a constant here may be an object that the program makes for each element.
            if (part is ConstantExpression { Value: var same })
                return same is null || Members.EqualsByValue(same.GetType()) || Members.HasOwnEquality(same.GetType()) ? part : throw SqlReader.Refused(part);
            if (part is NewExpression made && Members.IsItsArguments(made)) return made.Update([.. made.Arguments.Select(Part)]);
            var reader = FillingReader;
            var value = reader.Equatable(part);
            // SQL does not know a sub-select again where it is selected, so such a key becomes a column first.
            if (reader.Sequences.HasSubSelects)
            {
                var name = SqlText.Name($"key/{keys.Count}");
                computed.Add($"{value.Sql} AS {name}");
                value = value.At($"t.{name}");
            }
            keys.Add(value.Sql);
            return value;
        }
    }
}
