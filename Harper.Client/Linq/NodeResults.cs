using System.Linq.Expressions;
using System.Runtime.CompilerServices;
using Harper.Client;

namespace System.Linq;

/// <summary>The operators that ask a node for one result. The program computes what the node cannot, and the client gives a notice.</summary>
public static class NodeResults
{
    public static ValueTask<int> CountAsync<T>(this INodeQuery<T> source, CancellationToken cancellationToken = default) =>
        Total(source, "Count", all => all.CountAsync(cancellationToken), cancellationToken);

    public static ValueTask<int> CountAsync<T>(INodeQuery<T> source, Expression<Func<T, bool>> predicate, CancellationToken cancellationToken = default) =>
        source.Where(predicate).CountAsync(cancellationToken);

    public static ValueTask<long> LongCountAsync<T>(this INodeQuery<T> source, CancellationToken cancellationToken = default) =>
        Total(source, "Count", all => all.LongCountAsync(cancellationToken), cancellationToken);

    public static ValueTask<long> LongCountAsync<T>(
        INodeQuery<T> source, Expression<Func<T, bool>> predicate, CancellationToken cancellationToken = default) =>
        source.Where(predicate).LongCountAsync(cancellationToken);

    public static ValueTask<bool> AnyAsync<T>(this INodeQuery<T> source, CancellationToken cancellationToken = default) =>
        source.Step().ResultAsync(plan => Projection.AnyAsync(plan, cancellationToken), all => all.AnyAsync(cancellationToken));

    public static ValueTask<bool> AnyAsync<T>(INodeQuery<T> source, Expression<Func<T, bool>> predicate, CancellationToken cancellationToken = default) =>
        source.Where(predicate).AnyAsync(cancellationToken);

    public static async ValueTask<bool> AllAsync<T>(
        INodeQuery<T> source, Expression<Func<T, bool>> predicate, CancellationToken cancellationToken = default) =>
        !await source.AnyAsync(predicate.Update(Expression.Not(predicate.Body), predicate.Parameters), cancellationToken).ConfigureAwait(false);

    public static ValueTask<T> FirstAsync<T>(this INodeQuery<T> source, CancellationToken cancellationToken = default) =>
        source.Take(1).AsAsyncEnumerable().FirstAsync(cancellationToken);

    public static ValueTask<T> FirstAsync<T>(INodeQuery<T> source, Expression<Func<T, bool>> predicate, CancellationToken cancellationToken = default) =>
        source.Where(predicate).FirstAsync(cancellationToken);

    public static ValueTask<T?> FirstOrDefaultAsync<T>(this INodeQuery<T> source, CancellationToken cancellationToken = default) =>
        source.Take(1).AsAsyncEnumerable().FirstOrDefaultAsync(cancellationToken);

    public static ValueTask<T?> FirstOrDefaultAsync<T>(
        INodeQuery<T> source, Expression<Func<T, bool>> predicate, CancellationToken cancellationToken = default) =>
        source.Where(predicate).FirstOrDefaultAsync(cancellationToken);

    public static ValueTask<T> SingleAsync<T>(this INodeQuery<T> source, CancellationToken cancellationToken = default) =>
        source.Take(2).AsAsyncEnumerable().SingleAsync(cancellationToken);

    public static ValueTask<T> SingleAsync<T>(INodeQuery<T> source, Expression<Func<T, bool>> predicate, CancellationToken cancellationToken = default) =>
        source.Where(predicate).SingleAsync(cancellationToken);

    public static ValueTask<T?> SingleOrDefaultAsync<T>(this INodeQuery<T> source, CancellationToken cancellationToken = default) =>
        source.Take(2).AsAsyncEnumerable().SingleOrDefaultAsync(cancellationToken);

    public static ValueTask<T?> SingleOrDefaultAsync<T>(
        INodeQuery<T> source, Expression<Func<T, bool>> predicate, CancellationToken cancellationToken = default) =>
        source.Where(predicate).SingleOrDefaultAsync(cancellationToken);

    public static ValueTask<T> ElementAtAsync<T>(this INodeQuery<T> source, int index, CancellationToken cancellationToken = default) =>
        source.Skip(index).Take(index < 0 ? 0 : 1).AsAsyncEnumerable().ElementAtAsync(0, cancellationToken);

    public static ValueTask<T?> MinAsync<T>(this INodeQuery<T> source, CancellationToken cancellationToken = default) =>
        MayLackTimes(source) ? source.Order().FirstAsync<T?>(cancellationToken)
        : Total(source, "Min", all => all.MinAsync(TextOrder.For<T>(null), cancellationToken), cancellationToken);

    public static ValueTask<TValue?> MinAsync<T, TValue>(
        this INodeQuery<T> source, Expression<Func<T, TValue>> selector, CancellationToken cancellationToken = default) =>
        source.Select(selector).MinAsync(cancellationToken);

    public static ValueTask<T?> MaxAsync<T>(this INodeQuery<T> source, CancellationToken cancellationToken = default) =>
        MayLackTimes(source) ? source.OrderDescending().FirstAsync<T?>(cancellationToken)
        : Total(source, "Max", all => all.MaxAsync(TextOrder.For<T>(null), cancellationToken), cancellationToken);

