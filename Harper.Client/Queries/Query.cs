using System.Linq.Expressions;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Harper.Client;

/// <inheritdoc cref="IQuery{T}"/>
public class Query<T> : IQuery<T>, IPlanned<T> where T : class
{
    private readonly NodeQuery<T> _step;

    private protected Query(TableBinding binding, Search search) => (Binding, _step) = (binding, NodeQuery<T>.Of(Plan.Of(binding, search)));

    private Query(TableBinding binding, NodeQuery<T> step) => (Binding, _step) = (binding, step);

    Plan? IPlanned.Plan => _step.Plan;

    NodeQuery<T> IPlanned<T>.Step => _step;

    private protected TableBinding Binding { get; }

    private Plan OnNode => _step.Plan ?? throw new NotSupportedException(
        "This query compares or sorts in the program, because a value is stored in another order than it has in C#, or a comparer is unknown to "
        + "the node: store the value as a number, and search a plain list");

    public IQuery<T> Where(Expression<Func<T, bool>> predicate)
    {
        var next = Planned(plan => plan.Where(predicate), () => Simplifier.Apply(predicate.Body) is var test
            && Succeeds(() => new PredicateReader(predicate.Parameters[0], Binding.Client.Json) { TakesAnyOrder = true }.Read(test))
            && !Succeeds(() => new PredicateReader(predicate.Parameters[0], Binding.Client.Json).Read(test)));
        return With(_step.Narrowed(_ => next, all => all.Where(predicate.Compile())));
    }

    public IQuery<T> OrderBy<TValue>(Expression<Func<T, TValue>> property) => Sorted(property, descending: false, isFirst: true);

    public IQuery<T> OrderByDescending<TValue>(Expression<Func<T, TValue>> property) => Sorted(property, descending: true, isFirst: true);

    public IQuery<T> ThenBy<TValue>(Expression<Func<T, TValue>> property) => Sorted(property, descending: false, isFirst: false);

    public IQuery<T> ThenByDescending<TValue>(Expression<Func<T, TValue>> property) => Sorted(property, descending: true, isFirst: false);

    public IQuery<T> Skip(int count) => count <= 0 ? this : With(_step.Narrowed(plan => plan.Skip(count), all => all.Skip(count)));

    public IQuery<T> Take(int count) => With(_step.Narrowed(plan => plan.Take(count), all => all.Take(count)));

    public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default) => _step.GetAsyncEnumerator(cancellationToken);

    public IAsyncEnumerable<Change<T>> SubscribeAsync(string? after = null, CancellationToken cancellation = default) => OnNode switch
    {
        { Search: { IsPaged: true } or { Order.Count: > 0 } or { IsNear: true } } =>
            throw new NotSupportedException("Changes come in the order in which they happen: subscribe without OrderBy, Skip, Take and Within"),
        { NoSearch: { } part } => throw new NotSupportedException(
            $"A subscription takes plain comparisons of properties with values, and cannot follow '{part}': filter its changes in the program"),
        _ => Subscription<T>.ReadAsync(Binding, OnNode.Search.ToOperation(Binding), after, cancellation),
    };

    async Task<QueryReport> IQuery<T>.ExplainAsync(CancellationToken cancellation)
    {
        if (OnNode.IsEmpty) throw new NotSupportedException("This search can find nothing, so no node is asked");
        SqlText analysis = $"EXPLAIN ANALYZE {OnNode.Statement($"*")}";
        var question = OnNode.IsSql ? RecordJson.Object(analysis.Write) : (OnNode.Search with { Explain = true }).ToOperation(Binding);
        var answer = Binding.ReadAsync<JsonElement>(question, cancellation);
        if (OnNode.IsSql) return new QueryReport(await answer.ToListAsync(cancellation).ConfigureAwait(false));
        var report = await answer.FirstAsync(cancellation).ConfigureAwait(false);
        return report.TryGetProperty("records_read", out _) ? new QueryReport(report) : throw new NotSupportedException("This node is too old to explain a search");
    }

    internal IQuery<T> OrderByDistance(LambdaExpression vector, JsonElement target) =>
        With(OnNode.Near(search => search with { Order = [(PathOf(vector), false)], Target = target }));

    internal IQuery<T> WhereWithin(LambdaExpression vector, JsonElement target, double distance)
    {
        var within = new Condition.Test(PathOf(vector), "less_than_equal", RecordJson.Of(distance)) { Target = target };
        return With(OnNode.Near(search => search with { Condition = Condition.Join(isAnd: true, search.Condition, within) }));
    }

    internal IAsyncEnumerable<Near<T>> ReadWithDistances() => OnNode.Search.IsNear || OnNode.IsEmpty
        ? Projection.WithDistances(OnNode).Select(near => new Near<T>(near.Record.Deserialize(Binding.Client.Json.Info<T>())!, near.Distance))
        : throw new NotSupportedException("Distances need Nearest or Within");

    private Query<T> With(Plan plan) => new(Binding, _step.Narrowed(_ => plan, _ => Projection.Read<T>(plan)).Settled());

    private Query<T> With(NodeQuery<T> step) => new(Binding, step.Settled());

    private Query<T> Sorted<TValue>(Expression<Func<T, TValue>> key, bool descending, bool isFirst, [CallerMemberName] string name = "")
    {
        var next = Planned(plan => plan.OrderBy(key, descending, isFirst), () => Effects.AreIn(key) || Succeeds(() => PathOf(key)));
        return With(_step.SortedBy(_ => next, key.Compile, null, descending, isFirst, name));
    }

    /// <summary>What a node cannot compute is refused. Only where it would compare otherwise than C# does the program take over.</summary>
    private Plan? Planned(Func<Plan, Plan> add, Func<bool> hasOtherOrder)
    {
        try
        {
            return _step.Plan is { } plan ? add(plan) : null;
        }
        catch (NotSupportedException refusal) when (refusal is OnlyInProgramException || hasOtherOrder())
        {
            return null;
        }
    }

    private static bool Succeeds(Func<object> read)
    {
        try
        {
            return read() is not null;
        }
        catch (NotSupportedException)
        {
            return false;
        }
    }

    private AttributePath PathOf(LambdaExpression property) => AttributePath.Of(property.Body, Binding.Client.Json);
}
