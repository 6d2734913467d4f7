using System.Linq.Expressions;
using System.Text.Json;

namespace Harper.Client;

/// <inheritdoc cref="IQuery{T}"/>
public class Query<T> : IQuery<T>, IPlanned where T : class
{
    private readonly Plan _plan;

    private protected Query(TableBinding binding, Search search) => _plan = Plan.Of(binding, search);

    private Query(Plan plan) => _plan = plan;

    Plan IPlanned.Plan => _plan;

    private protected TableBinding Binding => _plan.Table;

    public IQuery<T> Where(Expression<Func<T, bool>> predicate) => With(_plan.Where(predicate));

    public IQuery<T> OrderBy<TValue>(Expression<Func<T, TValue>> property) => With(_plan.OrderBy(property, descending: false, isFirst: true));

    public IQuery<T> OrderByDescending<TValue>(Expression<Func<T, TValue>> property) => With(_plan.OrderBy(property, descending: true, isFirst: true));

    public IQuery<T> ThenBy<TValue>(Expression<Func<T, TValue>> property) => With(_plan.OrderBy(property, descending: false, isFirst: false));

    public IQuery<T> ThenByDescending<TValue>(Expression<Func<T, TValue>> property) => With(_plan.OrderBy(property, descending: true, isFirst: false));

    public IQuery<T> Skip(int count) => count <= 0 ? this : With(_plan.Skip(count));

    public IQuery<T> Take(int count) => With(_plan.Take(count));

    public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default) =>
        Projection.Read<T>(_plan).GetAsyncEnumerator(cancellationToken);

    public IAsyncEnumerable<Change<T>> SubscribeAsync(string? after = null, CancellationToken cancellation = default) => _plan switch
    {
        { Search: { IsPaged: true } or { Order.Count: > 0 } or { IsNear: true } } =>
            throw new NotSupportedException("Changes come in the order in which they happen: subscribe without OrderBy, Skip, Take and Within"),
        { NoSearch: { } part } => throw new NotSupportedException(
            $"A subscription takes plain comparisons of properties with values, and cannot follow '{part}': filter its changes in the program"),
        _ => Subscription<T>.ReadAsync(Binding, _plan.Search.ToOperation(Binding), after, cancellation),
    };

    async Task<QueryReport> IQuery<T>.ExplainAsync(CancellationToken cancellation)
    {
        if (_plan.IsEmpty) throw new NotSupportedException("This search can find nothing, so no node is asked");
        SqlText analysis = $"EXPLAIN ANALYZE {_plan.Statement($"*")}";
        var question = _plan.IsSql ? RecordJson.Object(analysis.Write) : (_plan.Search with { Explain = true }).ToOperation(Binding);
        var answer = Binding.ReadAsync<JsonElement>(question, cancellation);
        if (_plan.IsSql) return new QueryReport(await answer.ToListAsync(cancellation).ConfigureAwait(false));
        var report = await answer.FirstAsync(cancellation).ConfigureAwait(false);
        return report.TryGetProperty("records_read", out _) ? new QueryReport(report) : throw new NotSupportedException("This node is too old to explain a search");
    }

    internal IQuery<T> OrderByDistance(LambdaExpression vector, JsonElement target) =>
        With(_plan.Near(search => search with { Order = [(PathOf(vector), false)], Target = target }));

    internal IQuery<T> WhereWithin(LambdaExpression vector, JsonElement target, double distance)
    {
        var within = new Condition.Test(PathOf(vector), "less_than_equal", RecordJson.Of(distance)) { Target = target };
        return With(_plan.Near(search => search with { Condition = Condition.Join(isAnd: true, search.Condition, within) }));
    }

    internal IAsyncEnumerable<Near<T>> ReadWithDistances() => _plan.Search.IsNear || _plan.IsEmpty
        ? Projection.WithDistances(_plan).Select(near => new Near<T>(near.Record.Deserialize(Binding.Client.Json.Info<T>())!, near.Distance))
        : throw new NotSupportedException("Distances need Nearest or Within");

    private static Query<T> With(Plan plan) => new(plan);

    private AttributePath PathOf(LambdaExpression property) => AttributePath.Of(property.Body, Binding.Client.Json);
}