    public static ValueTask<TValue?> MaxAsync<T, TValue>(
        this INodeQuery<T> source, Expression<Func<T, TValue>> selector, CancellationToken cancellationToken = default) =>
        source.Select(selector).MaxAsync(cancellationToken);

    public static ValueTask<int> SumAsync(this INodeQuery<int> source, CancellationToken cancellationToken = default) =>
        Total(source, "Sum", all => all.SumAsync(cancellationToken), cancellationToken);

    public static ValueTask<int> SumAsync<T>(this INodeQuery<T> source, Expression<Func<T, int>> selector, CancellationToken cancellationToken = default) =>
        source.Select(selector).SumAsync(cancellationToken);

    public static ValueTask<int?> SumAsync(this INodeQuery<int?> source, CancellationToken cancellationToken = default) =>
        Total(source, "Sum", all => all.SumAsync(cancellationToken), cancellationToken);

    public static ValueTask<int?> SumAsync<T>(this INodeQuery<T> source, Expression<Func<T, int?>> selector, CancellationToken cancellationToken = default) =>
        source.Select(selector).SumAsync(cancellationToken);

    public static ValueTask<long> SumAsync(this INodeQuery<long> source, CancellationToken cancellationToken = default) =>
        Total(source, "Sum", all => all.SumAsync(cancellationToken), cancellationToken);

    public static ValueTask<long> SumAsync<T>(this INodeQuery<T> source, Expression<Func<T, long>> selector, CancellationToken cancellationToken = default) =>
        source.Select(selector).SumAsync(cancellationToken);

    public static ValueTask<long?> SumAsync(this INodeQuery<long?> source, CancellationToken cancellationToken = default) =>
        Total(source, "Sum", all => all.SumAsync(cancellationToken), cancellationToken);

    public static ValueTask<long?> SumAsync<T>(this INodeQuery<T> source, Expression<Func<T, long?>> selector, CancellationToken cancellationToken = default) =>
        source.Select(selector).SumAsync(cancellationToken);

    public static ValueTask<float> SumAsync(this INodeQuery<float> source, CancellationToken cancellationToken = default) =>
        Total(source, "Sum", all => all.SumAsync(cancellationToken), cancellationToken);

    public static ValueTask<float> SumAsync<T>(this INodeQuery<T> source, Expression<Func<T, float>> selector, CancellationToken cancellationToken = default) =>
        source.Select(selector).SumAsync(cancellationToken);

    public static ValueTask<float?> SumAsync(this INodeQuery<float?> source, CancellationToken cancellationToken = default) =>
        Total(source, "Sum", all => all.SumAsync(cancellationToken), cancellationToken);

    public static ValueTask<float?> SumAsync<T>(
        this INodeQuery<T> source, Expression<Func<T, float?>> selector, CancellationToken cancellationToken = default) =>
        source.Select(selector).SumAsync(cancellationToken);

    public static ValueTask<double> SumAsync(this INodeQuery<double> source, CancellationToken cancellationToken = default) =>
        Total(source, "Sum", all => all.SumAsync(cancellationToken), cancellationToken);

    public static ValueTask<double> SumAsync<T>(
        this INodeQuery<T> source, Expression<Func<T, double>> selector, CancellationToken cancellationToken = default) =>
        source.Select(selector).SumAsync(cancellationToken);

    public static ValueTask<double?> SumAsync(this INodeQuery<double?> source, CancellationToken cancellationToken = default) =>
        Total(source, "Sum", all => all.SumAsync(cancellationToken), cancellationToken);

    public static ValueTask<double?> SumAsync<T>(
        this INodeQuery<T> source, Expression<Func<T, double?>> selector, CancellationToken cancellationToken = default) =>
        source.Select(selector).SumAsync(cancellationToken);

    public static ValueTask<decimal> SumAsync(this INodeQuery<decimal> source, CancellationToken cancellationToken = default) =>
        Total(source, "Sum", all => all.SumAsync(cancellationToken), cancellationToken);

    public static ValueTask<decimal> SumAsync<T>(
        this INodeQuery<T> source, Expression<Func<T, decimal>> selector, CancellationToken cancellationToken = default) =>
        source.Select(selector).SumAsync(cancellationToken);

    public static ValueTask<decimal?> SumAsync(this INodeQuery<decimal?> source, CancellationToken cancellationToken = default) =>
        Total(source, "Sum", all => all.SumAsync(cancellationToken), cancellationToken);

    public static ValueTask<decimal?> SumAsync<T>(
        this INodeQuery<T> source, Expression<Func<T, decimal?>> selector, CancellationToken cancellationToken = default) =>
        source.Select(selector).SumAsync(cancellationToken);

    public static ValueTask<double> AverageAsync(this INodeQuery<int> source, CancellationToken cancellationToken = default) =>
        Total(source, "Average", all => all.AverageAsync(cancellationToken), cancellationToken);

