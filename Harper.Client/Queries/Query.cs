using System.Linq.Expressions;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Harper.Client;

/// <inheritdoc cref="IQuery{T}"/>
public class Query<T> : IQuery<T> where T : class
{
    private readonly Search _search;

    private protected Query(TableBinding binding, Search search) => (Binding, _search) = (binding, search);

    private protected TableBinding Binding { get; }

    private Search Unpaged => _search.IsPaged
        ? throw new NotSupportedException("A node filters and sorts first: call Where and OrderBy before Skip and Take")
        : _search;

    public IQuery<T> Where(Expression<Func<T, bool>> predicate)
    {
        var condition = new PredicateReader(predicate.Parameters[0], Binding.Client.Json).Read(predicate.Body);
        return With(Unpaged with { Condition = Condition.Join(isAnd: true, _search.Condition, condition) });
    }

    public IQuery<T> OrderBy<TValue>(Expression<Func<T, TValue>> property) => With(Unpaged with { Order = [(PathOf(property), false)], Target = null });

    public IQuery<T> OrderByDescending<TValue>(Expression<Func<T, TValue>> property) =>
        With(Unpaged with { Order = [(PathOf(property), true)], Target = null });

    public IQuery<T> ThenBy<TValue>(Expression<Func<T, TValue>> property) => With(Unpaged with { Order = [.. _search.Order, (PathOf(property), false)] });

    public IQuery<T> ThenByDescending<TValue>(Expression<Func<T, TValue>> property) => With(Unpaged with { Order = [.. _search.Order, (PathOf(property), true)] });

    public IQuery<T> Skip(int count) => count <= 0 ? this : With(_search with { Offset = checked(_search.Offset + count), Limit = _search.Limit - count });

    public IQuery<T> Take(int count) => With(_search with { Limit = Math.Clamp(count, 0, Math.Max(0, _search.Limit ?? int.MaxValue)) });

    public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default) =>
        (_search.IsNear ? ReadWithDistances().Select(near => near.Record) : Read<T>()).GetAsyncEnumerator(cancellationToken);

    public IAsyncEnumerable<Change<T>> SubscribeAsync(string? after = null, CancellationToken cancellation = default) => _search.IsPaged || _search.Order.Count > 0
        || _search.IsNear
        ? throw new NotSupportedException("Changes come in the order in which they happen: subscribe without OrderBy, Skip, Take and Within")
        : Subscription<T>.ReadAsync(Binding, _search.ToOperation(Binding), after, cancellation);

    async Task<QueryReport> IQuery<T>.ExplainAsync(CancellationToken cancellation)
    {
        if (_search.Limit <= 0 || _search.Condition == Condition.Never) throw new NotSupportedException("This search can find nothing, so no node is asked");
        var report = await Binding.ReadAsync<JsonElement>((_search with { Explain = true }).ToOperation(Binding), cancellation).FirstAsync(cancellation).ConfigureAwait(false);
        return report.TryGetProperty("records_read", out _) ? new QueryReport(report) : throw new NotSupportedException("This node is too old to explain a search");
    }

    internal IQuery<T> OrderByDistance(LambdaExpression vector, JsonElement target) =>
        With(Unpaged with { Order = [(PathOf(vector), false)], Target = target });

    internal IQuery<T> WhereWithin(LambdaExpression vector, JsonElement target, double distance)
    {
        var within = new Condition.Test(PathOf(vector), "less_than_equal", RecordJson.Of(distance)) { Target = target };
        return With(Unpaged with { Condition = Condition.Join(isAnd: true, _search.Condition, within) });
    }

    internal IAsyncEnumerable<Near<T>> ReadWithDistances() => Read<JsonObject>().Select(record =>
    {
        var distance = (double?)record[Search.Distance]
            ?? throw new NotSupportedException(_search.IsNear ? "This node is too old to search for near vectors" : "Distances need Nearest or Within");
        record.Remove(Search.Distance);
        return new Near<T>(record.Deserialize(Binding.Client.Json.Info<T>())!, distance);
    });

    private IAsyncEnumerable<TRead> Read<TRead>() => _search.Limit <= 0 || _search.Condition == Condition.Never
        ? AsyncEnumerable.Empty<TRead>() : Binding.ReadAsync<TRead>(_search.ToOperation(Binding), CancellationToken.None);

    private Query<T> With(Search search) => new(Binding, search);

    private AttributePath PathOf(LambdaExpression property) => AttributePath.Of(property.Body, Binding.Client.Json);
}