    public static ValueTask<double> AverageAsync<T>(
        this INodeQuery<T> source, Expression<Func<T, int>> selector, CancellationToken cancellationToken = default) =>
        source.Select(selector).AverageAsync(cancellationToken);

    public static ValueTask<double?> AverageAsync(this INodeQuery<int?> source, CancellationToken cancellationToken = default) =>
        Total(source, "Average", all => all.AverageAsync(cancellationToken), cancellationToken);

    public static ValueTask<double?> AverageAsync<T>(
        this INodeQuery<T> source, Expression<Func<T, int?>> selector, CancellationToken cancellationToken = default) =>
        source.Select(selector).AverageAsync(cancellationToken);

    public static ValueTask<double> AverageAsync(this INodeQuery<long> source, CancellationToken cancellationToken = default) =>
        Total(source, "Average", all => all.AverageAsync(cancellationToken), cancellationToken);

    public static ValueTask<double> AverageAsync<T>(
        this INodeQuery<T> source, Expression<Func<T, long>> selector, CancellationToken cancellationToken = default) =>
        source.Select(selector).AverageAsync(cancellationToken);

    public static ValueTask<double?> AverageAsync(this INodeQuery<long?> source, CancellationToken cancellationToken = default) =>
        Total(source, "Average", all => all.AverageAsync(cancellationToken), cancellationToken);

    public static ValueTask<double?> AverageAsync<T>(
        this INodeQuery<T> source, Expression<Func<T, long?>> selector, CancellationToken cancellationToken = default) =>
        source.Select(selector).AverageAsync(cancellationToken);

    public static ValueTask<float> AverageAsync(this INodeQuery<float> source, CancellationToken cancellationToken = default) =>
        Total(source, "Average", all => all.AverageAsync(cancellationToken), cancellationToken);

    public static ValueTask<float> AverageAsync<T>(
        this INodeQuery<T> source, Expression<Func<T, float>> selector, CancellationToken cancellationToken = default) =>
        source.Select(selector).AverageAsync(cancellationToken);

    public static ValueTask<float?> AverageAsync(this INodeQuery<float?> source, CancellationToken cancellationToken = default) =>
        Total(source, "Average", all => all.AverageAsync(cancellationToken), cancellationToken);

    public static ValueTask<float?> AverageAsync<T>(
        this INodeQuery<T> source, Expression<Func<T, float?>> selector, CancellationToken cancellationToken = default) =>
        source.Select(selector).AverageAsync(cancellationToken);

    public static ValueTask<double> AverageAsync(this INodeQuery<double> source, CancellationToken cancellationToken = default) =>
        Total(source, "Average", all => all.AverageAsync(cancellationToken), cancellationToken);

    public static ValueTask<double> AverageAsync<T>(
        this INodeQuery<T> source, Expression<Func<T, double>> selector, CancellationToken cancellationToken = default) =>
        source.Select(selector).AverageAsync(cancellationToken);

    public static ValueTask<double?> AverageAsync(this INodeQuery<double?> source, CancellationToken cancellationToken = default) =>
        Total(source, "Average", all => all.AverageAsync(cancellationToken), cancellationToken);

    public static ValueTask<double?> AverageAsync<T>(
        this INodeQuery<T> source, Expression<Func<T, double?>> selector, CancellationToken cancellationToken = default) =>
        source.Select(selector).AverageAsync(cancellationToken);

    public static ValueTask<decimal> AverageAsync(this INodeQuery<decimal> source, CancellationToken cancellationToken = default) =>
        Total(source, "Average", all => all.AverageAsync(cancellationToken), cancellationToken);

    public static ValueTask<decimal> AverageAsync<T>(
        this INodeQuery<T> source, Expression<Func<T, decimal>> selector, CancellationToken cancellationToken = default) =>
        source.Select(selector).AverageAsync(cancellationToken);

    public static ValueTask<decimal?> AverageAsync(this INodeQuery<decimal?> source, CancellationToken cancellationToken = default) =>
        Total(source, "Average", all => all.AverageAsync(cancellationToken), cancellationToken);

    public static ValueTask<decimal?> AverageAsync<T>(
        this INodeQuery<T> source, Expression<Func<T, decimal?>> selector, CancellationToken cancellationToken = default) =>
        source.Select(selector).AverageAsync(cancellationToken);

    /// <summary>An aggregate would pass over a record without its time, which an order puts first, as the program does.</summary>
    private static bool MayLackTimes<T>(INodeQuery<T> source) =>
        (typeof(T) == typeof(DateTime) || typeof(T) == typeof(DateTimeOffset)) && source is IPlanned { Plan.FollowsMemory: true };

    private static ValueTask<TResult> Total<T, TResult>(
        INodeQuery<T> source, string name, Func<IAsyncEnumerable<T>, ValueTask<TResult>> inProgram, CancellationToken cancellation,
        [CallerMemberName] string caller = "") =>
        source.Step().ResultAsync(plan => Projection.TotalAsync<TResult>(plan, name, cancellation), inProgram, caller);
}
